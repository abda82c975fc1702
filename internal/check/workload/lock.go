package workload

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Lock is a lock or a lease for each key. An acquire of the plan tries once, holds the lock for a while, and releases it. Its value
// names the owner, so that a late release cannot free the lock of another acquire. A renew of the plan does the same, but first waits
// for up to three leases and renews the lock, so that some renewals race with its expiry.
var Lock = &Workload{
	Name:    "lock",
	Levels:  []Level{{Name: "linearizable", Property: "a lock has one holder, until it is released", Fresh: true, Check: checkLocks}},
	ReadAll: func(*Client, []string) {},
	Operations: []*Operation{
		{
			OpKind: nemesis.OpKind{Kind: "acquire", Weight: 4, Key: true, Value: true, Arg: drawHoldTime},
			Stores: true, Needs: "release", Returns: Token, Perform: holdLock,
			Prepare: func(r *Request, arg string) { r.hold, _ = time.ParseDuration(arg) }, // none: it is released at once
			Input:   func(r *Request) any { return acquire{r.Key, r.Value} },
			Output:  func(_ *Request, result *Result) (any, error) { return acquired{result.OK, result.Number}, nil },
		}, {
			OpKind:  nemesis.OpKind{Kind: "release", Key: true, Value: true}, // never drawn: holdLock calls it
			Returns: Found,
			Input:   func(r *Request) any { return release{r.Key, r.Value} },
		}, {
			OpKind:   nemesis.OpKind{Kind: "renew", Weight: 1, Key: true, Value: true, Arg: drawRenewal},
			Stores:   true, // since it acquires first
			Optional: true, Needs: "acquire", Returns: Found, Prepare: prepareRenewal, Perform: holdLock,
			Input:  func(r *Request) any { return renew{r.Key, r.Value} },
			Output: func(_ *Request, result *Result) (any, error) { return renewed(result.OK), nil },
		},
	},
}

type (
	acquire  struct{ Lock, Owner string }
	release  struct{ Lock, Owner string }
	renew    struct{ Lock, Owner string }
	renewed  bool
	acquired struct {
		OK    bool
		Token int64 // 0 if the system has no fencing tokens
	}
)

func (a acquire) String() string { return "acquire " + a.Lock + " as " + a.Owner }
func (r release) String() string { return "release " + r.Lock + " as " + r.Owner }
func (r renew) String() string   { return "renew " + r.Lock + " as " + r.Owner }

func (r renewed) String() string {
	if r {
		return "renewed"
	}
	return "expired"
}

func (a acquired) String() string {
	switch {
	case !a.OK:
		return "taken"
	case a.Token != 0:
		return "token " + strconv.FormatInt(a.Token, 10)
	}
	return "acquired"
}

func drawHoldTime(_ nemesis.Op, _ []nemesis.Op, below func(n int) int) string {
	return (time.Duration(1<<below(10)) * time.Millisecond).String()
}

func drawRenewal(op nemesis.Op, earlier []nemesis.Op, below func(n int) int) string {
	return fmt.Sprint(drawHoldTime(op, earlier, below), " ", below(3000))
}

func prepareRenewal(r *Request, arg string) {
	var hold string
	_, _ = fmt.Sscan(arg, &hold, &r.renewAt) // a probe has neither
	r.hold, _ = time.ParseDuration(hold)
}

// holdLock also releases after an unknown outcome, since the lock may be held then.
func holdLock(c *Client, r Request) bool {
	result, outcome := c.Call(Request{Kind: "acquire", Key: r.Key, Value: r.Value})
	held := outcome == sim.OK && result.OK
	if held && r.Kind == "renew" {
		c.Sleep(c.clients.Lease / 1000 * time.Duration(r.renewAt))
		renewal, renewalOutcome := c.Call(r)
		held = renewalOutcome == sim.OK && renewal.OK
	}
	if held {
		c.Sleep(r.hold)
	}
	if outcome == sim.Info || result.OK {
		c.CallUntilOK(Request{Kind: "release", Key: r.Key, Value: r.Value})
	}
	// After the faults, a lock that was in use may still belong to an acquire that timed out. findLeakedLock decides that.
	return held || c.rewriting && outcome == sim.OK
}

// checkLocks checks mutual exclusion, that fencing tokens grow, and that releases free locks.
// An owner holds its lock for certain from the return of its acquire until it calls release,
// but no longer than History.Lease from the call of its acquire. A successful renewal gives the same guarantee.
func checkLocks(h *History) checkers.Result {
	var holds []*sim.Op
	releasedAt := map[release]uint64{}
	for _, op := range h.Ops {
		if r, ok := op.Input.(release); ok && releasedAt[r] == 0 {
			releasedAt[r] = op.Call
		}
		if out, _ := op.Output.(acquired); out.OK {
			holds = append(holds, op)
		}
	}
	if len(holds) == 0 {
		return checkers.Result{Detail: "no lock was acquired"}
	}
	inLease := func(op, at *sim.Op) bool { return h.Lease == 0 || at.Ended < op.Invoked.Add(h.Lease) }
	for _, first := range holds {
		a := first.Input.(acquire)
		until := cmp.Or(releasedAt[release(a)], math.MaxUint64)
		for _, second := range holds {
			b, tokens := second.Input.(acquire), [2]int64{first.Output.(acquired).Token, second.Output.(acquired).Token}
			r := checkers.Result{Verdict: checkers.Invalid, Ops: []*sim.Op{first, second}}
			if second.Call < first.Call {
				r.Ops = []*sim.Op{second, first}
			}
			switch {
			case a.Lock != b.Lock || first.Return >= second.Return:
			// An acquire whose own lease ran out before it returned may have held the lock before the other one did.
			case second.Return < until && inLease(first, second) && inLease(second, second):
				r.Anomaly = "mutual exclusion violated"
				r.Detail = fmt.Sprintf("%v acquired lock %s at %v, while %v had held it since %v", second.Client, a.Lock, second.Ended, first.Client, first.Ended)
				return r
			case first.Return < second.Call && tokens != [2]int64{} && tokens[1] <= tokens[0]:
				r.Anomaly = "nonmonotonic fencing token"
				r.Detail = fmt.Sprintf("%v acquired lock %s with token %d, after %v had with token %d", second.Client, a.Lock, tokens[1], first.Client, tokens[0])
				return r
			}
		}
	}
	if r := checkRenewals(h, holds, releasedAt); r.Verdict != checkers.Valid {
		return r
	}
	return findLeakedLock(h.Ops)
}

// checkRenewals looks for an acquire within a renewed lease. A renewal also claims that its owner has held the lock ever since it
// acquired it.
func checkRenewals(h *History, holds []*sim.Op, releasedAt map[release]uint64) checkers.Result {
	for _, renewal := range h.Ops {
		if renewal.Output != renewed(true) {
			continue
		}
		r := renewal.Input.(renew)
		own := holds[slices.IndexFunc(holds, func(op *sim.Op) bool { return op.Input == acquire(r) })]
		until := cmp.Or(releasedAt[release(r)], math.MaxUint64)
		for _, other := range holds {
			inLease := h.Lease == 0 || other.Ended < renewal.Invoked.Add(h.Lease)
			if other.Input.(acquire).Lock != r.Lock || other.Call <= own.Return || other.Return >= until || !inLease {
				continue
			}
			ops := []*sim.Op{own, renewal, other}
			slices.SortFunc(ops, func(a, b *sim.Op) int { return cmp.Compare(a.Call, b.Call) })
			return checkers.Result{Verdict: checkers.Invalid, Anomaly: "renewed lease lost", Ops: ops,
				Detail: fmt.Sprintf("%v acquired lock %s at %v, although %v had acquired it at %v and renewed it at %v",
					other.Client, r.Lock, other.Ended, own.Client, own.Ended, renewal.Ended)}
		}
	}
	return checkers.Result{Verdict: checkers.Valid}
}

// findLeakedLock looks for an acquire that found its lock taken although nobody can have held it, or competed for it.
func findLeakedLock(ops []*sim.Op) checkers.Result {
	freedAt := map[release]*sim.Op{}
	for _, op := range ops {
		if r, ok := op.Input.(release); ok && op.Outcome == sim.OK {
			freedAt[r] = op
		}
	}
	for _, refused := range ops {
		if out, ok := refused.Output.(acquired); !ok || out.OK {
			continue
		}
		lock, witnesses := refused.Input.(acquire).Lock, []*sim.Op{refused}
		mayBeTaken := slices.ContainsFunc(ops, func(other *sim.Op) bool {
			a, ok := other.Input.(acquire)
			if !ok || other == refused || a.Lock != lock || other.Call > refused.Return {
				return false
			}
			if out, _ := other.Output.(acquired); out.OK {
				freed := freedAt[release(a)]
				witnesses = []*sim.Op{other, freed, refused}
				return freed == nil || freed.Return >= refused.Call
			}
			// An acquire with an unknown outcome may take effect at any time, even after its release.
			return other.Outcome != sim.OK && other.Outcome != sim.Fail || other.Return >= refused.Call
		})
		if !mayBeTaken {
			return checkers.Result{Verdict: checkers.Invalid, Anomaly: "leaked lock", Ops: witnesses,
				Detail: fmt.Sprintf("%v found lock %s taken at %v, although every owner had released it", refused.Client, lock, refused.Ended)}
		}
	}
	return checkers.Result{Verdict: checkers.Valid}
}
