package world

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/sim"
)

// Printed is the fact that a program has printed a line that means something. It goes by the name that Line.Fact gives it.
type Printed struct{ Fact, Line string }

// FactName implements sim.Named.
func (p Printed) FactName() string { return cmp.Or(p.Fact, "Printed") }

func (p Printed) String() string { return p.Line }

// line states what a program has printed, if that means something.
func (w *World) line(env sim.Env, line string) {
	for i := range w.Output {
		if w.Output[i].Match.MatchString(line) {
			env.Emit(Printed{w.Output[i].Fact, line})
			return
		}
	}
}

// watchOutput gives nodes the roles that their lines tell of, and checks that no line tells of what must never be.
func (w *World) watchOutput(r *harness.Run) {
	never := make([]*checkers.Property, len(w.Output))
	oneNode := make([]func(id sim.NodeID, line string), len(w.Output))
	for i, l := range w.Output {
		if l.OneNode != "" {
			oneNode[i] = watchOwners(r, l)
		}
		if l.Never != "" {
			never[i] = r.Checks.Always(l.Never)
			never[i].Hold()
		}
	}
	hasFailed := watchDisks(r)
	isExcused := func(excuse string, id sim.NodeID) bool {
		return excuse == "disk" && hasFailed(id) || excuse == "majority" && w.hasMajority(r, id)
	}
	r.World.Watch(func(s *sim.Step) {
		said, ok := s.Payload.(Printed)
		if !ok {
			return
		}
		for i, l := range w.Output {
			if !l.Match.MatchString(said.Line) {
				continue
			}
			if l.Role != "" {
				r.SetRole(l.Role, s.Node)
				r.Contents.Add(l.Role+" changes", 1)
			}
			if never[i] != nil && !isExcused(l.Excuse, s.Node) {
				never[i].Check(false, func() string { return fmt.Sprintf("%s printed %q", r.Name(s.Node), said.Line) })
			}
			if oneNode[i] != nil {
				oneNode[i](s.Node, said.Line)
			}
		}
	})
}

// watchOwners returns the check of a line that matches l: what its groups hold belongs to the node that was the first to print it.
func watchOwners(r *harness.Run, l Line) func(id sim.NodeID, line string) {
	type owner struct {
		id   sim.NodeID
		line string
	}
	owners := map[string]owner{}
	property := r.Checks.Always(l.OneNode)
	property.Hold()
	return func(id sim.NodeID, line string) {
		// A group that took no part is empty, so alternatives with groups of their own can hold the same texts.
		groups := slices.DeleteFunc(l.Match.FindStringSubmatch(line)[1:], func(text string) bool { return text == "" })
		texts := strings.Join(groups, "\x00")
		first, owned := owners[texts]
		if !owned {
			owners[texts] = owner{id, line}
			return
		}
		property.Check(first.id == id, func() string {
			return fmt.Sprintf("%s printed %q, and %s printed %q", r.Name(first.id), first.line, r.Name(id), line)
		})
	}
}

// hasMajority reports whether a node's program can know what a majority of the nodes wants, as it has got something from enough of them.
func (w *World) hasMajority(r *harness.Run, id sim.NodeID) bool {
	with := 1
	for other := sim.NodeID(1); int(other) <= len(w.Nodes); other++ {
		if other != id && guest.HasHeard(r.World.Node(id), other) {
			with++
		}
	}
	return with > len(w.Nodes)/2
}

// watchDisks returns a function that tells whether a node's disk has refused a write, a read or a sync since its machine booted.
func watchDisks(r *harness.Run) (hasFailed func(id sim.NodeID) bool) {
	type toll struct{ boots, errors int }
	count := func(id sim.NodeID) toll {
		s := r.Disk(id).Stats()
		return toll{s.Crashes, s.Refused + s.ReadErrors + s.SyncErrors}
	}
	booted := map[sim.NodeID]toll{}
	r.World.Watch(func(s *sim.Step) {
		if _, starts := s.Payload.(guest.Started); starts && r.Disk(s.Node) != nil {
			if now := count(s.Node); now.boots != booted[s.Node].boots {
				booted[s.Node] = now
			}
		}
	})
	return func(id sim.NodeID) bool { return count(id).errors > booted[id].errors }
}

// steady is how long a program must have run to count as one that runs: one that ends at once is started again and again.
const steady = 3 * time.Second

// life is what is known of a node's program.
type life struct {
	said  string     // its last line, which tells why it ends if it has not panicked
	since clock.Time // of the latest start
	runs  bool
	ends  int
	last  guest.Ended
}

// watchPrograms checks that programs keep to their limits, and returns the wait until all run.
func watchPrograms(r *harness.Run, lives []life) harness.Progress {
	limits := r.Checks.Always("programs keep to their limits")
	r.World.Watch(func(s *sim.Step) {
		if int(s.Node) > len(lives) {
			return
		}
		l := &lives[s.Node-1]
		switch f := s.Payload.(type) {
		case guest.Started:
			l.since, l.runs = s.At, true
			limits.Hold()
		case guest.Ended:
			l.runs, l.last = false, f
			l.last.Why = cmp.Or(f.Why, l.said, "it said nothing")
			l.said = ""
			l.ends++
			r.Contents.Add("programs ended", 1)
			limits.Check(f.Exhausted == "", func() string { return fmt.Sprintf("%s: %s", r.Name(s.Node), f.Why) })
		}
	})
	runs := func(id sim.NodeID) bool {
		l := &lives[id-1]
		return l.runs && r.World.Up(id) && r.World.Now().Sub(l.since) >= steady
	}
	return harness.Progress{
		Await: func() (progress uint64, done bool) {
			for _, id := range r.Core() {
				if runs(id) {
					progress++
				}
			}
			return progress, progress == uint64(len(r.Core()))
		},
		Waiting: func() string {
			for _, id := range r.Core() {
				if l := &lives[id-1]; !runs(id) {
					return fmt.Sprintf("%s's program has ended %d times, last with code %d: %s", r.Name(id), l.ends, l.last.Code, l.last.Why)
				}
			}
			return ""
		},
	}
}
