package event

import (
	"encoding/json"
	"io"
	"unicode/utf8"

	"github.com/seedbed-sim/seedbed/internal/contract/fileop"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// record is the typed data of one step. An attachment of a trace holds records as JSON lines, in the order of their steps.
type record struct {
	Step uint64 `json:"step"`
	Data
	Files []*fileop.Event `json:"files,omitempty"` // one for each of the step's logs that has Disk set; nil leaves it to the text
}

// attachmentBytes is the size at which records are written, which bounds the memory of recorders and readers.
const attachmentBytes = 256 << 10

// Recorder is a trace.Recorder that also stores typed data.
type Recorder struct {
	*trace.Recorder
	header  trace.Header
	current record       // incomplete until the next step begins
	quota   fileop.Quota // of the current step; it admits the same operations as that of the trace
	pending []byte
}

// NewRecorder starts a trace.
func NewRecorder(w io.Writer, h trace.Header) (*Recorder, error) {
	steps, err := trace.NewRecorder(w, h)
	return &Recorder{Recorder: steps, header: h}, err
}

// Step implements sim.Observer.
func (r *Recorder) Step(s *sim.Step) {
	r.finishStep(attachmentBytes)
	r.Recorder.Step(s)
	r.current = record{Step: s.N, Data: FromPayload(s, &r.header)}
	r.quota = fileop.Quota{}
}

// ObserveFile implements fileop.Observer.
func (r *Recorder) ObserveFile(id sim.NodeID, e fileop.Event) {
	r.Recorder.ObserveFile(id, e)
	switch left := r.quota.Take(e); {
	case left > 0 && utf8.ValidString(e.Path) && utf8.ValidString(e.To): // JSON would alter other names
		r.current.Files = append(r.current.Files, &e)
	case left >= 0:
		r.current.Files = append(r.current.Files, nil)
	}
}

// Close ends the trace. It always writes an attachment, by which readers know that the trace is typed.
func (r *Recorder) Close(o trace.Outcome) error {
	r.finishStep(0)
	return r.Recorder.Close(o)
}

// finishStep encodes the current record, and writes the pending ones if they have at least minBytes.
func (r *Recorder) finishStep(minBytes int) {
	if r.current.Data != (Data{}) || r.current.Files != nil {
		line, _ := json.Marshal(&r.current) // strings, integers and booleans always have a JSON form
		r.pending = append(append(r.pending, line...), '\n')
	}
	if len(r.pending) >= minBytes {
		r.Attach(r.pending)
		r.pending = r.pending[:0]
	}
}
