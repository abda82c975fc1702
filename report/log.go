package report

import (
	"regexp"

	"github.com/seedbed-sim/seedbed/internal/inspect/event"
	"github.com/seedbed-sim/seedbed/internal/inspect/runlog"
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

// encodeEvents returns pageSteps by their numbers as compressed JSON, or nil if no real program runs.
func encodeEvents(t *trace.Reader) ([]byte, error) {
	if !specName.MatchString(t.Header().Scenario) && !event.HasPrograms(t) {
		return nil, nil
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
	return compressJSON(steps)
}
