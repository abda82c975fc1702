package histories

import (
	"fmt"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/sim"
)

// Transactions on logs have an order: whoever polls a record commits after its sender did (an edge wr). So there is none
// where records flow in a circle (G1c of Adya, Liskov and O'Neil 2000), or where one is polled by an operation that was over
// before another began from which it comes.
//
// Kafka lets the sends of transactions cross. Where they are isolated, an operation also comes after those whose records are
// before its own (ww), and a circle of these alone is G0. What a poll has not brought says nothing, as none has to bring all
// there is, so there are no anti-dependencies.

// feedEdge is why an operation comes after the one that sent a record: it polled that, or sent another one after it.
type feedEdge struct {
	record *feedRecord
	after  *feedRecord // nil: it polled
}

// feedVisit is what the search knows of an operation.
type feedVisit struct {
	round uint8 // the search that came here last
	open  bool
	early uint64   // the step before which it cannot have committed
	via   feedEdge // by which that follows from another one; zero: it begins then
}

// feedStep is an operation on the way of the search, and which edge is next.
type feedStep struct {
	op   *sim.Op
	next int
}

// feedFlows looks for what excludes an order, by edges of some kinds.
type feedFlows struct {
	*feedJudge
	round  uint8
	wr, ww bool
	path   []feedStep
}

func (j *feedJudge) buildFlows() {
	f := feedFlows{feedJudge: j, wr: true}
	f.searchCycles()
	if j.options.Isolated {
		f.wr, f.ww = false, true
		f.searchCycles()
		if j.found[writeCircle] == nil && j.found[flowCircle] == nil {
			f.wr = true
			f.searchCycles()
		}
	}
}

// edgeAt is the i-th one to an operation; its record is nil if that is none. It is false behind the last.
func (f *feedFlows) edgeAt(op *sim.Op, i int) (feedEdge, bool) {
	in := op.Input.(*feedTxn)
	d, _ := op.Output.(*feedDone)
	if d != nil && f.wr {
		if i < len(d.polled) {
			r := d.polled[i].record
			if r.isAborted() || r.twice || r.by == op {
				r = nil
			}
			return feedEdge{record: r}, true
		}
		i -= len(d.polled)
	}
	if !f.ww || i >= len(in.mops) {
		return feedEdge{}, false
	}
	r := in.mops[i].record
	if r == nil || r.twice || !r.kept || r.offset == unknownOffset {
		return feedEdge{}, true
	}
	for _, s := range slices.Backward(r.log.order[:r.index]) {
		if s.record.kept && !s.record.twice {
			if s.record.by == op {
				break
			}
			return feedEdge{s.record, r}, true
		}
	}
	return feedEdge{}, true
}

// searchCycles goes depth first from each operation to those that it comes after. If there is no circle, then to commit as early as
// possible is fair to all: whoever ends before that comes after something too late.
func (f *feedFlows) searchCycles() {
	f.round++
	for _, op := range f.ops {
		if in, ok := op.Input.(*feedTxn); !ok || in.round == f.round {
			continue
		}
		f.enterOp(op)
		for len(f.path) > 0 {
			f.advance(&f.path[len(f.path)-1])
		}
	}
}

func (f *feedFlows) enterOp(op *sim.Op) {
	op.Input.(*feedTxn).feedVisit = feedVisit{round: f.round, open: true, early: op.Call}
	f.path = append(f.path, feedStep{op: op})
}

func (f *feedFlows) advance(at *feedStep) {
	in := at.op.Input.(*feedTxn)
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
	before := e.record.by.Input.(*feedTxn)
	switch {
	case before.round != f.round:
		f.enterOp(e.record.by) // and look at this edge again
		return
	case before.open:
		f.describeCycle(e.record.by)
	case e.after != nil && f.options.Level != checkers.StrictSerializable: // offsets need not be in the order of time
	case at.op.Outcome != sim.Pending && before.early > at.op.Return && (e.after == nil || at.op.Outcome == sim.OK):
		f.describeLateOp(at.op, e)
	case before.early > in.early:
		in.early, in.via = before.early, e
	}
	at.next++
}

// describeCycle tells of the shortest one that an operation is in.
func (f *feedFlows) describeCycle(op *sim.Op) {
	anomaly := flowCircle
	if !f.wr {
		anomaly = writeCircle
	}
	if found := f.found[anomaly]; found != nil {
		found.count++
		return
	}
	after := make(map[*sim.Op]*sim.Op) // by operation: one that comes after it,
	why := make(map[*sim.Op]feedEdge)  // and why
	for next := []*sim.Op{op}; ; next = next[1:] {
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
				chain := []feedEdge{e}
				for ; at != op; at = after[at] {
					chain = append(chain, why[at])
				}
				f.reportAnomaly(anomaly, func() string { return flowText(chain, op) }, listSenders(chain)...)
				return
			} else if after[by] == nil {
				after[by], why[by] = at, e
				next = append(next, by)
			}
		}
	}
}

// describeLateOp tells of an operation that ended before the one began from which an edge leads to it.
func (f *feedFlows) describeLateOp(op *sim.Op, last feedEdge) {
	chain := []feedEdge{last}
	for via := last.record.by.Input.(*feedTxn).via; via.record != nil; via = via.record.by.Input.(*feedTxn).via {
		chain = append(chain, via)
	}
	slices.Reverse(chain)
	first := chain[0].record.by
	anomaly := flowCircle
	if !slices.ContainsFunc(chain, func(e feedEdge) bool { return e.after == nil }) {
		anomaly = writeCircle
	}
	if first.Client == op.Client {
		anomaly += "-process"
	} else {
		anomaly += "-realtime"
	}
	f.reportAnomaly(anomaly, func() string {
		return flowText(chain, op) + fmt.Sprintf("; but that ended in step %d, before %v began in step %d", op.Return, first.Client, first.Call)
	}, append(listSenders(chain), op)...)
}

func listSenders(chain []feedEdge) (ops []*sim.Op) {
	for _, e := range chain {
		ops = append(ops, e.record.by)
	}
	return ops
}

// flowText says why each operation comes before the next, and the last one of the chain before another.
func flowText(chain []feedEdge, last *sim.Op) string {
	const most = 8
	var parts []string
	for i, e := range chain {
		to, r := last, e.record
		if i+1 < len(chain) {
			to = chain[i+1].record.by
		}
		if e.after == nil {
			parts = append(parts, fmt.Sprintf("%v sent %s to %v, which %v polled", r.by.Client, quote(r.name), r.log, to.Client))
		} else {
			parts = append(parts, fmt.Sprintf("%v sent %s to %v before %v sent %s", r.by.Client, quote(r.name), r.log, to.Client, quote(e.after.name)))
		}
	}
	if len(parts) > most {
		parts = slices.Concat(parts[:most/2], []string{fmt.Sprintf("(%d more)", len(parts)-most)}, parts[len(parts)-most/2:])
	}
	return strings.Join(parts, "; ")
}
