package sharedlog

import (
	"errors"
	"fmt"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/check/monitor"
	"github.com/seedbed-sim/seedbed/models/sharedlog"
	"github.com/seedbed-sim/seedbed/sim"
)

// holesStay is what readers rely on who go past a hole.
const holesStay = "a hole that was read stays empty"

// check judges a log by what its users see of it.
type check struct {
	run      *harness.Run
	patience time.Duration                 // a client tries an operation so long
	log      *checkers.Log[string]         // by the texts of entries; its replicas are the readers
	refused  map[string]bool               // that were not appended, as their writers know for certain
	acked    sharedlog.Position            // the last that was appended, as far as writers know
	said     map[sharedlog.Position]string // what somebody was first told of each
	written  sharedlog.Position            // the last that somebody knows to be written or filled
	trimming sharedlog.Position            // the highest trim that somebody has asked for
	trimmed  sharedlog.Position            // and that has succeeded
	sizes    map[string]int                // how many records each entry was appended with, by its first
	seen     map[string]sharedlog.Position // where readers have found each entry
	readers  []sim.NodeID
	next     map[sim.NodeID]sharedlog.Position // by reader
	latest   map[sim.NodeID]sharedlog.Position // by writer: where it has appended last

	holes, behind, exact, kept, traceless, definite *checkers.Property
	moved, gone, skipped                            *checkers.Property
	asked                                           *checkers.Property
	beyond, all                                     func()

	// These are nil where readers skip holes: a position that was read does not show there that the log goes so far.
	accepted *checkers.Property
	empty    func()

	afterTrim func(before sharedlog.Position) // further checks of a trim that has succeeded; may be nil
}

func newCheck(r *harness.Run, skipsHoles bool) *check {
	k := &check{
		run:       r,
		log:       checkers.NewLog(r.Checks, checkers.LogOptions[string]{First: 1, Producer: parseProducer, KeepsAll: true}),
		refused:   make(map[string]bool),
		said:      make(map[sharedlog.Position]string),
		trimming:  1,
		sizes:     make(map[string]int),
		seen:      make(map[string]sharedlog.Position),
		latest:    make(map[sim.NodeID]sharedlog.Position),
		next:      make(map[sim.NodeID]sharedlog.Position),
		holes:     r.Checks.Always(holesStay),
		behind:    r.Checks.Always("the end is behind all that was appended before"),
		exact:     r.Checks.Always("an entry with a condition is where its writer wants it"),
		kept:      r.Checks.Always("a client does not read what it has trimmed"),
		traceless: r.Checks.Always("what is refused leaves no trace"),
		definite:  r.Checks.Always("what there is not is refused with its reason"),
		asked:     r.Checks.Always("only what a client has asked to trim is trimmed"),
		moved:     r.Checks.Sometimes("an entry with a condition came too late"),
		gone:      r.Checks.Sometimes("a client asked for what was trimmed"),
		skipped:   r.Checks.Sometimes("a reader met a hole that was filled"),
		beyond:    r.Situation("a client asks for what is beyond the end"),
		all:       r.Situation("all that was read is trimmed"),
	}
	if !skipsHoles {
		k.accepted = r.Checks.Always("a position up to the end is not refused as beyond it")
		k.empty = r.Situation("the log is trimmed up to its tail")
	}
	monitor.WatchHalts(r, monitor.Is[sharedlog.Stopped])
	sim.On(r.World, func(s *sim.Step, f sharedlog.Dropped) { k.checkTrimmed(s.Node, f.Before-1, f.Before) })
	single, latest := r.Checks.Always("each epoch has one projection"), sharedlog.Epoch(0)
	sim.On(r.World, func(_ *sim.Step, f sharedlog.Installed) {
		if latest > 0 {
			single.Check(f.Projection.Epoch > latest, func() string { return fmt.Sprintf("%v does not advance past epoch %d", f, latest) })
		}
		latest = f.Projection.Epoch
	})
	for _, id := range r.Servers()[r.Plan.Nodes-followers:] {
		k.readers, k.next[id] = append(k.readers, id), 1
	}
	r.State = k
	return k
}

func checkFinalState(r *harness.Run) {
	k := r.State.(*check)
	k.log.Quiet(k.readers...)
}

// Saw is the fact that a reader goes past a position, and what it was told of it.
type Saw struct {
	At   sharedlog.Position
	Said string
}

func (s Saw) String() string { return fmt.Sprintf("Saw{%d %s}", s.At, s.Said) }

// followLog reads the whole log, again after each boot.
func (k *check) followLog(p *sim.Proc, log sharedlog.Log) {
	const idle = 50 * time.Millisecond
	id := p.ID()
	k.next[id] = 1
	k.log.Restart(id, 1, 1)
	for {
		at, acked := k.next[id], k.lastKnownPosition()
		e, err := log.Read(at)
		if cut, ok := errors.AsType[*sharedlog.TrimmedError](err); ok {
			k.checkTrimmed(id, at, cut.First)
			k.next[id] = cut.First
			k.log.Restart(id, uint64(cut.First), uint64(cut.First))
			continue
		}
		if errors.Is(err, sharedlog.ErrEnd) {
			k.isEnd(at, acked)
			p.Sleep(idle)
		}
		if err != nil {
			continue
		}
		said := k.entryText(at, e)
		p.Emit(Saw{at, said})
		k.recordObservation(at, said)
		k.log.Append(id, uint64(at), said)
		k.seen[said] = at
		if k.refused[said] {
			k.checkTraceless(said)
		}
		k.skipped.HoldIf(e.Filled())
		k.next[id] = at + 1
		k.run.Contents.Add("entries read", 1)
		k.run.Contents.Add("records read", int64(len(e.Records)))
	}
}

// checkTraceless checks an entry that its writer knows not to be appended, whether a reader finds it before or after that.
func (k *check) checkTraceless(said string) {
	at := k.seen[said]
	k.traceless.Check(at == 0, func() string { return fmt.Sprintf("%s was rejected, but is at %d", said, at) })
}

// checkTrimmed checks a node's belief that a position is trimmed, and that the log begins at first.
func (k *check) checkTrimmed(id sim.NodeID, at, first sharedlog.Position) {
	k.asked.Check(at < first && first <= k.trimming, func() string {
		return fmt.Sprintf("%v reports %d as trimmed and the log as beginning at %d, but trims were requested only below %d", id, at, first, k.trimming)
	})
}

// checkAccepted checks the answer to a request for a position directly behind one that was read, or before it.
func (k *check) checkAccepted(op Op, err error) {
	if k.accepted != nil {
		k.accepted.Check(!errors.Is(err, sharedlog.ErrEnd), func() string { return fmt.Sprintf("%v: %v", op, err) })
	}
}

// lastKnownPosition is the last position that the log is known to have.
func (k *check) lastKnownPosition() sharedlog.Position {
	if k.accepted == nil {
		return k.acked
	}
	return k.written
}

// frontier is how far some reader has come.
func (k *check) frontier() sharedlog.Position {
	far := sharedlog.Position(1)
	for _, id := range k.readers {
		far = max(far, k.next[id])
	}
	return far
}

// recordAppend takes in that a writer knows where its entry is.
func (k *check) recordAppend(at, wanted sharedlog.Position, said string) {
	k.recordObservation(at, said)
	k.log.Acknowledge(uint64(at), said)
	k.acked = max(k.acked, at)
	if wanted > 0 {
		k.exact.Check(at == wanted, func() string { return fmt.Sprintf("%s is at %d instead of %d", said, at, wanted) })
	}
}

// isEnd takes in where somebody was told that the log ends, and what had been appended when they asked.
func (k *check) isEnd(end, acked sharedlog.Position) {
	k.behind.Check(end > acked, func() string {
		return fmt.Sprintf("the log is reported to end before %d, but %d was already appended", end, acked)
	})
}

// recordObservation takes in what somebody was told of a position. That two were told of different entries is for the log's checks.
func (k *check) recordObservation(at sharedlog.Position, said string) {
	k.written = max(k.written, at)
	before, ok := k.said[at]
	if !ok {
		k.said[at] = said
		return
	}
	k.holes.Check(before == said || !isHole(before) && !isHole(said), func() string {
		return fmt.Sprintf("a client was told that %d is %s, but now it is %s", at, before, said)
	})
}
