// Package isolation finds the anomalies of transactions: it infers their dependency graph from what they read, and searches it for
// the smallest cycle of each kind. It does not decide which anomalies an isolation level allows; package checkers does.
package isolation

import (
	"math"
	"slices"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/sim"
)

// Input is a history, and what may be assumed of its order.
type Input struct {
	Ops          []*sim.Op // in order of invocation
	Decode       Decoder
	Order        TxnOrder
	Serializable bool // the versions of a register may be ordered on that assumption
}

// A Decoder appends the steps of a transaction to a buffer.
type Decoder func(steps []Step, op *sim.Op) []Step

// Step is one read or write of a transaction.
type Step struct {
	Key     string
	Writes  bool
	HasText bool // Text or Texts replaces Element or List; false for the read of an empty register
	Element int
	Text    string
	List    []int
	Texts   []string
}

// Report has the smallest anomaly of each kind, in the order of the kinds.
type Report struct {
	Committed int
	Anomalies []Anomaly
}

// Anomaly is documented at checkers.Anomaly.
type Anomaly struct {
	Kind  AnomalyKind
	Order TxnOrder
	Proof string
	Ops   []*sim.Op
	Keys  []string
}

// AnomalyKind has the values of checkers.AnomalyKind, which documents them.
type AnomalyKind uint8

const (
	Garbage AnomalyKind = iota
	Duplicate
	Internal
	G0
	G1a
	G1b
	G1c
	IncompatibleOrder
	LostUpdate
	GSingle
	GNonadjacent
	WriteSkew
	G2
	anomalyKinds
)

// TxnOrder has the values of checkers.TxnOrder.
type TxnOrder uint8

const (
	DataOrder TxnOrder = iota
	SessionOrder
	RealTime
	txnOrders
)

const (
	forever   = math.MaxInt64 // later than every step
	explained = 40            // the most edges of a cycle that a proof shows
)

// CheckLists checks transactions that append to lists.
func CheckLists(in Input) Report {
	h := readTxns(in)
	for k := range h.keys {
		h.settle(int32(k))
	}
	for k := range h.keys {
		h.relateByKey(int32(k))
	}
	if in.Order != DataOrder {
		h.addOrderEdges(in.Order)
	}
	h.cycles()
	return h.report()
}

// CheckRegisters checks transactions that overwrite registers.
func CheckRegisters(in Input) Report {
	h := newTxnHistory(in)
	h.registers, h.because = true, make(map[txnEdge]int32)
	reads := h.readRegisters()
	h.commitRead(reads)
	for k := range reads {
		h.relateVersions(int32(k), reads[k], in.Order == RealTime)
	}
	h.orderVersions(reads, wholeSnapshots)
	if in.Serializable {
		h.orderVersions(reads, serialOrder)
	}
	if in.Order != DataOrder {
		h.addOrderEdges(in.Order)
	}
	h.cycles()
	// A stale read says that versions were there in another order than by the clock, or that a read was late. So it is named by
	// the read, and by the writes only where no read is to blame.
	if in.Order == RealTime && !slices.ContainsFunc(h.found[:], func(f [txnOrders]*txnFinding) bool { return f[RealTime] != nil }) {
		h.edges = append(h.edges, h.timed...)
		h.orderVersions(reads, clockOrder)
		h.cycles()
	}
	return h.report()
}

func (h *txnHistory) report() Report {
	return Report{Committed: collect.Count(h.txns, func(t txn) bool { return t.committed }), Anomalies: h.anomalies()}
}

// decodeSteps returns a slice that the next call overwrites.
func (h *txnHistory) decodeSteps(op *sim.Op) []Step {
	h.steps = h.decode(h.steps[:0], op)
	return h.steps
}
