package kafka

import (
	"slices"
	"sort"
)

// partitionLog is one replica's log. Retention and compaction only hide batches from consumers, so it has no gaps.
type partitionLog struct {
	batches       []*Batch // shared with messages and facts, so no element is ever overwritten
	start         int64    // the log start offset; <= highWatermark
	highWatermark int64    // <= end(); may lag behind what an earlier leader has committed
}

// logEnd is the offset after the last batch of a leader epoch. An empty log has epoch -1.
type logEnd struct {
	epoch  int32
	offset int64
}

func (e logEnd) isAfter(other logEnd) bool {
	return e.epoch > other.epoch || e.epoch == other.epoch && e.offset > other.offset
}

func (l *partitionLog) end() int64 { return l.last().offset }

func (l *partitionLog) last() logEnd { return l.endOfPrefix(len(l.batches)) }

func (l *partitionLog) endOfPrefix(n int) logEnd {
	if n == 0 {
		return logEnd{NoEpoch, 0}
	}
	return logEnd{l.batches[n-1].LeaderEpoch, l.batches[n-1].End()}
}

// endOfEpoch returns the end of the latest epoch that is not after the given one.
func (l *partitionLog) endOfEpoch(epoch int32) logEnd {
	if last := l.last(); last.epoch <= epoch {
		return last
	}
	return l.endOfPrefix(sort.Search(len(l.batches), func(i int) bool { return l.batches[i].LeaderEpoch > epoch }))
}

// Search returns the index of the first batch that ends after an offset.
func Search(batches []*Batch, offset int64) int {
	return sort.Search(len(batches), func(i int) bool { return batches[i].End() > offset })
}

// between returns the batches that end after from, and not after to.
func (l *partitionLog) between(from, to int64) []*Batch {
	if from >= to {
		return nil
	}
	return slices.Clip(l.batches[Search(l.batches, from):Search(l.batches, to)])
}

func (l *partitionLog) truncate(end int64) {
	l.batches = l.between(0, end)
	l.highWatermark, l.start = min(l.highWatermark, l.end()), min(l.start, l.end())
}
