package live

import (
	"bufio"
	"encoding/json"
	"io"
	"time"

	"github.com/seedbed-sim/seedbed/sim"
)

// History writes down what the clients of a process do, for seedbed check: see docs/reference/histories.md. It is an Observer of that process.
// Histories of several processes can be put together, one behind the other, if their machines have one clock.
type History struct {
	out   *bufio.Writer
	lines *json.Encoder
	words func(op *sim.Op) Words
	began time.Time
	err   error
}

// Words are an operation in the words of a model that seedbed check knows, such as put of "green" for the key "colour".
type Words struct {
	F     string `json:"f"`
	Key   string `json:"key,omitempty"`
	Value any    `json:"value"` // when it begins, or its result if the outcome is sim.OK
}

// NewHistory returns a History that writes to w. words is asked when an operation begins, and when it ends.
func NewHistory(w io.Writer, words func(op *sim.Op) Words) *History {
	out := bufio.NewWriter(w)
	return &History{out: out, lines: json.NewEncoder(out), words: words, began: time.Now()}
}

// Step implements sim.Observer.
func (h *History) Step(s *sim.Step) {
	if s.Kind != sim.KindInvoke && s.Kind != sim.KindReturn || h.err != nil {
		return
	}
	op := s.Payload.(*sim.Op)
	what := "invoke"
	if s.Kind == sim.KindReturn {
		what = op.Outcome.String()
	}
	h.err = h.lines.Encode(struct {
		Time    int64      `json:"time"`
		Type    string     `json:"type"`
		Process sim.NodeID `json:"process"`
		Words
	}{h.began.UnixNano() + int64(time.Since(h.began)), what, op.Client, h.words(op)})
}

// Log implements sim.Observer.
func (h *History) Log(sim.NodeID, string) {}

// Settled implements sim.Observer.
func (h *History) Settled(uint64, sim.NodeID, any) {}

// Flush writes what is not written yet. Run calls it before others can hear of an operation. So if the process is killed, each operation that
// had an effect is in the file. The last line may be cut then, and can be removed: nobody has heard of it.
func (h *History) Flush() error {
	if h.err == nil {
		h.err = h.out.Flush()
	}
	return h.err
}
