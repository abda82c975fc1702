package consistency

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/sim"
)

// none stands for no operation. As the source of a read it is the initial state.
const none = -1

// A timeline is a history in order of invocation. The checks name an operation by its index in ops.
type timeline struct {
	History
	ops      []*sim.Op
	session  []int // by operation, numbered from 0
	previous []int // by operation: the last acknowledged one before it in its session, or none
	sessions int
	key      []int   // by operation, numbered from 0
	byKey    [][]int // the operations of each key
}

func newTimeline(h History, keyOf func(input any) string) *timeline {
	if h.Session == nil {
		h.Session = func(op *sim.Op) int { return int(op.Client) }
	}
	if h.Node == nil {
		h.Node = func(*sim.Op) sim.NodeID { return sim.Nobody }
	}
	if h.Final == nil {
		h.Final = func(*sim.Op) bool { return false }
	}
	t := &timeline{History: h, ops: slices.SortedStableFunc(slices.Values(h.Ops), byInvocation)}
	sessions, keys := make(map[int]int), make(map[string]int)
	var last []int // by session
	for i, op := range t.ops {
		s, ok := sessions[h.Session(op)]
		// Operations that overlap have no order, whatever session they claim.
		if !ok || last[s] != none && t.ops[last[s]].Return > op.Call {
			s, last = len(last), append(last, none)
			sessions[h.Session(op)] = s
		}
		t.session, t.previous = append(t.session, s), append(t.previous, last[s])
		if op.Outcome == sim.OK {
			last[s] = i
		}
		k, ok := keys[keyOf(op.Input)]
		if !ok {
			k, t.byKey = len(t.byKey), append(t.byKey, nil)
			keys[keyOf(op.Input)] = k
		}
		t.key, t.byKey[k] = append(t.key, k), append(t.byKey[k], i)
	}
	t.sessions = len(last)
	return t
}

func byInvocation(a, b *sim.Op) int {
	return cmp.Or(cmp.Compare(a.Call, b.Call), cmp.Compare(a.ID, b.ID))
}

func (t *timeline) acknowledged(i int) bool { return t.ops[i].Outcome == sim.OK }

// completedBefore reports whether a was acknowledged before b began.
func (t *timeline) completedBefore(a, b int) bool {
	return t.acknowledged(a) && t.ops[a].Return < t.ops[b].Call
}

// separateSteps returns a copy of the history that is linearizable only if the history is sequentially consistent. The original
// will not do: a linearization may reorder two operations of a session if one begins in the step in which the other ends.
func (t *timeline) separateSteps() []*sim.Op {
	const ticks = 1 << 10 // per step
	ops := make([]*sim.Op, len(t.ops))
	for i, op := range t.ops {
		scaled := *op
		scaled.Call, scaled.Return = op.Call*ticks, op.Return*ticks+ticks-1
		if p := t.previous[i]; p != none && ops[p].Return >= scaled.Call {
			ops[p].Return = max(ops[p].Call, scaled.Call+ticks/2)
			scaled.Call = ops[p].Return + 1
			scaled.Return = max(scaled.Return, scaled.Call)
		}
		ops[i] = &scaled
	}
	return ops
}

// describe is an operation in a sentence: n3's put x "1" at n1 (steps 5–9).
func (t *timeline) describe(i int) string {
	op := t.ops[i]
	text := fmt.Sprintf("%v's %v", op.Client, op.Input)
	if op.Outcome == sim.OK && op.Output != nil {
		text += fmt.Sprintf(" → %v", op.Output)
	}
	if node := t.Node(op); node != sim.Nobody {
		text += fmt.Sprintf(" at %v", node)
	}
	if op.Outcome == sim.OK || op.Outcome == sim.Fail {
		return fmt.Sprintf("%s (steps %d–%d)", text, op.Call, op.Return)
	}
	return fmt.Sprintf("%s (steps %d…)", text, op.Call)
}

func valid() checkers.Result { return checkers.Result{Verdict: checkers.Valid} }

func nothingRead() checkers.Result { return checkers.Result{Detail: "no read has a known outcome"} }

func (t *timeline) tooLong(check string) checkers.Result {
	return checkers.Result{Detail: fmt.Sprintf("%d operations in %d sessions are too many to check %s", len(t.ops), t.sessions, check)}
}

// violation is an Invalid result. Its witnesses may repeat, and may include none.
func (t *timeline) violation(anomaly string, witnesses []int, format string, args ...any) checkers.Result {
	r := checkers.Result{Verdict: checkers.Invalid, Anomaly: anomaly, Detail: fmt.Sprintf(format, args...)}
	for _, i := range slices.Compact(slices.Sorted(slices.Values(witnesses))) {
		if i != none {
			r.Ops = append(r.Ops, t.ops[i])
		}
	}
	return r
}

// compareFinalReads checks that the final reads of one key agree. mayBeLate reports whether a write that took effect after
// the first read can account for what the second returned.
func (t *timeline) compareFinalReads(finals []int, equal, mayBeLate func(a, b int) bool) checkers.Result {
	result := valid()
	for n, b := range finals {
		for _, a := range finals[:n] {
			switch {
			case equal(a, b):
			case mayBeLate(a, b) || !t.completedBefore(a, b) && mayBeLate(b, a):
				result = checkers.Result{Detail: fmt.Sprintf("the final reads %s and %s differ, but a write may have taken effect between them",
					t.describe(a), t.describe(b))}
			default:
				return t.violation("divergence", []int{a, b}, "the replicas did not converge: the final reads %s and %s differ",
					t.describe(a), t.describe(b))
			}
		}
	}
	return result
}

// quietSince is the step after which no write in the list began or was acknowledged.
func (t *timeline) quietSince(writes []int) (step uint64) {
	for _, w := range writes {
		if step = max(step, t.ops[w].Call); t.acknowledged(w) {
			step = max(step, t.ops[w].Return)
		}
	}
	return step
}
