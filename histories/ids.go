package histories

import (
	"fmt"
	"strconv"

	"github.com/seedbed-sim/seedbed/checkers"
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

func (c *ids) checkHistory(ops []*sim.Op) checkers.Result {
	r := checkers.Result{Property: `always "no id is generated twice"`, Detail: "no id was generated"}
	by := make(map[string]*sim.Op)
	for _, op := range ops {
		if op.Outcome != sim.OK {
			continue
		}
		id := op.Output.(string)
		if other := by[id]; other != nil {
			r.Verdict, r.Anomaly, r.Ops = checkers.Invalid, "duplicate id", []*sim.Op{other, op}
			r.Detail = fmt.Sprintf("%v received %s (steps %d–%d), which %v also received (steps %d–%d)", op.Client, id, op.Call, op.Return, other.Client, other.Call, other.Return)
			return r
		}
		by[id], r.Verdict, r.Detail = op, checkers.Valid, ""
	}
	return r
}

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
	r := checkers.Result{Property: `always "an echo is what was sent"`, Detail: "no echo was received"}
	for _, op := range ops {
		if op.Outcome != sim.OK {
			continue
		}
		if sent := string(op.Input.(echo)); op.Output != any(sent) {
			r.Verdict, r.Anomaly, r.Ops = checkers.Invalid, "wrong echo", []*sim.Op{op}
			r.Detail = fmt.Sprintf("%v sent %s, but received %s (steps %d–%d)", op.Client, sent, op.Output, op.Call, op.Return)
			if op.Output == any(strconv.Quote(sent)) {
				r.Detail += "; a string was read where " + sent + " was written without quotes"
			}
			return r
		}
		r.Verdict, r.Detail = checkers.Valid, ""
	}
	return r
}

// findGap is none: judge finds a history valid only if an echo has come back.
func (c *echoes) findGap([]*sim.Op) gap { return gap{} }
