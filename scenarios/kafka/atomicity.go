package kafka

import (
	"fmt"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/collect"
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
	latest       [2]map[string]int64 // the offset of each key's last visible record, by partition

	atomic, isolated *checkers.Property
	countCompacted   func()
}

type txnFate struct {
	commitRequested  bool
	visible, aborted int // records
}

func newTxnChecker(c *cluster) *txnChecker {
	checker := &txnChecker{
		cluster: c, transactions: map[string]*txnFate{}, visible: map[*core.Batch]bool{}, latest: [2]map[string]int64{{}, {}},
		atomic:   c.run.Checks.Always(transactionsAreAtomic),
		isolated: c.run.Checks.Always("read_committed returns exactly the live records of committed transactions"),
	}
	if c.topic.Compact {
		checker.countCompacted = c.run.Situation("a consumer skips a compacted record")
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
		offset, latest := b.Offset+int64(r.Delta), c.latest[p.Index]
		if latest[string(r.Key)] = max(latest[string(r.Key)], offset); r.Value == nil {
			continue
		}
		t := collect.Entry(c.transactions, string(r.Value))
		t.visible++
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

// checkScan compares the records that a consumer got below an offset with the committed log.
func (c *txnChecker) checkScan(p kafka.Partition, got []kafka.Record, end int64) {
	batches, count := c.cluster.ledger.Batches(p), len(got)
	for _, b := range batches[:core.Search(batches, end)] {
		if !c.visible[b] {
			continue
		}
		for _, r := range b.Records {
			switch offset := b.Offset + int64(r.Delta); {
			case len(got) > 0 && got[0].Offset < offset: // reported below
			case len(got) > 0 && got[0].Offset == offset && got[0].Key == string(r.Key) && got[0].Value == string(r.Value):
				got = got[1:]
			case c.cluster.topic.Compact && (r.Value == nil || offset < c.latest[p.Index][string(r.Key)]):
				c.countCompacted()
			default:
				c.isolated.Violatef("a scan up to offset %d omits %s=%s, %s", end, r.Key, r.Value, nameRecord(p, offset))
				return
			}
		}
	}
	if len(got) > 0 {
		c.isolated.Violatef("a scan returns %s, %s, whose transaction is not committed",
			got[0].Value, nameRecord(p, got[0].Offset))
		return
	}
	c.isolated.HoldFor(count)
}
