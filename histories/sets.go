package histories

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/check/consistency"
	"github.com/seedbed-sim/seedbed/sim"
)

// sets only grow.
type sets struct {
	names
	finals
	options checkers.SetOptions
	repeats bool // a read may list an element more than once, as in Maelstrom
}

func newSets(o *Options, repeats bool) *sets {
	return &sets{options: checkers.SetOptions{Linearizable: o.Linearizable}, repeats: repeats}
}

func (c *sets) parseInput(e *entry) (any, error) {
	key, v, err := c.splitKey(e, never)
	if err != nil {
		return nil, err
	}
	switch e.f {
	case "add", "broadcast", "write": // as the rows of a table, in Jepsen's tests of comments
		c.repeats = c.repeats || e.f == "broadcast"
		name, ok := c.nameOf(v)
		if !ok {
			return nil, fmt.Errorf("%s of %s; it should be a number or a string, or [key element]", e.f, v)
		}
		return checkers.SetAdd{Set: key, Element: name}, nil
	case "read":
		return checkers.SetRead{Set: key}, nil
	}
	return nil, unknownOperation(e, "add or broadcast, read")
}

func (c *sets) parseOutput(e *entry, op *sim.Op) (any, error) {
	o, ok := op.Input.(checkers.SetRead)
	if !ok {
		return nil, nil
	}
	v := e.value
	if two, n := v.some(); o.Set != "" && e.key.at == 0 && n == 2 && two[1].kind() != integer && two[1].kind() != text {
		var err error
		if v, err = c.resultValue(e, o.Set); err != nil {
			return nil, err
		}
	} // else the elements stand alone, as some tools have them
	elements, err := c.parseScalars(v)
	if c.repeats {
		slices.Sort(elements)
		elements = slices.Compact(elements)
	}
	return checkers.Elements(elements), err
}

func (c *sets) checkHistory(ops []*sim.Op) checkers.Result {
	return c.checkFinalReads(checkers.Sets(c.options, ops), ops)
}

func (c *sets) checkLevel(l consistency.Level, ops []*sim.Op) checkers.Result {
	return consistency.Sets(l, c.history(ops))
}

func (c *sets) findGap(ops []*sim.Op) gap { return evidence{write: "add", read: "read"}.findGap(ops) }
