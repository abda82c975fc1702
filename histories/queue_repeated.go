package histories

import (
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/sim"
)

// repeatedQueue judges a queue into which the same element was put more than once, so that nobody can tell which of them was
// taken. Then only a search for an order of all operations helps.
func repeatedQueue(fifo bool, budget int, ops []*sim.Op) checkers.Result {
	m := checkers.Model{
		Name: "a queue",
		Key: func(input any) string {
			if o, ok := input.(checkers.Enqueue); ok {
				return o.Queue
			}
			return input.(checkers.Dequeue).Queue
		},
		Init:   queued{},
		Budget: budgetOf(budget),
		Step: func(state, input, output any) (any, bool) {
			s := state.(queued)
			if o, ok := input.(checkers.Enqueue); ok {
				return s.with(o.Element, fifo), true
			}
			switch o := output.(type) {
			case taken:
				return s.without(string(o), fifo)
			case foundEmpty:
				return s.emptied()
			}
			if s.missing++; input.(checkers.Dequeue).All {
				s.missing = anyNumber
			}
			return s, true
		},
	}
	return checkers.Linearizable(m, splitDequeues(ops))
}

// queued is what is in a queue. Dequeues of unknown outcome have taken something, and it is seen later what that can have been.
type queued struct {
	elements string // each ends with a zero byte; in order of their names unless their order counts
	missing  int    // how many of these somebody may have taken
}

const anyNumber = 1 << 30

func (q queued) with(element string, fifo bool) queued {
	all := append(q.list(), element+"\x00")
	if !fifo {
		slices.Sort(all)
	}
	q.elements = strings.Join(all, "")
	return q
}

func (q queued) without(element string, fifo bool) (queued, bool) {
	all := q.list()
	i := slices.Index(all, element+"\x00")
	if i < 0 || fifo && i > q.missing {
		return q, false
	}
	rest := slices.Delete(all, i, i+1)
	if fifo { // what was before it must be gone, too
		q.missing -= i
		rest = rest[i:]
	}
	q.elements = strings.Join(rest, "")
	return q, true
}

func (q queued) emptied() (queued, bool) {
	n := strings.Count(q.elements, "\x00")
	if n > q.missing {
		return q, false
	}
	return queued{missing: q.missing - n}, true
}

func (q queued) list() []string {
	all := strings.SplitAfter(q.elements, "\x00")
	return all[:len(all)-1]
}

func (q queued) String() string {
	return "[" + strings.ReplaceAll(strings.TrimSuffix(q.elements, "\x00"), "\x00", " ") + "]"
}

// The outputs of a Dequeue that takes one element at most.
type (
	taken      string
	foundEmpty struct{}
)

func (foundEmpty) String() string { return "empty" }

// splitDequeues has a Dequeue of many elements as many, all under way at the same time.
func splitDequeues(ops []*sim.Op) (single []*sim.Op) {
	for _, op := range ops {
		out, ok := op.Output.(checkers.Dequeued)
		if !ok {
			single = append(single, op)
			continue
		}
		add := func(output any) {
			next := *op
			next.Output = output
			single = append(single, &next)
		}
		for _, element := range out.Elements {
			add(taken(element))
		}
		if out.Empty {
			add(foundEmpty{})
		}
	}
	return single
}
