package lease

import (
	"fmt"
	"maps"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/models/lease"
	"github.com/seedbed-sim/seedbed/sim"
)

// queues mirrors the queue of each lock from the changes that members state, and compares it with what clients are told.
type queues struct {
	places  map[string][]lease.Queued // by lock, in order of arrival
	history map[string][]holding      // by lock: its holders in order, with the zero holding while it was free
	ended   map[lease.Session]bool    // shared with the watch
	closing map[lease.Session]bool    // sessions that their clients have asked to close

	fair, tidy, closed, told *checkers.Property
}

// holding is a session's tenure of a lock.
type holding struct {
	session    lease.Session
	generation uint64
}

func newQueues(checks *checkers.Set, ended map[lease.Session]bool) *queues {
	return &queues{
		places: map[string][]lease.Queued{}, history: map[string][]holding{}, ended: ended, closing: map[lease.Session]bool{},
		fair:   checks.Always("a lock is granted in the order of its queue, where a session has one place"),
		tidy:   checks.Always("ended sessions leave their queues, and the next in line gets the lock"),
		closed: checks.Always("only its client closes a session"),
		told:   checks.Always("clients are told the state of their locks"),
	}
}

// applyChange takes in a change when the first member states it.
func (q *queues) applyChange(change sim.Fact) {
	switch f := change.(type) {
	case lease.Opened:
		q.checkSettled()
	case lease.Ended:
		q.checkSettled()
		if !f.Expired {
			q.closed.Check(q.closing[f.Session], func() string { return fmt.Sprintf("%v is closed, although its client did not request that", f.Session) })
		}
	case lease.Queued:
		q.checkSettled()
		if slices.ContainsFunc(q.places[f.Lock], func(p lease.Queued) bool { return p.Session == f.Session }) {
			q.fair.Violatef("%v gets a second place in the queue for %s", f.Session, f.Lock)
		}
		q.places[f.Lock] = append(q.places[f.Lock], f)
	case lease.Granted:
		queue := q.places[f.Lock]
		q.fair.Check(len(queue) > 0 && queue[0].N == f.Generation && queue[0].Session == f.Session, func() string {
			return fmt.Sprintf("%v acquires %s with generation %d, but the queue is %+v", f.Session, f.Lock, f.Generation, queue)
		})
		q.history[f.Lock] = append(q.holders(f.Lock), holding{f.Session, f.Generation})
	case lease.Left:
		q.places[f.Lock] = slices.DeleteFunc(q.places[f.Lock], func(p lease.Queued) bool { return p.N == f.Generation })
		if holders := q.holders(f.Lock); holders[len(holders)-1].generation == f.Generation {
			q.history[f.Lock] = append(holders, holding{})
		}
	}
}

// checkSettled checks the state between two operations, before the first change of the next one.
func (q *queues) checkSettled() {
	for _, lock := range slices.Sorted(maps.Keys(q.places)) {
		queue, holders := q.places[lock], q.holders(lock)
		if i := slices.IndexFunc(queue, func(p lease.Queued) bool { return q.ended[p.Session] }); i >= 0 {
			q.tidy.Violatef("%v has ended, but still holds place %d in the queue for %s", queue[i].Session, queue[i].N, lock)
		} else if len(queue) > 0 && holders[len(holders)-1].generation != queue[0].N {
			q.tidy.Violatef("%v is first in the queue for %s, but has not been granted it", queue[0].Session, lock)
		}
		q.tidy.HoldFor(len(queue))
	}
}

// holders is the history of a lock, which begins free.
func (q *queues) holders(lock string) []holding {
	if q.history[lock] == nil {
		q.history[lock] = []holding{{}}
	}
	return q.history[lock]
}

// expectHolder is called when a client begins to ask about a lock. The function that it returns checks the holder that the
// client is told: the lock has had that holder at some time in between.
func (q *queues) expectHolder(client sim.NodeID, lock string) func(told holding) {
	since := len(q.holders(lock)) - 1
	return func(told holding) {
		meanwhile := q.holders(lock)[since:]
		q.told.Check(slices.Contains(meanwhile, told), func() string {
			return fmt.Sprintf("%v is told that the holder of %s is %v, but the holders since its request were %v", client, lock, told, meanwhile)
		})
	}
}

// checkReleased checks a client's knowledge that it has given up its place.
func (q *queues) checkReleased(client sim.NodeID, lock string, generation uint64) {
	q.told.Check(!slices.ContainsFunc(q.places[lock], func(p lease.Queued) bool { return p.N == generation }), func() string {
		return fmt.Sprintf("%v is told that generation %d of %s is released, but it is still in the queue", client, generation, lock)
	})
}

func (h holding) String() string {
	if h == (holding{}) {
		return "nobody"
	}
	return fmt.Sprintf("%v (generation %d)", h.session, h.generation)
}
