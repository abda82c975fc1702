package pipeline

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/guest/service"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
)

// SettleTime is for how long after the start of a wait new records still count: a producer may never stop.
const SettleTime = 5 * time.Second

func describeShortRecovery() string {
	return fmt.Sprintf("pipeline checks need a recovery of at least %v", SettleTime)
}

// horizon separates the records that a wait demands from those that came too late.
type horizon struct {
	run     *service.Run
	watches []*watch
	// at is SettleTime after the first look. Once it is reached, it is the time by which each watch had a snapshot from after that.
	at      clock.Time
	reached bool
}

// newHorizon ignores nil watches.
func newHorizon(r *service.Run, watches ...*watch) *horizon {
	return &horizon{run: r, watches: collect.Filter(watches, func(w *watch) bool { return w != nil })}
}

func (h *horizon) includes(t clock.Time) bool { return t <= h.at }

// advance polls regardless of writes, since a service's notice of them is a heuristic, and a result may depend on the time.
func (h *horizon) advance() {
	now := h.run.World.Now()
	h.at = cmp.Or(h.at, now.Add(SettleTime))
	if now < h.at {
		return
	}
	for _, w := range h.watches {
		w.requestPoll()
		if w.latest.requestedAt >= h.at && w.latest.Failure == Succeeded && !h.reached {
			h.run.Situation(nameFinalRead(w.field))()
		}
	}
	if h.reached || slices.ContainsFunc(h.watches, func(w *watch) bool { return w.latest.requestedAt < h.at }) {
		return
	}
	h.reached = true
	if len(h.watches) > 0 {
		h.at = now
	}
}

// isBlind reports whether a store does not answer. That proves nothing about the application, and is no evidence either.
func (h *horizon) isBlind() bool {
	return h.run.World.Now() >= h.at && (!h.reached || slices.ContainsFunc(h.watches, func(w *watch) bool { return w.blind }))
}

// guard keeps a wait from ending before the horizon.
func (h *horizon) guard(wait harness.Progress) harness.Progress {
	await := wait.Await
	wait.Await = func() (uint64, bool) {
		h.advance()
		if len(h.watches) == 0 {
			progress, done := await()
			return progress, done && h.reached
		}
		if !h.reached {
			return 0, false
		}
		progress, done := await()
		return progress + 1, done // the budget begins anew, since only now is it known what to wait for
	}
	wait.Excuses = append(wait.Excuses, harness.Excuse{Name: "a query or key could not be read", Holds: h.isBlind})
	return wait
}
