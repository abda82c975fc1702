package checkers

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/sim"
)

// The operations on counters. A counter is zero before the first operation.
type (
	Add struct { // output is ignored
		Key   string
		Delta int64
	}
	Total struct{ Key string } // outputs a Sum
)

// Sum is the output of Total.
type Sum int64

func (o Add) String() string   { return "add" + suffix(o.Key) + " " + strconv.FormatInt(o.Delta, 10) }
func (o Total) String() string { return "total" + suffix(o.Key) }
func (s Sum) String() string   { return strconv.FormatInt(int64(s), 10) }

// Counter checks that each Add counts once: a Total is what was added for certain before it was asked for, and some of what may
// have been added by the time it answered. An Add of unknown outcome may count from its invocation on, or never.
//
// It is weaker than Linearizable, as two Totals need not agree on the order of Adds, but it takes O(n log n) steps however
// many outcomes are unknown.
func Counter(ops []*sim.Op) Result {
	property := `always "a counter counts each add once"`
	counters := make(map[string]*counter)
	var keys []string
	for _, op := range ops {
		if op.Outcome == sim.Fail {
			continue
		}
		var key string
		switch o := op.Input.(type) {
		case Add:
			key = o.Key
		case Total:
			key = o.Key
		default:
			panic(fmt.Sprintf("checkers: a counter has no operation %T", op.Input))
		}
		c := counters[key]
		if c == nil {
			c = new(counter)
			counters[key] = c
			keys = append(keys, key)
		}
		c.add(op)
	}
	slices.SortFunc(keys, strings.Compare)
	result := Result{Verdict: Unknown, Property: property, Detail: "no total has a known outcome"}
	for _, key := range keys {
		c := counters[key]
		if len(c.totals) == 0 {
			continue
		}
		if r := c.check(); r.Verdict == Invalid {
			r.Property = property
			return withFailures(r, effectiveFailures(ops, r.Ops, counterKey, func(ops []*sim.Op) bool { return Counter(ops).Verdict == Valid }))
		}
		result = Result{Verdict: Valid, Property: property}
	}
	return result
}

// LateCounter checks counters whose Totals may be behind, but not those that are final, as in Maelstrom's pn-counter: these have
// each Add that was over when they began, and of those that were not, or are of unknown outcome, some. Other Totals are some of
// what may have been added by then.
func LateCounter(ops []*sim.Op, final func(op *sim.Op) bool) Result {
	property := `always "a counter counts each add once, in the end"`
	r := byKey(property, "no total has a known outcome", ops, counterKey, func(ops []*sim.Op) Result {
		result := Result{}
		for _, op := range ops {
			if _, ok := op.Input.(Total); !ok || op.Outcome != sim.OK {
				continue
			}
			if result = lateTotal(ops, op, final(op)); result.Verdict == Invalid {
				break
			}
		}
		return result
	})
	if r.Verdict != Invalid {
		return r
	}
	return withFailures(r, effectiveFailures(ops, r.Ops, counterKey, func(ops []*sim.Op) bool {
		return lateTotal(ops, r.Ops[0], final(r.Ops[0])).Verdict == Valid
	}))
}

func counterKey(input any) string {
	if o, ok := input.(Add); ok {
		return o.Key
	}
	return input.(Total).Key
}

// lateTotal judges one Total.
func lateTotal(ops []*sim.Op, total *sim.Op, final bool) Result {
	must, least, most := int64(0), int64(0), int64(0)
	var may []int64
	for _, op := range ops {
		add, ok := op.Input.(Add)
		switch {
		case !ok || op.Call > total.Return:
		case final && op.Outcome == sim.OK && op.Return < total.Call:
			must += add.Delta
		default:
			least, most = least+min(add.Delta, 0), most+max(add.Delta, 0)
			may = append(may, add.Delta)
		}
	}
	got := int64(total.Output.(Sum)) - must
	if isSum(got, may) {
		return Result{Verdict: Valid}
	}
	anomaly := "phantom add"
	if got < least {
		anomaly = "lost add"
	}
	return Result{Verdict: Invalid, Anomaly: anomaly, Ops: []*sim.Op{total},
		Detail: fmt.Sprintf("%s is not a possible total: acknowledged adds sum to %d, and indeterminate adds allow up to %d less or %d more", told(total), must, -least, most)}
}

// isSum tells whether some of the deltas add up to a number. It says so, too, if that is too long to search.
func isSum(got int64, deltas []int64) bool {
	slices.Sort(deltas)
	least, most := make([]int64, len(deltas)+1), make([]int64, len(deltas)+1) // sums of the deltas from here on
	for i := len(deltas) - 1; i >= 0; i-- {
		least[i], most[i] = least[i+1]+min(deltas[i], 0), most[i+1]+max(deltas[i], 0)
	}
	steps := 1 << 12
	var search func(got int64, from int) bool
	search = func(got int64, from int) bool {
		switch steps--; {
		case got < least[from] || got > most[from]:
			return false
		case got == 0 || steps < 0:
			return true
		}
		other := from + 1
		for other < len(deltas) && deltas[other] == deltas[from] { // it does not matter which of them is left out
			other++
		}
		return search(got-deltas[from], from+1) || search(got, other)
	}
	return search(got, 0)
}

// counter is the history of one counter.
type counter struct {
	adds   []*sim.Op // in order of invocation
	may    []change  // by the step from which on an Add may count
	must   []change  // by the step from which on it must
	totals []*sim.Op // in order of invocation
}

type change struct {
	from     uint64
	up, down int64 // one of them is the Add's delta
}

func (c *counter) add(op *sim.Op) {
	o, ok := op.Input.(Add)
	switch {
	case !ok && op.Outcome == sim.OK:
		c.totals = append(c.totals, op)
	case ok:
		d := change{op.Call, max(o.Delta, 0), min(o.Delta, 0)}
		c.may = append(c.may, d)
		c.adds = append(c.adds, op)
		if op.Outcome == sim.OK {
			d.from = op.Return + 1 // intervals are closed: a Total that begins at Return may be before it
			c.must = append(c.must, d)
		}
	}
}

func (c *counter) check() Result {
	may, must := sum(c.may), sum(c.must)
	for _, op := range c.totals {
		possible, certain := at(may, op.Return), at(must, op.Call)
		least := certain.up + possible.down
		most := possible.up + certain.down
		if got := int64(op.Output.(Sum)); got < least || got > most {
			anomaly := "lost add"
			if got > most {
				anomaly = "phantom add"
			}
			return Result{Verdict: Invalid, Anomaly: anomaly, Ops: []*sim.Op{op},
				Detail: fmt.Sprintf("%v's %v (steps %d–%d) returned %d, outside the possible range from %d to %d",
					op.Client, op.Input, op.Call, op.Return, got, least, most)}
		}
	}
	return c.checkSums()
}

// mostPossible bounds the Adds of which it is open whether a Total has them. Where there are more, hardly any sum is impossible.
const mostPossible = 64

// checkSums looks for Totals that are within their bounds, and yet no sum of what was added.
func (c *counter) checkSums() Result {
	if !slices.ContainsFunc(c.adds, func(op *sim.Op) bool { d := op.Input.(Add).Delta; return d < -1 || d > 1 }) {
		return Result{Verdict: Valid} // all between the bounds are sums
	}
	slices.SortStableFunc(c.adds, byInvocation)
	slices.SortStableFunc(c.totals, byInvocation)
	var open []*sim.Op // of those that began before the Total
	certain, next := int64(0), 0
	for _, total := range c.totals {
		for ; next < len(c.adds) && c.adds[next].Call <= total.Call; next++ {
			open = append(open, c.adds[next])
		}
		open = slices.DeleteFunc(open, func(op *sim.Op) bool {
			over := op.Outcome == sim.OK && op.Return < total.Call
			if over {
				certain += op.Input.(Add).Delta
			}
			return over
		})
		may := collect.Map(open, func(op *sim.Op) int64 { return op.Input.(Add).Delta })
		for _, op := range c.adds[next:] {
			if op.Call > total.Return || len(may) > mostPossible {
				break
			}
			may = append(may, op.Input.(Add).Delta)
		}
		if len(open) > mostPossible {
			break
		}
		if got := int64(total.Output.(Sum)); len(may) <= mostPossible && !isSum(got-certain, may) {
			return Result{Verdict: Invalid, Anomaly: "phantom add", Ops: []*sim.Op{total},
				Detail: fmt.Sprintf("%s is not a possible total: acknowledged adds sum to %d, plus any subset of %v", told(total), certain, may)}
		}
	}
	return Result{Verdict: Valid}
}

// sum sorts changes by step and turns them into running totals.
func sum(changes []change) []change {
	slices.SortFunc(changes, func(a, b change) int { return cmp.Compare(a.from, b.from) })
	for i := 1; i < len(changes); i++ {
		changes[i].up += changes[i-1].up
		changes[i].down += changes[i-1].down
	}
	return changes
}

// at is the running total at a step.
func at(sums []change, step uint64) change {
	i, _ := slices.BinarySearchFunc(sums, step, func(s change, step uint64) int {
		if s.from <= step {
			return -1
		}
		return 1
	})
	if i == 0 {
		return change{}
	}
	return sums[i-1]
}
