package workload

import (
	"fmt"
	"math"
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
	Levels:  []Level{{Name: "linearizable", Property: "a lock has one holder at a time", Fresh: true, Check: checkLocks}},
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
		if c.clients.acquiredLocks[r.Key] {
			c.clients.countReacquired()
		}
		c.clients.acquiredLocks[r.Key] = true
		c.Sleep(r.hold)
	}
	if outcome == sim.Info || result.OK {
		c.CallUntilOK(Request{Kind: "release", Key: r.Key, Value: r.Value})
	}
	return outcome == sim.OK && result.OK
}

// checkLocks checks mutual exclusion, and that fencing tokens grow. An owner holds its lock for certain from the return of its acquire
// until it calls release, but no longer than History.Lease from the call of its acquire.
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
	return checkers.Result{Verdict: checkers.Valid}
}
