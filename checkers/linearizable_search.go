package checkers

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"math/bits"
	"slices"

	"github.com/anishathalye/porcupine"
)

// search looks for an order of one partition's calls that its model accepts.
type search struct {
	model    *Model
	calls    []call
	budget   int     // steps left; negative once exhausted
	most     int     // unknown outcomes that an order may have before the last known one
	panicked any     // what Step panicked with, to be passed on
	found    [][]int // see orders
}

func newSearch(m *Model, calls []call) *search {
	s := &search{model: m, calls: calls, most: math.MaxInt}
	n := 0
	for i := range calls {
		c := &calls[i]
		if !c.unseen() || n == 64 {
			continue
		}
		c.bit = 1 << n
		n++
		for j := range slices.Backward(calls[:i]) {
			if calls[j].bit != 0 && calls[j].input == c.input {
				c.after = calls[j].bit
				break
			}
		}
	}
	return s
}

// applyCall applies a call as the model says.
func (s *search) applyCall(state any, c *call) (next any, ok bool) {
	next, ok = s.model.Step(state, c.input, c.output)
	if !ok && c.unseen() {
		panic(fmt.Sprintf("checkers: model %s rejects the unknown outcome of %v in state %v", s.model.Name, c.input, state))
	}
	return next, ok
}

func (s *search) equalStates(a, b any) bool {
	if s.model.Equal != nil {
		return s.model.Equal(a, b)
	}
	return a == b
}

// runPorcupine runs the search to its end. Porcupine gets one partition and no timeout, because its timeout is a wall clock;
// instead its steps are counted, and once the budget is exhausted all are refused, so that the search ends soon. Times are
// ranks, without ties: calls before returns at the same step, as the intervals are closed, then by id.
func (s *search) runPorcupine(verbose bool) (ok bool, orders [][]int) {
	known := 0
	for i := range s.calls {
		if !s.calls[i].unseen() {
			known++
		}
	}
	// Porcupine searches on a goroutine of its own, where a panic would end the process.
	guard := func() {
		if p := recover(); p != nil {
			s.panicked, s.budget = p, -1
		}
	}
	cost := 1 + len(s.calls)/1024 // Porcupine's own work grows with the length
	model := porcupine.Model{
		Init: func() any { return placed{s.model.Init, known, 0} },
		StepContext: func(_ context.Context, state, input, _ any) (ok bool, next any) {
			if s.budget -= cost; s.budget < 0 {
				return false, nil
			}
			defer guard()
			return s.placeCall(state.(placed), input.(*call))
		},
		Equal: func(a, b any) bool {
			defer guard()
			return s.equalStates(a.(placed).state, b.(placed).state)
		},
	}
	if s.model.Hash != nil {
		model.Hash = func(state any) uint64 {
			defer guard()
			return s.model.Hash(state.(placed).state)
		}
	}
	ops := make([]porcupine.Operation, len(s.calls))
	for i := range s.calls {
		ops[i].Input = &s.calls[i]
	}
	for rank, id := range s.rankEvents() {
		if id >= 0 {
			ops[id].Call = int64(rank)
		} else {
			ops[^id].Return = int64(rank)
		}
	}
	if verbose {
		result, info := porcupine.CheckOperationsVerbose(model, ops, 0)
		ok = result == porcupine.Ok
		if p := info.PartialLinearizations(); len(p) > 0 {
			orders = p[0]
		}
	} else {
		ok = porcupine.CheckOperations(model, ops)
	}
	if s.panicked != nil {
		panic(s.panicked)
	}
	return ok, orders
}

// placed is a state of the search.
type placed struct {
	state any    // the model's
	left  int    // known outcomes still to be placed
	used  uint64 // bits of the unknown outcomes placed
}

// placeCall puts a call behind those that led to a state. To keep unknown outcomes from multiplying what there is to search,
// they are placed only where they have an effect, or behind all known ones; and equal ones only in order of invocation, as
// any two of them could change places.
func (s *search) placeCall(p placed, c *call) (ok bool, next any) {
	if c.unseen() && p.left == 0 {
		return true, p
	}
	if c.after&^p.used != 0 || c.unseen() && bits.OnesCount64(p.used) >= s.most {
		return false, nil
	}
	state, ok := s.applyCall(p.state, c)
	switch {
	case !ok:
		return false, nil
	case !c.unseen():
		return true, placed{state, p.left - 1, p.used}
	case s.equalStates(p.state, state):
		return false, nil
	default:
		return true, placed{state, p.left, p.used | c.bit}
	}
}

// rankEvents lists the calls (as i) and returns (as ^i) in order of time.
func (s *search) rankEvents() []int {
	ids := make([]int, 0, 2*len(s.calls))
	for i := range s.calls {
		ids = append(ids, i)
	}
	for i := range s.calls {
		ids = append(ids, ^i)
	}
	time := func(id int) uint64 {
		if id >= 0 {
			return s.calls[id].from
		}
		return s.calls[^id].ret
	}
	// Stable: calls come first in ids, and calls are in order of invocation, then id.
	slices.SortStableFunc(ids, func(a, b int) int { return cmp.Compare(time(a), time(b)) })
	return ids
}

// greedySteps, and a few more per operation, are what the greedy search may take: less than a millisecond.
const greedySteps = 10_000

// searchGreedily looks for an order without memory and gives up soon: it returns the search that has found one; nil says nothing.
// Most valid histories end here, at a tenth of the cost of the full search.
//
// It places what leaves the state as it is at once, else what must be placed soonest, and unknown outcomes last.
func (s *search) searchGreedily() *greedy {
	g := newGreedy(s)
	state, used := s.model.Init, uint64(0)
	for {
		from := len(g.choices)
		i, next := g.findNextCall(state, used, from)
		switch {
		case i == placedAll:
			return g
		case i == noPlace: // look has left nothing behind
			var ok bool
			if i, next, ok = g.backtrack(); !ok {
				return nil
			}
			used = g.used
		case len(g.choices) > from:
			g.forks = append(g.forks, fork{from, len(g.trail), used})
		}
		used |= g.byRet[i].bit
		g.unlink(i)
		state = next
	}
}

// greedy is the state of that search. It is a walk with a memory of its own rather than a recursion, as a partition may
// have a million operations.
type greedy struct {
	*search
	byRet      []*call  // in order of ret: unknown outcomes are last
	next, prev []int    // links between those not yet placed; len(byRet) is the ring's head
	soonest    []uint64 // soonest[i] is the least from of byRet[i:]
	left       int      // steps left
	seen       int      // calls looked at
	trail      []int    // those placed, in this order
	forks      []fork   // where there were others to place
	choices    []choice // the others, fork by fork, the next one to try last
	used       uint64   // at the fork that back has come to
}

type fork struct {
	choices int // how many there were before
	placed  int // how many were placed then
	used    uint64
}

type choice struct {
	i    int
	next any
}

func newGreedy(s *search) *greedy {
	n := len(s.calls)
	g := &greedy{search: s, left: greedySteps + 16*n, byRet: make([]*call, n), soonest: make([]uint64, n)}
	for i := range s.calls {
		g.byRet[i] = &s.calls[i]
	}
	slices.SortFunc(g.byRet, func(a, b *call) int {
		return cmp.Or(cmp.Compare(a.ret, b.ret), cmp.Compare(a.op.ID, b.op.ID))
	})
	links := make([]int, 2*(n+1))
	g.next, g.prev = links[:n+1], links[n+1:]
	for i := range n + 1 {
		g.next[i], g.prev[i] = (i+1)%(n+1), (i+n)%(n+1)
	}
	least := uint64(forever)
	for i := n - 1; i >= 0; i-- {
		least = min(least, g.byRet[i].from)
		g.soonest[i] = least
	}
	return g
}

// What look returns in place of a call.
const (
	noPlace   = -1
	placedAll = -2
)

// findNextCall finds the call to place next in this state, and puts the others that could be placed instead behind the choices.
func (g *greedy) findNextCall(state any, used uint64, from int) (i int, next any) {
	head := len(g.byRet)
	first := g.next[head]
	if first == head || g.byRet[first].unseen() {
		return placedAll, nil // unknown outcomes are accepted everywhere, and last
	}
	deadline := g.byRet[first].ret
	for i := first; i != head && g.soonest[i] <= deadline; i = g.next[i] {
		if g.seen++; g.seen > mostSeen {
			g.choices, g.forks = g.choices[:0], g.forks[:0]
			return noPlace, nil
		}
		if g.byRet[i].from > deadline || g.byRet[i].after&^used != 0 {
			continue
		}
		if g.left--; g.left < 0 {
			g.choices, g.forks = g.choices[:0], g.forks[:0]
			return noPlace, nil
		}
		next, ok := g.applyCall(state, g.byRet[i])
		switch {
		case !ok:
		case g.equalStates(state, next):
			if !g.byRet[i].unseen() {
				g.choices = g.choices[:from]
				return i, state
			}
		case len(g.choices)-from < mostChoices:
			g.choices = append(g.choices, choice{i, next})
		}
	}
	if len(g.choices) == from {
		return noPlace, nil
	}
	slices.Reverse(g.choices[from:])
	return g.takeNextChoice()
}

const (
	mostChoices = 8
	mostSeen    = 1 << 28 // what only long partitions with very many unknown outcomes come to
)

// takeNextChoice takes the next of the choices.
func (g *greedy) takeNextChoice() (i int, next any) {
	c := g.choices[len(g.choices)-1]
	g.choices = g.choices[:len(g.choices)-1]
	return c.i, c.next
}

// backtrack takes back what was placed since the last fork with a choice left, and makes that choice.
func (g *greedy) backtrack() (i int, next any, ok bool) {
	for len(g.forks) > 0 {
		f := g.forks[len(g.forks)-1]
		for len(g.trail) > f.placed {
			i := g.trail[len(g.trail)-1]
			g.trail = g.trail[:len(g.trail)-1]
			g.next[g.prev[i]], g.prev[g.next[i]] = i, i
		}
		if len(g.choices) > f.choices {
			g.used = f.used
			i, next = g.takeNextChoice()
			return i, next, true
		}
		g.forks = g.forks[:len(g.forks)-1]
	}
	return 0, nil, false
}

// unlink places a call.
func (g *greedy) unlink(i int) {
	g.next[g.prev[i]], g.prev[g.next[i]] = g.next[i], g.prev[i]
	g.trail = append(g.trail, i)
}

// longestOrders are the longest that a search that has ended can find, the longest first: all calls, or those before one that
// fits nowhere. Porcupine hands its partial orders out in the order of a map; by length, then content is the canonical one.
func (s *search) longestOrders() [][]int {
	if s.found == nil {
		s.budget = math.MaxInt // the same search has just ended within its budget
		_, s.found = s.runPorcupine(true)
		slices.SortFunc(s.found, func(a, b []int) int {
			return cmp.Or(cmp.Compare(len(b), len(a)), slices.Compare(a, b))
		})
	}
	return s.found
}

// longestOrder is the first of these orders; nothing if no call fits anywhere.
func (s *search) longestOrder() []int {
	if orders := s.longestOrders(); len(orders) > 0 {
		return orders[0]
	}
	return nil
}

// findStuckCall is the call that fits nowhere after an order: of those not in it the one that has to be placed soonest.
func (s *search) findStuckCall(order []int) int {
	placed := make([]bool, len(s.calls))
	for _, i := range order {
		placed[i] = true
	}
	stuck := -1
	for i := range s.calls {
		if !placed[i] && (stuck < 0 || s.calls[i].ret < s.calls[stuck].ret) {
			stuck = i
		}
	}
	return stuck
}
