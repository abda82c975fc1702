package kafka

import (
	"slices"

	"github.com/seedbed-sim/seedbed/sim"
)

// The controller's rules for the leader, ISR and replicas of one partition.

func (p *partition) setLeader(id sim.NodeID) {
	p.Leader, p.reports = id, nil
	p.LeaderEpoch++
}

func (im *image) setISR(p *partition, isr []sim.NodeID) {
	if len(isr) >= p.topic.MinISR || im.config.LastReplicaStanding {
		p.ELR, p.LastKnownELR = nil, nil
	} else {
		p.ELR, p.LastKnownELR = without(union(p.ELR, p.ISR...), isr...), without(p.LastKnownELR, isr...)
	}
	p.ISR = isr
}

func (im *image) removeFromISR(p *partition, id sim.NodeID) {
	if !slices.Contains(p.ISR, id) {
		return
	}
	if len(p.ISR) > 1 || !im.config.LastReplicaStanding {
		im.setISR(p, without(p.ISR, id))
	}
	if p.Leader == id {
		if p.Leader = sim.Nobody; !im.fillVacancy(p) {
			p.setLeader(sim.Nobody)
		}
	}
	im.publish(p)
}

// fillVacancy elects a leader for a partition without one, and reports whether it did.
func (im *image) fillVacancy(p *partition) bool {
	if p.Leader != sim.Nobody {
		return false
	}
	candidates := slices.Concat(p.ISR, p.ELR, p.recoveredReplicas())
	eligible := len(candidates)
	if p.topic.UncleanElection {
		candidates = append(candidates, p.Replicas...)
	}
	i := slices.IndexFunc(candidates, func(id sim.NodeID) bool { return !im.broker(id).fenced })
	if i < 0 {
		return false
	}
	if i >= len(p.ISR) {
		im.setISR(p, candidates[i:i+1])
	}
	if i >= eligible { // this replica's log is now the truth, so the others are no longer known to be complete
		p.ELR, p.LastKnownELR = nil, nil
	}
	p.setLeader(candidates[i])
	return true
}

// recoveredReplicas returns the replicas with the most recent log, once all that were last complete have reported.
func (p *partition) recoveredReplicas() (best []sim.NodeID) {
	if !p.needsRecovery() {
		return nil
	}
	for _, id := range p.LastKnownELR {
		switch log, reported := p.reports[id]; {
		case !reported:
			return nil
		case best == nil || log.isAfter(p.reports[best[0]]):
			best = []sim.NodeID{id}
		case log == p.reports[best[0]]:
			best = append(best, id)
		}
	}
	return best
}

func (im *image) recordReport(p *partition, m *Command) {
	if m.epoch != p.LeaderEpoch || m.brokerEpoch != im.broker(m.broker).epoch {
		return
	}
	if p.reports == nil {
		p.reports = map[sim.NodeID]logEnd{}
	}
	if p.reports[m.broker] = m.log; im.fillVacancy(p) {
		im.publish(p)
	}
}

// alterPartition applies a leader's proposal. A rejection raises the partition epoch too, so that no duplicate can be
// accepted after the leader has withdrawn it.
func (im *image) alterPartition(p *partition, m *Command) {
	if m.epoch != p.Epoch {
		return
	}
	if im.admitsAll(p, m) {
		im.setISR(p, m.brokers)
		im.completeReassignment(p)
	}
	im.publish(p)
}

// admitsAll rejects a new member that has restarted since the leader heard from it: it may have lost data (KIP-903).
func (im *image) admitsAll(p *partition, m *Command) bool {
	for i, id := range m.brokers {
		if !slices.Contains(p.ISR, id) && (im.broker(id).fenced || im.broker(id).epoch != m.epochs[i]) {
			return false
		}
	}
	return true
}

func (im *image) moveLeader(p *partition, m *Command) {
	if m.epoch == p.LeaderEpoch && slices.Contains(p.ISR, m.broker) {
		p.setLeader(m.broker)
		im.publish(p)
	}
}

// startReassignment adds the new replicas. The old ones stay until all of the target are in sync.
func (im *image) startReassignment(p *partition, m *Command) {
	p.target, p.Replicas = m.brokers, union(p.Replicas, m.brokers...)
	im.completeReassignment(p)
	im.publish(p)
}

func (im *image) completeReassignment(p *partition) {
	if p.target == nil || p.Leader == sim.Nobody || len(without(p.target, p.ISR...)) > 0 {
		return
	}
	p.Replicas, p.target = p.target, nil
	im.setISR(p, p.Replicas)
	if slices.Contains(p.Replicas, p.Leader) {
		p.setLeader(p.Leader) // the new epoch voids what the leader knows of the removed replicas
	} else {
		p.setLeader(p.Replicas[0])
	}
}
