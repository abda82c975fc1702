package story

import (
	"regexp"
	"strconv"

	"github.com/seedbed-sim/seedbed/internal/inspect/logline"
	"github.com/seedbed-sim/seedbed/trace"
)

// citedStep matches a line by which a check lists its own evidence in the detail of a violation, such as the way of a record.
var citedStep = regexp.MustCompile(`(?m)^  step (\d{1,18}): (.+)$`)

func (r *run) proposeCitedSteps(t *trace.Reader) (events []Event) {
	cited := citedStep.FindAllStringSubmatch(r.header.Detail, -1)
	for i, m := range cited {
		n, _ := strconv.ParseUint(m[1], 10, 64) // the pattern admits only numbers
		for s, err := range t.Window(n, n) {
			if err == nil { // readRun has read all steps already
				events = append(events, Event{
					Kind: Request, Step: n, At: s.At, Text: logline.Clean(m[2]), priority: essential, order: lastInStep/2 + i,
				})
			}
		}
	}
	return events
}
