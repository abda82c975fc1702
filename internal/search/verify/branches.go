package verify

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/inspect/wire"
	"github.com/seedbed-sim/seedbed/internal/search/chance"
	"github.com/seedbed-sim/seedbed/internal/search/perturb"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// The default number of branches of a failure.
const (
	ProgramBranches = 36
	ModelBranches   = 300
)

// DefaultBranches is the budget for a failed run. A very long run of a model gets no more than that of a real program.
func DefaultBranches(s *harness.Scenario, failed *harness.Result) int {
	const steps = 5_000_000 // a few seconds
	if s.Digest != "" {
		return ProgramBranches
	}
	return int(min(max(steps/(failed.Steps+1), ProgramBranches), ModelBranches))
}

// Chance branches a failed run, of which t is the trace, at most budget times, and returns the chance of its failure over time. If ctx
// ends first, the curve has the branches until then. The plan must not have a branch itself. Of the options it uses only those that
// do not affect the result.
func Chance(ctx context.Context, s *harness.Scenario, failed *harness.Result, t *trace.Reader, budget int, o Options) (*chance.Curve, error) {
	timeline := chance.Timeline{Times: []clock.Time{0}}
	err := t.SkimWindow(1, cmp.Or(failed.Step, failed.Steps), func(step *sim.Step) {
		timeline.Times = append(timeline.Times, step.At)
		if step.Kind == sim.KindFault || step.Kind == sim.KindCrash {
			timeline.Faults = append(timeline.Faults, step.N)
		}
	})
	if err != nil {
		return nil, err
	}
	failure := nemesis.Baseline{Property: failed.Property, Symptom: failed.Symptom}
	runs, progress := 0, o.Progress
	curve := chance.Search(timeline, budget, func(step uint64, n int) (c chance.Count) {
		for _, r := range runAll(ctx, n, o.Workers, func(i int) harness.Result {
			return s.Watched(perturb.Branch(&s.Space, failed.Plan, step, runs+i), harness.Options{}, o.Watchdog)
		}) {
			if c.Runs++; Matches(failure, r) {
				c.Failed++
			}
		}
		if runs += n; progress != nil {
			progress(runs)
		}
		return c
	})
	if j := curve.Jump; j != nil {
		event, err := describeEvent(t, j)
		if err != nil {
			return nil, err
		}
		j.Describe(event)
	}
	return &curve, nil
}

// describeEvent returns the step of a jump, or the only fault among its steps; "" if there is neither.
func describeEvent(t *trace.Reader, j *chance.Jump) (string, error) {
	const most = 100 // characters
	h := t.Header()
	traffic, err := wire.Read(t)
	if err != nil {
		return "", err
	}
	var events []string
	for step, err := range t.Window(j.FromStep+1, j.Step) {
		if err != nil {
			return "", err
		}
		if traffic.IsPacket(step.N) {
			step.Text = cmp.Or(traffic.Label(step.N), "a packet")
		}
		switch {
		case step.Kind == sim.KindFault:
			events = append(events, step.Text)
		case j.Step > j.FromStep+1:
		case step.Kind == sim.KindDeliver:
			events = append(events, fmt.Sprintf("%s receives %s from %s", h.Name(step.Node), step.Text, h.Name(step.Peer)))
		case step.Kind == sim.KindTimer:
			events = append(events, fmt.Sprintf("%s's timer %s fires", h.Name(step.Node), step.Text))
		default:
			events = append(events, strings.TrimSpace(fmt.Sprintf("%s %s %s", h.Name(step.Node), step.Kind, step.Text)))
		}
	}
	if len(events) != 1 {
		return "", nil
	}
	text := []rune(strings.Join(strings.Fields(harness.Printable(events[0])), " "))
	if len(text) > most {
		text = append(text[:most-1], '…')
	}
	return string(text), nil
}
