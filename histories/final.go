package histories

import (
	"cmp"
	"fmt"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/check/consistency"
	"github.com/seedbed-sim/seedbed/sim"
)

// finals are the operations with :final? true. Jepsen and Maelstrom issue these after the system has had time to converge, so
// they may not be stale, even in a model whose other reads may be.
type finals struct{ final map[*sim.Op]bool }

// convergent is a converter that embeds finals.
type convergent interface{ markFinal(op *sim.Op) }

func (f *finals) markFinal(op *sim.Op) {
	if f.final == nil {
		f.final = make(map[*sim.Op]bool)
	}
	f.final[op] = true
}

func (f *finals) hasFinalReads() bool { return len(f.final) > 0 }

// history has a session for each process.
func (f *finals) history(ops []*sim.Op) consistency.History {
	return consistency.History{Ops: ops, Final: func(op *sim.Op) bool { return f.final[op] }}
}

// isFinal reports whether an entry has the mark. Either entry of an operation may.
func (e *entry) isFinal() bool {
	mark := cmp.Or(e.field("final?"), e.field("final"))
	return mark.isTrue() || mark.isWord("true")
}

// checkFinalReads returns the result of a checker, or a violation if that found none and a final read lacks an element that was
// there before it began. A register holds one element of many, so it only must not be empty.
func (f *finals) checkFinalReads(r checkers.Result, ops []*sim.Op) checkers.Result {
	if len(f.final) == 0 || r.Verdict == checkers.Invalid {
		return r
	}
	present := collectPresences(ops)
	for op, a := range accesses(ops) {
		if a.write || !f.final[op] || a.found && a.elements == nil {
			continue
		}
		has := make(map[string]bool, len(a.elements))
		for _, element := range a.elements {
			has[element] = true
		}
		for _, p := range present[a.key] {
			if p.by.Return < op.Call && !has[p.element] {
				return checkers.Result{
					Verdict: checkers.Invalid, Property: r.Property, Anomaly: "lost element", Ops: []*sim.Op{p.by, op},
					Detail: fmt.Sprintf("the final %v of %v (steps %d–%d) lacks %s, although %v of %v (steps %d–%d) completed earlier",
						op.Input, op.Client, op.Call, op.Return, p.element, p.by.Input, p.by.Client, p.by.Call, p.by.Return),
				}
			}
		}
	}
	return r
}

// presence is the operation that ended first among those that prove an element to be there.
type presence struct {
	element string
	by      *sim.Op
}

// collectPresences returns them by key. Reads of transactions prove nothing: at a weak level they may see what is rolled back later.
func collectPresences(ops []*sim.Op) map[string][]presence {
	all := make(map[string][]presence)
	index := make(map[element]int)
	for op, a := range accesses(ops) {
		if _, isSetRead := op.Input.(checkers.SetRead); !a.write && !isSetRead {
			continue
		}
		for _, name := range a.elements {
			e := element{key: a.key, text: name}
			if i, seen := index[e]; !seen {
				index[e] = len(all[a.key])
				all[a.key] = append(all[a.key], presence{name, op})
			} else if p := &all[a.key][i]; op.Return < p.by.Return {
				p.by = op
			}
		}
	}
	return all
}
