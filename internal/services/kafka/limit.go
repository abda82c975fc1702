package kafka

import (
	"cmp"
	"fmt"

	model "github.com/seedbed-sim/seedbed/internal/kafka"
)

const (
	// defaultMaxTotalMB is low because each replica has a record both in memory and on its disk.
	defaultMaxTotalMB = 64
	// recordOverhead is the bytes that a record or a header counts for, even if it is empty.
	recordOverhead = 32
)

// countReceived ends a run whose programs exceed max_total_mb. Retention frees nothing, and refused batches count too: the ledger and
// the trails keep them all for the checks.
func (x *exchange) countReceived(bytes int) {
	c := x.cluster
	c.received += int64(bytes)
	if limit := int64(cmp.Or(c.MaxTotalMB, defaultMaxTotalMB)); c.received > limit<<20 {
		c.run.ExceedLimit(c.nameSetting("max_total_mb"),
			fmt.Sprintf("%s has received more than %d MiB after a request of %s", c.name, limit, c.run.Name(x.Peer())))
	}
}

// measureBatch returns the size without compression.
func measureBatch(b *model.Batch) (bytes int) {
	for _, r := range b.Records {
		bytes += recordOverhead + len(r.Key) + len(r.Value)
		for _, h := range r.Headers {
			bytes += recordOverhead + len(h.Key) + len(h.Value)
		}
	}
	return bytes
}
