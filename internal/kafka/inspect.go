package kafka

import "time"

// This file gives checkers read access to the state of coordinators and cleaners. It emits no facts, so checking changes no run.

// TxnState is a record of TransactionsTopic. A transactional ID that is neither Ongoing nor Prepared is idle.
type TxnState struct {
	ID                string
	Producer          Producer
	Ongoing, Prepared bool
	Outcome           Marker
	Partitions        []TopicPartition
	Serial            int64
}

// DecodeTxnStates returns the states in a batch of TransactionsTopic.
func DecodeTxnStates(b *Batch) (states []TxnState) {
	for _, t := range decodeRecords(b, txnRecord, (*transaction).code) {
		states = append(states, TxnState{
			ID: t.id, Producer: t.producer, Ongoing: t.phase == ongoing, Prepared: t.phase == prepared,
			Outcome: t.outcome, Partitions: t.partitions, Serial: t.serial,
		})
	}
	return states
}

// DecodeGroupRecords returns the generations and the offset commits in a batch of OffsetsTopic, regardless of their groups.
func DecodeGroupRecords(b *Batch) (generations []int32, offsets []GroupOffset) {
	for _, g := range decodeRecords(b, groupRecord, (*group).code) {
		generations = append(generations, g.generation)
	}
	for _, o := range decodeRecords(b, offsetRecord, (*storedOffset).code) {
		offsets = append(offsets, o.GroupOffset)
	}
	return generations, offsets
}

// Elapsed reads the broker's monotonic clock, by which tombstones expire.
func (b *Broker) Elapsed() time.Duration { return b.env.Elapsed() }

// Survivors returns the records of a committed batch that the broker's compaction has kept. Only leaders compact.
func (b *Broker) Survivors(p TopicPartition, batch *Batch) []Record {
	if l, err := b.findLeader(p, NoEpoch); err == None {
		batch = l.cleaner.view(batch)
	}
	if batch == nil {
		return nil
	}
	return batch.Records
}
