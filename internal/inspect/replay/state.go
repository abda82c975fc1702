package replay

import (
	"errors"
	"fmt"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// Limit is where a replay stops. At most one field is set; the zero value is the end of the run, or of its recording.
type Limit struct {
	Step uint64      // after this step's handler
	At   *clock.Time // after the last step up to this time
}

// Moment is the last step of a replay.
type Moment struct {
	Step uint64     `json:"step"`
	At   clock.Time `json:"at_ns"`
}

// ErrNotReproduced means that the plan of a trace now gives another run.
var ErrNotReproduced = errors.New("this build does not reproduce the run")

// Reproduce resolves the run, and checks that replaying a trace gives the recorded steps and state. It returns the step after which the
// recording was stopped, or 0 if the run is complete.
func (r *Run) Reproduce() (stop uint64, err error) {
	if err := r.Resolve(); err != nil || r.Recorded == nil {
		return 0, err
	}
	h := r.Recorded.Header()
	o := harness.Options{Deep: true, Watchdog: r.Watchdog}
	result := r.Scenario.Run(r.Plan, o)
	if result.Steps > h.Steps { // a trace does not say whether it was stopped
		o.UntilStep = h.Steps
		result = r.Scenario.Run(r.Plan, o)
	}
	if result.Err == nil && (result.Steps != h.Steps || result.DeepHash != h.DeepHash) {
		return 0, fmt.Errorf("%s: %w: %s recorded deep hash %016x after %d steps, but the replay has %016x after %d with %s; record it again",
			r.File, ErrNotReproduced, FormatBuild(h.Build), h.DeepHash, h.Steps, result.DeepHash, result.Steps, FormatBuild(trace.ThisBuild()))
	}
	return o.UntilStep, result.Err
}

// replayTo runs the plan up to a limit, with hooks that read its state.
func (r *Run) replayTo(limit Limit, hooks harness.Options) (Moment, error) {
	stop, err := r.Reproduce()
	if err != nil {
		return Moment{}, err
	}
	if limit.At != nil {
		survey := stepFinder{deadline: limit.At}
		if err := r.Scenario.Run(r.Plan, harness.Options{UntilStep: stop, Observer: &survey, Watchdog: r.Watchdog}).Err; err != nil {
			return Moment{}, err
		}
		stop = max(survey.last.Step, 1)
	} else if limit.Step > 0 && (stop == 0 || limit.Step < stop) {
		stop = limit.Step
	}
	var finder stepFinder
	hooks.UntilStep = stop
	hooks.Observer = &finder
	hooks.Watchdog = r.Watchdog
	switch result := r.Scenario.Run(r.Plan, hooks); {
	case result.Err != nil:
		return Moment{}, result.Err
	case limit.Step > result.Steps:
		return Moment{}, fmt.Errorf("--step %d is beyond the end: the run has %d steps", limit.Step, result.Steps)
	case result.Steps == 0:
		return Moment{}, fmt.Errorf("the run has no steps: %s", result.Line())
	}
	return finder.last, nil
}

// stepFinder is an observer that keeps the last step up to a deadline, or of the run if that is nil.
type stepFinder struct {
	deadline *clock.Time
	last     Moment
}

func (f *stepFinder) Step(s *sim.Step) {
	if f.deadline == nil || s.At <= *f.deadline {
		f.last = Moment{s.N, s.At}
	}
}

func (*stepFinder) Log(sim.NodeID, string)          {}
func (*stepFinder) Settled(uint64, sim.NodeID, any) {}

// Views returns the materialized views at a limit. It is an error if there are none.
func (r *Run) Views(limit Limit) (views []harness.View, err error) {
	if err := r.Resolve(); err != nil {
		return nil, err
	}
	if r.Scenario.Views == nil {
		return nil, fmt.Errorf("%s has no views: none of its nodes derives state from a log", r.Scenario.Name)
	}
	last, err := r.replayTo(limit, harness.Options{Finished: func(run *harness.Run) { views = r.Scenario.Views(run) }})
	if err == nil && views == nil {
		err = fmt.Errorf("%s: seed %d has no views after step %d", r.Scenario.Name, r.Plan.Seed, last.Step)
	}
	return views, err
}
