package kafka

import (
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/sim"
)

// ReplicaFetch asks a leader for the continuation of all logs that the sender replicates from it.
type ReplicaFetch struct {
	brokerEpoch int64
	sequence    uint64
	positions   []position
}

// position is the end of a follower's log, with the leader epoch that it fetches in.
type position struct {
	partition   int
	leaderEpoch int32
	last        logEnd

	start, highWatermark int64 // so that the leader can omit a partition without news
}

// ReplicaData answers a ReplicaFetch when there is something to append or truncate, or else after a tick or two.
type ReplicaData struct {
	sequence uint64
	parts    []replicaPart
}

type replicaPart struct {
	at                   *position // that was requested
	diverged             bool
	common               logEnd // if diverged: where the follower's last epoch, or the one before, ends on the leader
	batches              []*Batch
	start, highWatermark int64
}

// peer is a broker's view of another.
type peer struct {
	id         sim.NodeID
	sessionEnd time.Duration // on the active controller

	sent    *ReplicaFetch // the latest to the peer
	retryAt time.Duration

	received *ReplicaFetch // the latest from the peer
	parked   bool          // it is unanswered
	answerAt time.Duration
}

const maxFetchedBatches = 64

func (b *Broker) tickPeer(p *peer, now time.Duration) {
	if now >= p.answerAt {
		b.answerReplicaFetch(p, true)
	}
	if p.sent != nil && now >= p.retryAt {
		b.sendReplicaFetch(p)
	}
}

// refreshPeer follows a change of the metadata, which the peer may have learned first.
func (b *Broker) refreshPeer(p *peer) {
	if p.id == b.id {
		return
	}
	var scratch [8]position
	if p.sent == nil || !slices.Equal(p.sent.positions, b.appendPositions(scratch[:0], p.id)) {
		b.sendReplicaFetch(p)
	}
	if p.parked {
		b.processReplicaFetch(p)
	}
}

func (r *replica) position() position {
	return position{r.number, r.state.LeaderEpoch, r.last(), r.start, r.highWatermark}
}

func (b *Broker) appendPositions(positions []position, leader sim.NodeID) []position {
	for _, r := range b.replicas {
		if r.hosted && r.state.Leader == leader {
			positions = append(positions, r.position())
		}
	}
	return positions
}

func (b *Broker) sendReplicaFetch(p *peer) {
	var scratch [8]position
	positions := b.appendPositions(scratch[:0], p.id)
	if len(positions) == 0 {
		p.sent = nil
		return
	}
	m := b.arenas.fetches.copyOne(ReplicaFetch{brokerEpoch: b.epoch, sequence: b.nextID()})
	if p.sent != nil && slices.Equal(p.sent.positions, positions) {
		m.positions = p.sent.positions
	} else {
		m.positions = b.arenas.positions.copyAll(positions...)
	}
	p.sent, p.retryAt = m, b.env.Elapsed()+5*b.config.Tick/2
	b.send(p.id, m)
}

func (b *Broker) receiveReplicaFetch(p *peer, m *ReplicaFetch) {
	if old := p.received; old != nil {
		if m.brokerEpoch < old.brokerEpoch || m.brokerEpoch == old.brokerEpoch && m.sequence <= old.sequence {
			return
		}
	}
	p.received, p.parked, p.answerAt = m, true, b.env.Elapsed()+b.config.Tick
	b.processReplicaFetch(p)
}

// leaderFor fences fetches of other leader epochs: their sender may truncate what it acknowledges (KIP-320).
func (b *Broker) leaderFor(at position) *leader {
	if r := b.replica(at.partition); r.state.LeaderEpoch == at.leaderEpoch {
		return r.leader
	}
	return nil
}

// divergesFrom reports whether a log that ends as given is not a prefix of this one (KIP-101, KIP-279).
func (l *partitionLog) divergesFrom(last logEnd) bool {
	common := l.endOfEpoch(last.epoch)
	return common.epoch != last.epoch || common.offset < last.offset
}

func (b *Broker) processReplicaFetch(p *peer) {
	now := b.env.Elapsed()
	for _, at := range p.received.positions {
		if l := b.leaderFor(at); l != nil && !l.divergesFrom(at.last) {
			l.recordFetch(p.id, p.received.brokerEpoch, at.last.offset, now)
		}
	}
	b.answerReplicaFetch(p, false)
}

func (b *Broker) hasDataFor(at position) bool {
	l := b.leaderFor(at)
	return l != nil && (at.last.offset < l.end() || l.divergesFrom(at.last))
}

func (b *Broker) answerReplicaFetch(p *peer, expired bool) {
	if !p.parked || !expired && !slices.ContainsFunc(p.received.positions, b.hasDataFor) {
		return
	}
	m := b.arenas.data.copyOne(ReplicaData{sequence: p.received.sequence})
	for i, at := range p.received.positions {
		if l := b.leaderFor(at); l != nil && (at.highWatermark < l.highWatermark || at.start < l.start || b.hasDataFor(at)) {
			m.parts = append(m.parts, l.readForFollower(&p.received.positions[i]))
		}
	}
	p.parked = false
	b.send(p.id, m)
}

func (l *leader) readForFollower(at *position) replicaPart {
	if l.divergesFrom(at.last) {
		return replicaPart{at: at, diverged: true, common: l.endOfEpoch(at.last.epoch)}
	}
	batches := l.between(at.last.offset, l.end())
	if len(batches) > 1 && sim.Buggify(l.broker.env, "kafka: a follower gets one batch at a time") {
		batches = batches[:1]
	}
	batches = batches[:min(len(batches), maxFetchedBatches)]
	return replicaPart{at: at, batches: batches, start: l.start, highWatermark: l.highWatermark}
}

// receiveReplicaData accepts any response that fits the log, however late: a leader only appends within its epoch.
func (b *Broker) receiveReplicaData(p *peer, m *ReplicaData) {
	fetchAgain := p.sent != nil && p.sent.sequence == m.sequence
	for i := range m.parts {
		part, at := &m.parts[i], m.parts[i].at
		if r := b.replica(at.partition); r.hosted && r.state.LeaderEpoch == at.leaderEpoch && r.last() == at.last {
			b.applyPart(r, part)
			fetchAgain = fetchAgain || r.last() != at.last
		}
	}
	if fetchAgain {
		b.sendReplicaFetch(p)
	}
}

func (b *Broker) applyPart(r *replica, part *replicaPart) {
	if part.diverged {
		b.truncateLog(r, min(part.common.offset, r.endOfEpoch(part.common.epoch).offset))
		return
	}
	if len(part.batches) > 0 {
		b.appendBatches(r, part.batches...)
	}
	r.highWatermark = max(r.highWatermark, min(part.highWatermark, r.end()))
	r.start = max(r.start, min(part.start, r.highWatermark))
}
