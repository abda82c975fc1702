package lease

import (
	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/lease"
	"github.com/seedbed-sim/seedbed/sim"
)

// watch is a lock service as a checker sees it: from what its members and the store state, and what clients have asked for.
type watch struct {
	run      *harness.Run
	changes  []sim.Fact                   // as the first member has stated them
	holder   map[string]uint64            // by lock: the generation; 0: it is free
	latest   map[string]uint64            // by lock: the highest generation that has held it
	ended    map[lease.Session]bool       // sessions that are over
	gone     map[uint64]bool              // places that are, by their generation
	released map[uint64]bool              // places that their clients have given up, or are about to
	clients  map[sim.NodeID]*lease.Client // in their latest incarnation
	holds    map[sim.NodeID]uint64        // by client: the generation under which it is at work

	queues *queues

	agree, alone, grow, keep, kept *checkers.Property
	over                           *checkers.Property // nil where the store refuses nobody
	lasts                          *checkers.Property // nil where clocks may drift by more than leases allow for
	zombie, outlived, fenced       *checkers.Property
}

func watchLocks(r *harness.Run, c setup) *watch {
	w := &watch{
		run: r, holder: map[string]uint64{}, latest: map[string]uint64{}, ended: map[lease.Session]bool{}, gone: map[uint64]bool{},
		released: map[uint64]bool{}, clients: map[sim.NodeID]*lease.Client{}, holds: map[sim.NodeID]uint64{},
		agree:    r.Checks.Always("members agree on each change of a lock"),
		alone:    r.Checks.Always("a lock has one holder at a time"),
		grow:     r.Checks.Always("each holder has a higher generation than those before it"),
		keep:     r.Checks.Always("a session keeps its place until it gives it up, or ends"),
		kept:     r.Checks.Always("no update is lost"),
		zombie:   r.Checks.Sometimes("a holder woke up when its lock was another's"),
		outlived: r.Checks.Sometimes("a session ended while its client lived"),
		fenced:   r.Checks.Sometimes("the store refused an earlier holder"),
	}
	w.queues = newQueues(r.Checks, w.ended)
	if c.fences {
		w.over = r.Checks.Always("only those are refused whose time is over")
	}
	if c.leases {
		w.lasts = r.Checks.Always("a session lasts for as long as its client counts on it")
	}
	r.World.Watch(func(s *sim.Step) {
		switch f := s.Payload.(type) {
		case lease.Opened:
			w.recordChange(s.Node, f.N, f)
		case lease.Ended:
			w.recordChange(s.Node, f.N, f)
		case lease.Queued:
			w.recordChange(s.Node, f.N, f)
		case lease.Granted:
			w.recordChange(s.Node, f.N, f)
		case lease.Left:
			w.recordChange(s.Node, f.N, f)
		case lease.Written:
			w.checkWrite(f)
		case lease.Fenced:
			w.checkRejection(f)
		}
	})
	return w
}

// recordChange takes in a fact of a member: each is news once.
func (w *watch) recordChange(member sim.NodeID, n uint64, f sim.Fact) {
	next := uint64(len(w.changes)) + 1
	if n > next || n < next && w.changes[n-1] != f {
		w.agree.Violatef("%v has %+v as change %d, which differs from the %d changes on other members", member, f, n, next-1)
		return
	}
	if n < next {
		w.agree.Hold()
		return
	}
	w.changes = append(w.changes, f)
	w.queues.applyChange(f)
	switch f := f.(type) {
	case lease.Ended:
		w.checkSessionEnd(f)
	case lease.Granted:
		w.checkGrant(f)
	case lease.Left:
		w.checkLeave(f)
	}
}

func (w *watch) checkSessionEnd(f lease.Ended) {
	w.ended[f.Session] = true
	for i := range w.run.Plan.Clients {
		id := w.run.Plan.ClientNode(i + 1)
		c := w.clients[id]
		if c == nil || c.Session() != f.Session || !w.run.World.Up(id) {
			continue
		}
		w.outlived.Hold()
		if w.lasts == nil {
			continue
		}
		if now, _ := w.run.World.Idle(id); now < c.Leased() {
			w.lasts.Violatef("%v expires while %v relies on it for another %v", f.Session, id, c.Leased()-now)
			return
		}
		w.lasts.Hold()
	}
}

func (w *watch) checkGrant(f lease.Granted) {
	if holder := w.holder[f.Lock]; holder != 0 {
		w.alone.Violatef("%v acquires %s with generation %d while generation %d holds it", f.Session, f.Lock, f.Generation, holder)
		return
	}
	w.alone.Hold()
	if f.Generation <= w.latest[f.Lock] {
		w.grow.Violatef("%v acquires %s with generation %d, after generation %d", f.Session, f.Lock, f.Generation, w.latest[f.Lock])
		return
	}
	w.grow.Hold()
	w.holder[f.Lock], w.latest[f.Lock] = f.Generation, f.Generation
}

func (w *watch) checkLeave(f lease.Left) {
	if !w.released[f.Generation] && !w.ended[f.Session] {
		w.keep.Violatef("%v has lost its place %d in the queue for %s", f.Session, f.Generation, f.Lock)
		return
	}
	w.keep.Hold()
	w.gone[f.Generation] = true
	if w.holder[f.Lock] == f.Generation {
		w.holder[f.Lock] = 0
	}
}

// checkWrite checks a number that is counted up by one holder after the other: what it was is what its holder has read.
func (w *watch) checkWrite(f lease.Written) {
	if f.Value != f.Was+1 {
		w.kept.Violatef("the holder of generation %d sets %s to %d, but its current value is %d", f.Generation, f.Key, f.Value, f.Was)
		return
	}
	w.kept.Hold()
}

func (w *watch) checkRejection(f lease.Fenced) {
	w.fenced.Hold()
	if w.over == nil {
		return
	}
	if !w.gone[f.Generation] {
		w.over.Violatef("the store rejects generation %d of %s, which holds or awaits the lock, because it has seen %d", f.Generation, f.Key, f.Latest)
		return
	}
	w.over.Hold()
}

// atWork is the client that holds a lock, and uses what it guards; Nobody if there is none.
func (w *watch) atWork(lock string) sim.NodeID {
	for i := range w.run.Plan.Clients {
		if id := w.run.Plan.ClientNode(i + 1); w.holds[id] != 0 && w.holds[id] == w.holder[lock] {
			return id
		}
	}
	return sim.Nobody
}
