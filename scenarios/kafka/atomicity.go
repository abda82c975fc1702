package kafka

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	core "github.com/seedbed-sim/seedbed/internal/kafka"
	"github.com/seedbed-sim/seedbed/models/kafka"
	"github.com/seedbed-sim/seedbed/sim"
)

const (
	transactionsAreAtomic = "a transaction takes effect entirely if it commits, and otherwise not at all"
	recordsPerTransaction = 4 // not counting tombstones
)

// txnChecker compares what clients intend with what the coordinators decide, and that with what consumers get.
type txnChecker struct {
	cluster      *cluster
	transactions map[string]*txnFate // by the value of their records
	visible      map[*core.Batch]bool

	atomic, isolated *checkers.Property
	countCompacted   func()
}

type txnFate struct {
	commitRequested  bool
	visible, aborted int // records
}

func newTxnChecker(c *cluster) *txnChecker {
	checker := &txnChecker{
		cluster: c, transactions: map[string]*txnFate{}, visible: map[*core.Batch]bool{},
		atomic:   c.run.Checks.Always(transactionsAreAtomic),
		isolated: c.run.Checks.Always("read_committed returns exactly the live records of committed transactions"),
	}
	if c.topic.Compact {
		checker.countCompacted = c.run.Situation("a consumer skips a compacted record")
		checker.watchTombstones()
	}
	return checker
}

func (c *txnChecker) requestCommit(value string) {
	collect.Entry(c.transactions, value).commitRequested = true
}

func (c *txnChecker) checkCommitted(value string) {
	t := c.transactions[value]
	c.atomic.Check(t.visible == recordsPerTransaction, func() string {
		return fmt.Sprintf("the commit of %s succeeded, but %d of its %d records are committed",
			value, t.visible, recordsPerTransaction)
	})
}

func (c *txnChecker) checkVisible(_ *sim.Step, p kafka.Partition, b *core.Batch) {
	c.visible[b] = true
	for _, r := range b.Records {
		if r.Value == nil { // a tombstone shares its batch, and so its fate, with a record that has a value
			continue
		}
		offset := b.Offset + int64(r.Delta)
		t := collect.Entry(c.transactions, string(r.Value))
		t.visible++
		if t.visible > recordsPerTransaction { // checkCommitted misses this if the client never learns the outcome
			c.atomic.Violatef("%s is committed again as %s", r.Value, nameRecord(p, offset))
		}
		c.atomic.Check(t.commitRequested && t.aborted == 0, func() string {
			if t.commitRequested {
				return fmt.Sprintf("%s is committed as %s, but %d of its records were aborted",
					r.Value, nameRecord(p, offset), t.aborted)
			}
			return fmt.Sprintf("%s is committed as %s, but its producer has not asked to commit it",
				r.Value, nameRecord(p, offset))
		})
	}
}

func (c *txnChecker) checkAborted(_ *sim.Step, p kafka.Partition, b *core.Batch) {
	value := string(b.Records[0].Value)
	t := collect.Entry(c.transactions, value)
	t.aborted += len(b.Records)
	c.atomic.Check(t.visible == 0, func() string {
		return fmt.Sprintf("%s is aborted as %s, but %d of its records are committed",
			value, nameRecord(p, b.Offset), t.visible)
	})
}

// committedRecord is a record of a committed transaction, in a prefix of a log.
type committedRecord struct {
	*core.Record
	batch      *core.Batch
	superseded bool // by a later record in that prefix
}

func (r committedRecord) offset() int64 { return r.batch.Offset + int64(r.Delta) }

func (c *txnChecker) listCommitted(p kafka.Partition, end int64) (records []committedRecord) {
	batches := c.cluster.ledger.Batches(p)
	for _, b := range batches[:core.Search(batches, end)] {
		if c.visible[b] {
			for i := range b.Records {
				records = append(records, committedRecord{Record: &b.Records[i], batch: b})
			}
		}
	}
	seen := map[string]bool{}
	for i, r := range slices.Backward(records) {
		records[i].superseded = seen[string(r.Key)]
		if !records[i].superseded {
			seen[string(r.Key)] = true
		}
	}
	return records
}

// checkScan compares the records that a consumer got below an offset with the committed log. Compaction excuses an omission only
// if the consumer ends with the same value for the key. A scan is a single fetch, so no compaction can fall within it.
func (c *txnChecker) checkScan(p kafka.Partition, got []kafka.Record, end int64) {
	count := len(got)
	values := map[string]string{} // as the consumer has them so far; empty if deleted
	for _, r := range c.listCommitted(p, end) {
		switch offset := r.offset(); {
		case len(got) > 0 && got[0].Offset < offset: // reported below
		case len(got) > 0 && got[0].Offset == offset && got[0].Key == string(r.Key) && got[0].Value == string(r.Value):
			values[got[0].Key] = got[0].Value
			got = got[1:]
		case c.cluster.topic.Compact && (r.superseded || r.Value == nil && values[string(r.Key)] == ""):
			c.countCompacted()
		case r.Value == nil:
			c.isolated.Violatef("a scan up to offset %d returns %s=%s, but omits its tombstone, %s",
				end, r.Key, values[string(r.Key)], nameRecord(p, offset))
			return
		default:
			c.isolated.Violatef("a scan up to offset %d omits %s=%s, %s", end, r.Key, r.Value, nameRecord(p, offset))
			return
		}
	}
	if len(got) > 0 {
		c.isolated.Violatef("a scan returns %s, %s, whose transaction is not committed",
			got[0].Value, nameRecord(p, got[0].Offset))
		return
	}
	c.isolated.HoldFor(count)
}
