package maelstrom

import (
	"fmt"
	"math/big"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/sim"
)

// requiredAvailability is what Availability names: of all operations, how many must succeed.
func (t Test) requiredAvailability() (*big.Rat, error) {
	all := big.NewRat(1, 1)
	switch t.Availability {
	case "":
		return new(big.Rat), nil
	case "total":
		return all, nil
	}
	share, ok := new(big.Rat).SetString(t.Availability)
	if !ok || share.Sign() < 0 || share.Cmp(all) > 0 {
		return nil, fmt.Errorf("availability is %q, but must be total or a number from 0 to 1", t.Availability)
	}
	return share, nil
}

// judgeAvailability counts the operations that have succeeded. As in Maelstrom, an error is no success, whatever it says.
func (t Test) judgeAvailability(ops []*sim.Op) checkers.Result {
	least, _ := t.requiredAvailability() // Check has looked
	var failed []*sim.Op
	for _, op := range ops {
		if reply, _ := op.Output.(Reply); op.Outcome != sim.OK || reply.Code != 0 {
			failed = append(failed, op)
		}
	}
	if len(failed) == 0 || big.NewRat(int64(len(ops)-len(failed)), int64(len(ops))).Cmp(least) >= 0 {
		return checkers.Result{Verdict: checkers.Valid}
	}
	first := failed[0]
	return checkers.Result{
		Verdict: checkers.Invalid, Anomaly: "unavailable", Ops: failed, Shown: failed[:1],
		Detail: fmt.Sprintf("only %d of %d operations succeeded; the first that did not is %v by %v, invoked at step %d",
			len(ops)-len(failed), len(ops), first.Input, first.Client, first.Call),
	}
}
