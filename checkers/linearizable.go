package checkers

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/sim"
)

// DefaultBudget is how many steps of its model a search may take per partition: about 60 ms of one core. In partitions of
// more than 1,024 operations a step counts for more than one.
const DefaultBudget = 100_000

// Model is a sequential specification: what clients may see of a service that handles one operation at a time.
//
// States are immutable values; Step returns a new one, and is a pure function of its arguments. Inputs are comparable.
type Model struct {
	Name string

	// Key names the partition an operation belongs to. Partitions do not influence one another and are checked one by
	// one, in the order of their keys. Nil: all operations belong together.
	Key func(input any) string

	// Init is the state before the first operation of a partition.
	Init any

	// Step applies an operation to a state. It returns false if a service in this state could not have answered with this
	// output.
	//
	// The output is Unseen for an operation of unknown outcome. Step must accept it in every state: it returns the state
	// after the operation where that has an effect, and the same state where it has none. This is enough for "it may or
	// may not have happened": an operation that never took effect can always be put behind all others, where nobody sees
	// what it does.
	Step func(state, input, output any) (next any, ok bool)

	// Equal tells whether two states are equal. Nil: they are comparable with ==.
	Equal func(a, b any) bool

	// Hash, if not nil, is equal for equal states.
	Hash func(state any) uint64

	// Budget is the number of steps after which the search of one partition gives up. Zero: DefaultBudget. What it gives up
	// gets 32 times as many, of cheaper ones.
	Budget int

	// infer narrows what the outputs of a partition reveal about its unknown outcomes. It may drop an operation (by
	// leaving it out of the result), change its input, and its output and ret, as long as the partition is linearizable
	// after it if and only if it was before.
	infer func(calls []call) []call

	// sharpen changes inputs to such as refuse more states: those in which the outputs of other calls show that they did
	// not take effect. The partition is linearizable after it if and only if it was before. It is false if nothing changed.
	sharpen func(calls []call) (changed bool)

	// decide judges a partition of any size without a search, or is false because it cannot. It needs what infer has not
	// touched.
	decide func(label string, calls []call) (Result, bool)

	// once judges a partition by going through it once, with these steps at most: found has an order, or, if stuck is not
	// none, shows that this call has no place in any; or is nil, if it has given up. It is false if it is not for these calls.
	once func(s *search, budget int) (found passage, stuck int, ok bool)
}

// Unseen is the output of an operation whose outcome nobody saw: it may take effect at any time after its invocation, or
// never.
type Unseen struct{}

func (Unseen) String() string { return "?" }

// Linearizable reports whether the history is one that the model's service could have given: every operation takes effect
// at one instant between its invocation and its completion (Herlihy and Wing 1990). An operation that ended with
// sim.Info, or is still pending, may take effect later, or never; one that ended with sim.Fail has not happened.
//
// A short search of our own comes first. Then keys and logs are gone through once, in ways that know them (see registerPass and
// logPass). What these leave open, and other models, get Porcupine's search (Lowe 2017), and then one that goes through the
// history once for any model (see pass). Registers in which each value is written once need no search: they are decided in time
// O(n log n) where a search would be long (see zones); nor do values that nobody wrote.
//
// A panic in the model's Step is passed on. Invalid results carry the operations concerned and explain themselves; Unknown
// means that the budget ran out, or that no operation has a known outcome.
func Linearizable(m Model, ops []*sim.Op) Result {
	result := Result{Detail: "no operation has a known outcome"}
	judged := false
	for _, p := range partition(&m, ops) {
		if p.known == 0 {
			continue
		}
		r := p.check(&m, ops)
		if !judged || result.Verdict.Join(r.Verdict) != result.Verdict {
			result = r
		}
		judged = true
		if r.Verdict == Invalid {
			break
		}
	}
	result.Property = `always "` + m.Name + ` is linearizable"`
	return result
}

// call is one operation as the search sees it.
type call struct {
	op     *sim.Op
	input  any
	output any    // Unseen if the outcome is unknown
	from   uint64 // step of the invocation
	ret    uint64 // last step at which it can take effect; forever if the outcome is unknown
	bit    uint64 // one each for the first 64 unknown outcomes; 0: none
	after  uint64 // the bit of the equal one invoked last before this one; 0: none
}

const forever = math.MaxInt64

func (c *call) unseen() bool {
	_, unseen := c.output.(Unseen)
	return unseen
}

// part is one partition of a history.
type part struct {
	key   string
	calls []call // in order of invocation
	count int    // of calls, known before there are any
	known int    // how many have a known outcome
}

// partition splits a history by key, in the order of the keys, without what certainly did not happen.
func partition(m *Model, ops []*sim.Op) []*part {
	var parts []*part
	byKey := make(map[string]*part)
	of := make([]*part, len(ops)) // nil: it did not happen
	for i, op := range ops {
		if op.Outcome == sim.Fail {
			continue
		}
		key := ""
		if m.Key != nil {
			key = m.Key(op.Input)
		}
		p := byKey[key]
		if p == nil {
			p = &part{key: key}
			byKey[key] = p
			parts = append(parts, p)
		}
		of[i] = p
		p.count++
	}
	// Calls are large, and a slice that grew would copy them over and over.
	for _, p := range parts {
		p.calls = make([]call, 0, p.count)
	}
	for i, op := range ops {
		p := of[i]
		if p == nil {
			continue
		}
		c := call{op: op, input: op.Input, output: op.Output, from: op.Call, ret: op.Return}
		if op.Outcome == sim.OK {
			p.known++
		} else {
			c.output, c.ret = Unseen{}, forever
		}
		if c.ret < c.from {
			panic(fmt.Sprintf("checkers: %v of %v ends at step %d, before it began at %d", op.Input, op.Client, c.ret, c.from))
		}
		p.calls = append(p.calls, c)
	}
	slices.SortFunc(parts, func(a, b *part) int { return strings.Compare(a.key, b.key) })
	for _, p := range parts {
		slices.SortFunc(p.calls, func(a, b call) int {
			return cmp.Or(cmp.Compare(a.from, b.from), cmp.Compare(a.op.ID, b.op.ID))
		})
	}
	return parts
}

// check judges a partition of a history, and explains a violation.
func (p *part) check(m *Model, history []*sim.Op) Result {
	f := p.judge(m)
	if f.Verdict != Invalid {
		return f.Result
	}
	if f.search != nil {
		f.Shown = f.search.findWitnesses()
	}
	effective := effectiveFailures(history, f.Witnesses(), m.Key, func(ops []*sim.Op) bool {
		return partition(m, ops)[0].judge(m).Verdict == Valid
	})
	if f.search != nil {
		f.Detail = p.explainViolation(f.search, effective...)
	}
	return withFailures(f.Result, effective)
}

// judged is a partition's result, and what it comes from. Of an invalid one that was searched Detail and Shown are
// still missing.
type judged struct {
	Result
	search *search // has ended, and would end so again, unless found; nil: there was none, or its budget ran out
	found  orderOf // has found an order in place of the search; nil: there was none, or it has not
}

// orderOf is a search that has found an order of a search's calls, as far as the last known outcome.
type orderOf interface{ order() []int }

// passage has gone through a partition once: it has found an order, or a call that has no place in any.
type passage interface {
	orderOf
	refuse(label string, stuck int) Result
}

func (p *part) judge(m *Model) judged {
	if len(p.calls) > longPart {
		if r, ok := p.decide(m); ok {
			return judged{Result: r}
		}
	}
	calls := p.calls
	if unseen := len(calls) - p.known; m.infer != nil && unseen > 0 && unseen <= mostInferred/len(calls) {
		calls = m.infer(slices.Clone(calls))
	}
	valid := Result{Verdict: Valid}
	s := newSearch(m, calls)
	if g := s.searchGreedily(); g != nil {
		return judged{valid, s, g}
	}
	plain := s
	if m.sharpen != nil {
		if sharp := slices.Clone(s.calls); m.sharpen(sharp) {
			s = newSearch(m, sharp)
			if g := s.searchGreedily(); g != nil {
				return judged{valid, s, g}
			}
		}
	}
	total := cmp.Or(m.Budget, DefaultBudget)
	gaveUp := false
	if m.once != nil {
		switch f, stuck, ok := m.once(s, total); {
		case ok && f == nil:
			gaveUp = true
		case ok && stuck == none:
			return judged{valid, s, f}
		case ok:
			return p.refused(plain, s, f, stuck, total)
		}
	}
	// What took effect has mostly been seen, and counts as known: so first orders with few unknown outcomes.
	for s.most = range fewUnseen {
		s.budget = total / 8
		if ok, _ := s.runPorcupine(false); ok {
			return judged{valid, s, nil}
		}
		total -= total/8 - max(s.budget, 0)
	}
	s.budget, s.most = total, math.MaxInt
	ok, _ := s.runPorcupine(false)
	switch {
	case s.budget < 0:
		if r, ok := p.decide(m); ok {
			return judged{Result: r}
		}
		if !gaveUp { // else one that knows less of the model will, too
			if j, ok := p.onePass(s, cmp.Or(m.Budget, DefaultBudget)); ok {
				return j
			}
		}
		return judged{Result: Result{Verdict: Unknown, Ops: p.ops(), Detail: fmt.Sprintf("%sundecided after %d steps: %s",
			p.label(), cmp.Or(m.Budget, DefaultBudget), p.size())}}
	case ok:
		return judged{valid, s, nil}
	}
	if plain != s { // what was refused early says less: show the plain search, if it ends
		plain.budget = total
		if _, _ = plain.runPorcupine(false); plain.budget >= 0 {
			s = plain
		}
	}
	return p.invalid(s)
}

// invalid is the result of a search that has ended without an order.
func (p *part) invalid(s *search) judged {
	result := Result{Verdict: Invalid, Anomaly: "not linearizable", Ops: p.ops()}
	if r, ok := p.decide(s.model); ok && r.Verdict == Invalid {
		result.Anomaly = r.Anomaly
	}
	return judged{result, s, nil}
}

// refused is the result where going through a partition once has found a call without a place. A search, if it ends, tells
// more of it, and the plain one the most.
func (p *part) refused(plain, sharp *search, f passage, stuck, budget int) judged {
	for _, s := range slices.Compact([]*search{plain, sharp}) {
		s.budget = budget
		if _, _ = s.runPorcupine(false); s.budget >= 0 {
			return p.invalid(s)
		}
	}
	if r, ok := p.decide(plain.model); ok && r.Verdict == Invalid {
		return judged{Result: r}
	}
	return judged{Result: f.refuse(p.label(), stuck)}
}

const (
	// longPart is from how many operations on a partition is decided without a search, if it can be.
	longPart = 4096
	// mostInferred bounds the work of infer, which takes time in proportion to all operations for each unknown outcome.
	mostInferred = 1 << 28
)

func (p *part) decide(m *Model) (Result, bool) {
	if m.decide == nil {
		return Result{}, false
	}
	return m.decide(p.label(), p.calls)
}

// fewUnseen bounds the unknown outcomes of the first searches; each gets an eighth of the budget.
const fewUnseen = 3

func (p *part) ops() []*sim.Op {
	ops := make([]*sim.Op, len(p.calls))
	for i := range p.calls {
		ops[i] = p.calls[i].op
	}
	return ops
}

func (p *part) label() string {
	if p.key == "" {
		return ""
	}
	return "key " + p.key + ": "
}

func (p *part) size() string {
	unseen := 0
	for i := range p.calls {
		if p.calls[i].unseen() {
			unseen++
		}
	}
	return fmt.Sprintf("%d operations, %d of unknown outcome", len(p.calls), unseen)
}
