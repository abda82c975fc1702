package kafka

import (
	"slices"

	"github.com/seedbed-sim/seedbed/sim"
)

// replica is a broker's copy of a partition.
type replica struct {
	partitionLog
	number       int
	checkpointed [2]int64 // the start and high-water mark in the journal

	// Written by updateReplica only.
	name   TopicPartition
	topic  *TopicConfig   // nil until the broker has acted on the partition's metadata
	state  PartitionState // may lag behind the image
	hosted bool
	leader *leader // nil unless this broker leads
}

func (b *Broker) replica(number int) *replica {
	for len(b.replicas) <= number {
		b.replicas = append(b.replicas, &replica{number: len(b.replicas)})
	}
	return b.replicas[number]
}

// reconcile brings the replicas in line with the image. Metadata from before the broker's registration describes an
// earlier boot, whose data may be gone, so it is never acted on.
func (b *Broker) reconcile() {
	if b.ready = b.image.broker(b.id).epoch == b.epoch; !b.ready {
		return
	}
	for _, p := range b.image.partitions {
		if r := b.replica(p.number); r.topic == nil || r.state.Epoch != p.Epoch {
			b.updateReplica(r, p)
		}
	}
	for i := range b.peers {
		b.refreshPeer(&b.peers[i])
	}
	b.completeChanges()
	b.committed = true // parked fetches may have lost their leader
}

func (b *Broker) updateReplica(r *replica, p *partition) {
	if r.topic == nil && b.epoch > 1 {
		b.emit(LogRecovered{p.name, slices.Clip(r.batches)})
	}
	newEpoch := !r.hosted || r.state.LeaderEpoch != p.LeaderEpoch
	if newEpoch && r.leader != nil {
		r.leader.resign()
		r.leader = nil
	}
	r.name, r.topic, r.state, r.hosted = p.name, p.topic, p.PartitionState, slices.Contains(p.Replicas, b.id)
	switch {
	case !r.hosted:
		b.truncateLog(r, 0)
	case newEpoch && p.Leader == b.id:
		r.leader = b.becomeLeader(r)
	case newEpoch && p.Leader != sim.Nobody:
		b.becomeFollower(r)
	}
	if r.leader != nil {
		r.leader.proposal = nil // the partition epoch has moved on, so the controller has decided
		r.leader.advanceHighWatermark()
	}
}

func (b *Broker) becomeFollower(r *replica) {
	b.emit(FollowsPartition{r.name, r.state.Leader, r.state.LeaderEpoch})
	if b.config.TruncateToHighWatermark {
		b.truncateLog(r, r.highWatermark)
	}
}

// findLeader returns this broker's leadership of a partition, if it matches the epoch that a client expects (KIP-320).
func (b *Broker) findLeader(name TopicPartition, epoch int32) (*leader, Code) {
	if !b.ready {
		return nil, NotLeaderOrFollower
	}
	p := b.image.findPartition(name)
	if p == nil {
		return nil, UnknownTopicOrPartition
	}
	switch r := b.replica(p.number); {
	case r.hosted && epoch >= 0 && epoch < r.state.LeaderEpoch:
		return nil, FencedLeaderEpoch
	case r.hosted && epoch > r.state.LeaderEpoch:
		return nil, UnknownLeaderEpoch
	case r.leader == nil:
		return nil, NotLeaderOrFollower
	default:
		return r.leader, None
	}
}
