package story

import (
	"github.com/seedbed-sim/seedbed/internal/inspect/event"
	"github.com/seedbed-sim/seedbed/internal/inspect/logline"
)

// proposeDeaths tells the latest native processes that died before the violation.
func (r *run) proposeDeaths() (events []Event) {
	const maxDeaths = 3
	for i := range r.steps {
		if s := &r.steps[i]; s.Died != nil && s.N < r.end {
			events = append(events, r.describeDeath(s))
		}
	}
	return takeLast(events, maxDeaths)
}

func (r *run) describeDeath(s *event.Event) Event {
	return Event{
		Kind: Exit, Step: s.N, At: s.At, Nodes: []string{r.name(s.Node)}, Text: logline.Clean(s.Died.String()), Stack: s.Died.Stack,
		priority: likely,
	}
}

// proposeFatalSignal is proposeViolation for a fatal signal, and returns nil for any other violation.
func (r *run) proposeFatalSignal() []Event {
	for i := range r.steps {
		if s := &r.steps[i]; s.N == r.header.Step && s.Died != nil && s.Died.Signal != "" && !s.Died.Injected {
			e := r.describeDeath(s)
			e.Kind = Violation
			e.Text = "the violation: " + e.Text
			e.priority = essential
			e.panics = true
			return []Event{e}
		}
	}
	return nil
}
