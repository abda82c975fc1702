package commit

import (
	"fmt"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/internal/check/monitor"
	"github.com/seedbed-sim/seedbed/models/commit"
	"github.com/seedbed-sim/seedbed/sim"
)

// watchCrashes checks what nodes have after a crash, where each party and each coordinator is a node.
func (w *watch) watchCrashes() {
	r := w.run
	outlasts := r.Checks.Always("entries outlast a crash")
	if !monitor.Reboots(r.Plan) {
		outlasts.Waive()
	}
	dead := r.Checks.Sometimes("a coordinator died before it had decided")
	waited := r.Checks.Sometimes("a party was in doubt while its coordinator was down")
	recovered := r.Checks.Sometimes("a party recovered in doubt")
	r.World.Watch(func(s *sim.Step) {
		switch f := s.Payload.(type) {
		case commit.Promised:
			r.SetRole("coordinator", f.Tx.Coordinator())
		case commit.Doubts:
			waited.HoldIf(!r.World.Up(f.Tx.Coordinator()))
		case commit.Resumed:
			dead.HoldIf(w.leftInDoubt(s.Node))
		case commit.Recovered:
			entries := w.checkRecovery(s.Node.String(), f)
			if f.Entries != entries {
				outlasts.Violatef("%v has %d entries after a crash, but had %d before", s.Node, f.Entries, entries)
			}
			outlasts.HoldFor(entries)
			recovered.HoldIf(len(f.Doubts) > 0)
		}
	})
}

// checkRecovery takes in what a party has found on its disk, and returns how many entries it should have. Of a promise that is not there the end
// may be: the crash came before the party could say so. Else the party takes the transaction for aborted.
func (w *watch) checkRecovery(who string, f commit.Recovered) (entries int) {
	p := w.party(who)
	ended := slices.DeleteFunc(slices.Clone(p.doubts), func(d commit.Promised) bool { return slices.Contains(f.Doubts, d.Tx) })
	writing := slices.DeleteFunc(slices.Clone(ended), func(d commit.Promised) bool { return d.Writes == 0 }) // few: each has accounts to itself
	committed := w.guessCommitted(writing, f.Entries-p.entries)
	for _, d := range ended {
		w.recordOutcome(who, d.Tx, slices.Contains(committed, d.Tx))
	}
	return p.entries
}

// guessCommitted tells which transactions a party has committed, by how many entries they have brought. If there are several answers,
// it is one that agrees most with what others have decided; if there is none, it is all of them or none.
func (w *watch) guessCommitted(ended []commit.Promised, entries int) (committed []commit.Tx) {
	if entries > 0 {
		for _, d := range ended {
			committed = append(committed, d.Tx)
		}
	}
	most := -1
	for set := range 1 << len(ended) {
		var some []commit.Tx
		writes, agree := 0, 0
		for i, d := range ended {
			in := set>>i&1 == 1
			if in {
				some = append(some, d.Tx)
				writes += d.Writes
			}
			if decision, known := w.ends[d.Tx]; known && decision.committed == in {
				agree++
			}
		}
		if writes == entries && agree > most {
			committed, most = some, agree
		}
	}
	return committed
}

// leftInDoubt reports whether parties wait for a decision that a coordinator had not made when it crashed.
func (w *watch) leftInDoubt(coordinator sim.NodeID) bool {
	for _, id := range w.run.Servers() {
		for _, d := range w.party(id.String()).doubts {
			if _, decided := w.ends[d.Tx]; !decided && d.Tx.Coordinator() == coordinator {
				return true
			}
		}
	}
	return false
}

// watchSuccessors demands that parties that do not crash end each transaction within this time, also if its coordinator is gone, and tells
// who is about to decide.
func (w *watch) watchSuccessors(longest time.Duration) {
	r := w.run
	ends := r.Checks.Always("no party waits for a coordinator that is gone")
	without := r.Checks.Sometimes("parties have decided while their coordinator was down")
	type promise struct {
		party sim.NodeID
		tx    commit.Tx
	}
	since := make(map[promise]clock.Time)
	end := func(id sim.NodeID, tx commit.Tx) {
		began, ok := since[promise{id, tx}]
		if !ok {
			return // it has crashed since
		}
		ends.Check(r.World.Now().Sub(began) <= longest, func() string {
			return fmt.Sprintf("%v was in doubt about %v for %v; the limit is %v", id, tx, r.World.Now().Sub(began), longest)
		})
		without.HoldIf(!r.World.Up(tx.Coordinator()))
	}
	r.World.Watch(func(s *sim.Step) {
		switch f := s.Payload.(type) {
		case commit.Promised:
			since[promise{s.Node, f.Tx}] = r.World.Now()
		case commit.Agreed:
			r.SetRole("herald", s.Node)
		case commit.Prepared:
			if !r.World.Up(f.Tx.Coordinator()) {
				r.SetRole("witness", s.Node)
			}
		case commit.TookOver:
			r.SetRole("successor", s.Node)
		case commit.Committed:
			end(s.Node, f.Tx)
		case commit.Aborted:
			end(s.Node, f.Tx)
		case commit.Recovered:
			for _, tx := range f.Doubts {
				delete(since, promise{s.Node, tx})
			}
		}
	})
}
