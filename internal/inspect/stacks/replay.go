package stacks

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/inspect/unwind"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// Limit is where a replay stops. The zero value is the end of the run.
type Limit struct {
	Step uint64     // after this step's handler
	At   clock.Time // after all steps up to this time
}

// Snapshot has the goroutines of all programs at one moment.
type Snapshot struct {
	Moment
	Programs []Program
	Result   harness.Result // of the replay; meaningless if Limit.At has cut it short
}

// Capture replays a plan, and returns the goroutines at a limit, or at the end if the run is shorter.
func Capture(s *harness.Scenario, plan nemesis.Plan, limit Limit) (*Snapshot, error) {
	return replay(s, plan, limit, &Watcher{})
}

func replay(s *harness.Scenario, plan nemesis.Plan, limit Limit, w *Watcher) (*Snapshot, error) {
	var shot *Snapshot
	if limit.At > 0 {
		w.OnStep = func(step *sim.Step) {
			if step.At > limit.At && shot == nil {
				shot = &Snapshot{Moment: Moment{step.N - 1, limit.At}, Programs: w.Programs()}
				w.OnCall = nil
				w.dump = nil
				w.world.Fail("the replay has reached its limit", "")
			}
		}
	}
	result := s.Run(plan, harness.Options{UntilStep: limit.Step, Observer: w, Started: w.Attach})
	if err := cmp.Or(result.Err, w.err); err != nil {
		return nil, err
	}
	if shot == nil {
		shot = &Snapshot{Moment: Moment{result.Steps, result.Virtual}, Programs: w.Programs()}
	}
	shot.Result = result
	header := trace.Header{Names: s.NodeNames(plan)}
	for i := range shot.Programs {
		p := &shot.Programs[i]
		if p.Name = header.Name(p.Node); !p.Ended {
			p.Seen = shot.Moment
		}
	}
	return shot, nil
}

// Call is a system call that wrote, synced or sent something.
type Call struct {
	unwind.Call
	Moment                // Step is that of the handler in which the call was made
	Node     sim.NodeID   `json:"-"`
	NodeName string       `json:"node"`
	Stack    unwind.Stack `json:"stack"`
}

// TraceCalls replays a plan up to a limit, and reports each write, sync and send with its stack. want may reject a call before its
// stack is read.
func TraceCalls(s *harness.Scenario, plan nemesis.Plan, limit Limit, want func(c Call) bool, report func(c Call)) (*Snapshot, error) {
	header := trace.Header{Names: s.NodeNames(plan)}
	w := &Watcher{}
	w.OnCall = func(c Call) {
		if c.NodeName = header.Name(c.Node); want(c) {
			c.Stack = CallStack(w.world.Node(c.Node))
			report(c)
		}
	}
	return replay(s, plan, limit, w)
}

// CallsOf returns the calls behind a step: those that led to it, if it is a packet, a sync or a fact, and then those made in its handler.
func CallsOf(s *harness.Scenario, plan nemesis.Plan, number uint64) (calls []Call, err error) {
	var step sim.Step
	if _, err := replay(s, plan, Limit{Step: number}, &Watcher{OnStep: func(s *sim.Step) {
		if s.N == number {
			step = *s
		}
	}}); err != nil {
		return nil, err
	}
	if step.N == 0 {
		return nil, fmt.Errorf("the run ends before step %d", number)
	}
	_, err = TraceCalls(s, plan, Limit{Step: number}, func(c Call) bool {
		return c.Step == number || c.Step == step.Cause && canCause(c, &step)
	}, func(c Call) { calls = append(calls, c) })
	return calls, err
}

// canCause reports whether a call is of the kind that leads to a step.
func canCause(c Call, step *sim.Step) bool {
	switch step.Kind {
	case sim.KindDeliver, sim.KindDrop:
		return c.Network
	case sim.KindSync:
		return slices.Contains([]string{"fsync", "fdatasync", "sync_file_range", "msync"}, c.Name)
	case sim.KindFact:
		return c.Text != ""
	}
	return false
}
