package gossip

import (
	"slices"

	"github.com/seedbed-sim/seedbed/models/gossip"
	"github.com/seedbed-sim/seedbed/sim"
)

// swimErrand is a ping that a member sends for another one, the origin. It ends with the ack, or when its time is over: whichever the
// member handles first. So the origin hears of one of them, and once (Lifeguard, section IV.A).
type swimErrand struct {
	ping   uint64 // the member's own
	origin sim.NodeID
	asked  uint64 // the origin's ping
}

// swimWord is what a member says of a ping.
type swimWord struct {
	Says string // ping, ack or nack
	Ping uint64 // that of whoever is told; 0 if it is new to it
}

// pingFor hands the member the request to ping for another.
func (m *swimMember) pingFor(env sim.Env, origin sim.NodeID, msg *gossip.SwimPingReq) {
	m.Swim.Receive(m.group.ear.wrapEnv(env, m), origin, msg)
	if !m.Halted() {
		m.group.ear.checkSends(m.group.members.errand, word[swimWord]{msg.Target, swimWord{Says: "ping"}})
		m.errands = append(m.errands, swimErrand{m.pinged, origin, msg.Seq})
	}
}

// endErrand checks what the member says at the end of an errand, if that was not over before. Only Lifeguard has nacks.
func (m *swimMember) endErrand(ping uint64, says string) {
	if m.Halted() {
		return
	}
	i := slices.IndexFunc(m.errands, func(e swimErrand) bool { return e.ping == ping })
	if i < 0 {
		m.group.ear.checkSends(m.group.members.errand)
		return
	}
	e := m.errands[i]
	m.errands = slices.Delete(m.errands, i, i+1)
	if says == "ack" || m.group.c.Lifeguard.Health > 0 {
		m.group.ear.checkSends(m.group.members.errand, word[swimWord]{e.origin, swimWord{says, e.asked}})
	} else {
		m.group.ear.checkSends(m.group.members.errand)
	}
}

// hear is part of hearer.
func (m *swimMember) hear(to sim.NodeID, msg sim.Message) {
	switch msg := msg.(type) {
	case *gossip.SwimPing:
		m.pinged = msg.Seq
		m.group.ear.recordSend(to, swimWord{Says: "ping"})
	case *gossip.SwimAck:
		m.group.ear.recordSend(to, swimWord{"ack", msg.Seq})
	case *gossip.SwimNack:
		m.group.ear.recordSend(to, swimWord{"nack", msg.Seq})
	}
}
