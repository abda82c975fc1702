package report

import (
	"regexp"

	"github.com/seedbed-sim/seedbed/internal/inspect/event"
	"github.com/seedbed-sim/seedbed/internal/inspect/runlog"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// pageStep is what page/output.js needs to know of a step besides its logs, which it reads from the trace.
type pageStep struct {
	Kind    runlog.Kind `json:"kind,omitempty"` // of the step's own line, if it has one
	Text    string      `json:"text,omitempty"`
	Trouble []int       `json:"trouble,omitempty"` // the indexes of its logs that are losses or disk errors
}

// specName matches the scenario of a cluster spec, whose programs may start late.
var specName = regexp.MustCompile(`(?i)\.ya?ml(@|$)`)

// pageEvents is what the page needs before it shows a run.
type pageEvents struct {
	Violated bool                `json:"violated"`
	Programs map[uint64]pageStep `json:"programs,omitzero"` // by step; nil if no real program runs
	// Operations is nil for a served run, which may be too long to read at once: its page requests them frame by frame.
	Operations map[uint64]pageOperation `json:"operations"`
}

// encodeEvents returns pageEvents as compressed JSON.
func encodeEvents(t *trace.Reader, operations map[uint64]pageOperation) ([]byte, error) {
	h := t.Header()
	if !specName.MatchString(h.Scenario) && !event.HasPrograms(t) {
		return compressJSON(pageEvents{h.Violated(), nil, operations})
	}
	steps := map[uint64]pageStep{}
	for e, err := range event.Read(t) {
		if err != nil {
			return nil, err
		}
		var s pageStep
		s.Kind, s.Text = runlog.Describe(&e)
		for i, file := range e.Files {
			if file != nil && file.IsTrouble() {
				s.Trouble = append(s.Trouble, i)
			}
		}
		if s.Kind != "" || s.Trouble != nil {
			steps[e.N] = s
		}
	}
	return compressJSON(pageEvents{h.Violated(), steps, operations})
}

// pageOperation is the invocation or the return of a client's operation.
type pageOperation struct {
	ID      string `json:"id"`                // "#12"
	Text    string `json:"text"`              // its input or its output
	Outcome string `json:"outcome,omitempty"` // of a return
}

// listOperations returns the invocations and returns among the steps first to last, by step.
func listOperations(t *trace.Reader, first, last uint64) (map[uint64]pageOperation, error) {
	operations := map[uint64]pageOperation{}
	for s, err := range t.Window(first, last) {
		switch id, input := s.Operation(); {
		case err != nil:
			return nil, err
		case s.Kind == sim.KindInvoke:
			operations[s.N] = pageOperation{ID: id, Text: input}
		case s.Kind == sim.KindReturn:
			operations[s.N] = pageOperation{id, s.Return().Output, s.Return().Outcome.String()}
		}
	}
	return operations, nil
}
