package consistency

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/sim"
)

const (
	notSequential = "not sequential"
	noOrder       = "no order of all operations respects each session's order"

	// maxOrdered bounds the operations of a search, whose inference takes cubic time.
	maxOrdered = 2000
)

// cycleViolation reports operations that must each precede the next.
func (t *timeline) cycleViolation(anomaly, claim string, cycle []edge) checkers.Result {
	var witnesses []int
	var steps []string
	for n, e := range cycle {
		// A run of one session's operations needs only its ends.
		if before := cycle[(n+len(cycle)-1)%len(cycle)]; t.inSessionOrder(before) && t.inSessionOrder(e) {
			continue
		}
		witnesses, steps = append(witnesses, e.from, e.reason), append(steps, t.describe(e.from))
	}
	return t.violation(anomaly, witnesses, "%s: %s must precede %s, which must precede the first", claim, steps[0],
		strings.Join(steps[1:], ", which must precede "))
}

func (t *timeline) inSessionOrder(e edge) bool { return t.previous[e.to] == e.from }

// A role says whether an operation has to be in the order.
type role uint8

const (
	omitted  role = iota // it had no effect, or none that can matter
	optional             // a write of unknown outcome that no read is known to have seen
	required
)

// A search looks for one order of all operations, depth first. S is the state of one key.
type search[S comparable] struct {
	*timeline
	roles  []role
	before []bits // by operation: those that must precede it
	// apply returns the state after an operation, and false if the operation does not fit the state.
	apply    func(state S, op int) (S, bool)
	readOnly func(op int) bool
	// extends reports whether a write builds on an earlier state that is not known.
	extends func(op int) bool
	// spoils reports whether a write would leave a read that is not yet placed without its value.
	spoils func(write int, after S) bool
	budget int

	states  []S // by key
	placed  bits
	order   []int
	pending []int // the operations that are not omitted, in the order in which to try them
	missing int   // required operations that are not placed
	ids     map[S]uint64
	visited map[string]bool
	deepest int
	stuck   []int // the operations that were due after the longest order
}

// run decides the history. urgency ranks writes: the search tries the lowest first.
func (s *search[S]) run(initial S, urgency func(op int) uint64) checkers.Result {
	s.states, s.placed = slices.Repeat([]S{initial}, len(s.byKey)), newBits(len(s.ops))
	s.ids, s.visited = make(map[S]uint64), make(map[string]bool)
	for i, r := range s.roles {
		if r != omitted {
			s.pending = append(s.pending, i)
		}
		if r == required {
			s.missing++
		}
	}
	slices.SortStableFunc(s.pending, func(a, b int) int { return cmp.Compare(urgency(a), urgency(b)) })
	s.budget = cmp.Or(s.budget, checkers.DefaultBudget)
	switch budget := s.budget; {
	case s.extend(s.pending):
		return valid()
	case s.budget < 0:
		return checkers.Result{Detail: fmt.Sprintf("the search for a sequential order gave up after %d steps", budget)}
	}
	return s.violation(notSequential, s.stuck, "%s: the longest valid prefix (length %d) cannot continue with %s", noOrder, s.deepest,
		collect.Join(s.stuck, " or ", s.describe))
}

// extend reports whether the order can be completed from these operations. If not, it leaves the order as it was.
func (s *search[S]) extend(pending []int) bool {
	if s.budget--; s.budget < 0 {
		return false
	}
	defer s.truncate(len(s.order))
	for len(pending) > 0 && s.placed.has(pending[0]) {
		pending = pending[1:]
	}
	due := s.placeReads(pending)
	if s.missing == 0 {
		return true
	}
	if !s.visit() {
		return false
	}
	if len(s.order) > s.deepest || s.stuck == nil {
		s.deepest, s.stuck = len(s.order), slices.DeleteFunc(slices.Clone(due), func(i int) bool { return s.roles[i] != required })
	}
	for _, i := range s.chooseWrites(due) {
		old, length := s.states[s.key[i]], len(s.order)
		next, fits := s.apply(old, i)
		if !fits || s.spoils(i, next) {
			continue
		}
		s.place(i)
		s.states[s.key[i]] = next
		if s.extend(pending) {
			return true
		}
		s.states[s.key[i]] = old
		s.truncate(length)
	}
	return false
}

// placeReads places every read that fits, which never rules out an order. It returns the other operations whose predecessors
// are all placed.
func (s *search[S]) placeReads(pending []int) (due []int) {
	for progress := true; progress; {
		progress, due = false, due[:0]
		for _, i := range pending {
			if p := s.previous[i]; s.placed.has(i) || p != none && s.roles[p] == required && !s.placed.has(p) || !s.placed.hasAll(s.before[i]) {
				continue
			}
			if s.readOnly(i) && s.fits(i) {
				s.place(i)
				progress = true
			} else {
				due = append(due, i)
			}
		}
	}
	return due
}

// chooseWrites returns the writes worth trying next. An optional write can always wait until just before the operation that
// needs it, and equal ones are interchangeable.
func (s *search[S]) chooseWrites(due []int) (writes []int) {
	for _, i := range due {
		needs := func(j int) bool {
			return s.roles[j] == required && s.key[j] == s.key[i] && (!s.fits(j) || s.extends(j))
		}
		equal := func(j int) bool { return s.roles[j] == optional && s.ops[j].Input == s.ops[i].Input }
		if !s.readOnly(i) && (s.roles[i] == required || slices.ContainsFunc(due, needs) && !slices.ContainsFunc(writes, equal)) {
			writes = append(writes, i)
		}
	}
	return writes
}

func (s *search[S]) fits(op int) bool {
	_, ok := s.apply(s.states[s.key[op]], op)
	return ok
}

func (s *search[S]) place(op int) {
	s.placed.set(op)
	if s.order = append(s.order, op); s.roles[op] == required {
		s.missing--
	}
}

func (s *search[S]) truncate(length int) {
	for _, op := range s.order[length:] {
		if s.placed.clear(op); s.roles[op] == required {
			s.missing++
		}
	}
	s.order = s.order[:length]
}

// visit reports whether the configuration is new. It is stored whole, since a hash collision would be a false alarm.
func (s *search[S]) visit() bool {
	var key []byte
	for _, word := range s.placed {
		key = binary.AppendUvarint(key, word+1) // a full word takes one byte
	}
	for _, state := range s.states {
		id, ok := s.ids[state]
		if !ok {
			id = uint64(len(s.ids))
			s.ids[state] = id
		}
		key = binary.AppendUvarint(key, id)
	}
	if s.visited[string(key)] {
		return false
	}
	s.visited[string(key)] = true
	return true
}

// completion is the step by which an operation took effect, as far as its outcome tells.
func (t *timeline) completion(i int) uint64 {
	if t.ops[i].Outcome != sim.OK {
		return math.MaxUint64
	}
	return t.ops[i].Return
}

// precedence is a transitively closed order among required operations, which others only follow.
type precedence struct {
	edges  graph
	before []bits
	cycle  []edge // the first contradiction
}

// newPrecedence starts with the order of sessions. All acknowledged operations must be required.
func newPrecedence(t *timeline) *precedence {
	p := &precedence{edges: t.sessionOrder()}
	for i, previous := range t.previous {
		if p.before = append(p.before, newBits(len(t.ops))); previous != none {
			p.before[i].addAll(p.before[previous])
			p.before[i].set(previous)
		}
	}
	return p
}

// require orders a before b, and reports whether that is new.
func (p *precedence) require(a, b, reason int) bool {
	if p.cycle != nil || p.before[b].has(a) {
		return false
	}
	if p.before[a].has(b) {
		p.cycle = append(p.edges.findPath(b, a), edge{a, b, reason})
		return false
	}
	p.edges.add(a, b, reason)
	for i, before := range p.before {
		if (i == b || before.has(b)) && !before.has(a) {
			before.addAll(p.before[a])
			before.set(a)
		}
	}
	return true
}
