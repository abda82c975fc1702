package kafka

import (
	"slices"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
)

// producerTable is what a partition's log implies about idempotent producers and their transactions (KIP-98).
type producerTable struct {
	byID    map[int64]*producerState
	spans   []*txnSpan // of transactions that may hold the last stable offset back, by first offset
	aborted []AbortedTxn
}

type producerState struct {
	epoch  int16
	recent []*Batch // the last few of this epoch, for deduplication
	open   *txnSpan
	ended  int64 // the serial of the latest marker
}

// txnSpan is a transaction's range in one partition. end is 0 until it has a marker.
type txnSpan struct{ first, end int64 }

// rememberedBatches is why an idempotent producer may have at most five requests in flight.
const rememberedBatches = 5

func (t *producerTable) state(id int64) *producerState {
	if t.byID == nil {
		t.byID = map[int64]*producerState{}
	}
	return collect.Entry(t.byID, id)
}

func (t *producerTable) apply(b *Batch) {
	if b.Producer.ID <= 0 {
		return
	}
	p := t.state(b.Producer.ID)
	if b.Producer.Epoch > p.epoch {
		p.epoch, p.recent = b.Producer.Epoch, nil
	}
	if b.Marker != NoMarker {
		t.endTransaction(p, b)
		return
	}
	if p.recent = append(p.recent, b); len(p.recent) > rememberedBatches {
		p.recent = slices.Delete(p.recent, 0, 1)
	}
	if b.Transactional && p.open == nil {
		p.open = &txnSpan{first: b.Offset}
		t.spans = append(t.spans, p.open)
	}
}

func (t *producerTable) endTransaction(p *producerState, marker *Batch) {
	if p.ended = marker.Serial; p.open == nil {
		return
	}
	if marker.Marker == AbortMarker {
		t.aborted = append(t.aborted, AbortedTxn{marker.Producer.ID, p.open.first, marker.Offset})
	}
	p.open.end = marker.End()
	p.open = nil
}

// check returns the original of a retried batch, or the reason why a new one cannot be appended.
func (t *producerTable) check(b *Batch, rules *Rules) (original *Batch, err Code) {
	if b.Producer.ID <= 0 {
		return nil, None
	}
	p, next := t.state(b.Producer.ID), int32(0)
	if b.Producer.Epoch == p.epoch {
		for _, old := range p.recent {
			if old.Sequence == b.Sequence && int(old.Count) == len(b.Records) {
				return old, None
			}
			next = old.Sequence + old.Count
		}
	}
	// Kafka's verification of a transaction's first write keeps the order of those.
	if isUnknown := len(p.recent) == 0 && p.ended == 0; isUnknown && rules.AnyFirstSequence && !b.Transactional {
		next = max(b.Sequence, 0)
	}
	switch {
	case b.Producer.Epoch < p.epoch:
		return nil, InvalidProducerEpoch
	case b.Sequence != next:
		return nil, OutOfOrderSequenceNumber
	case p.open != nil && !b.Transactional:
		return nil, InvalidTxnState
	}
	return nil, None
}

// lastStable returns the offset below which every transaction has a committed marker.
func (l *leader) lastStable() int64 {
	for t := &l.producers; len(t.spans) > 0; t.spans = t.spans[1:] {
		if s := t.spans[0]; s.end == 0 || s.end > l.highWatermark {
			return min(s.first, l.highWatermark)
		}
	}
	return l.highWatermark
}

func (t *producerTable) abortedBetween(from, to int64) (overlapping []AbortedTxn) {
	for _, a := range t.aborted {
		if a.MarkerOffset >= from && a.FirstOffset < to {
			overlapping = append(overlapping, a)
		}
	}
	return overlapping
}

// IsAborted reports whether the batch belongs to one of the transactions.
func (b *Batch) IsAborted(aborted []AbortedTxn) bool {
	return b.Transactional && slices.ContainsFunc(aborted, func(a AbortedTxn) bool {
		return a.ProducerID == b.Producer.ID && a.FirstOffset <= b.Offset && b.Offset < a.MarkerOffset
	})
}
