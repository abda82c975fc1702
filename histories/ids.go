package histories

import (
	"fmt"
	"strconv"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/check/consistency"
	"github.com/seedbed-sim/seedbed/sim"
)

// ids are told apart by what they look like.
type ids struct{}

type generate struct{}

func (generate) String() string { return "generate" }

func (c *ids) parseInput(e *entry) (any, error) {
	if e.f != "generate" {
		return nil, unknownOperation(e, "generate")
	}
	return generate{}, nil
}

func (c *ids) parseOutput(e *entry, _ *sim.Op) (any, error) {
	if e.value.isNull() {
		return nil, fmt.Errorf("generate returns %s; it should be an id", e.value)
	}
	return e.value.whole(), nil
}

func (c *ids) checkHistory(ops []*sim.Op) checkers.Result { return consistency.UniqueIDs(ops) }

func (c *ids) findGap(ops []*sim.Op) gap {
	if countOK[generate](ops) == 1 {
		return gap{missing: "only one id was generated"}
	}
	return gap{}
}

// echoes come back as they were sent.
type echoes struct{}

type echo string

func (e echo) String() string { return "echo " + string(e) }

func (c *echoes) parseInput(e *entry) (any, error) {
	if e.f != "echo" {
		return nil, unknownOperation(e, "echo")
	}
	return echo(e.value.whole()), nil
}

// parseOutput is the value, or that of "echo" in a response of Maelstrom.
func (c *echoes) parseOutput(e *entry, _ *sim.Op) (any, error) {
	if v := e.value.get("echo"); v.at != 0 {
		return v.whole(), nil
	}
	return e.value.whole(), nil
}

func (c *echoes) checkHistory(ops []*sim.Op) checkers.Result {
	sent := func(op *sim.Op) string { return string(op.Input.(echo)) }
	r := consistency.Echoes(ops, sent)
	if r.Verdict == checkers.Invalid && r.Ops[0].Output == any(strconv.Quote(sent(r.Ops[0]))) {
		r.Detail += "; a string was read where " + sent(r.Ops[0]) + " was written without quotes"
	}
	return r
}

// findGap is none: judge finds a history valid only if an echo has come back.
func (c *echoes) findGap([]*sim.Op) gap { return gap{} }
