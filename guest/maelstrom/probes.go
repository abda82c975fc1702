package maelstrom

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/seedbed-sim/seedbed/nemesis"
)

// Jepsen's stats checker fails a test in which some kind of operation never succeeds. A plan here may be short, lack a kind, or
// have faults throughout, so that rule would accuse correct nodes. Instead, once the faults are over, clients retry each kind
// that has not succeeded yet. A correct cluster then provides the evidence, and one that refuses the kind for good fails
// "clients are served".

// probe is a kind of operation that must succeed once in every run, on any node.
type probe struct {
	goal string          // a key of Cluster.succeeded
	try  func(c *client) // makes one attempt
}

// The goals that are more than the success of a request.
const (
	writingTxn = "txn that writes"
	fullPoll   = "poll that returns a record"
)

// retryProbe is the probe that attempts an operation with a new value each time.
func retryProbe(op nemesis.Op) probe {
	return probe{op.Kind, func(c *client) {
		attempt := op
		attempt.Value = c.newValue()
		c.runOperation(attempt, false)
	}}
}

// swapping is the probe for cas. It uses a key of the client's own, so that no other operation can make the comparison fail.
var swapping = probe{"cas", func(c *client) {
	key, old := strconv.Itoa(len(keys)+c.number), c.newValue()
	if c.runOperation(nemesis.Op{Kind: "write", Key: key, Value: old}, false) {
		c.runOperation(nemesis.Op{Kind: "cas", Key: key, Arg: old, Value: c.newValue()}, false)
	}
}}

// writeProbe is the probe for transactions that write by the function of this name.
func writeProbe(write string) probe {
	return probe{writingTxn, func(c *client) {
		c.runOperation(nemesis.Op{Kind: "txn", Arg: fmt.Sprintf("%s %s %d", write, keys[0], parseNumber(c.newValue()))}, false)
	}}
}

// newValue returns a value that no other operation of the run has.
func (c *client) newValue() string {
	c.values++
	return fmt.Sprintf("v%d", 1_000_000*c.number+c.values)
}

// runProbes returns once each of the workload's probes has succeeded, for this client or another.
func (c *client) runProbes() {
	for _, p := range c.cluster.workload.probes {
		c.goal = p.goal
		for !c.cluster.succeeded[p.goal] {
			if p.try(c); !c.cluster.succeeded[p.goal] {
				c.p.Sleep(pause)
			}
		}
	}
	c.goal = ""
}

// awaitConvergence sleeps until the nodes have had the recovery time since the last fault and the last operation.
func (c *client) awaitConvergence() {
	for {
		left := max(c.cluster.run.Plan.Duration, c.cluster.lastReturn) + recovery - time.Duration(c.cluster.run.World.Now())
		if left <= 0 {
			return
		}
		c.p.Sleep(left)
	}
}

// hasWrites reports whether a transaction has more than reads.
func hasWrites(txn string) bool {
	return slices.ContainsFunc(parseTxn(txn), func(o []any) bool { return o[0] != "r" })
}
