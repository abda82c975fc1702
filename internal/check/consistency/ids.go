package consistency

import (
	"fmt"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/sim"
)

// UniqueIDs checks that no two operations returned the same string.
func UniqueIDs(ops []*sim.Op) checkers.Result {
	r := checkers.Result{Property: `always "no id is generated twice"`, Detail: "no id was generated"}
	by := make(map[string]*sim.Op)
	for _, op := range ops {
		if op.Outcome != sim.OK {
			continue
		}
		id := op.Output.(string)
		if other := by[id]; other != nil {
			r.Verdict, r.Anomaly, r.Ops = checkers.Invalid, "duplicate id", []*sim.Op{other, op}
			r.Detail = fmt.Sprintf("%v received %s (steps %d–%d), which %v also received (steps %d–%d)",
				op.Client, id, op.Call, op.Return, other.Client, other.Call, other.Return)
			return r
		}
		by[id], r.Verdict, r.Detail = op, checkers.Valid, ""
	}
	return r
}

// Echoes checks that each operation returned the string that it sent.
func Echoes(ops []*sim.Op, sent func(*sim.Op) string) checkers.Result {
	r := checkers.Result{Property: `always "an echo is what was sent"`, Detail: "no echo was received"}
	for _, op := range ops {
		if op.Outcome != sim.OK {
			continue
		}
		if op.Output.(string) != sent(op) {
			r.Verdict, r.Anomaly, r.Ops = checkers.Invalid, "wrong echo", []*sim.Op{op}
			r.Detail = fmt.Sprintf("%v sent %s, but received %s (steps %d–%d)", op.Client, sent(op), op.Output, op.Call, op.Return)
			return r
		}
		r.Verdict, r.Detail = checkers.Valid, ""
	}
	return r
}
