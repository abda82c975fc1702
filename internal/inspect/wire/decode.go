package wire

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/internal/base/wording"
	"github.com/seedbed-sim/seedbed/internal/contract/dbcall"
)

// decoder splits the two streams of a connection into messages. Each protocol's decoder stops at the first byte that it does not
// understand, and the rest of that stream is shown by size.
type decoder struct {
	protocol Protocol
	port     uint16
	up, down direction
}

// direction is a stream with the messages that were found in it so far.
type direction struct {
	*stream
	next  int64 // the first byte that is not decoded
	found []located
	stuck bool // no HTTP/1 head begins at next
}

// span is a range of a stream. Its end lies beyond the stream if the rest was never sent.
type span struct{ start, end int64 }

type located struct {
	span
	*Message
}

func decode(up, down *stream, port uint16) *decoder {
	d := &decoder{protocol: TCP, port: port, up: direction{stream: up}, down: direction{stream: down}}
	switch {
	case isTLSHandshake(up.data):
		d.decodeTLS()
	case bytes.HasPrefix(up.data, []byte(http2Preface)):
		d.decodeHTTP2(nil)
	case bytes.HasPrefix(up.data, []byte("*")):
		d.decodeRESP()
	case bytes.HasPrefix(up.data, []byte{0}): // the high byte of a size
		d.decodeKafka(findCodec[KafkaDescriber]())
		if d.protocol != Kafka {
			d.decodePostgres(findCodec[dbcall.PostgresDecoder]())
		}
	default:
		d.decodeHTTP1()
	}
	d.decodeSizes(&d.up, "to")
	d.decodeSizes(&d.down, "from")
	return d
}

func (d *decoder) messages() (list []*Message) {
	for _, dir := range []*direction{&d.up, &d.down} {
		slices.SortStableFunc(dir.found, func(a, b located) int { return cmp.Compare(a.start, b.start) })
		for _, m := range dir.found {
			dir.locate(m.Message, m.start, m.end)
			list = append(list, m.Message)
		}
	}
	return list
}

// rest returns the recorded bytes that are not decoded yet.
func (dir *direction) rest() []byte { return dir.data[min(dir.next, int64(len(dir.data))):] }

func (dir *direction) add(at span, m Message) *Message {
	m.Text, m.Bytes = printable(m.Text, maxText), cmp.Or(m.Bytes, int(at.end-at.start))
	dir.found = append(dir.found, located{at, &m})
	return &m
}

// maxBurst is the longest time that sending a body of unknown length may take. A slower body is a stream, such as a watch, whose
// parts are messages of their own.
const maxBurst = clock.Time(time.Second)

func (dir *direction) isBurst(start, end int64) bool {
	return dir.sentAt(end-1)-dir.sentAt(start) <= maxBurst
}

// writes splits the rest of the stream into the ranges that left at one instant.
func (dir *direction) writes() (list []span) {
	var previous *Packet
	for _, a := range dir.sent[passing(dir.sent, dir.next):] {
		end := min(a.to, dir.length)
		switch {
		case end <= dir.next:
			continue
		case previous != nil && previous.SentAt == a.by.SentAt:
			list[len(list)-1].end = end
		default:
			list = append(list, span{dir.next, end})
		}
		previous, dir.next = a.by, end
	}
	return list
}

func (d *decoder) decodeSizes(dir *direction, preposition string) {
	encrypted := false
	for _, w := range dir.writes() {
		m := Message{Kind: Data, Protocol: TCP, Text: fmt.Sprintf("%s %s :%d", wording.Plural(int(w.end-w.start), "byte"), preposition, d.port)}
		// Some protocols, such as those of NATS and PostgreSQL, start TLS after a greeting.
		if w.start < int64(len(dir.data)) && isTLSHandshake(dir.data[w.start:]) {
			d.protocol, encrypted = TLS, true
			m.Protocol, m.Text = TLS, "TLS handshake, "+m.Text
		} else if encrypted {
			m.Protocol, m.Text = TLS, "TLS, "+m.Text
		}
		dir.add(w, m)
	}
}

// isTLSHandshake reports whether data begins with a record that holds a ClientHello or a ServerHello.
func isTLSHandshake(data []byte) bool {
	const handshake, clientHello, serverHello = 22, 1, 2
	return len(data) > 9 && data[0] == handshake && data[1] == 3 && data[2] <= 4 && (data[5] == clientHello || data[5] == serverHello) && data[9] == 3
}

// maxText is the most characters in a message's text.
const maxText = 120

// printable escapes what a terminal would not show as text, and cuts the result to about limit characters.
func printable(text string, limit int) string {
	var b strings.Builder
	for shown := 0; text != ""; {
		if shown >= limit {
			return b.String() + "…"
		}
		r, size := utf8.DecodeRuneInString(text)
		if strconv.IsPrint(r) && (r != utf8.RuneError || size > 1) {
			b.WriteRune(r)
			shown++
		} else {
			quoted := strconv.Quote(text[:size])
			b.WriteString(quoted[1 : len(quoted)-1])
			shown += len(quoted) - 2
		}
		text = text[size:]
	}
	return b.String()
}

// cutLine returns the line at the start of data without its CRLF, and its length with it. That is 0 if there is no such line.
func cutLine(data []byte) (line string, length int64) {
	const maxLine = 64 << 10
	i := bytes.Index(data[:min(len(data), maxLine)], []byte("\r\n"))
	if i < 0 {
		return "", 0
	}
	return string(data[:i]), int64(i) + 2
}

// parseLength parses a length that cannot overflow a stream position, or an int.
func parseLength(text string, base int) (int64, bool) {
	n, err := strconv.ParseUint(strings.TrimSpace(text), base, 30)
	return int64(n), err == nil
}
