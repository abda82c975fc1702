package maelstrom

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/seedbed-sim/seedbed/internal/base/wording"
)

// Message is what a node, a client or a service sends another.
type Message struct {
	From, To string
	Body     string // JSON
	greeting bool   // init or topology
}

func (m *Message) String() string { return m.Body }

// Size is the length in bytes that the message has on a wire.
func (m *Message) Size() int { return len(m.Body) }

// header is what the protocol reserves in bodies.
type header struct {
	Type      string `json:"type"`
	ID        *int64 `json:"msg_id"`
	InReplyTo *int64 `json:"in_reply_to"`
	Code      int    `json:"code"` // of an error
	Text      string `json:"text"` // likewise
}

// line is a message as programs read and write it.
type line struct {
	Src  string          `json:"src"`
	Dest string          `json:"dest"`
	Body json.RawMessage `json:"body"`
}

// line is the message for standard input.
func (m *Message) line() []byte {
	return append(encode(line{m.From, m.To, json.RawMessage(m.Body)}), '\n')
}

// encode is for values that have JSON.
func encode(v any) []byte {
	text, err := json.Marshal(v)
	if err != nil {
		panic(fmt.Sprintf("maelstrom: cannot encode %v as JSON: %v", v, err))
	}
	return text
}

// encodeRequest is the body of one, with these fields.
func encodeRequest(kind string, id int64, fields map[string]any) string {
	body := map[string]any{"type": kind, "msg_id": id}
	maps.Copy(body, fields)
	return string(encode(body))
}

// The codes of errors that are used here; see doc/protocol.md of Maelstrom.
const (
	notSupported = 10
	noSuchKey    = 20
	anotherValue = 22
)

// isDefinite tells whether an error of this code says that a request had no effect, and will have none.
func isDefinite(code int) bool {
	return slices.Contains([]int{1, 10, 11, 12, 14, 20, 21, 22, 30}, code)
}

// excerpt is a text as errors show it.
func excerpt(text string) string {
	const longest = 200
	return wording.Truncate(text, longest)
}
