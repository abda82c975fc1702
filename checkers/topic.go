package checkers

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/seedbed-sim/seedbed/internal/check/topic"
	"github.com/seedbed-sim/seedbed/sim"
)

// Topic checks what a log of many partitions promises its producers and consumers, by the anomalies that Jepsen's
// workload for Kafka and Redpanda looks for (namespace jepsen.tests.kafka of github.com/jepsen-io/jepsen; K. Kingsbury,
// "Jepsen: Redpanda 21.10.1", 2022), each a property that says that there is none:
//
//   - inconsistent offsets: two records at one offset;
//   - duplicate: one record at two offsets of a partition;
//   - nonmonotonic send: a producer's acknowledged offsets go back, in the order in which it made the records;
//   - poll skip, nonmonotonic poll: from one poll to the next, a consumer leaves out records, or goes back;
//   - internal poll skip, internal nonmonotonic poll: the same within one poll;
//   - aborted read: a poll brings a record that is known not to be in the log;
//   - lost write: an acknowledged record was never polled, although a later one of its partition was;
//   - unseen: the same without a later one.
//
// Jepsen knows what clients know, and when all is over. Topic is fed while a run happens, may be told what the log
// itself claims, and is told what excuses a skip: what was assigned anew, committed, sought, compacted or dropped. Cycles
// among transactions (G0, G1c) and precommitted reads it does not look for. What the replicas of one partition owe each
// other is the business of Log.
//
// P names a partition. R is a record, in a form that can be compared and printed; the same R in two partitions is two
// records. Offsets of a partition grow, with or without gaps. Each call but Quiet and Unseen is O(1) amortised for each
// record that it tells of; where offsets have gaps, finding one takes a binary search.
type Topic[P, R comparable] struct {
	inconsistent *Property
	duplicate    *Property
	lost         *Property
	unseen       *Property
	skip, back   *Property // from poll to poll

	sends                *Property // nil: records have no producers
	innerSkip, innerBack *Property // within a poll; nil while each has brought one record
	aborted              *Property // nil while nothing was aborted

	set        *Set
	options    TopicOptions[R]
	place      map[P]int
	partitions []*topicPartition[P, R] // by place, in the order in which they were first told of
}

// TopicOptions are a system's conventions and weaker promises.
type TopicOptions[R comparable] struct {
	// First is the offset of a partition's first record, mostly 0 or 1.
	First uint64

	// Producer returns who made a record, and its place in that producer's order; zero for a record without an order. Nil:
	// no record has one, and sends are not judged.
	Producer func(r R) (producer, seq uint64)

	// AtLeastOnce allows every record to be at many offsets; without it, only those that MayRepeat names may be. A record's
	// place in the order is the first that was told, and it is seen when it is at any one.
	AtLeastOnce bool
}

// Polled is a record with the offset at which a poll has found it.
type Polled[R comparable] struct {
	Offset uint64
	Record R
}

// topicPartition is a partition.
type topicPartition[P, R comparable] struct {
	topic.Partition[R]
	name      P
	repeats   map[R]bool         // records that may be at many offsets
	aborted   map[R]bool         // records that are not to be seen
	sent      map[uint64][]place // by producer: what was acknowledged, in the producer's order
	committed map[string]uint64  // by group: the next offset to read
	readers   []topicReader      // in order of their ids
	high      uint64             // 1 + the highest polled offset; 0: none
}

// topicReader is a consumer's position in a partition. Before from, nothing is demanded of it.
type topicReader struct {
	id         sim.NodeID
	from, next uint64
	placed     bool   // false: it begins wherever its next poll does
	why        string // it is at next, if it has not polled since
}

// NewTopic registers the properties with the run's set. Those of polls with many records and of aborted records come when
// there are such.
func NewTopic[P, R comparable](s *Set, o TopicOptions[R]) *Topic[P, R] {
	c := &Topic[P, R]{
		inconsistent: s.Always("no " + topic.InconsistentOffsets),
		duplicate:    s.Always("no " + topic.Duplicate),
		lost:         s.Always("no " + topic.LostWrite),
		unseen:       s.Always("no " + topic.UnseenRecord),
		skip:         s.Always("no " + topic.PollSkip),
		back:         s.Always("no " + topic.PollBack),
		set:          s,
		options:      o,
		place:        make(map[P]int),
	}
	if o.Producer != nil {
		c.sends = s.Always("no " + topic.SendBack)
	}
	return c
}

// Reset forgets everything, for the next run. The set is reset by its owner.
func (c *Topic[P, R]) Reset() {
	clear(c.place)
	c.partitions = nil
}

// Append tells that the log has this record at this offset for good. A system that tells of acknowledgements and polls
// alone is judged as well, but what neither shows cannot be skipped.
func (c *Topic[P, R]) Append(partition P, offset uint64, r R) {
	c.know(c.partition(partition), offset, r, "appended")
}

// Acknowledge tells that a producer knows that its record is at this offset.
func (c *Topic[P, R]) Acknowledge(partition P, offset uint64, r R) {
	p := c.partition(partition)
	if slot, ok := c.know(p, offset, r, "acknowledged"); ok {
		slot.MarkAcked()
		c.ordered(p, offset, r)
	}
}

// Poll tells what one poll has brought a consumer from a partition, in the order in which it got it.
func (c *Topic[P, R]) Poll(consumer sim.NodeID, partition P, batch ...Polled[R]) {
	p := c.partition(partition)
	reader := p.reader(consumer)
	if len(batch) > 1 && c.innerSkip == nil {
		c.innerSkip, c.innerBack = c.set.Always("no "+topic.InternalPollSkip), c.set.Always("no "+topic.InternalPollBack)
	}
	skip, back := c.skip, c.back
	for _, b := range batch {
		if !p.follows(reader, consumer, b, skip, back) || !c.show(p, consumer, b) {
			return
		}
		reader.next, reader.why = b.Offset+1, ""
		p.high = max(p.high, reader.next)
		skip, back = c.innerSkip, c.innerBack
	}
}

// Assign tells that a rebalance, or the consumer itself, has it read this partition from now on for a group: from what the
// group has committed by now, or if there is nothing from the first record that is retained. Where it was before does not
// count any more, so what others of its group have polled and not committed it polls again. That it begins there is judged;
// where it may begin elsewhere, since the offset is the consumer's choice or was committed when the assignment was made,
// and there may be a later one by now, Seek takes the offset as it is told. One that is not told at all begins wherever it
// first polls.
func (c *Topic[P, R]) Assign(consumer sim.NodeID, group string, partition P) {
	p := c.partition(partition)
	offset, ok := p.committed[group]
	why := "committed"
	if !ok {
		offset, why = p.Low, "the first"
	}
	*p.reader(consumer) = topicReader{consumer, offset, offset, true, why}
}

// Revoke tells that a consumer reads this partition no more. What it polls all the same is not held against a position.
func (c *Topic[P, R]) Revoke(consumer sim.NodeID, partition P) {
	*c.partition(partition).reader(consumer) = topicReader{id: consumer}
}

// Seek tells that a consumer reads on from this offset, whatever its group has committed. Whether it may is for the caller
// to know.
func (c *Topic[P, R]) Seek(consumer sim.NodeID, partition P, offset uint64) {
	*c.partition(partition).reader(consumer) = topicReader{consumer, offset, offset, true, "sought"}
}

// Commit tells that a group has this as the next offset to read.
func (c *Topic[P, R]) Commit(group string, partition P, offset uint64) {
	c.partition(partition).committed[group] = offset
}

// Restart tells that a consumer has lost its positions: a new incarnation.
func (c *Topic[P, R]) Restart(consumer sim.NodeID) {
	for _, p := range c.partitions {
		*p.reader(consumer) = topicReader{id: consumer}
	}
}

// Removed tells that the record at this offset need not be seen any more, as a compacted log has a later one for its key.
func (c *Topic[P, R]) Removed(partition P, offset uint64) {
	c.partition(partition).Slot(offset).MarkRemoved()
}

// LowWater tells that no record below this offset need be seen any more. The mark never goes back.
func (c *Topic[P, R]) LowWater(partition P, offset uint64) {
	p := c.partition(partition)
	p.Low = max(p.Low, offset)
}

// MayRepeat tells that a record may be at many offsets, because its producer could not know better than to send it again.
// It may also be out of its producer's order.
func (c *Topic[P, R]) MayRepeat(partition P, r R) { c.partition(partition).repeats[r] = true }

// Abort tells that a record is not in the log, and never will be: it was refused, or its transaction is aborted. Even if the
// log has it at some offset, nobody must see it.
func (c *Topic[P, R]) Abort(partition P, r R) {
	c.aborted = c.set.Always("no aborted read")
	p := c.partition(partition)
	p.aborted[r] = true
	for _, offset := range p.Offsets(r) {
		p.Slot(offset).MarkRemoved()
		c.aborted.Check(!p.Slot(offset).IsPolled(), func() string {
			return fmt.Sprintf("%v was polled at %d of %v, and is aborted", r, offset, p.name)
		})
	}
}

// Quiet tells that nothing is under way any more, and that consumers had the time to poll everything.
func (c *Topic[P, R]) Quiet() {
	for _, p := range c.partitions {
		c.quiet(p)
	}
}

// Unseen counts the acknowledged records that nobody has polled so far, for those who wait for all to be quiet.
func (c *Topic[P, R]) Unseen() (n int) {
	for _, p := range c.partitions {
		for range p.Unpolled() {
			n++
		}
	}
	return n
}

// know checks a record at an offset against what else was told of either. It is false if the record cannot be there.
func (c *Topic[P, R]) know(p *topicPartition[P, R], offset uint64, r R, how string) (topic.Slot[R], bool) {
	slot, placement := p.Place(offset, r)
	switch {
	case placement == topic.Known:
		c.inconsistent.Hold()
		return slot, true
	case placement == topic.Conflict:
		c.inconsistent.Violatef("%v is %s at %d of %v, which is %v", r, how, offset, p.name, slot.Record())
		return slot, false
	case placement == topic.Repeated && !c.options.AtLeastOnce && !p.repeats[r]:
		c.duplicate.Violatef("%v is %s at %d of %v, and is at %d", r, how, offset, p.name, p.Offsets(r)[0])
		return slot, false
	}
	c.duplicate.Hold()
	if p.aborted[r] {
		slot.MarkRemoved()
	}
	if offset < p.high {
		c.late(p, offset, r, how)
	}
	return slot, true
}

// late looks for those who went past an offset before anybody knew that there is a record.
func (c *Topic[P, R]) late(p *topicPartition[P, R], offset uint64, r R, how string) {
	if _, ok := p.FirstVisible(offset, offset+1); !ok {
		return
	}
	for _, reader := range p.readers {
		if reader.from <= offset && offset < reader.next {
			c.skip.Violatef("%v is %s at %d of %v, where %v has polled from %d up to %d without it",
				r, how, offset, p.name, reader.id, reader.from, reader.next-1)
			return
		}
	}
}

// follows checks that a consumer polls what comes next for it.
func (p *topicPartition[P, R]) follows(reader *topicReader, id sim.NodeID, b Polled[R], skip, back *Property) bool {
	switch {
	case !reader.placed:
		*reader = topicReader{id: id, from: b.Offset, next: b.Offset, placed: true}
	case b.Offset < reader.next:
		back.Violatef("%v polls %v at %d of %v, %v", id, b.Record, b.Offset, p.name, reader)
		return false
	default:
		if s, ok := p.FirstVisible(reader.next, b.Offset); ok {
			skip.Violatef("%v polls %v at %d of %v, %v, and so skips %v at %d",
				id, b.Record, b.Offset, p.name, reader, s.Record(), s.Offset())
			return false
		}
		back.Hold()
		skip.Hold()
	}
	return true
}

func (r *topicReader) String() string {
	if r.why == "" {
		return fmt.Sprintf("after %d", r.next-1)
	}
	return fmt.Sprintf("from %d on (%s)", r.next, r.why)
}

// show checks that a polled record may be seen.
func (c *Topic[P, R]) show(p *topicPartition[P, R], id sim.NodeID, b Polled[R]) bool {
	if c.aborted != nil {
		if p.aborted[b.Record] {
			c.aborted.Violatef("%v polls %v at %d of %v, which is aborted", id, b.Record, b.Offset, p.name)
			return false
		}
		c.aborted.Hold()
	}
	slot, ok := c.know(p, b.Offset, b.Record, "polled")
	if ok {
		slot.MarkPolled()
	}
	return ok
}

// ordered checks an acknowledged record's offset against those of the same producer. Acknowledgements come in any order.
func (c *Topic[P, R]) ordered(p *topicPartition[P, R], index uint64, r R) {
	if c.sends == nil || p.repeats[r] {
		return
	}
	producer, seq := c.options.Producer(r)
	if producer == 0 {
		return
	}
	if c.options.AtLeastOnce {
		index = slices.Min(p.Offsets(r))
	}
	list := p.sent[producer]
	i := len(list)
	for i > 0 && list[i-1].seq > seq {
		i--
	}
	if i > 0 && list[i-1].seq == seq {
		return // acknowledged again
	}
	if i > 0 && list[i-1].index >= index {
		c.sends.Violatef("%v is acknowledged at %d of %v, but an earlier record of its producer at %d",
			r, index, p.name, list[i-1].index)
		return
	}
	if i < len(list) && list[i].index <= index {
		c.sends.Violatef("%v is acknowledged at %d of %v, but a later record of its producer at %d",
			r, index, p.name, list[i].index)
		return
	}
	c.sends.Hold()
	p.sent[producer] = slices.Insert(list, i, place{seq, index})
}

func (c *Topic[P, R]) quiet(p *topicPartition[P, R]) {
	for s := range p.Unpolled() {
		if s.Offset() < p.high {
			c.lost.Violatef("%v was acknowledged at %d of %v, and never polled, but %d was", s.Record(), s.Offset(), p.name, p.high-1)
		} else {
			c.unseen.Violatef("%v was acknowledged at %d of %v, but was never polled", s.Record(), s.Offset(), p.name)
		}
		return
	}
	c.lost.HoldIf(p.HasDue(p.high))
	c.unseen.HoldIf(p.HasDue(math.MaxUint64))
}

func (c *Topic[P, R]) partition(name P) *topicPartition[P, R] {
	i, ok := c.place[name]
	if !ok {
		i = len(c.partitions)
		c.place[name] = i
		c.partitions = append(c.partitions, &topicPartition[P, R]{
			Partition: topic.Partition[R]{Low: c.options.First},
			name:      name,
			repeats:   make(map[R]bool),
			aborted:   make(map[R]bool),
			sent:      make(map[uint64][]place),
			committed: make(map[string]uint64),
		})
	}
	return c.partitions[i]
}

func (p *topicPartition[P, R]) reader(id sim.NodeID) *topicReader {
	i, ok := slices.BinarySearchFunc(p.readers, id, func(r topicReader, id sim.NodeID) int { return cmp.Compare(r.id, id) })
	if !ok {
		p.readers = slices.Insert(p.readers, i, topicReader{id: id})
	}
	return &p.readers[i]
}
