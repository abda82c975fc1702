package cluster

import (
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Linux's timeouts for retransmission: that of a connection without a measured round trip, and the limit of the backoff.
const (
	initialRetransmitTimeout = time.Second
	maxRetransmitTimeout     = 2 * time.Minute
)

// WithDeadline gives a wait the time that the spec allows for recovery, counted from when TCP must have recovered.
func (r *Run) WithDeadline(wait harness.Progress) harness.Progress {
	wait.Budget = r.cluster.Recovery
	if !r.cluster.SkipsTCP {
		wait.Grace = longestBackoff(r.Plan)
	}
	if silencesConnections(r.Plan) {
		wait.Grace = keepAliveGrace
	}
	wait.Grace += r.cluster.longestShutdown()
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

// No fixed uptime tells a program that has recovered from one in a crash loop, whose period may be any timeout. So a program that
// has failed is on probation until it has outlived its failed runs.
const (
	// crashLoopFailures in a row after the fault phase make a crash loop, if the last one is later than recovery allows.
	crashLoopFailures = 3
	// A cluster without clients shows no sign of work, and may be waiting for the timeout of its first failure. It is watched for
	// idleWatch after the fault phase, as long as that costs at most idleWatchSteps.
	idleWatch      = 5 * time.Minute
	idleWatchSteps = 500

	signalExitBase = 128 // plus its number is the exit code after a signal
	sigkill        = 9
	sigterm        = 15
)

// probation is the record of a program's failures since it last exited with 0.
type probation struct {
	uptime   time.Duration // that ends the probation; 0 without a failure
	failedAt clock.Time    // most recently
	failures int           // after the fault phase
}

// recordExit updates the probation. An exit that an injected signal or disk error explains says nothing about the program.
func (l *life) recordExit(r *harness.Run, end guest.Ended, diskFailed bool) {
	now, p := r.World.Now(), &l.probation
	lived := now.Sub(l.since)
	switch {
	case end.Code == 0:
		*p = probation{}
	case end.Code > signalExitBase && end.Why != "" && (!l.crashed || end.Code == signalExitBase+sigkill || end.Code == signalExitBase+sigterm):
	case now >= r.QuietFrom():
		p.uptime = max(p.uptime, 2*lived+steady) // timeouts have jitter
		p.failedAt = now
		p.failures++
	case !diskFailed:
		p.uptime = max(p.uptime, lived+steady)
		p.failedAt = now
	}
}

func (l *life) isOnProbation(now clock.Time) bool {
	return now.Sub(max(l.since, l.probation.failedAt)) < l.probation.uptime
}

// awaitStability continues the wait until all programs run: they must also keep running.
func (r *Run) awaitStability(running harness.Progress) harness.Progress {
	limits := r.WithDeadline(running)
	hasClients := r.Plan.Clients > 0 || slices.ContainsFunc(r.cluster.Bystanders, func(b *Bystander) bool { return b.Autonomous })
	isOnProbation := func(id sim.NodeID) bool {
		return r.findLife(id, func(l *life) bool { return l.isOnProbation(r.World.Now()) }) != nil
	}
	isCrashLoop := func(l *life) bool {
		p := l.probation
		return l.isOnProbation(r.World.Now()) && p.failures >= crashLoopFailures && p.failedAt.Sub(r.QuietFrom()) > limits.Grace+limits.Budget
	}
	isLooping := func(id sim.NodeID) bool { return r.findLife(id, isCrashLoop) != nil }
	var progress, stepsBefore uint64
	allRan := false
	return harness.Progress{
		Await: func() (uint64, bool) {
			if !allRan {
				progress, allRan = running.Await()
				stepsBefore = r.World.Steps()
			}
			core := r.Healthy(nil)
			if !allRan || slices.ContainsFunc(core, isLooping) {
				return progress, false
			}
			progress++ // the budget must not run out during a probation
			nextLook := r.World.Now().Sub(r.QuietFrom()) + harness.LookEvery
			isIdle := !hasClients && nextLook < idleWatch && r.World.Steps()-stepsBefore < idleWatchSteps
			return progress, nextLook >= r.Scenario.Tail && !isIdle && !slices.ContainsFunc(core, isOnProbation)
		},
		Waiting: func() string {
			core := r.Healthy(nil)
			if i := slices.IndexFunc(core, isLooping); allRan && i >= 0 {
				return r.describeExits(core[i], r.findLife(core[i], isCrashLoop))
			}
			return running.Waiting()
		},
	}
}

// openWaits counts the waits of a run that are not done.
type openWaits int

func (n *openWaits) track(p harness.Progress) harness.Progress {
	*n++
	await := p.Await
	p.Await = func() (progress uint64, done bool) {
		if progress, done = await(); done {
			*n--
		}
		return progress, done
	}
	return p
}

// postpone keeps a wait's budget from running until the tracked waits, which have their own, are done.
func (n *openWaits) postpone(p harness.Progress) harness.Progress {
	await, looks := p.Await, uint64(0)
	p.Await = func() (progress uint64, done bool) {
		if *n > 0 {
			looks++
		} else {
			progress, done = await()
		}
		return looks + progress, done
	}
	return p
}
