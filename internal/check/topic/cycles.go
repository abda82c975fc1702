package topic

import (
	"fmt"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/sim"
)

// Transactions on logs have an order: whoever polls a record commits after its sender did (an edge wr). So there is none
// where records flow in a cycle (G1c of Adya, Liskov and O'Neil 2000), or where one is polled by an operation that was over
// before another began from which it comes.
//
// Kafka lets the sends of transactions cross. Where they are isolated, an operation also comes after those whose records are
// before its own (ww), and a cycle of these alone is G0. What a poll has not brought says nothing, as none has to bring all
// there is, so there are no anti-dependencies.

// edge is why an operation comes after the one that sent a record: it polled that, or sent another one after it.
type edge struct {
	record *record
	after  *record // nil: it polled
}

// visit is what the search knows of an operation.
type visit struct {
	round uint8 // the search that came here last
	open  bool
	early uint64 // the step before which it cannot have committed
	via   edge   // by which that follows from another one; zero: it begins then
}

// frame is an operation on the way of the search, and which edge is next.
type frame struct {
	op   *operation
	next int
}

// cycleSearch looks for what excludes an order, by edges of some kinds.
type cycleSearch struct {
	*checker
	round  uint8
	wr, ww bool
	path   []frame
}

func (c *checker) checkCycles() {
	f := cycleSearch{checker: c, wr: true}
	f.searchCycles()
	if c.Isolated {
		f.wr, f.ww = false, true
		f.searchCycles()
		if c.found[WriteCycle] == nil && c.found[FlowCycle] == nil {
			f.wr = true
			f.searchCycles()
		}
	}
}

// edgeAt returns an operation's i-th incoming edge, whose record is nil if there is none. It is false after the last.
func (f *cycleSearch) edgeAt(op *operation, i int) (edge, bool) {
	if f.wr {
		if i < len(op.polled) {
			if r := op.polled[i]; !r.isAborted() && !r.twice && r.by != op {
				return edge{record: r}, true
			}
			return edge{}, true
		}
		i -= len(op.polled)
	}
	if !f.ww || i >= len(op.sent) {
		return edge{}, false
	}
	if r := op.sent[i]; r != nil && r.kept && !r.twice && r.previous != nil && r.previous.by != op {
		return edge{r.previous, r}, true
	}
	return edge{}, true
}

// searchCycles goes depth first from each operation to those that it comes after. If there is no cycle, then to commit as early as
// possible is fair to all: whoever ends before that comes after something too late.
func (f *cycleSearch) searchCycles() {
	f.round++
	for _, op := range f.ops {
		if op.round == f.round {
			continue
		}
		f.enterOp(op)
		for len(f.path) > 0 {
			f.advance(&f.path[len(f.path)-1])
		}
	}
}

func (f *cycleSearch) enterOp(op *operation) {
	op.visit = visit{round: f.round, open: true, early: op.Call}
	f.path = append(f.path, frame{op: op})
}

func (f *cycleSearch) advance(at *frame) {
	in := at.op
	e, ok := f.edgeAt(at.op, at.next)
	if !ok {
		in.open = false
		f.path = f.path[:len(f.path)-1]
		return
	}
	if e.record == nil {
		at.next++
		return
	}
	before := e.record.by
	switch {
	case before.round != f.round:
		f.enterOp(e.record.by) // and look at this edge again
		return
	case before.open:
		f.describeCycle(e.record.by)
	case e.after != nil && !f.Realtime: // offsets need not be in the order of time
	case at.op.Outcome != sim.Pending && before.early > at.op.Return && (e.after == nil || at.op.Outcome == sim.OK):
		f.describeLateOp(at.op, e)
	case before.early > in.early:
		in.early, in.via = before.early, e
	}
	at.next++
}

// describeCycle tells of the shortest one that an operation is in.
func (f *cycleSearch) describeCycle(op *operation) {
	anomaly := FlowCycle
	if !f.wr {
		anomaly = WriteCycle
	}
	if found := f.found[anomaly]; found != nil {
		found.count++
		return
	}
	after := make(map[*operation]*operation) // by operation: one that comes after it,
	why := make(map[*operation]edge)         // and why
	for next := []*operation{op}; ; next = next[1:] {
		at := next[0]
		for i := 0; ; i++ {
			e, ok := f.edgeAt(at, i)
			if !ok {
				break
			}
			if e.record == nil {
				continue
			}
			if by := e.record.by; by == op {
				chain := []edge{e}
				for ; at != op; at = after[at] {
					chain = append(chain, why[at])
				}
				f.report(anomaly, func() string { return flowText(chain, op) }, listSenders(chain)...)
				return
			} else if after[by] == nil {
				after[by], why[by] = at, e
				next = append(next, by)
			}
		}
	}
}

// describeLateOp tells of an operation that ended before the one began from which an edge leads to it.
func (f *cycleSearch) describeLateOp(op *operation, last edge) {
	chain := []edge{last}
	for via := last.record.by.via; via.record != nil; via = via.record.by.via {
		chain = append(chain, via)
	}
	slices.Reverse(chain)
	first := chain[0].record.by
	anomaly := FlowCycle
	if !slices.ContainsFunc(chain, func(e edge) bool { return e.after == nil }) {
		anomaly = WriteCycle
	}
	if first.Client == op.Client {
		anomaly += "-process"
	} else {
		anomaly += "-realtime"
	}
	f.report(anomaly, func() string {
		return flowText(chain, op) + fmt.Sprintf("; but that ended in step %d, before %v began in step %d", op.Return, first.Client, first.Call)
	}, append(listSenders(chain), op)...)
}

func listSenders(chain []edge) []*operation {
	return collect.Map(chain, func(e edge) *operation { return e.record.by })
}

// flowText says why each operation comes before the next, and the last one of the chain before another.
func flowText(chain []edge, last *operation) string {
	const most = 8
	var parts []string
	for i, e := range chain {
		to, r := last, e.record
		if i+1 < len(chain) {
			to = chain[i+1].record.by
		}
		if e.after == nil {
			parts = append(parts, fmt.Sprintf("%v sent %s to %v, which %v polled", r.by.Client, Quote(r.value), r.log, to.Client))
		} else {
			parts = append(parts, fmt.Sprintf("%v sent %s to %v before %v sent %s", r.by.Client, Quote(r.value), r.log, to.Client, Quote(e.after.value)))
		}
	}
	if len(parts) > most {
		parts = slices.Concat(parts[:most/2], []string{fmt.Sprintf("(%d more)", len(parts)-most)}, parts[len(parts)-most/2:])
	}
	return strings.Join(parts, "; ")
}
