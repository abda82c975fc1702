package kafka

import (
	"fmt"
	"slices"
	"time"

	core "github.com/seedbed-sim/seedbed/internal/kafka"
	"github.com/seedbed-sim/seedbed/sim"
)

// watchTombstones checks that a tombstone which is its key's last record stays for DeleteRetention, so that consumers can learn of
// the deletion. A scan cannot check this, since the time counts on the leader's clock.
func (c *txnChecker) watchTombstones() {
	type commit struct {
		batch  slot
		broker *core.Broker // a restarted broker is another, with another clock
	}
	w, retention := c.cluster.run.World, c.cluster.topic.DeleteRetention
	retained := c.cluster.run.Checks.Always("a tombstone stays for its retention time")
	committedAt := map[commit]time.Duration{}
	sim.On(w, func(s *sim.Step, f core.HighWatermarkAdvanced) {
		broker := w.Node(s.Node).(*core.Broker)
		for _, b := range f.Batches {
			committedAt[commit{slot{f.Partition, b.Offset}, broker}] = broker.Elapsed()
		}
	})
	sim.On(w, func(s *sim.Step, f core.LogCompacted) {
		broker := w.Node(s.Node).(*core.Broker)
		for _, r := range c.listCommitted(f.Partition, f.End) {
			if r.Value != nil || r.superseded {
				continue
			}
			since, committedHere := committedAt[commit{slot{f.Partition, r.batch.Offset}, broker}]
			isTombstone := func(kept core.Record) bool { return kept.Delta == r.Delta }
			if !committedHere || slices.ContainsFunc(broker.Survivors(f.Partition, r.batch), isTombstone) {
				continue
			}
			age := broker.Elapsed() - since
			retained.Check(age >= retention, func() string {
				return fmt.Sprintf("%v removes the tombstone of %s, %s, after %v of %v",
					s.Node, r.Key, nameRecord(f.Partition, r.offset()), age, retention)
			})
		}
	})
}
