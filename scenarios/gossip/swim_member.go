package gossip

import (
	"fmt"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/models/gossip"
	"github.com/seedbed-sim/seedbed/sim"
)

// swimMember is one life of a member that is watched at work. Facts say what it takes others for; here it is held to what it
// promises of each input, at the input itself.
type swimMember struct {
	*gossip.Swim
	id    sim.NodeID
	group *swimWatch

	// Times on its own clock. What it had set for a time before passed it has handled. That of what it sets in this period
	// will be over by the next one; half a period leaves room for clocks that are rounded.
	passed, next time.Duration
	sets         bool // the time of a suspicion, in its latest input

	answered bool    // an ack of this period's ping has come
	nacked   bool    // the present input is a nack of it
	periods  int32   // so far
	probed   []int32 // by member: the last period in which it was probed, or was not there to be probed

	errands []swimErrand // under way
	pinged  uint64       // the latest ping for another
}

func newSwimMember(group *swimWatch, id sim.NodeID) *swimMember {
	return &swimMember{Swim: gossip.NewSwim(group.c), id: id, group: group, probed: make([]int32, group.run.Plan.Nodes+1)}
}

// swimMemberChecks are the properties of single members.
type swimMemberChecks struct {
	taken  *checkers.Property
	judged *checkers.Property
	round  *checkers.Property
	nacks  *checkers.Property
	health *checkers.Property
	spread *checkers.Property
	errand *checkers.Property
}

func newSwimMemberChecks(s *checkers.Set) swimMemberChecks {
	return swimMemberChecks{
		taken:  s.Always("what prevails is taken at once"),
		judged: s.Always("a member is suspected if its probe fails, and only then"),
		round:  s.Always("each member is probed within two rounds"),
		nacks:  s.Always("a nack counts for the ping that it is about"),
		health: s.Always("local health follows the probes"),
		spread: s.Always("what a member finds out it spreads"),
		errand: hearsWhatCameOfIt(s),
	}
}

// Receive is part of sim.Node.
func (m *swimMember) Receive(env sim.Env, from sim.NodeID, msg sim.Message) {
	if m.sets {
		m.endSuspicions(env.Elapsed())
	}
	_, probe := m.Probing()
	incarnation := m.Incarnation()
	m.nacked = false
	var updates []gossip.SwimUpdate
	switch msg := msg.(type) {
	case *gossip.SwimPing:
		updates = msg.Updates
		m.Swim.Receive(env, from, msg)
	case *gossip.SwimAck:
		updates = msg.Updates
		if msg.Seq == probe {
			m.answered = true
			m.Swim.Receive(env, from, msg)
		} else {
			m.Swim.Receive(m.group.ear.wrapEnv(env, m), from, msg)
			m.endErrand(msg.Seq, "ack")
		}
	case *gossip.SwimPingReq:
		updates = msg.Updates
		m.pingFor(env, from, msg)
	case *gossip.SwimNack:
		m.nacked = msg.Seq == probe
		m.Swim.Receive(env, from, msg)
	case *gossip.SwimSync:
		updates = msg.Updates
		m.Swim.Receive(env, from, msg)
	default:
		m.Swim.Receive(env, from, msg)
	}
	m.hasTaken(updates)
	if m.Incarnation() > incarnation {
		m.checkDissemination(m.id)
	}
}

// Timeout is part of sim.Node.
func (m *swimMember) Timeout(env sim.Env, t sim.Timer) {
	if t.Name == "period" {
		m.endPeriod(env, t)
		return
	}
	if m.sets {
		m.endSuspicions(env.Elapsed())
	}
	switch t.Name {
	case "suspicion":
		m.Swim.Timeout(env, t)
		m.checkDissemination(sim.NodeID(t.Key))
	case "relay":
		m.Swim.Timeout(m.group.ear.wrapEnv(env, m), t)
		m.endErrand(t.Key, "nack")
	default:
		m.Swim.Timeout(env, t)
	}
}

// endPeriod has the member judge its probe, and begin the next.
func (m *swimMember) endPeriod(env sim.Env, t sim.Timer) {
	now := env.Elapsed()
	m.passed, m.next = m.next, now+m.group.c.Period/2
	m.endSuspicions(now)
	target, _ := m.Probing()
	before, health := m.State(target), m.Health()
	m.Swim.Timeout(env, t)
	if !m.Halted() {
		m.checkLocalHealth(target, health)
		m.hasJudged(target, before)
		m.goesRound()
	}
}

// endSuspicions has suspicions end in their time. A node handles its timers in the order in which they are due, on whatever clock and
// after whatever pause, so the end of a period comes behind all that was due before it.
func (m *swimMember) endSuspicions(now time.Duration) {
	m.sets = false
	if !m.Halted() {
		m.group.check.Awake(m.id, m.Began(), now, m.passed)
	}
}

// hasTaken checks that nothing the member was told prevails over what it takes for true now. What it was told of itself it
// has refuted.
func (m *swimMember) hasTaken(updates []gossip.SwimUpdate) {
	if len(updates) == 0 || m.Halted() {
		return
	}
	for i := range updates {
		u := &updates[i]
		has := m.State(u.Member)
		if u.Member == m.id {
			has = gossip.SwimState{Incarnation: m.Incarnation(), Status: gossip.SwimAlive}
		}
		if u.Overrides(has) {
			m.group.members.taken.Violatef("%v received %v, but considers the member %v in incarnation %d", m.id, u, has.Status, has.Incarnation)
			return
		}
	}
	m.group.members.taken.Hold()
}

// hasJudged checks what a period has come to. An ack counts if it is that of the period's ping, whoever has sent it: one of
// an earlier ping says that the member lived then.
func (m *swimMember) hasJudged(target sim.NodeID, before gossip.SwimState) {
	answered := m.answered
	m.answered = false
	if target == sim.Nobody {
		return
	}
	want := before
	if !answered && before.Status == gossip.SwimAlive {
		want.Status = gossip.SwimSuspect
	}
	has := m.State(target)
	if has != want {
		m.group.members.judged.Violatef("%v probed %v (answered: %t) while considering it %v in incarnation %d, and now considers it %v in %d",
			m.id, target, answered, before.Status, before.Incarnation, has.Status, has.Incarnation)
		return
	}
	m.group.members.judged.Hold()
}

// checkLocalHealth checks that an answered probe is good news of the member's own health, and one without an answer is none (Lifeguard,
// section IV.A).
func (m *swimMember) checkLocalHealth(target sim.NodeID, before int) {
	if target == sim.Nobody {
		return
	}
	now := m.Health()
	if now < before && !m.answered || now != max(before-1, 0) && m.answered {
		m.group.members.health.Violatef("%v probed %v (answered: %t), and its local health went from %d to %d", m.id, target, m.answered, before, now)
		return
	}
	m.group.members.health.Hold()
}

// checkNack tells that the member counts a nack.
func (m *swimMember) checkNack(target sim.NodeID) {
	m.group.members.nacks.Check(m.nacked, func() string {
		return fmt.Sprintf("%v counts a nack for its probe of %v, but received none for this ping", m.id, target)
	})
}

// checkDissemination checks that the member will tell of what it has just found out: a death, or that it lives on itself. It may have told
// that already, in its answer to whoever said otherwise; then it does so again, unless it knows so few that once is enough.
func (m *swimMember) checkDissemination(id sim.NodeID) {
	if m.Halted() || id == m.id && m.group.c.Retransmit < 2 {
		return
	}
	m.group.members.spread.Check(m.Spreads(id), func() string {
		return fmt.Sprintf("%v detected a change in the state of %v, but does not disseminate it", m.id, id)
	})
}

// goesRound checks that nobody is left out. A member is probed once in each round, so two probes of it are at most two rounds
// apart, less one period: it came first in one round, and comes last in the next (section 4.3 of the paper). Whoever comes
// back in the midst of a round may have to wait for the next one. Each period looks at one member, to save time.
func (m *swimMember) goesRound() {
	m.periods++
	if target, _ := m.Probing(); target != sim.Nobody {
		m.probed[target] = m.periods
	}
	nodes := int32(m.group.run.Plan.Nodes)
	id := sim.NodeID(1 + m.periods%nodes)
	if s := m.State(id).Status; s != gossip.SwimAlive && s != gossip.SwimSuspect {
		return
	}
	if since := m.periods - m.probed[id]; since > 2*(nodes-1) {
		m.group.members.round.Violatef("%v probed other members for %d periods without probing %v, in a group of %d", m.id, since, id, nodes)
		return
	}
	m.group.members.round.Hold()
}

// recordReturn tells that somebody is there to be probed who was not before.
func (m *swimMember) recordReturn(id sim.NodeID) { m.probed[id] = m.periods }
