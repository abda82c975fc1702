package histories

import (
	"fmt"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/check/consistency"
	"github.com/seedbed-sim/seedbed/sim"
)

// counter is a number that is added to.
type counter struct {
	names
	finals
	amounts amounts
	budget  int
	late    bool // reads need not have all, unless they are final
}

func (c *counter) parseInput(e *entry) (any, error) {
	key, v, err := c.splitKey(e, never)
	if err != nil {
		return nil, err
	}
	switch e.f {
	case "add", "inc", "increment", "dec", "decrement":
		n, ok := c.amounts.noteWritten(v)
		if e.f != "add" && v.isNull() {
			n, ok = 1, true
		}
		if strings.HasPrefix(e.f, "dec") {
			n = -n
		}
		if !ok {
			return nil, fmt.Errorf("add of %s; it should be a whole number, or [key number]", v)
		}
		return checkers.Add{Key: key, Delta: n}, nil
	case "read":
		return checkers.Total{Key: key}, nil
	}
	return nil, unknownOperation(e, "add, read")
}

func (c *counter) parseOutput(e *entry, op *sim.Op) (any, error) {
	o, ok := op.Input.(checkers.Total)
	if !ok {
		return nil, nil
	}
	v, err := c.resultValue(e, o.Key)
	if err != nil {
		return nil, err
	}
	n, ok := c.amounts.noteRead(v, op)
	if !ok && !v.isNull() { // a counter that does not exist yet is 0
		return nil, fmt.Errorf("read of %s; it should be a whole number, or nil for 0", v)
	}
	return checkers.Sum(n), nil
}

func (c *counter) checkHistory(ops []*sim.Op) checkers.Result {
	if c.late {
		return c.amounts.checkTypes(checkers.LateCounter(ops, func(op *sim.Op) bool { return c.final[op] }))
	}
	return c.amounts.checkTypes(checkers.Counter(ops))
}

func (c *counter) checkLevel(l consistency.Level, ops []*sim.Op) checkers.Result {
	return c.amounts.checkTypes(consistency.Options{Budget: c.budget}.Counters(l, c.history(ops)))
}

func (c *counter) findGap(ops []*sim.Op) gap {
	if !c.late {
		return evidence{write: "add", read: "read"}.findGap(ops)
	}
	// A read that may lag can always return 0.
	ops = slices.DeleteFunc(slices.Clone(ops), func(op *sim.Op) bool { return !c.final[op] && op.Output == any(checkers.Sum(0)) })
	if g := (evidence{write: "add", read: "read with :final? true"}).findGap(ops); g.missing != "" || len(c.final) > 0 {
		return g
	}
	return gap{missing: "no read has :final? true, so a lost add would go unnoticed", tolerated: true}
}
