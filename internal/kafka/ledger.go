package kafka

import (
	"slices"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/sim"
)

// Ledger follows the brokers' facts, and keeps the committed log of every partition for checkers.
type Ledger struct {
	hooks     Hooks
	logs      map[TopicPartition]*committedLog
	undecided []placedBatch // of open transactions
}

// Hooks are told once of each event, however many leaders repeat it. Any may be nil.
type Hooks struct {
	// Committed gets each batch that falls below the high-water mark, including markers and those of internal topics.
	Committed BatchHook
	// Visible and Aborted get each batch of a user's records when its fate is certain: for a transaction, when the
	// decision is committed, which is before consumers can see it.
	Visible, Aborted BatchHook
	// Lost gets each committed batch that a later leader lacks.
	Lost BatchHook
	// Offset gets each offset commit. Those of a transaction follow its Visible batches.
	Offset func(s *sim.Step, group string, o GroupOffset)
}

// BatchHook is a field of Hooks.
type BatchHook func(s *sim.Step, p TopicPartition, b *Batch)

func (h BatchHook) call(s *sim.Step, p TopicPartition, b *Batch) {
	if h != nil {
		h(s, p, b)
	}
}

type committedLog struct {
	partitionLog
	epoch      int32 // of the latest leader
	firstEpoch int32 // earlier ones belong to a deleted topic
}

type placedBatch struct {
	*Batch
	partition TopicPartition
}

// NewLedger watches the given brokers, or all nodes of the world if none are given.
func NewLedger(w *sim.World, hooks Hooks, brokers ...sim.NodeID) *Ledger {
	l := &Ledger{hooks: hooks, logs: map[TopicPartition]*committedLog{}}
	watches := func(s *sim.Step) bool { return len(brokers) == 0 || slices.Contains(brokers, s.Node) }
	sim.On(w, func(s *sim.Step, f LeadsPartition) {
		if log := l.log(f.Partition); watches(s) && f.Epoch > log.epoch {
			log.epoch = f.Epoch
			l.dropFrom(s, f.Partition, f.End)
		}
	})
	sim.On(w, func(s *sim.Step, f HighWatermarkAdvanced) {
		if watches(s) && f.Epoch >= l.log(f.Partition).firstEpoch {
			for _, b := range f.Batches {
				l.record(s, f.Partition, f.Epoch, b)
			}
		}
	})
	sim.On(w, func(s *sim.Step, f LogStartAdvanced) {
		if log := l.log(f.Partition); watches(s) {
			log.start = max(log.start, f.Start)
		}
	})
	sim.On(w, func(s *sim.Step, f TopicDeleted) {
		if watches(s) {
			l.forgetTopic(f)
		}
	})
	return l
}

// forgetTopic empties the logs of a deleted topic. Their batches do not count as lost.
func (l *Ledger) forgetTopic(f TopicDeleted) {
	for index := range int32(f.Partitions) {
		p := TopicPartition{f.Topic, index}
		if log := l.log(p); log.firstEpoch < f.NextEpoch {
			*log = committedLog{epoch: f.NextEpoch, firstEpoch: f.NextEpoch}
			l.undecided = slices.DeleteFunc(l.undecided, func(b placedBatch) bool { return b.partition == p })
		}
	}
}

// Batches returns the committed batches of a partition, regardless of retention and compaction.
func (l *Ledger) Batches(p TopicPartition) []*Batch { return slices.Clip(l.log(p).batches) }

// Start returns the highest log start offset that any leader of a partition has had.
func (l *Ledger) Start(p TopicPartition) int64 { return l.log(p).start }

// End returns the true high-water mark of a partition.
func (l *Ledger) End(p TopicPartition) int64 { return l.log(p).end() }

// Undecided returns the oldest committed batch whose transaction is still open, or nil.
func (l *Ledger) Undecided() (TopicPartition, *Batch) {
	if len(l.undecided) == 0 {
		return TopicPartition{}, nil
	}
	return l.undecided[0].partition, l.undecided[0].Batch
}

func (l *Ledger) log(p TopicPartition) *committedLog { return collect.Entry(l.logs, p) }

func (l *Ledger) dropFrom(s *sim.Step, p TopicPartition, offset int64) {
	log := l.log(p)
	for _, b := range log.between(offset, log.end()) {
		l.undecided = slices.DeleteFunc(l.undecided, func(u placedBatch) bool { return u.Batch == b })
		l.hooks.Lost.call(s, p, b)
	}
	log.truncate(offset)
}

func (l *Ledger) record(s *sim.Step, p TopicPartition, epoch int32, b *Batch) {
	log := l.log(p)
	if b.Offset < log.end() {
		if epoch < log.epoch || log.batches[Search(log.batches, b.Offset)].Same(b) {
			return
		}
		l.dropFrom(s, p, b.Offset)
	}
	log.batches = append(log.batches, b)
	l.hooks.Committed.call(s, p, b)
	switch {
	case p.Topic == TransactionsTopic:
		for _, t := range decodeRecords(b, txnRecord, (*transaction).code) {
			if t.phase == prepared {
				l.resolve(s, t.producer.ID, t.outcome, t.partitions...)
			}
		}
	case b.Marker != NoMarker: // for writes that landed between the decision and the marker
		l.resolve(s, b.Producer.ID, b.Marker, p)
	case b.Transactional:
		l.undecided = append(l.undecided, placedBatch{b, p})
	default:
		l.announce(s, placedBatch{b, p}, CommitMarker)
	}
}

func (l *Ledger) resolve(s *sim.Step, producerID int64, outcome Marker, partitions ...TopicPartition) {
	var records, offsets []placedBatch
	l.undecided = slices.DeleteFunc(l.undecided, func(b placedBatch) bool {
		switch {
		case b.Producer.ID != producerID || !slices.Contains(partitions, b.partition):
			return false
		case b.partition.Topic == OffsetsTopic:
			offsets = append(offsets, b)
		default:
			records = append(records, b)
		}
		return true
	})
	for _, b := range slices.Concat(records, offsets) {
		l.announce(s, b, outcome)
	}
}

func (l *Ledger) announce(s *sim.Step, b placedBatch, outcome Marker) {
	switch isOffsets := b.partition.Topic == OffsetsTopic; {
	case !isOffsets && outcome == CommitMarker:
		l.hooks.Visible.call(s, b.partition, b.Batch)
	case !isOffsets:
		l.hooks.Aborted.call(s, b.partition, b.Batch)
	case outcome == CommitMarker && l.hooks.Offset != nil:
		for _, o := range decodeRecords(b.Batch, offsetRecord, (*storedOffset).code) {
			l.hooks.Offset(s, o.group, o.GroupOffset)
		}
	}
}
