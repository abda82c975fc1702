package event

import (
	"bytes"
	"encoding/json"
	"fmt"
	"iter"
	"math"

	"github.com/seedbed-sim/seedbed/internal/contract/fileop"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// Read yields an event for each step of a trace. An error ends it.
func Read(t *trace.Reader) iter.Seq2[Event, error] { return Window(t, 0, math.MaxUint64) }

// Window is Read for the steps first to last, both included.
func Window(t *trace.Reader, first, last uint64) iter.Seq2[Event, error] {
	return func(yield func(Event, error) bool) {
		r := reader{trace: t, header: t.Header()}
		for s, err := range t.Window(first, last) {
			if err == nil {
				err = r.advanceTo(s.N)
			}
			if !yield(r.newEvent(s), err) || err != nil {
				return
			}
		}
	}
}

// HasPrograms reports whether real programs run in a trace.
func HasPrograms(t *trace.Reader) bool {
	const firstSteps = 1000 // programs start when their machines boot
	for e, err := range Window(t, 0, firstSteps) {
		if err != nil {
			return false // reading the events reports it
		}
		if e.Start != nil {
			return true
		}
	}
	return false
}

// reader follows the records of a trace while its steps are read.
type reader struct {
	trace   *trace.Reader
	header  trace.Header
	loaded  int    // attachments
	unread  []byte // of the latest one
	current record
}

// advanceTo reads up to the first record that is not before a step.
func (r *reader) advanceTo(step uint64) (err error) {
	for r.current.Step < step && err == nil {
		switch {
		case len(r.unread) > 0:
			var line []byte
			line, r.unread, _ = bytes.Cut(r.unread, []byte{'\n'})
			r.current = record{}
			if err := json.Unmarshal(line, &r.current); err != nil {
				return fmt.Errorf("trace is corrupt in the events from step %d: %w", step, err)
			}
		case r.loaded < r.trace.Attachments():
			r.unread, err = r.trace.Attachment(r.loaded)
			r.loaded++
		default:
			return nil
		}
	}
	return err
}

func (r *reader) newEvent(s trace.Step) Event {
	var typed record
	if r.current.Step == s.N {
		typed = r.current
	}
	e := Event{Step: s, Data: typed.Data, Files: make([]*fileop.Event, len(s.Logs))}
	switch {
	case s.Kind == sim.KindFault && e.Fault == nil:
		e.Fault = decodeFault(s.Text, &r.header)
	case s.Kind == sim.KindFact && r.trace.Attachments() == 0:
		e.Data = decodeFact(s.Text, &r.header)
	}
	for i, l := range s.Logs {
		if l.Disk && len(typed.Files) > 0 {
			e.Files[i], typed.Files = typed.Files[0], typed.Files[1:]
		}
		if l.Disk && e.Files[i] == nil {
			e.Files[i] = decodeFile(l.Text)
		}
	}
	return e
}
