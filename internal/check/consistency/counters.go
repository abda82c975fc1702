package consistency

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/sim"
)

// counterHistory is a history of counters. A total does not show which adds it reflects, so the checks use bounds.
type counterHistory struct {
	*timeline
	options Options
	adds    [][]int // by counter, without those that failed
	totals  [][]int // by counter, the acknowledged ones
	// direction is, by counter, 1 if it only grows, -1 if it only shrinks, and 0 otherwise.
	direction []int64
}

func counterKey(input any) string {
	if add, ok := input.(checkers.Add); ok {
		return add.Key
	}
	return input.(checkers.Total).Key
}

func newCounterHistory(h History, o Options) *counterHistory {
	t := newTimeline(h, counterKey)
	c := &counterHistory{timeline: t, options: o, adds: make([][]int, len(t.byKey)), totals: make([][]int, len(t.byKey)),
		direction: make([]int64, len(t.byKey))}
	for i, op := range t.ops {
		switch {
		case c.isAdd(i) && op.Outcome != sim.Fail:
			c.adds[t.key[i]] = append(c.adds[t.key[i]], i)
		case op.Outcome == sim.OK:
			c.totals[t.key[i]] = append(c.totals[t.key[i]], i)
		}
	}
	for key, adds := range c.adds {
		if !slices.ContainsFunc(adds, func(i int) bool { return c.delta(i) < 0 }) {
			c.direction[key] = 1
		} else if !slices.ContainsFunc(adds, func(i int) bool { return c.delta(i) > 0 }) {
			c.direction[key] = -1
		}
	}
	return c
}

func (c *counterHistory) isAdd(i int) bool {
	_, ok := c.ops[i].Input.(checkers.Add)
	return ok
}

func (c *counterHistory) delta(add int) int64 { return c.ops[add].Input.(checkers.Add).Delta }
func (c *counterHistory) sum(total int) int64 { return int64(c.ops[total].Output.(checkers.Sum)) }

// checkLinearizable adds the session guarantees to checkers.Counter, which judges each total alone.
func (c *counterHistory) checkLinearizable() checkers.Result {
	return checkers.Join(checkers.Counter(c.Ops), c.checkSession())
}

func (c *counterHistory) checkEventual() checkers.Result {
	result := checkers.LateCounter(c.Ops, c.Final)
	for _, totals := range c.totals {
		finals := slices.DeleteFunc(slices.Clone(totals), func(i int) bool { return !c.Final(c.ops[i]) })
		result = checkers.Join(result, c.compareFinalReads(finals, func(a, b int) bool { return c.sum(a) == c.sum(b) }, c.mayBeLate))
	}
	return result
}

// mayBeLate reports whether adds that took effect after the total a can account for b.
func (c *counterHistory) mayBeLate(a, b int) bool {
	key := c.key[a]
	var least, most int64
	for _, add := range c.adds[key] {
		if !c.completedBefore(add, a) {
			least, most = least+min(c.delta(add), 0), most+max(c.delta(add), 0)
		}
	}
	if change := c.sum(b) - c.sum(a); change < least || change > most {
		return false
	}
	if least < 0 && most > 0 {
		return true
	}
	// Late adds move the counter one way only, so b's sum is not new if it was read between the last add and a.
	quiet := c.quietSince(c.adds[key])
	return !slices.ContainsFunc(c.totals[key], func(i int) bool {
		return c.ops[i].Call > quiet && c.completedBefore(i, a) && c.sum(i) == c.sum(b)
	})
}

// checkSession checks read your writes and monotonic reads. Totals cannot show the other two guarantees.
func (c *counterHistory) checkSession() checkers.Result {
	for key, totals := range c.totals {
		last := make(map[int]int) // by session
		for _, i := range totals {
			previous, ok := last[c.session[i]]
			if !ok {
				previous = none
			}
			if r := c.checkTotal(i, previous, c.adds[key]); r.Verdict == checkers.Invalid {
				return r
			}
			last[c.session[i]] = i
		}
	}
	return valid()
}

// checkTotal bounds a total by its session's own adds, and by the session's previous total if there is one.
func (c *counterHistory) checkTotal(i, previous int, adds []int) checkers.Result {
	var own, recent, least, most int64 // recent: the part of own since the previous total
	lastOwn := none
	for _, add := range adds {
		switch d := c.delta(add); {
		case c.session[add] == c.session[i] && add < i && c.acknowledged(add):
			if own, lastOwn = own+d, add; add > previous {
				recent += d
			}
		case !c.completedBefore(i, add):
			least, most = least+min(d, 0), most+max(d, 0)
		}
	}
	if others := c.sum(i) - own; others < least || others > most {
		return c.brokenGuarantee(readYourWrites, i, fmt.Sprintf("is outside the range from %d to %d that its session's own adds of %d leave",
			own+least, own+most, own), lastOwn)
	}
	if previous == none {
		return valid()
	}
	change := c.sum(i) - c.sum(previous)
	switch {
	case change-recent >= least && change-recent <= most:
		return valid()
	case change < least || change > most:
		return c.brokenGuarantee(monotonicReads, i, "lacks adds that its session had already seen in "+c.describe(previous), previous)
	}
	return c.brokenGuarantee(readYourWrites, i, fmt.Sprintf("does not reflect the %d that its session has added since %s",
		recent, c.describe(previous)), previous, lastOwn)
}

func (c *counterHistory) checkSequential() checkers.Result {
	if checkers.Linearizable(counterModel(), c.separateSteps()).Verdict == checkers.Valid {
		return valid()
	}
	if len(c.ops) > maxOrdered {
		return c.tooLong("sequential consistency")
	}
	s := &search[int64]{timeline: c.timeline, roles: make([]role, len(c.ops)), before: newPrecedence(c.timeline).before, budget: c.options.Budget}
	for i, op := range c.ops {
		if op.Outcome == sim.OK {
			s.roles[i] = required
		} else if op.Outcome != sim.Fail && c.isAdd(i) {
			s.roles[i] = optional
		}
	}
	s.apply = func(sum int64, i int) (int64, bool) {
		if c.isAdd(i) {
			return sum + c.delta(i), true
		}
		return sum, sum == c.sum(i)
	}
	s.readOnly = func(i int) bool { return !c.isAdd(i) }
	s.extends = func(int) bool { return false } // adds commute, so an optional one can wait for a total
	s.spoils = func(add int, sum int64) bool {
		key := c.key[add]
		return slices.ContainsFunc(c.totals[key], func(i int) bool { return !s.placed.has(i) && (sum-c.sum(i))*c.direction[key] > 0 })
	}
	return s.run(0, c.completion)
}

// counterModel has a small budget, since it only provides a shortcut.
func counterModel() checkers.Model {
	return checkers.Model{Name: "a counter", Key: counterKey, Init: int64(0), Budget: 2000, Step: func(state, input, output any) (any, bool) {
		if add, ok := input.(checkers.Add); ok {
			return state.(int64) + add.Delta, true
		}
		sum, known := output.(checkers.Sum)
		return state, !known || int64(sum) == state.(int64)
	}}
}
