package workload

import (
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
// names the owner, so that a late release cannot free the lock of another acquire.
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
		},
	},
}

type (
	acquire  struct{ Lock, Owner string }
	release  struct{ Lock, Owner string }
	acquired struct {
		OK    bool
		Token int64 // 0 if the system has no fencing tokens
	}
)

func (a acquire) String() string { return "acquire " + a.Lock + " as " + a.Owner }
func (r release) String() string { return "release " + r.Lock + " as " + r.Owner }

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

// holdLock also releases after an unknown outcome, since the lock may be held then.
func holdLock(c *Client, r Request) bool {
	result, outcome := c.Call(r)
	if outcome == sim.OK && result.OK {
		c.Sleep(r.hold)
	}
	if outcome == sim.Info || result.OK {
		c.CallUntilOK(Request{Kind: "release", Key: r.Key, Value: r.Value})
	}
	return outcome == sim.OK && result.OK
}

// checkLocks checks mutual exclusion, that fencing tokens grow, and that releases free locks.
// An owner holds its lock for certain from the return of its acquire until it calls release,
// but no longer than History.Lease from the call of its acquire.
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
		until := releasedAt[release(a)]
		if until == 0 {
			until = math.MaxUint64
		}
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
	return findLeakedLock(h.Ops)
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
