package harness

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/sim"
)

// Progress is something that must come about in the quiet tail, and how to tell whether it is coming.
type Progress struct {
	// Budget is how long the wait may go on without progress, in virtual time: the longest that the rules allow between
	// two steps forward, whatever the plan was. Each step forward starts it anew, so that a plan may have any size.
	Budget time.Duration
	// Grace is the time after the fault phase in which Budget does not yet run, because a lower layer may still be recovering.
	Grace time.Duration
	// Whole, unless zero, is for a progress that may have no upper bound. Then all steps together may take until Whole, or
	// Budget if that is longer, has passed since the run's tail.
	Whole time.Duration
	// Await looks at the world. done ends the wait. progress is how far things have come; only a value above all before it
	// is a step forward, so it may fall. It must have an upper bound, such as the operations of the plan, or Whole must be set:
	// a livelock raises terms for ever, and that is no progress.
	Await func() (progress uint64, done bool)
	// Waiting says what is missing: "n2 follows nobody (candidate in term 7)". It is called once, right after an Await, if
	// the wait is over.
	Waiting func() string
	// Excuses are what makes the wait pointless.
	Excuses []Excuse
	// Nothing says, of a wait that is done, why that shows nothing: "no operation was asked for". Then the run is undecided. An
	// empty text, or no function, says that there was something to wait for.
	Nothing func() string
}

// Excuse is a reason, by name, for which something need not come about.
type Excuse struct {
	Name string // "a quorum has stopped after disk errors"
	// Holds proves from the state of the world that by the rules of the model there can be no more progress. That it has
	// not been seen for long is no proof.
	Holds func() bool
}

// LookEvery is the virtual time between two looks at the world.
const LookEvery = 50 * time.Millisecond

// Liveness demands that something comes about once faults are over, in the plan's core at least: it registers the
// property eventually "name", and looks at the world from the end of the fault phase on. The property is violated if
// the budget runs out. A run ends with its tail, or goes on while it waits. A wait that an excuse ends proves nothing: Contents counts it as
// "excused: " with the excuse's name. (TigerBeetle's simulator heals a core and waits for it in this way, see vopr.zig.)
//
// It is called by Build. Waits of one run look in the order of the calls.
func (r *Run) Liveness(name string, p Progress) {
	property := r.Checks.Eventually(name)
	r.waits++
	r.afterSetup(func() { r.watchProgress(property, p) })
}

// watchProgress schedules the looks of a wait.
func (r *Run) watchProgress(property *checkers.Property, p Progress) {
	end, limit := clock.Time(math.MaxInt64), fmt.Sprintf("Progress.Budget is %v", p.Budget)
	if p.Grace > 0 {
		limit += fmt.Sprintf(", after a grace period of %v", p.Grace)
	}
	if p.Whole > 0 {
		end = r.tailEnd().Add(p.Grace + max(p.Budget, p.Whole))
	}
	best, last := uint64(0), r.QuietFrom() // the highest progress, and when it was first seen
	var look func()
	look = func() {
		now := r.World.Now()
		progress, done := p.Await()
		if done {
			r.waits--
			if p.Nothing != nil {
				if why := p.Nothing(); why != "" {
					property.Undecidedf("%s", why)
					return
				}
			}
			property.Hold()
			return
		}
		if progress > best {
			best, last = progress, now
		}
		next := now.Add(LookEvery)
		if next.Sub(max(last, r.QuietFrom().Add(p.Grace))) <= p.Budget && next <= end {
			r.World.At(next, look)
			return
		}
		if next > end {
			limit = fmt.Sprintf("Progress.Whole is %v after the tail", end.Sub(r.tailEnd()))
		}
		r.waits--
		for _, e := range p.Excuses {
			if e.Holds() {
				r.Contents.Add("excused: "+e.Name, 1)
				return
			}
		}
		r.over = true // what does not happen is of no step
		property.Violatef("after %v without progress, %v after all faults healed (%s): %s",
			now.Sub(last), now.Sub(r.QuietFrom()), limit, p.Waiting())
	}
	r.World.At(r.QuietFrom().Add(LookEvery), look) // what is due with the end of the fault phase comes first
}

// Core is what is healed in the end, and must make progress: the plan's, or all servers.
func (r *Run) Core() []sim.NodeID {
	if len(r.Plan.Core) > 0 {
		return slices.Clone(r.Plan.Core)
	}
	return r.Servers()
}

// After is a wait for what cannot be over before another wait is, such as that for clients. Each step forward of the other
// begins it anew: who still gets work is as far behind as ever.
func (p Progress) After(first Progress) Progress {
	await, waiting := p.Await, p.Waiting
	var steps, of, own uint64 // forward by now; the best of the other, and of p since then
	p.Await = func() (progress uint64, done bool) {
		before, ready := first.Await()
		now, done := await()
		switch {
		case before > of:
			of, own = before, now
			steps++
		case now > own:
			own = now
			steps++
		}
		return steps, ready && done
	}
	p.Waiting = func() string {
		if _, ready := first.Await(); !ready {
			return first.Waiting() + "; " + waiting()
		}
		return waiting()
	}
	return p
}

// Unanswered says that no operation of the run has succeeded, if none has: then whatever clients were told is nothing.
func (r *Run) Unanswered() string {
	history := r.World.History()
	if slices.ContainsFunc(history, func(op *sim.Op) bool { return op.Outcome == sim.OK }) {
		return ""
	}
	return fmt.Sprintf("none of %d operations succeeded", len(history))
}

// TailOps is the progress of clients: all operations invoked in the quiet tail succeed, and none is left. idle reports that
// no client has one open, or yet to invoke. Where none is invoked in the tail, one before it must have succeeded. The budget is
// the caller's to set.
func (r *Run) TailOps(idle func() bool) Progress {
	tail := func() []*sim.Op {
		history := r.World.History()
		i, _ := slices.BinarySearchFunc(history, r.QuietFrom(), func(op *sim.Op, t clock.Time) int {
			return cmp.Compare(op.Invoked, t)
		})
		return history[i:]
	}
	settled := 0 // those that have succeeded, up to the first that has not
	return Progress{
		Await: func() (progress uint64, done bool) {
			ops := tail()
			for settled < len(ops) && ops[settled].Outcome == sim.OK {
				settled++
			}
			progress = uint64(len(ops) + settled)
			for _, op := range ops[settled:] {
				if op.Outcome == sim.OK {
					progress++
				}
			}
			return progress, settled == len(ops) && idle()
		},
		Nothing: func() string {
			if len(tail()) > 0 {
				return ""
			}
			return r.Unanswered()
		},
		Waiting: func() string {
			var open []string
			for _, op := range tail() {
				switch op.Outcome {
				case sim.OK:
				case sim.Pending:
					open = append(open, fmt.Sprintf("%s's %s has been pending since %s", r.Name(op.Client), op.Input, op.Invoked))
				default:
					open = append(open, fmt.Sprintf("%s's %s ended as %s at %s", r.Name(op.Client), op.Input, op.Outcome, op.Ended))
				}
			}
			if len(open) == 0 {
				return "some operations have not been invoked yet"
			}
			if more := len(open) - 3; more > 0 {
				open = append(open[:3], fmt.Sprintf("%d more", more))
			}
			return strings.Join(open, "; ")
		},
	}
}
