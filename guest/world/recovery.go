package world

import (
	"cmp"
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// Linux's timeouts for retransmission: that of a connection without a measured round trip, and the limit of the backoff.
const (
	initialRetransmitTimeout = time.Second
	maxRetransmitTimeout     = 2 * time.Minute
)

// withDeadline gives a wait the time that the spec allows for recovery, counted from when TCP must have recovered.
func (w *World) withDeadline(p nemesis.Plan, wait harness.Progress) harness.Progress {
	wait.Budget = cmp.Or(w.Recovery, time.Minute)
	if w.Maelstrom.Workload == "" { // its messages do not travel over TCP
		wait.Grace = longestBackoff(p)
	}
	return wait
}

// longestBackoff bounds how long after the fault phase a connection or a dial may still be waiting to retransmit.
//
// The timeout doubles with each attempt, so a sender that has been unanswered for a time L waits at most L plus its first timeout.
// L may span several faults, since no attempt need fall into the gaps between them: it is only bounded by the start of the first.
func longestBackoff(p nemesis.Plan) time.Duration {
	if len(p.Faults) == 0 {
		return 0
	}
	return min((p.Duration-p.Faults[0].At).Truncate(time.Second)+time.Second+initialRetransmitTimeout, maxRetransmitTimeout)
}
