package story

import (
	"github.com/seedbed-sim/seedbed/internal/inspect/event"
	"github.com/seedbed-sim/seedbed/internal/inspect/logline"
	"github.com/seedbed-sim/seedbed/trace"
)

func (r *run) proposeCitedSteps(t *trace.Reader) (events []Event) {
	for i, c := range event.DecodeCitations(r.header.Detail) {
		for s, err := range t.Window(c.Step, c.Step) {
			if err == nil { // readRun has read all steps already
				events = append(events, Event{
					Kind: Request, Step: c.Step, At: s.At, Text: logline.Clean(c.Text), priority: essential, order: lastInStep/2 + i,
				})
			}
		}
	}
	return events
}
