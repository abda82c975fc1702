package commit

import (
	"fmt"
	"maps"
	"slices"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/check/monitor"
	"github.com/seedbed-sim/seedbed/models/commit"
	"github.com/seedbed-sim/seedbed/sim"
)

const allVoted = "every party has voted for a committed transaction"

// ballots follows transactions through the packets of coordinators and parties. It checks the steps that atomicity rests on
// when they are taken, and not only when a crash or a lost packet turns a wrong step into two decisions.
type ballots struct {
	run *harness.Run
	txs map[commit.Tx]*ballot
}

// ballot is the progress of one transaction.
type ballot struct {
	parties   map[sim.NodeID]*participant // all that were asked to prepare
	announced bool                        // its coordinator has told somebody that it is committed
}

type participant struct {
	agreed, promised bool // it has sent a vote that allows a commit; that vote was Yes
	acked            bool // it has sent an Ack
	informed         bool // somebody has sent it a decision
	prepared, ended  bool // by its facts
	incarnation      sim.Node
}

// watchBallots checks that a transaction commits only if every party has agreed.
func watchBallots(r *harness.Run) *ballots {
	b := &ballots{run: r, txs: make(map[commit.Tx]*ballot)}
	unanimous := r.Checks.Always(allVoted)
	check := func(by sim.NodeID, tx commit.Tx) {
		missing := b.findParties(tx, func(_ sim.NodeID, p *participant) bool { return !p.agreed })
		unanimous.Check(len(missing) == 0, func() string { return fmt.Sprintf("%v commits %v without the votes of %v", by, tx, missing) })
	}
	monitor.Sends(r, b.recordPacket)
	r.World.Watch(func(s *sim.Step) {
		switch f := s.Payload.(type) {
		case commit.Agreed:
			check(s.Node, f.Tx)
		case commit.Decided:
			if f.Committed {
				b.ballot(f.Tx).announced = true
				check(s.Node, f.Tx)
			}
		case commit.Promised:
			b.party(f.Tx, s.Node).incarnation = r.World.Node(s.Node)
		case commit.Prepared:
			b.party(f.Tx, s.Node).prepared = true
		case commit.Committed:
			b.party(f.Tx, s.Node).ended = true
		case commit.Aborted:
			b.party(f.Tx, s.Node).ended = true
		}
	})
	return b
}

func (b *ballots) recordPacket(p *sim.Packet) {
	switch m := p.Msg.(type) {
	case *commit.Prepare:
		b.party(m.Tx, p.To)
	case *commit.Vote:
		party := b.party(m.Tx, p.From)
		party.agreed, party.promised = party.agreed || m.Says != commit.No, party.promised || m.Says == commit.Yes
	case *commit.Ack:
		b.party(m.Tx, p.From).acked = true
	case *commit.Decision:
		if party := b.ballot(m.Tx).parties[p.To]; party != nil {
			party.informed = true
		}
	}
}

func (b *ballots) ballot(tx commit.Tx) *ballot {
	if b.txs[tx] == nil {
		b.txs[tx] = &ballot{parties: make(map[sim.NodeID]*participant)}
	}
	return b.txs[tx]
}

func (b *ballots) party(tx commit.Tx, id sim.NodeID) *participant {
	return collect.Entry(b.ballot(tx).parties, id)
}

// findParties lists the parties of a transaction that match.
func (b *ballots) findParties(tx commit.Tx, matches func(id sim.NodeID, p *participant) bool) (found []sim.NodeID) {
	for _, id := range b.run.Servers() {
		if p := b.ballot(tx).parties[id]; p != nil && matches(id, p) {
			found = append(found, id)
		}
	}
	return found
}

// watchPresumedAbort checks what two-phase commit keeps on its disks. A coordinator that knows nothing of a transaction
// answers that it is aborted, so it must remember a commit until all parties have acknowledged it. A party must remember its
// promise until it hears the decision.
func (b *ballots) watchPresumedAbort() {
	w := b.run.World
	remembered := b.run.Checks.Always("a coordinator remembers a commit until all parties have acknowledged it")
	check := func(coordinator sim.NodeID, tx commit.Tx, remembers bool) {
		waiting := b.findParties(tx, func(_ sim.NodeID, p *participant) bool { return p.promised && !p.acked })
		remembered.Check(remembers || len(waiting) == 0, func() string {
			return fmt.Sprintf("%v forgot that %v is committed before %v acknowledged it", coordinator, tx, waiting)
		})
	}
	sim.On(w, func(s *sim.Step, f commit.Forgotten) { check(s.Node, f.Tx, false) })
	sim.On(w, func(s *sim.Step, f commit.Resumed) {
		for _, tx := range slices.Sorted(maps.Keys(b.txs)) {
			if tx.Coordinator() == s.Node && b.txs[tx].announced {
				check(s.Node, tx, slices.Contains(f.Open, tx))
			}
		}
	})
	kept := b.run.Checks.Always("a party remembers its promise until it hears the decision")
	sim.On(w, func(s *sim.Step, f commit.Recovered) {
		for _, tx := range slices.Sorted(maps.Keys(b.txs)) {
			if p := b.txs[tx].parties[s.Node]; p != nil && p.promised && !p.informed {
				kept.Check(slices.Contains(f.Doubts, tx), func() string { return fmt.Sprintf("%v restarts without its vote to commit %v", s.Node, tx) })
			}
		}
	})
}

// watchPreCommits checks the rule that lets the parties of three-phase commit go on without their coordinator: nobody commits
// while a party that has not crashed is uncertain (Bernstein, Hadzilacos and Goodman 1987, section 7.5).
func (b *ballots) watchPreCommits() {
	certain := b.run.Checks.Always("nobody commits while a running party is uncertain")
	w := b.run.World
	check := func(by sim.NodeID, tx commit.Tx) {
		uncertain := b.findParties(tx, func(id sim.NodeID, p *participant) bool {
			return p.promised && !p.prepared && !p.ended && w.Up(id) && w.Node(id) == p.incarnation
		})
		certain.Check(len(uncertain) == 0, func() string {
			return fmt.Sprintf("%v commits %v before %v have pre-committed", by, tx, uncertain)
		})
	}
	sim.On(w, func(s *sim.Step, f commit.Committed) { check(s.Node, f.Tx) })
	sim.On(w, func(s *sim.Step, f commit.Decided) {
		if f.Committed {
			check(s.Node, f.Tx)
		}
	})
}
