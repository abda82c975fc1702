package commit

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/check/monitor"
	"github.com/seedbed-sim/seedbed/models/commit"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/sim"
)

// watch checks what parties and coordinators state of transactions.
type watch struct {
	run     *harness.Run
	parties map[string]*party // by their names: those of nodes, or of groups
	ends    map[commit.Tx]end // the first that somebody stated

	alike, back *checkers.Property
	kept        *checkers.Property // nil in demonstrations: where parties decide differently, a sum may show it first
}

// party is what one has stated.
type party struct {
	doubts  []commit.Promised
	ended   map[commit.Tx]bool // whether it has committed them
	entries int
}

// end is how somebody has ended a transaction.
type end struct {
	committed bool
	by        string
}

func (e end) String() string {
	if e.committed {
		return e.by + " commits"
	}
	return e.by + " aborts"
}

const decideAlike = "all parties decide alike"

func newWatch(r *harness.Run) *watch {
	w := &watch{
		run: r, parties: make(map[string]*party), ends: make(map[commit.Tx]end),
		alike: r.Checks.Always(decideAlike),
		back:  r.Checks.Always("no party goes back on a decision"),
	}
	if r.Scenario.Anomaly == "" {
		w.kept = r.Checks.Always("money is neither made nor lost")
	}
	monitor.WatchHalts(r, monitor.Is[replicated.Stopped])
	last := sim.Nobody // that has promised something
	r.World.Watch(func(s *sim.Step) {
		fact, who := s.Payload, s.Node.String()
		if of, ok := fact.(sim.Scoped); ok { // each member of a group says the same, and says it again when it is booted
			fact, who = of.Inner, of.Scope
		}
		switch f := fact.(type) {
		case commit.Promised:
			last = s.Node
			w.party(who).doubts = append(w.party(who).doubts, f)
		case commit.Committed:
			w.recordOutcome(who, f.Tx, true)
		case commit.Aborted:
			w.recordOutcome(who, f.Tx, false)
		case commit.Agreed:
			r.SetRole("party", last)
		case commit.Decided:
			w.checkDecision(end{f.Committed, who}, f.Tx)
			if f.Committed {
				r.SetRole("party", last)
			}
		}
	})
	return w
}

func (w *watch) party(name string) *party {
	if w.parties[name] == nil {
		w.parties[name] = &party{ended: make(map[commit.Tx]bool)}
	}
	return w.parties[name]
}

// recordOutcome takes in that a party has ended its part of a transaction. One that has only read has nothing to decide: it may promise again when a
// Prepare comes twice, and abort that.
func (w *watch) recordOutcome(who string, tx commit.Tx, committed bool) {
	p := w.party(who)
	i := slices.IndexFunc(p.doubts, func(f commit.Promised) bool { return f.Tx == tx })
	if i < 0 {
		return // it has said so, or the crash came before it could
	}
	writes := p.doubts[i].Writes
	p.doubts = slices.Delete(p.doubts, i, i+1)
	if writes == 0 {
		return
	}
	before, again := p.ended[tx]
	if again && before != committed {
		w.back.Violatef("%v %v, and had not", end{committed, who}, tx)
		return
	}
	w.back.Hold()
	p.ended[tx] = committed
	if committed {
		p.entries += writes
	}
	w.checkDecision(end{committed, who}, tx)
}

// checkDecision takes in what somebody takes for the decision.
func (w *watch) checkDecision(e end, tx commit.Tx) {
	first, known := w.ends[tx]
	if !known {
		w.ends[tx] = e
		return
	}
	w.alike.Check(first.committed == e.committed, func() string { return fmt.Sprintf("%v %v, and %v it", e, tx, first) })
}
