package replica

import (
	"slices"

	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/sim"
)

// lead begins an epoch as its primary. It has all that is committed, as each copy does. What else it has will be.
func (m *member) lead(env sim.Env) {
	m.leads, m.wants, m.begun = true, nil, m.Last()
	for i := range m.backups {
		m.backups[i] = backup{next: m.Last() + 1, heard: env.Elapsed()}
	}
	env.Emit(replicated.BecameLeader{Term: m.epoch, LastIndex: m.Last()})
	m.beat(env)
	m.advance(env)
}

func (m *member) stepDown(env sim.Env, why string) {
	m.leads, m.now.Primary = false, sim.Nobody
	env.Emit(replicated.SteppedDown{Term: m.epoch, Why: why})
	env.Emit(replicated.BecameFollower{Term: m.epoch})
}

// Propose implements replicated.Log.
func (m *member) Propose(env sim.Env, command string) error {
	if err := replicated.MustLead(m); err != nil {
		return err
	}
	m.Extend(m.Last(), replicated.History{{Index: m.Last() + 1, Term: m.epoch, Cmd: command}})
	if !m.persist(env) {
		return replicated.ErrStopped
	}
	m.shipLast(env)
	m.advance(env)
	return nil
}

// shipLast sends the last entry to all who have those before it, or are about to. The others get it in their turn.
func (m *member) shipLast(env sim.Env) {
	route := make([]sim.NodeID, 0, len(m.c.Peers))
	for i, id := range m.c.Peers {
		if b := &m.backups[i]; id != env.ID() && b.next == m.Last() && !b.looking && !m.silent(env, b) {
			b.next++
			route = append(route, id)
		}
	}
	if m.c.Chain && len(route) > 0 {
		m.ship(env, route[0], m.Last(), route[1:])
		return
	}
	for _, id := range route {
		m.ship(env, id, m.Last(), nil)
	}
}

func (m *member) silent(env sim.Env, b *backup) bool { return env.Elapsed()-b.heard > m.c.Silence }

// send sends a member what it lacks, as far as the primary knows.
func (m *member) send(env sim.Env, i int) {
	b := &m.backups[i]
	if end := m.ship(env, m.c.Peers[i], b.next, nil); !b.looking {
		b.next = end
	}
}

// ship sends entries from an index on, and returns the first that is left.
func (m *member) ship(env sim.Env, to sim.NodeID, from uint64, route []sim.NodeID) uint64 {
	end := min(m.Last()+1, from+uint64(m.c.MaxBatch))
	env.Send(to, &Ship{
		Epoch: m.epoch, Primary: env.ID(), PrevIndex: from - 1, PrevTerm: m.TermOf(from - 1),
		Entries: m.Behind(from - 1)[: end-from : end-from], Commit: m.Committed(), Route: route,
	})
	return end
}

// onHave takes in which members have what. Only the answer to what was sent last has more sent: else each message that is late or comes
// twice would be one more under way, for ever.
func (m *member) onHave(env sim.Env, from sim.NodeID, h *Have) {
	for _, id := range h.By {
		b := &m.backups[slices.Index(m.c.Peers, id)]
		b.heard = env.Elapsed()
		if h.Lacks == 0 && h.Index > b.has {
			b.has, b.looking = h.Index, false
			b.next = max(b.next, b.has+1)
		}
	}
	i := slices.Index(m.c.Peers, from)
	b := &m.backups[i]
	switch {
	case h.Lacks > b.has && (!b.looking || h.Lacks == b.next-1):
		b.next, b.looking = max(b.has, h.Index)+1, true
		m.send(env, i)
	case h.Lacks == 0 && h.Index == b.next-1 && b.next <= m.Last():
		m.send(env, i)
	}
	m.advance(env)
}

// advance commits what enough copies have. The entries of earlier epochs need no more than those of this one: whoever is primary next has
// them, too.
func (m *member) advance(env sim.Env) {
	m.backups[slices.Index(m.c.Peers, env.ID())].has = m.Last()
	switch m.c.Shipping {
	case Synchronous:
		index := m.Last()
		for i, id := range m.c.Peers {
			if m.counts(id) {
				index = min(index, m.backups[i].has)
			}
		}
		m.Commit(env, index, m.epoch)
	case SemiSynchronous:
		index := uint64(0)
		for i, id := range m.c.Peers {
			if id != env.ID() {
				index = max(index, m.backups[i].has)
			}
		}
		m.Commit(env, index, m.epoch)
	case Asynchronous:
		m.Commit(env, m.Last(), m.epoch)
	}
}

// counts reports whether a member must have what is committed. The master may have said yes already to what the primary wants, and may
// appoint anybody of that.
func (m *member) counts(id sim.NodeID) bool {
	return slices.Contains(m.now.Copies, id) || m.wants != nil && slices.Contains(m.wants.Copies, id)
}

// lookAfterBackups sends each what it lacks, and has the configuration be those who answer. Who joins it must have all that is committed:
// that is known of no entry from before this epoch.
func (m *member) lookAfterBackups(env sim.Env) {
	there := make([]sim.NodeID, 0, 8) // on the stack
	answering := 0
	for i, id := range m.c.Peers {
		b := &m.backups[i]
		if id == env.ID() {
			b.heard = env.Elapsed()
		} else {
			m.send(env, i) // nothing new, maybe: its answer tells whether something was lost
		}
		if m.silent(env, b) {
			continue
		}
		answering++
		if slices.Contains(m.now.Copies, id) || b.has >= max(m.Committed(), m.begun) {
			there = append(there, id)
		}
	}
	switch {
	case m.c.Shipping != Synchronous:
	case answering < m.c.least():
		m.stepDown(env, replicated.WhyQuorum) // somebody else may reach more
	case m.wants == nil && len(there) >= m.c.least() && !slices.Equal(there, m.now.Copies):
		m.wants = &Configuration{Epoch: m.epoch, Version: m.now.Version + 1, Primary: env.ID(), Copies: append([]sim.NodeID{}, there...)}
	}
}

// Match implements replicated.Matching.
func (m *member) Match(id sim.NodeID) uint64 {
	if i := slices.Index(m.c.Peers, id); m.leads && i >= 0 {
		return m.backups[i].has
	}
	return 0
}
