package lease

import (
	"maps"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/sim"
)

// Locks is the state that the service replicates: a replicated.Machine. It is a function of the operations alone. Time is none of
// its business: a server that has waited long enough for a heartbeat asks for the end of the session, as an operation like others.
type Locks struct {
	changes  uint64 // so many have been made; each new session and each place gets the number of its own as a name
	sessions map[Session]*session
	queues   map[string][]place // of locks that somebody holds, who is the first; in order of their generations
}

type session struct {
	ttl   time.Duration
	beats uint64

	// These are by the clock of this member, and no part of the replicated state.
	heard time.Duration `sim:"aside"` // when the last heartbeat was applied
	asked time.Duration `sim:"aside"` // when this member has asked for the end of the session
}

// place is one in the queue for a lock.
type place struct {
	session    Session
	generation uint64
}

// The facts that members state, of each change in its order: they have the same ones, and begin again at each boot. N counts them.
type (
	// Opened tells that a session has begun, which is called as the change.
	Opened struct{ N uint64 }
	// Ended tells that a session is over. What it had is free: a Left follows for each of its places.
	Ended struct {
		N       uint64
		Session Session
		Expired bool // else its client has closed it
	}
	// Queued tells that a session has a place in the queue for a lock. The number of the change is its generation.
	Queued struct {
		N       uint64
		Lock    string
		Session Session
	}
	// Granted tells that a session holds a lock.
	Granted struct {
		N          uint64
		Lock       string
		Generation uint64
		Session    Session
	}
	// Left tells that a place in the queue is gone, which may be that of the holder.
	Left struct {
		N          uint64
		Lock       string
		Generation uint64
		Session    Session
	}
)

// NewLocks returns the state without sessions.
func NewLocks() *Locks {
	return &Locks{sessions: make(map[Session]*session), queues: make(map[string][]place)}
}

// Apply implements replicated.Machine.
func (m *Locks) Apply(env sim.Env, text string) any {
	op := decodeOp(text)
	if op.Kind == Open {
		return m.open(env, op)
	}
	if op.Kind == Look {
		return m.look(op)
	}
	s := m.sessions[op.Session]
	if s == nil {
		return Result{Refusal: ErrSession}
	}
	switch op.Kind {
	case Beat:
		s.beats++
		s.heard = env.Elapsed()
	case Close:
		m.end(env, op.Session, false)
	case expire:
		// There may have been heartbeats since the server asked for it, at this or at another member.
		if s.beats == op.Beats {
			m.end(env, op.Session, true)
		}
	case Acquire:
		return m.acquire(env, op)
	case Release:
		return m.release(env, op)
	}
	return Result{}
}

// Read implements replicated.Machine.
func (m *Locks) Read(op replicated.Op) any { return m.look(op.(Op)) }

// Size implements replicated.Machine: it counts the locks that somebody holds.
func (m *Locks) Size() int { return len(m.queues) }

func (m *Locks) open(env sim.Env, op Op) Result {
	if op.TTL <= 0 || op.TTL > MaxTTL {
		return Result{Refusal: ErrTTL}
	}
	id := Session(m.change())
	m.sessions[id] = &session{ttl: op.TTL, heard: env.Elapsed()}
	env.Emit(Opened{uint64(id)})
	return Result{Session: id}
}

func (m *Locks) look(op Op) Result {
	if op.Lock == "" {
		return Result{Refusal: ErrName}
	}
	if queue := m.queues[op.Lock]; len(queue) > 0 {
		return Result{Session: queue[0].session, Generation: queue[0].generation}
	}
	return Result{}
}

// acquire gives a session one place in each queue, however often it asks. A client that has given up an attempt cannot know whether it
// has one: if it got another, it would wait for itself.
func (m *Locks) acquire(env sim.Env, op Op) Result {
	if op.Lock == "" {
		return Result{Refusal: ErrName}
	}
	i := slices.IndexFunc(m.queues[op.Lock], func(p place) bool { return p.session == op.Session })
	if i < 0 {
		i = len(m.queues[op.Lock])
		m.queues[op.Lock] = append(m.queues[op.Lock], place{op.Session, m.change()})
		env.Emit(Queued{m.changes, op.Lock, op.Session})
		if i == 0 {
			m.grant(env, op.Lock)
		}
	}
	queue := m.queues[op.Lock]
	if i == 0 {
		return Result{Generation: queue[0].generation}
	}
	return Result{Generation: queue[i].generation, Before: queue[i-1].generation}
}

// release frees what the client has acquired, and nothing that somebody, itself included, has acquired since.
func (m *Locks) release(env sim.Env, op Op) Result {
	i := slices.Index(m.queues[op.Lock], place{op.Session, op.Generation})
	if i < 0 {
		return Result{Refusal: ErrNotThere}
	}
	m.leave(env, op.Lock, i)
	return Result{}
}

func (m *Locks) end(env sim.Env, id Session, expired bool) {
	delete(m.sessions, id)
	env.Emit(Ended{m.change(), id, expired})
	for _, lock := range slices.Sorted(maps.Keys(m.queues)) {
		if i := slices.IndexFunc(m.queues[lock], func(p place) bool { return p.session == id }); i >= 0 {
			m.leave(env, lock, i)
		}
	}
}

// leave takes a place out of a queue. Who comes next holds the lock if it was that of the holder.
func (m *Locks) leave(env sim.Env, lock string, i int) {
	gone := m.queues[lock][i]
	env.Emit(Left{m.change(), lock, gone.generation, gone.session})
	m.queues[lock] = slices.Delete(m.queues[lock], i, i+1)
	if len(m.queues[lock]) == 0 {
		delete(m.queues, lock)
	} else if i == 0 {
		m.grant(env, lock)
	}
}

func (m *Locks) grant(env sim.Env, lock string) {
	holder := m.queues[lock][0]
	env.Emit(Granted{m.change(), lock, holder.generation, holder.session})
}

func (m *Locks) change() uint64 {
	m.changes++
	return m.changes
}

// gone reports whether a place was there, and is not any more. A member that is behind does not know of it yet.
func (m *Locks) gone(lock string, generation uint64) bool {
	return generation <= m.changes && !slices.ContainsFunc(m.queues[lock], func(p place) bool { return p.generation == generation })
}

// silent is a session that this member is to ask the end of; 0: there is none. It has been without a heartbeat for so long that its
// client, too, knows it to be over, though that one's clock may run slower than this one. It is named again after a while, since a
// request may get lost: if it were named each time, the log would grow faster than a slow group commits.
func (m *Locks) silent(now time.Duration) Session {
	for _, id := range slices.Sorted(maps.Keys(m.sessions)) {
		s := m.sessions[id]
		if now-s.heard > s.ttl+s.ttl/slack && (s.asked < s.heard || now-s.asked > s.ttl/slack) {
			s.asked = now
			return id
		}
	}
	return 0
}

// slack is which part of a TTL a server waits longer than that. A quarter allows for clocks that drift by 11 %, to either side.
const slack = 4
