package kafka

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/harness"
	core "github.com/seedbed-sim/seedbed/internal/kafka"
	"github.com/seedbed-sim/seedbed/models/kafka"
	"github.com/seedbed-sim/seedbed/sim"
)

// Each case shows a checker what a broken broker would do, in a run of correct ones. The mutants plant the bugs themselves.
func TestCheckersNoticeBrokenBrokers(t *testing.T) {
	for want, start := range map[string]func(*cluster){
		"omits its tombstone": func(c *cluster) {
			checker := newTxnChecker(c)
			startTransactions(c)
			sim.On(c.run.World, func(_ *sim.Step, f core.HighWatermarkAdvanced) { scanWithoutTombstones(checker, f.Partition) })
		},
		"removes the tombstone": func(c *cluster) {
			startTransactions(c)
			c.topic.DeleteRetention = time.Hour // the brokers keep their shorter one
			checker := newTxnChecker(c)
			core.NewLedger(c.run.World, core.Hooks{Visible: func(_ *sim.Step, _ kafka.Partition, b *core.Batch) { checker.visible[b] = true }})
		},
		"the committed decision is none": hideCommits(func(kafka.Partition, *core.Batch) bool { return true }),
		"no marker will follow":          hideCommits(func(p kafka.Partition, _ *core.Batch) bool { return p.Topic == core.TransactionsTopic }),
		"without a committed marker":     hideCommits(func(_ kafka.Partition, b *core.Batch) bool { return b.Marker != core.NoMarker }),
	} {
		t.Run(want, func(t *testing.T) {
			d := design{name: "broken", settings: settings{topic: kafka.Topic{Compact: true, DeleteRetention: tick}}}
			d.workload = func(d design, s *harness.Scenario) func(*cluster) {
				useTransactions(d, s)
				return start
			}
			var lines string
			for seed := range uint64(5) {
				result := d.newScenario().RunSeed(seed+1, harness.Options{})
				lines += result.Line() + "\n"
			}
			require.Contains(t, lines, want)
		})
	}
}

// hideCommits adds a checker of the coordinator for which the matching batches are never committed.
func hideCommits(matches func(kafka.Partition, *core.Batch) bool) func(*cluster) {
	return func(c *cluster) {
		startTransactions(c)
		check := watchTxnCoordinator(c.run)
		core.NewLedger(c.run.World, core.Hooks{Committed: func(s *sim.Step, p kafka.Partition, b *core.Batch) {
			if !matches(p, b) {
				check(s, p, b)
			}
		}})
	}
}

func scanWithoutTombstones(c *txnChecker, p kafka.Partition) {
	if core.IsInternal(p.Topic) {
		return
	}
	var got []kafka.Record
	for _, b := range c.cluster.ledger.Batches(p) {
		c.visible[b] = true
		for _, r := range b.Records {
			if r.Value != nil {
				got = append(got, kafka.Record{Key: string(r.Key), Value: string(r.Value), Offset: b.Offset + int64(r.Delta)})
			}
		}
	}
	c.checkScan(p, got, c.cluster.ledger.End(p))
}
