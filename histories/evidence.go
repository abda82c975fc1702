package histories

import (
	"iter"
	"strconv"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/sim"
)

// A checker finds no violation in a history in which nothing was written, or nothing was read afterwards. Such a history says
// nothing about the system, so its verdict is unknown.

// gap is the evidence that a history lacks. The zero gap is none.
type gap struct {
	missing string
	// tolerated leaves the verdict valid, with a note. It is for the few shapes that users of Knossos and Elle rely on being
	// valid, such as a register that is only written.
	tolerated bool
}

// applyTo changes a valid result for a gap.
func (g gap) applyTo(r checkers.Result, h *History) checkers.Result {
	switch {
	case g.missing == "":
	case g.tolerated:
		h.Notes = append(h.Notes, "weak evidence: "+g.missing)
	default:
		r.Verdict, r.Detail = checkers.Unknown, "nothing was checked: "+g.missing
	}
	return r
}

// access is a read or a write of one key by an operation that succeeded.
type access struct {
	key      string
	write    bool
	found    bool     // a read returned data, and not the empty state
	elements []string // that were added, or read
}

func writeOf(key string, elements ...string) access {
	return access{key: key, write: true, elements: elements}
}

func readOf(key string, elements []string) access {
	return access{key: key, found: len(elements) > 0, elements: elements}
}

// accesses yields those of all operations, in order of invocation.
func accesses(ops []*sim.Op) iter.Seq2[*sim.Op, access] {
	return func(yield func(*sim.Op, access) bool) {
		for _, op := range ops {
			if op.Outcome != sim.OK {
				continue
			}
			for _, a := range accessesOf(op) {
				if !yield(op, a) {
					return
				}
			}
		}
	}
}

func accessesOf(op *sim.Op) []access {
	swapped := op.Output == any(checkers.Swapped(true))
	switch in := op.Input.(type) {
	case checkers.Get:
		if v, known := op.Output.(checkers.Value); known {
			return []access{{key: in.Key, found: v.Found}}
		}
	case checkers.Put:
		return []access{writeOf(in.Key)}
	case checkers.Append:
		return []access{writeOf(in.Key)}
	case checkers.CAS:
		return []access{{key: in.Key, found: swapped}}
	case checkers.Replace:
		return []access{{key: in.Key, found: swapped && in.From.Found}, {key: in.Key, write: swapped}}
	case checkers.SetAdd:
		return []access{writeOf(in.Set, in.Element)}
	case checkers.SetRead:
		return []access{readOf(in.Set, op.Output.(checkers.Elements))}
	case checkers.Add:
		return []access{writeOf(in.Key)}
	case checkers.Total:
		return []access{{key: in.Key, found: op.Output.(checkers.Sum) != 0}}
	case checkers.Enqueue:
		return []access{writeOf(in.Queue)}
	case checkers.Dequeue:
		return []access{readOf(in.Queue, op.Output.(checkers.Dequeued).Elements)}
	case checkers.LogAppend:
		if _, placed := op.Output.(checkers.Offset); placed { // the offset shows how long the log was
			return []access{{key: in.Log}, writeOf(in.Log)}
		}
		return []access{writeOf(in.Log)}
	case checkers.LogRead:
		return []access{readOf(in.Log, op.Output.(checkers.Records))}
	case checkers.Txn, *checkers.Txn:
		return transactionAccesses(op)
	}
	return nil
}

func transactionAccesses(op *sim.Op) (all []access) {
	txn, readsKnown := op.Output.(checkers.Txn)
	if !readsKnown {
		txn, _ = op.Input.(checkers.Txn)
	}
	for _, m := range txn {
		var a access
		switch m := m.(type) {
		case checkers.ListAppend:
			a = writeOf(m.Key, strconv.Itoa(m.Element))
		case checkers.TextAppend:
			a = writeOf(m.Key, m.Element)
		case checkers.RegisterWrite:
			a = writeOf(m.Key, m.Text)
		case checkers.ListRead:
			a = readOf(m.Key, collect.Map(m.List, strconv.Itoa))
		case checkers.TextRead:
			a = readOf(m.Key, m.List)
		case checkers.RegisterRead:
			a = access{key: m.Key, found: m.Value.Found}
		}
		if a.write || readsKnown {
			all = append(all, a)
		}
	}
	return all
}

// evidence says what a model needs for a verdict: a read that returned data, or a read of a key that was written before.
type evidence struct {
	write, read string // the model's names of these operations
	// anyOrder also counts a read that did not begin after the write, since it orders one transaction before another.
	anyOrder bool
}

// findMissing returns the gap in these operations, and whether any write succeeded.
func (e evidence) findMissing(ops []*sim.Op) (g gap, wrote bool) {
	written := make(map[string]uint64) // by key: when the first write ended
	read := make(map[string]uint64)    // when the last read began
	for op, a := range accesses(ops) {
		if a.found {
			return gap{}, true
		}
		if end, ok := written[a.key]; !a.write {
			read[a.key] = max(read[a.key], op.Call)
		} else if !ok || op.Return < end {
			written[a.key] = op.Return
		}
		end, isWritten := written[a.key]
		if begin, isRead := read[a.key]; isWritten && isRead && (e.anyOrder || end < begin) {
			return gap{}, true
		}
	}
	if len(written) == 0 {
		return gap{missing: "no " + e.write + " is known to have taken effect"}, false
	}
	return gap{missing: "no " + e.read + " succeeded after a successful " + e.write + " of the same object"}, true
}

func (e evidence) findGap(ops []*sim.Op) gap {
	g, _ := e.findMissing(ops)
	return g
}

func countOK[Input any](ops []*sim.Op) int {
	return collect.Count(ops, func(op *sim.Op) bool {
		_, ok := op.Input.(Input)
		return ok && op.Outcome == sim.OK
	})
}
