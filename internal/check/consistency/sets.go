package consistency

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/sim"
)

// setHistory is a history of grow-only sets. A read shows every add that it reflects, so no check needs a search.
type setHistory struct {
	*timeline
	adds     [][]int                   // by set, without those that failed
	reads    [][]int                   // by set, the acknowledged ones
	addsOf   map[checkers.SetAdd][]int // without those that failed
	contents []map[string]bool         // by operation
}

func newSetHistory(h History) *setHistory {
	t := newTimeline(h, func(input any) string {
		if add, ok := input.(checkers.SetAdd); ok {
			return add.Set
		}
		return input.(checkers.SetRead).Set
	})
	s := &setHistory{timeline: t, adds: make([][]int, len(t.byKey)), reads: make([][]int, len(t.byKey)),
		addsOf: make(map[checkers.SetAdd][]int), contents: make([]map[string]bool, len(t.ops))}
	for i, op := range t.ops {
		switch add, ok := op.Input.(checkers.SetAdd); {
		case ok && op.Outcome != sim.Fail:
			s.adds[t.key[i]], s.addsOf[add] = append(s.adds[t.key[i]], i), append(s.addsOf[add], i)
		case !ok && op.Outcome == sim.OK:
			s.reads[t.key[i]], s.contents[i] = append(s.reads[t.key[i]], i), make(map[string]bool)
			for _, element := range s.elements(i) {
				s.contents[i][element] = true
			}
		}
	}
	return s
}

func (s *setHistory) elements(reader int) checkers.Elements {
	return s.ops[reader].Output.(checkers.Elements)
}
func (s *setHistory) element(add int) string        { return s.ops[add].Input.(checkers.SetAdd).Element }
func (s *setHistory) contains(reader, add int) bool { return s.contents[reader][s.element(add)] }

func (s *setHistory) addFor(reader int, element string) checkers.SetAdd {
	return checkers.SetAdd{Set: s.ops[reader].Input.(checkers.SetRead).Set, Element: element}
}

func (s *setHistory) checkLinearizable() checkers.Result {
	return checkers.Sets(checkers.SetOptions{Linearizable: true}, s.Ops)
}

// checkEventual cannot use checkers.Sets, which takes an element for lost if the history ends with a stale read.
func (s *setHistory) checkEventual() checkers.Result {
	var results []checkers.Result
	for set, reads := range s.reads {
		var finals []int
		for _, i := range reads {
			if r := s.checkOrigins(i); r.Verdict == checkers.Invalid {
				return r
			}
			if !s.Final(s.ops[i]) {
				continue
			}
			finals = append(finals, i)
			for _, add := range s.adds[set] {
				if s.completedBefore(add, i) && !s.contains(i, add) {
					return s.violation("lost element", []int{add, i}, "%s was acknowledged, but the final read %s lacks it", s.describe(add), s.describe(i))
				}
			}
		}
		if len(reads) > 0 {
			results = append(results, s.compareFinalReads(finals, func(a, b int) bool { return s.includes(a, b) && s.includes(b, a) }, s.mayBeLate))
		}
	}
	if len(results) == 0 {
		return nothingRead()
	}
	return checkers.Join(results...)
}

func (s *setHistory) includes(a, b int) bool {
	return !slices.ContainsFunc(s.elements(b), func(element string) bool { return !s.contents[a][element] })
}

// mayBeLate reports whether b has all of a's elements, and otherwise only such as no read had returned before a began.
func (s *setHistory) mayBeLate(a, b int) bool {
	return s.includes(b, a) && !slices.ContainsFunc(s.reads[s.key[a]], func(i int) bool {
		return s.completedBefore(i, a) && slices.ContainsFunc(s.elements(b), func(e string) bool { return s.contents[i][e] && !s.contents[a][e] })
	})
}

// checkOrigins checks that each element of a read was added, and is listed once.
func (s *setHistory) checkOrigins(i int) checkers.Result {
	const anomaly = "unexpected element"
	for _, element := range s.elements(i) {
		add := s.addFor(i, element)
		if adds := s.addsOf[add]; len(adds) == 0 {
			if failed := slices.IndexFunc(s.ops, func(op *sim.Op) bool { return op.Input == add }); failed >= 0 {
				return s.violation(anomaly, []int{failed, i}, "%s contains %s, although %s failed", s.describe(i), element, s.describe(failed))
			}
			return s.violation(anomaly, []int{i}, "%s contains %s, which was never added", s.describe(i), element)
		} else if s.completedBefore(i, adds[0]) {
			return s.violation(anomaly, []int{adds[0], i}, "%s contains %s before %s began", s.describe(i), element, s.describe(adds[0]))
		}
	}
	if len(s.contents[i]) == len(s.elements(i)) {
		return valid()
	}
	sorted := slices.Sorted(slices.Values(s.elements(i)))
	n := 0
	for sorted[n] != sorted[n+1] {
		n++
	}
	return s.violation("duplicated element", []int{i}, "%s contains %s twice", s.describe(i), sorted[n])
}

// addsSeen returns, by operation, the adds that it certainly saw. An element that was added twice proves neither add.
func (s *setHistory) addsSeen() (saw [][]int, ambiguous string) {
	saw = make([][]int, len(s.ops))
	for _, i := range slices.Concat(s.reads...) {
		for _, element := range s.elements(i) {
			if adds := s.addsOf[s.addFor(i, element)]; len(adds) == 1 {
				saw[i] = append(saw[i], adds[0])
			} else {
				ambiguous = element
			}
		}
	}
	return saw, ambiguous
}

func (s *setHistory) checkSession() checkers.Result {
	saw, _ := s.addsSeen()
	c, result := newCausality(s.timeline, saw)
	if c == nil {
		return result
	}
	for set, reads := range s.reads {
		last := make(map[int]int) // by session
		for _, i := range reads {
			for _, add := range s.adds[set] {
				if c.precedes(add, i) && !s.contains(i, add) {
					return c.missedWrite(i, add, "lacks the element of "+s.describe(add))
				}
			}
			// This covers elements that were added twice.
			if p, ok := last[s.session[i]]; ok && !s.includes(i, p) {
				return s.brokenGuarantee(monotonicReads, i, "lacks an element that its session had already seen in "+s.describe(p), p)
			}
			last[s.session[i]] = i
		}
	}
	return valid()
}

// checkSequential orders each read after the adds that it has and before the others. An order exists if that gives no cycle.
func (s *setHistory) checkSequential() checkers.Result {
	edges := 0
	for set, reads := range s.reads {
		edges += len(reads) * len(s.adds[set])
	}
	if edges > maxEdges {
		return s.tooLong("sequential consistency")
	}
	g := s.sessionOrder()
	saw, ambiguous := s.addsSeen()
	for _, i := range slices.Concat(s.reads...) {
		for _, add := range saw[i] {
			g.add(add, i, none)
		}
		for _, add := range s.adds[s.key[i]] {
			if !s.contains(i, add) {
				g.add(i, add, none)
			}
		}
	}
	if cycle := g.findCycle(); cycle != nil {
		return s.cycleViolation(notSequential, noOrder, cycle)
	}
	if ambiguous != "" && checkers.Sets(checkers.SetOptions{Linearizable: true}, s.separateSteps()).Verdict != checkers.Valid {
		return checkers.Result{Detail: fmt.Sprintf("sequential consistency is undecided because %s was added more than once", ambiguous)}
	}
	return valid()
}
