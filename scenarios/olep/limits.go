package olep

import (
	"time"

	"github.com/seedbed-sim/seedbed/harness/group"
	"github.com/seedbed-sim/seedbed/models/olep"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/scenarios/internal/kit"
)

// singleCopyLimits are for unreplicated partitions, whose broker is known and depends on no other.
func singleCopyLimits(p nemesis.Plan) kit.Limits {
	return kit.NewLimits(p, max(200*time.Millisecond, 10*p.Link.Latency.Max)+2*p.ClientLink.Slowest(), 10)
}

// replicatedLimits are those where Raft replicates each partition: it may have to elect a leader first.
func replicatedLimits(p nemesis.Plan) kit.Limits {
	l := group.LimitsOf(p)
	return kit.Limits{Retry: l.Retry, Backoff: l.Backoff, Deadline: l.Patience, Budget: l.Budget + 10*l.Retry + 10*time.Second}
}

// clientConfig has clients retry without a deadline once the faults are over, leaving it to Liveness to report a stall.
func clientConfig(l kit.Limits, c olep.Cluster, p nemesis.Plan) olep.ClientConfig {
	return olep.ClientConfig{Cluster: c, Retry: l.Retry, Backoff: l.Backoff, Deadline: l.Deadline, Patient: p.Duration}
}
