package consistency

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
)

// The session guarantees, as anomalies are named.
const (
	readYourWrites    = "read your writes"
	monotonicReads    = "monotonic reads"
	monotonicWrites   = "monotonic writes"
	writesFollowReads = "writes follow reads"
)

// causality is the transitive closure of session order and of reading a write. Together, the four session guarantees say
// that a read reflects every write that precedes it in this order.
type causality struct {
	*timeline
	saw [][]int // by operation: the writes that it certainly saw
	// chain assigns operations to totally ordered chains: a session's acknowledged operations are one, and each write of unknown
	// outcome that was seen is another. Other operations precede nothing, and have none.
	chain  []int
	chains int
	clock  [][]int32 // by operation and chain: one more than the last operation that is it or precedes it
}

// newCausality returns nil and a result if the order has a cycle, or is too large.
func newCausality(t *timeline, saw [][]int) (*causality, checkers.Result) {
	c := &causality{timeline: t, saw: saw, chain: slices.Clone(t.session), chains: t.sessions}
	g := t.sessionOrder()
	for i, writes := range saw {
		for _, w := range writes {
			if w != none {
				g.add(w, i, none)
			}
		}
	}
	for i := range t.ops {
		switch {
		case t.acknowledged(i):
		case len(g[i]) == 0:
			c.chain[i] = none
		default:
			c.chain[i] = c.chains
			c.chains++
		}
	}
	order := g.sort()
	if len(order) < len(g) {
		return nil, t.cycleViolation(writesFollowReads, "operations depend on their own effects", g.findCycle())
	}
	if len(t.ops)*c.chains > maxEdges {
		return nil, t.tooLong("the session guarantees")
	}
	c.clock = slices.Collect(slices.Chunk(make([]int32, len(t.ops)*c.chains), max(c.chains, 1)))
	for _, i := range order {
		if c.chain[i] != none {
			c.clock[i][c.chain[i]] = int32(i + 1)
		}
		for _, e := range g[i] {
			for chain, n := range c.clock[i] {
				c.clock[e.to][chain] = max(c.clock[e.to][chain], n)
			}
		}
	}
	return c, valid()
}

func (c *causality) precedes(a, b int) bool {
	return a != b && c.chain[a] != none && int(c.clock[b][c.chain[a]]) > a
}

func (c *causality) groupByChain(ops []int) (groups [][]int) {
	index := make(map[int]int)
	for _, i := range ops {
		if c.chain[i] == none {
			continue
		}
		n, ok := index[c.chain[i]]
		if !ok {
			n, groups = len(groups), append(groups, nil)
			index[c.chain[i]] = n
		}
		groups[n] = append(groups[n], i)
	}
	return groups
}

// latestBefore returns the last operation of each group that precedes op.
func (c *causality) latestBefore(groups [][]int, op int) (latest []int) {
	for _, group := range groups {
		n, _ := slices.BinarySearch(group, int(c.clock[op][c.chain[group[0]]]))
		if n > 0 && group[n-1] == op {
			n--
		}
		if n > 0 {
			latest = append(latest, group[n-1])
		}
	}
	return latest
}

// unhiddenSources returns up to two of a read's sources that no visible write has replaced. If there are none, missed is a
// write that has replaced one.
func (c *causality) unhiddenSources(reader int, sources, visible []int) (unhidden []int, missed int) {
	missed = none
	for _, source := range slices.Backward(sources) {
		n := slices.IndexFunc(visible, func(w int) bool { return source == none || c.precedes(source, w) })
		if n < 0 {
			if unhidden = append(unhidden, source); len(unhidden) == 2 {
				break
			}
		} else if missed == none || c.session[visible[n]] == c.session[reader] {
			missed = visible[n]
		}
	}
	return unhidden, missed
}

// missedWrite reports a read that does not reflect a write that precedes it, under the guarantee that demands that it does.
func (c *causality) missedWrite(reader, write int, symptom string, others ...int) checkers.Result {
	report := func(guarantee, why string, ops ...int) checkers.Result {
		return c.brokenGuarantee(guarantee, reader, symptom+", "+why, slices.Concat(ops, others, []int{write})...)
	}
	if c.chain[write] == c.session[reader] {
		return report(readYourWrites, "an earlier write of its own session")
	}
	for i := c.previous[reader]; i != none; i = c.previous[i] {
		if slices.Contains(c.saw[i], write) {
			return report(monotonicReads, "which its session had already seen in "+c.describe(i), i)
		}
	}
	for i := reader; i != none; i = c.previous[i] {
		for _, w := range c.saw[i] {
			if w == none || !c.precedes(write, w) {
				continue
			}
			seen := fmt.Sprintf("although its session saw %s", c.describe(w))
			if c.session[w] == c.session[write] {
				return report(monotonicWrites, seen+", a later write of the same writer", i, w)
			}
			return report(writesFollowReads, seen+", which depends on that write through a read", i, w)
		}
	}
	// Only the read itself saw the write, as an earlier part of its value.
	if c.session[c.saw[reader][0]] == c.session[write] {
		return report(monotonicWrites, "and has the two appends in the opposite order")
	}
	return report(writesFollowReads, "and has the two appends in the opposite order")
}

func (t *timeline) brokenGuarantee(guarantee string, reader int, symptom string, others ...int) checkers.Result {
	return t.violation(guarantee, append(others, reader), "%q is violated: %s %s", guarantee, t.describe(reader), symptom)
}
