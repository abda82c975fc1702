package kafka

import (
	"math"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/sim"
)

// leader is the state of a replica that lasts for one leader epoch.
type leader struct {
	*replica
	broker     *Broker
	epochStart int64      // the log's end at the election; a high-water mark below it may be stale
	followers  []follower // parallel to Config.Brokers
	proposal   *Command   // an ISR change that the controller may already have accepted
	waiters    []waiter
	producers  producerTable
	cleaner    cleaner

	groups       *groupCoordinator // of a partition of OffsetsTopic
	transactions *txnCoordinator   // of a partition of TransactionsTopic
}

// follower is what a leader has learned from a replica's fetches in this leader epoch.
type follower struct {
	brokerEpoch int64 // 0 before the first fetch
	end         int64
	caughtUpAt  time.Duration // it has everything that the leader had at this time
	fetchedAt   time.Duration
	leaderEnd   int64 // at fetchedAt
}

// waiter waits for the high-water mark to reach an offset.
type waiter struct {
	end      int64
	deadline time.Duration
	done     func(Code)
}

const noDeadline = time.Duration(math.MaxInt64)

func (b *Broker) becomeLeader(r *replica) *leader {
	l := &leader{replica: r, broker: b, epochStart: r.end()}
	l.followers = slices.Repeat([]follower{{caughtUpAt: b.env.Elapsed()}}, len(b.peers))
	b.emit(LeadsPartition{r.name, r.state.LeaderEpoch, r.end()})
	for _, batch := range r.batches {
		l.producers.apply(batch)
	}
	switch r.name.Topic {
	case OffsetsTopic:
		l.groups = loadGroups(l)
	case TransactionsTopic:
		l.transactions = loadTransactions(l)
	}
	return l
}

func (l *leader) resign() {
	l.releaseWaiters(NotLeaderOrFollower, func(waiter) bool { return true })
	l.broker.endCalls(&txnResponse{Err: NotLeaderOrFollower}, func(c *outgoingCall) bool { return c.owner == l })
	if l.groups != nil {
		l.groups.resign()
	}
}

func (l *leader) tick(now time.Duration) {
	if len(l.waiters) > 0 {
		l.releaseWaiters(RequestTimedOut, func(w waiter) bool { return now >= w.deadline })
	}
	if l.proposal != nil {
		l.broker.submit(l.proposal)
	}
	l.shrinkISR(now)
	l.expandISR(now)
	switch {
	case l.groups != nil:
		l.groups.tick(now)
	case l.transactions != nil:
		l.transactions.abortExpired(now)
	default:
		l.enforceRetention()
		l.compact()
	}
}

func (l *leader) now() time.Duration { return l.broker.env.Elapsed() }

func (l *leader) follower(id sim.NodeID) *follower {
	return &l.followers[slices.Index(l.broker.config.Brokers, id)]
}

func (l *leader) underMinISR() bool { return len(l.state.ISR) < l.topic.MinISR }

// appendBatch assigns offsets to a copy of the batch, and appends that.
func (l *leader) appendBatch(batch Batch) *Batch {
	batch.Offset, batch.Count = l.end(), int32(max(1, len(batch.Records)))
	batch.LeaderEpoch, batch.AppendedAt = l.state.LeaderEpoch, l.broker.env.Now()
	batch.Records = slices.Clone(batch.Records)
	for i := range batch.Records {
		batch.Records[i].Delta = int32(i)
	}
	l.broker.appendBatches(l.replica, &batch)
	l.broker.logsGrew = true
	l.producers.apply(&batch)
	if l.groups != nil {
		l.groups.applyOffsets(&batch)
	}
	l.advanceHighWatermark()
	return &batch
}

// awaitCommit calls done, never synchronously, when the log is committed up to an offset or the wait has failed.
func (l *leader) awaitCommit(end int64, deadline time.Duration, done func(Code)) {
	if end <= l.highWatermark {
		l.broker.later(func() { done(None) })
	} else {
		l.waiters = append(l.waiters, waiter{end, deadline, done})
	}
}

func (l *leader) releaseWaiters(err Code, match func(waiter) bool) {
	l.waiters = slices.DeleteFunc(l.waiters, func(w waiter) bool {
		if !match(w) {
			return false
		}
		l.broker.later(func() { w.done(err) })
		return true
	})
}

// advanceHighWatermark commits what every replica has that the controller might elect: the ISR and any proposed member.
func (l *leader) advanceHighWatermark() {
	if l.highWatermark == l.end() || l.underMinISR() && !l.broker.config.LastReplicaStanding {
		return
	}
	mark := l.replicatedOn(l.state.ISR)
	if l.proposal != nil {
		mark = min(mark, l.replicatedOn(l.proposal.brokers))
	}
	batches := l.between(l.highWatermark, mark)
	if len(batches) == 0 {
		return
	}
	l.highWatermark, l.broker.committed = mark, true
	l.broker.emit(HighWatermarkAdvanced{l.name, l.state.LeaderEpoch, l.state.ISR, batches})
	l.releaseWaiters(None, func(w waiter) bool { return w.end <= mark })
}

func (l *leader) replicatedOn(replicas []sim.NodeID) int64 {
	end := l.end()
	for _, id := range replicas {
		if id != l.broker.id {
			end = min(end, l.follower(id).end)
		}
	}
	return end
}

// recordFetch takes a fetch offset as the acknowledgement of everything before it.
func (l *leader) recordFetch(id sim.NodeID, brokerEpoch, offset int64, now time.Duration) {
	f := l.follower(id)
	if offset == l.end() {
		f.caughtUpAt = now
	} else if offset >= f.leaderEnd {
		f.caughtUpAt = max(f.caughtUpAt, f.fetchedAt)
	}
	f.brokerEpoch, f.end, f.fetchedAt, f.leaderEnd = brokerEpoch, offset, now, l.end()
	l.advanceHighWatermark()
	l.expandISR(now)
}

func (l *leader) isLagging(id sim.NodeID, now time.Duration) bool {
	f := l.follower(id)
	return id != l.broker.id && f.end != l.end() && now-f.caughtUpAt > l.broker.config.ReplicaLag
}

func (l *leader) shrinkISR(now time.Duration) {
	lags := func(id sim.NodeID) bool { return l.isLagging(id, now) }
	if l.proposal == nil && l.highWatermark < l.end() && slices.ContainsFunc(l.state.ISR, lags) {
		l.proposeISR(slices.DeleteFunc(slices.Clone(l.state.ISR), lags))
	}
}

func (l *leader) expandISR(now time.Duration) {
	if l.proposal != nil || len(l.state.ISR) == len(l.state.Replicas) {
		return
	}
	for _, id := range l.state.Replicas {
		if !slices.Contains(l.state.ISR, id) && !l.isLagging(id, now) && l.isComplete(id) {
			l.proposeISR(union(l.state.ISR, id))
			return
		}
	}
}

// isComplete reports whether a live follower has every committed record. An earlier leader may have committed anything
// up to the start of this epoch, so the high-water mark alone is not enough (KAFKA-7128).
func (l *leader) isComplete(id sim.NodeID) bool {
	f, registered := l.follower(id), l.broker.image.broker(id)
	return !registered.fenced && f.brokerEpoch == registered.epoch && f.end >= max(l.highWatermark, l.epochStart)
}

func (l *leader) proposeISR(isr []sim.NodeID) {
	b := l.broker
	l.proposal = &Command{kind: alterPartition, partition: l.number, epoch: l.state.Epoch, brokers: isr}
	for _, id := range isr {
		l.proposal.epochs = append(l.proposal.epochs, l.follower(id).brokerEpoch)
	}
	b.emit(ISRProposed{l.name, isr})
	if sim.Buggify(b.env, "kafka: an ISR change is sent late") {
		b.controller.heldUntil = b.drawDelay()
	}
	b.submit(l.proposal)
}
