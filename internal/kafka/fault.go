package kafka

import (
	"math"
	"slices"
)

// Fault is something that operators or timeouts do to a healthy cluster. It affects what one broker leads.
type Fault uint8

// The faults. Those that need the controller have no effect while it is unreachable.
const (
	MoveLeaders      Fault = iota // hands each partition of a user's topic to another in-sync replica
	MoveCoordinators              // does the same for the internal topics
	ForceRebalance                // makes the members of each group rejoin
	ExpireSession                 // removes one member from each group
	ExpireRecords                 // deletes all stable records of topics that are not compacted, consumed or not
	ReassignReplicas              // moves one replica of each partition to another broker, or else rebuilds it in place
)

type injection struct {
	fault Fault
	pick  int
}

// Inject schedules a fault for the broker's next tick, so it may be called outside a handler. Any number will do for
// pick, which selects the replica or member.
func (b *Broker) Inject(f Fault, pick int) {
	b.injected = append(b.injected, injection{f, pick & math.MaxInt32})
}

func (b *Broker) applyFaults() {
	for _, in := range b.injected {
		for _, r := range b.replicas {
			if r.leader != nil {
				r.leader.applyFault(in.fault, in.pick)
			}
		}
	}
	b.injected = nil
}

func (l *leader) applyFault(f Fault, pick int) {
	switch internal := IsInternal(l.name.Topic); {
	case f == MoveLeaders && !internal, f == MoveCoordinators && internal:
		if others := without(l.state.ISR, l.broker.id); len(others) > 0 {
			heir := others[pick%len(others)]
			l.broker.submit(&Command{kind: electLeader, partition: l.number, epoch: l.state.LeaderEpoch, broker: heir})
		}
	case f == ExpireRecords && !internal && !l.topic.Compact:
		l.advanceLogStart(l.lastStable())
	case f == ReassignReplicas:
		l.reassign(pick)
	case l.groups != nil:
		for _, g := range l.groups.groups {
			g.applyFault(f, pick)
		}
	}
}

func (g *group) applyFault(f Fault, pick int) {
	switch {
	case len(g.members) == 0:
	case f == ForceRebalance:
		g.startRebalance()
	case f == ExpireSession:
		victim := g.members[pick%len(g.members)]
		g.removeMembers("its session was expired", func(m *member) bool { return m == victim })
	}
}

// reassign replaces one replica. If the replacement is the same broker, the replica is removed and then added again.
func (l *leader) reassign(pick int) {
	b, n := l.broker, min(l.topic.Replicas, len(l.state.Replicas))
	old := l.state.Replicas[pick%n]
	kept := without(l.state.Replicas[:n], old)
	spare := without(b.config.Brokers, kept...)
	first := pick / n % len(spare)
	if spare[first] == old && len(kept) >= l.topic.MinISR {
		b.submit(&Command{kind: reassignPartition, partition: l.number, brokers: kept})
	}
	target := slices.Concat(kept, spare[first:], spare[:first])[:l.topic.Replicas]
	b.submit(&Command{kind: reassignPartition, partition: l.number, brokers: target})
}
