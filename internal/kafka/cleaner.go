package kafka

import (
	"slices"
	"time"
)

// cleaner holds the compacted view of a leader's log. Each leader compacts anew, so consumers can see superseded
// records again after an election, as they can in Kafka, whose replicas compact independently.
type cleaner struct {
	cleanEnd int64
	replaced map[int64]*Batch        // by offset; nil if no record is left
	horizons map[int64]time.Duration // when the tombstone at an offset may go

	active       *Batch // the first of the active segment
	activeBytes  int64
	segmentedEnd int64    // the batches before it have been assigned to segments
	closed       []*Batch // the last batch of each closed segment that is still within the compaction lag
	cleanableEnd int64
}

// minDirtyOffsets is how far the stable log grows between two compactions.
const minDirtyOffsets = 4

// view returns what consumers see of a batch, or nil.
func (c *cleaner) view(b *Batch) *Batch {
	if compacted, ok := c.replaced[b.Offset]; ok {
		return compacted
	}
	return b
}

// enforceRetention deletes whole batches, and only stable ones.
func (l *leader) enforceRetention() {
	age, count := l.topic.Retention, int64(l.topic.RetentionRecords)
	if !l.topic.deletes || age == 0 && count == 0 {
		return
	}
	if paused := l.broker.config.RetentionPaused; paused != nil && paused() {
		return
	}
	start, now := l.start, l.broker.env.Now()
	for _, b := range l.between(l.start, l.lastStable()) {
		expired := age > 0 && now.Sub(b.AppendedAt) > age || count > 0 && l.highWatermark-b.End() >= count
		if !expired {
			break
		}
		start = b.End()
	}
	l.advanceLogStart(start)
}

func (l *leader) advanceLogStart(start int64) {
	if start > l.start {
		l.start = start
		l.broker.emit(LogStartAdvanced{l.name, start})
	}
}

// compact removes aborted records, superseded records and old tombstones from the stable log. The last batch stays
// whole, like Kafka's active segment, so that a consumer's position reaches the end.
func (l *leader) compact() {
	c := &l.cleaner
	if !l.topic.Compact {
		return
	}
	end := l.findCleanableEnd()
	if end-c.cleanEnd < minDirtyOffsets {
		return
	}
	c.cleanEnd = end
	if c.replaced == nil {
		c.replaced, c.horizons = map[int64]*Batch{}, map[int64]time.Duration{}
	}
	seen, removed := map[string]bool{}, 0
	for _, b := range slices.Backward(l.between(l.start, c.cleanEnd)) {
		kept, old := l.selectSurvivors(b, seen), c.view(b)
		if old == nil || len(kept) == len(old.Records) || b.End() == c.cleanEnd {
			continue
		}
		removed += len(old.Records) - len(kept)
		if c.replaced[b.Offset] = nil; len(kept) > 0 {
			compacted := *b
			compacted.Records, compacted.Raw = kept, nil
			c.replaced[b.Offset] = &compacted
		}
	}
	if removed > 0 {
		l.broker.emit(LogCompacted{l.name, c.cleanEnd, removed})
	}
}

// findCleanableEnd spares the active segment, and those with a record younger than the minimum lag.
func (l *leader) findCleanableEnd() int64 {
	if l.topic.segmentAge == 0 {
		return l.lastStable()
	}
	l.rollSegments()
	c := &l.cleaner
	for len(c.closed) > 0 && l.broker.env.Now().Sub(c.closed[0].AppendedAt) >= l.topic.minCompactionLag {
		c.cleanableEnd = c.closed[0].End()
		c.closed = c.closed[1:]
	}
	return c.cleanableEnd
}

// rollSegments divides the stable log. As in Kafka, only an append closes a segment, however old that is.
func (l *leader) rollSegments() {
	c := &l.cleaner
	maxAge := min(l.topic.segmentAge, l.topic.maxCompactionLag)
	for _, b := range l.between(c.segmentedEnd, l.lastStable()) {
		c.activeBytes += int64(b.size())
		if c.active == nil {
			c.active = b
		} else if b.AppendedAt.Sub(c.active.AppendedAt) > maxAge || c.activeBytes > int64(l.topic.segmentBytes) {
			c.closed = append(c.closed, l.batches[Search(l.batches, b.Offset-1)])
			c.active, c.activeBytes = b, int64(b.size())
		}
		c.segmentedEnd = b.End()
	}
}

// selectSurvivors returns the records of a batch that compaction keeps. seen has the keys of all later records.
func (l *leader) selectSurvivors(b *Batch, seen map[string]bool) (kept []Record) {
	if b.IsAborted(l.producers.aborted) {
		return nil
	}
	for _, r := range slices.Backward(b.Records) {
		if !seen[string(r.Key)] && (r.Value != nil || l.keepsTombstone(b.Offset+int64(r.Delta))) {
			kept = append(kept, r)
		}
		seen[string(r.Key)] = true
	}
	slices.Reverse(kept)
	return kept
}

func (l *leader) keepsTombstone(offset int64) bool {
	if _, ok := l.cleaner.horizons[offset]; !ok {
		l.cleaner.horizons[offset] = l.now() + l.topic.DeleteRetention
	}
	return l.now() < l.cleaner.horizons[offset]
}
