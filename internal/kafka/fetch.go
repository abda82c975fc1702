package kafka

import (
	"cmp"
	"math"
	"slices"

	"github.com/seedbed-sim/seedbed/sim"
)

// parkedFetch is a consumer's long poll.
type parkedFetch struct {
	request *FetchRequest
	reply   func(Response)
	timer   sim.Timer
}

const fetchTimerName = "fetch wait"

func (q *FetchRequest) serve(b *Broker, reply func(Response)) {
	if response, enough := b.readPartitions(q); enough || q.MaxWait <= 0 {
		reply(response)
		return
	}
	timer := sim.Timer{Name: fetchTimerName} // keys are reused, so that the engine's table of timers stays small
	for slices.ContainsFunc(b.fetches, func(f *parkedFetch) bool { return f.timer == timer }) {
		timer.Key++
	}
	b.fetches = append(b.fetches, &parkedFetch{q, reply, timer})
	b.env.SetTimer(timer, q.MaxWait)
}

// completeFetches answers the parked fetches that have enough data, and the one whose timer has expired.
func (b *Broker) completeFetches(expired sim.Timer) {
	b.fetches = slices.DeleteFunc(b.fetches, func(f *parkedFetch) bool {
		response, enough := b.readPartitions(f.request)
		if !enough && f.timer != expired {
			return false
		}
		b.env.StopTimer(f.timer)
		f.reply(response)
		return true
	})
}

func (b *Broker) readPartitions(q *FetchRequest) (response *FetchResponse, enough bool) {
	response = &FetchResponse{make([]Fetched, len(q.Partitions))}
	total := 0
	for i, p := range q.Partitions {
		l, err := b.findLeader(p.Partition, p.LeaderEpoch)
		if err == None && (p.Offset < l.start || p.Offset > l.end()) {
			err = OffsetOutOfRange
		}
		if err != None {
			response.Partitions[i], enough = Fetched{Err: err, HighWatermark: -1, LastStable: -1, LogStart: -1}, true
			continue
		}
		room := min(cmp.Or(p.MaxBytes, math.MaxInt32), cmp.Or(q.MaxBytes, math.MaxInt32)-total)
		var size int
		response.Partitions[i], size = l.readForConsumer(p.Offset, q.ReadCommitted, room, total == 0)
		total += size
	}
	return response, enough || total >= q.MinBytes
}

func (l *leader) visibleEnd(readCommitted bool) int64 {
	if readCommitted {
		return l.lastStable()
	}
	return l.highWatermark
}

func (l *leader) readForConsumer(offset int64, readCommitted bool, room int, atLeastOne bool) (f Fetched, size int) {
	f = Fetched{HighWatermark: l.highWatermark, LastStable: l.lastStable(), LogStart: l.start}
	visible := l.between(offset, l.visibleEnd(readCommitted))
	f.Batches = slices.Grow(f.Batches, len(visible))
	for _, batch := range visible {
		if batch = l.cleaner.view(batch); batch == nil {
			continue
		}
		if size+batch.size() > room && (size > 0 || !atLeastOne) {
			break
		}
		f.Batches, size = append(f.Batches, batch), size+batch.size()
	}
	if n := len(f.Batches); n > 0 && readCommitted {
		f.Aborted = l.producers.abortedBetween(offset, f.Batches[n-1].End())
	}
	return f, size
}

func (q *ListOffsetsRequest) serve(b *Broker, reply func(Response)) {
	response := &ListOffsetsResponse{}
	for _, p := range q.Partitions {
		l, err := b.findLeader(p.Partition, p.LeaderEpoch)
		listed := ListedOffset{err, -1, -1, NoEpoch}
		if err == None {
			listed = l.listOffset(p.Timestamp, q.ReadCommitted)
		}
		response.Partitions = append(response.Partitions, listed)
	}
	reply(response)
}

func (l *leader) listOffset(timestamp int64, readCommitted bool) ListedOffset {
	switch {
	case timestamp == Earliest:
		epoch := l.state.LeaderEpoch
		if rest := l.between(l.start, l.end()); len(rest) > 0 {
			epoch = rest[0].LeaderEpoch
		}
		return ListedOffset{None, l.start, -1, epoch}
	case l.highWatermark < l.epochStart: // the previous leader may have reported more
		return ListedOffset{OffsetNotAvailable, -1, -1, NoEpoch}
	case timestamp == Latest:
		l.broker.emit(HighWatermarkReported{l.name, l.state.LeaderEpoch, l.highWatermark})
		return ListedOffset{None, l.visibleEnd(readCommitted), -1, l.state.LeaderEpoch}
	}
	return l.searchTimestamp(timestamp, l.visibleEnd(readCommitted))
}

func (l *leader) searchTimestamp(timestamp, end int64) ListedOffset {
	found := ListedOffset{None, -1, -1, NoEpoch}
	for _, batch := range l.between(l.start, end) {
		if batch = l.cleaner.view(batch); batch == nil {
			continue
		}
		for _, r := range batch.Records {
			listed := ListedOffset{None, batch.Offset + int64(r.Delta), r.Timestamp, batch.LeaderEpoch}
			if timestamp >= 0 && r.Timestamp >= timestamp {
				return listed
			}
			if timestamp == Newest && r.Timestamp > found.Timestamp {
				found = listed
			}
		}
	}
	return found
}

func (q *OffsetForLeaderEpochRequest) serve(b *Broker, reply func(Response)) {
	response := &OffsetForLeaderEpochResponse{make([]EpochEnd, len(q.Partitions))}
	for i, p := range q.Partitions {
		switch l, err := b.findLeader(p.Partition, p.LeaderEpoch); {
		case err != None || p.Epoch < 0 || p.Epoch > l.state.LeaderEpoch:
			response.Partitions[i] = EpochEnd{err, NoEpoch, -1}
		default:
			end := l.endOfEpoch(p.Epoch)
			if end.epoch == NoEpoch || p.Epoch == l.state.LeaderEpoch {
				end.epoch = p.Epoch
			}
			response.Partitions[i] = EpochEnd{None, end.epoch, end.offset}
		}
	}
	reply(response)
}
