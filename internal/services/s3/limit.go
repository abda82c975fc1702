package s3

import (
	"cmp"
	"fmt"

	"github.com/seedbed-sim/seedbed/guest/service"
	"github.com/seedbed-sim/seedbed/models/objectstore"
	"github.com/seedbed-sim/seedbed/sim"
)

const (
	defaultMaxTotalMB = 256
	objectOverhead    = 1 << 10 // bytes for the key and the metadata
)

// enforceLimit ends a run whose store outgrows max_total_mb. S3 is never full, so no error would be a fair answer.
func (c *config) enforceLimit(r *service.Run, name string) {
	limit := int64(cmp.Or(c.MaxTotalMB, defaultMaxTotalMB)) << 20
	var bound int64 // never below the store's size, which is measured only when this exceeds the limit
	sim.On(r.World, func(s *sim.Step, served objectstore.Served) {
		if s.Node != r.Nodes[0] {
			return
		}
		bound += int64(served.Response.Size) + objectOverhead
		if bound <= limit {
			return
		}
		count, bytes := r.World.Node(s.Node).(*node).Store().Size()
		bound = bytes + count*objectOverhead
		if bound > limit {
			r.ExceedLimit("services."+name+".max_total_mb",
				fmt.Sprintf("%s holds more than %d MiB after a request of %s", name, limit>>20, r.Name(served.Client)))
		}
	})
}
