package kafka

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	core "github.com/seedbed-sim/seedbed/internal/kafka"
	"github.com/seedbed-sim/seedbed/models/kafka"
	"github.com/seedbed-sim/seedbed/scenarios/internal/kit"
	"github.com/seedbed-sim/seedbed/sim"
)

// twoPhaseChecker checks the transaction coordinator against its committed log, which is all that a successor is certain to
// inherit. A coordinator that acts ahead of that log harms a client only after further failovers, but fails here at once.
type twoPhaseChecker struct {
	latest     map[string]core.TxnState // by transactional ID
	byProducer map[int64]string         // the transactional ID of each producer ID
	decided    map[branch]core.Marker
	marked     map[branch]bool // its marker is committed

	transitions, decidedFirst, markedFirst, enlisted *checkers.Property
}

// branch is the part of one transaction in one partition.
type branch struct {
	producerID, serial int64
	partition          kafka.Partition
}

// watchTxnCoordinator returns the ledger's hook for committed batches.
func watchTxnCoordinator(r *harness.Run) core.BatchHook {
	c := &twoPhaseChecker{
		latest: map[string]core.TxnState{}, byProducer: map[int64]string{},
		decided: map[branch]core.Marker{}, marked: map[branch]bool{},

		transitions:  r.Checks.Always("a transaction's states follow two-phase commit"),
		decidedFirst: r.Checks.Always("a marker follows its committed decision"),
		markedFirst:  r.Checks.Always("a transaction completes after all its markers are committed"),
		enlisted:     r.Checks.Always("the coordinator knows of every transactional write"),
	}
	sim.On(r.World, c.checkMarkers)
	return c.checkCommit
}

func (c *twoPhaseChecker) checkMarkers(s *sim.Step, f core.LogAppended) {
	for _, b := range f.Batches {
		if b.Marker == core.NoMarker {
			continue
		}
		decision := c.decided[branch{b.Producer.ID, b.Serial, f.Partition}]
		c.decidedFirst.Check(b.Marker == decision, func() string {
			return fmt.Sprintf("%v appends the %v marker of %v as %s, but the committed decision is %v",
				s.Node, b.Marker, b.Producer, nameRecord(f.Partition, b.Offset), decision)
		})
	}
}

func (c *twoPhaseChecker) checkCommit(_ *sim.Step, p kafka.Partition, b *core.Batch) {
	switch {
	case p.Topic == core.TransactionsTopic:
		for _, state := range core.DecodeTxnStates(b) {
			c.checkState(state)
		}
	case b.Marker != core.NoMarker:
		c.marked[branch{b.Producer.ID, b.Serial, p}] = true
	case b.Transactional:
		t := c.latest[c.byProducer[b.Producer.ID]]
		awaitsMarker := slices.Contains(t.Partitions, p) && !c.marked[branch{b.Producer.ID, t.Serial, p}]
		c.enlisted.Check(awaitsMarker, func() string {
			return fmt.Sprintf("%v writes %s, and no marker will follow: the coordinator has %s",
				b.Producer, nameRecord(p, b.Offset), describeTxn(t))
		})
	}
}

func (c *twoPhaseChecker) checkState(next core.TxnState) {
	old := c.latest[next.ID]
	c.transitions.Check(isLegalTransition(old, next), func() string {
		return fmt.Sprintf("%s goes from %s to %s", next.ID, describeTxn(old), describeTxn(next))
	})
	if old.Prepared {
		for _, p := range old.Partitions {
			c.markedFirst.Check(c.marked[branch{old.Producer.ID, old.Serial, p}], func() string {
				return fmt.Sprintf("%s completes without a committed marker of %v in partition %v", old.ID, old.Producer, p)
			})
		}
	}
	if next.Prepared {
		for _, p := range next.Partitions {
			c.decided[branch{next.Producer.ID, next.Serial, p}] = next.Outcome
		}
	}
	c.latest[next.ID] = next
	c.byProducer[next.Producer.ID] = next.ID
}

func isLegalTransition(old, next core.TxnState) bool {
	sameProducerID := next.Producer.ID == old.Producer.ID
	sameTransaction := sameProducerID && next.Serial == old.Serial
	switch {
	case sameProducerID && next.Producer.Epoch < old.Producer.Epoch:
		return false
	case old.Prepared: // a decision is final
		return sameTransaction && !next.Ongoing && !next.Prepared && next.Outcome == old.Outcome
	case old.Ongoing:
		isDropped := func(p kafka.Partition) bool { return !slices.Contains(next.Partitions, p) }
		continues := next.Ongoing && next.Producer == old.Producer
		return sameTransaction && (continues || next.Prepared) && !slices.ContainsFunc(old.Partitions, isDropped)
	case next.Ongoing:
		return next.Producer == old.Producer && next.Serial > old.Serial
	case next.Prepared: // version 2 can abort a transaction of which the coordinator has not heard
		return next.Outcome == core.AbortMarker && len(next.Partitions) == 0
	}
	return next.Producer != old.Producer // initialization fences the previous producer
}

func describeTxn(t core.TxnState) string {
	phase := "idle"
	if t.Ongoing {
		phase = "ongoing"
	} else if t.Prepared {
		phase = "prepared"
	}
	return fmt.Sprintf("{%v %s, outcome %v, partitions %v}", t.Producer, phase, t.Outcome, t.Partitions)
}

// watchGroupCoordinator checks the coordinator of the run's only group, and returns the ledger's hook for committed batches.
func watchGroupCoordinator(r *harness.Run) core.BatchHook {
	increasing := r.Checks.Always("a group's stored generations increase")
	storedFirst := r.Checks.Always("assignments are handed out after they are committed")
	fenced := r.Checks.Always("a stored generation fences the offset commits of earlier ones")
	var stored int32
	sim.On(r.World, func(s *sim.Step, f core.RebalanceCompleted) {
		storedFirst.Check(f.Generation <= stored, func() string {
			return fmt.Sprintf("%v hands out generation %d of group %s, but only %d is committed", s.Node, f.Generation, f.Group, stored)
		})
	})
	return func(_ *sim.Step, p kafka.Partition, b *core.Batch) {
		if p.Topic != core.OffsetsTopic {
			return
		}
		generations, offsets := core.DecodeGroupRecords(b)
		for _, generation := range generations {
			increasing.Check(generation > stored, func() string {
				return fmt.Sprintf("%s stores generation %d after %d", nameRecord(p, b.Offset), generation, stored)
			})
			stored = generation
		}
		for _, o := range offsets {
			generation := kit.Number(o.Metadata) // kafka.Consumer puts it there
			fenced.Check(generation >= int(stored), func() string {
				return fmt.Sprintf("%s has an offset of generation %d, after generation %d", nameRecord(p, b.Offset), generation, stored)
			})
		}
	}
}
