package kafka

import (
	"fmt"
	"strconv"

	"github.com/seedbed-sim/seedbed/clock"
)

// TopicPartition names a partition.
type TopicPartition struct {
	Topic string
	Index int32
}

func (p TopicPartition) String() string { return p.Topic + "-" + strconv.Itoa(int(p.Index)) }

// Producer identifies an idempotent or transactional producer. IDs are positive; any other means no producer.
type Producer struct {
	ID    int64
	Epoch int16
}

func (p Producer) String() string { return fmt.Sprintf("p%d/%d", p.ID, p.Epoch) }

// Record is one record of a batch.
type Record struct {
	Delta      int32  // its offset minus the batch's; set by the broker
	Timestamp  int64  // in milliseconds
	Key, Value []byte // nil is null; a null value is a tombstone
	Headers    []Header
}

// Header is a header of a record.
type Header struct {
	Key   string
	Value []byte
}

// Marker is the type of a control batch, which ends a transaction in one partition.
type Marker uint8

// The markers. A batch of records has NoMarker.
const (
	NoMarker Marker = iota
	AbortMarker
	CommitMarker
)

func (m Marker) String() string { return [...]string{"none", "abort", "commit"}[m] }

// Batch is the unit of appends, replication and fetches. It is immutable once it is in a log.
type Batch struct {
	Producer      Producer
	Sequence      int32
	Transactional bool
	Records       []Record // empty in a marker; only the survivors after compaction
	Raw           []byte   // optional: the batch as its producer encoded it; nil once compaction has removed a record

	// The leader sets the rest.
	Offset      int64
	Count       int32 // offsets that it occupies
	LeaderEpoch int32
	AppendedAt  clock.Time
	Marker      Marker
	Serial      int64 // of the transaction that a marker ends; see transaction.serial
}

// End is the offset after the batch.
func (b *Batch) End() int64 { return b.Offset + int64(b.Count) }

// Same reports whether two batches of a partition stem from the same append.
func (b *Batch) Same(other *Batch) bool {
	return b.Offset == other.Offset && b.LeaderEpoch == other.LeaderEpoch
}

func (b *Batch) String() string {
	text := fmt.Sprintf("offset %d (epoch %d)", b.Offset, b.LeaderEpoch)
	if b.Count > 1 {
		text = fmt.Sprintf("offsets %d-%d (epoch %d)", b.Offset, b.End()-1, b.LeaderEpoch)
	}
	if b.Marker != NoMarker {
		text += fmt.Sprintf(", the %v marker of %v", b.Marker, b.Producer)
	}
	return text
}

func (b *Batch) size() int {
	if b.Raw != nil {
		return len(b.Raw)
	}
	return b.expandedSize()
}

// expandedSize estimates the bytes of the batch without compression.
func (b *Batch) expandedSize() int {
	const batchOverhead, recordOverhead, headerOverhead = 61, 12, 3
	n := batchOverhead
	for i := range b.Records {
		r := &b.Records[i]
		n += recordOverhead + len(r.Key) + len(r.Value)
		for _, h := range r.Headers {
			n += headerOverhead + len(h.Key) + len(h.Value)
		}
	}
	return n
}
