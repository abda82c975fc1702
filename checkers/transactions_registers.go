package checkers

import (
	"fmt"

	"github.com/seedbed-sim/seedbed/checkers/internal/isolation"
	"github.com/seedbed-sim/seedbed/checkers/internal/listtext"
	"github.com/seedbed-sim/seedbed/sim"
)

// The operations of transactions on registers, which hold nothing at first.
type (
	// RegisterWrite writes a text. No text is written to a register twice, by whomever.
	RegisterWrite struct{ Key, Text string }
	// RegisterRead reads a register; Value is what was read.
	RegisterRead struct {
		Key   string
		Value Value
	}
)

func (RegisterWrite) mop() {}
func (RegisterRead) mop()  {}

func (m RegisterWrite) String() string { return "write " + m.Key + " " + listtext.Element(m.Text) }

func (m RegisterRead) String() string {
	if !m.Value.Found {
		return "read " + m.Key
	}
	return m.told()
}

// told is a read whose outcome is known.
func (m RegisterRead) told() string {
	if !m.Value.Found {
		return "read " + m.Key + " → nothing"
	}
	return "read " + m.Key + " → " + listtext.Element(m.Value.Text)
}

// RegisterTransactions judges a history of transactions on registers, as [Transactions] does for lists, which say more: of a
// register it is mostly not known in which order its values came. Known is that it holds nothing at first; that a transaction
// which reads a value and then writes one overwrites the former; that who sees one write of a transaction sees them all, from
// SnapshotIsolation on; and, if StrictSerializable is promised, that what was written later by the clock came later. From this
// follow the anti-dependencies. So what is found is an anomaly of the level, but a history without any need not be of that level,
// above all one of more than some thousand transactions, where the order is not looked into as far.
func RegisterTransactions(o TxnOptions, ops []*sim.Op) TxnReport {
	return o.check(isolation.CheckRegisters, decodeRegisterSteps, ops)
}

func decodeRegisterSteps(steps []isolation.Step, op *sim.Op) []isolation.Step {
	for _, m := range txnOf(op) {
		switch m := m.(type) {
		case RegisterWrite:
			steps = append(steps, isolation.Step{Key: m.Key, Writes: true, HasText: true, Text: m.Text})
		case RegisterRead:
			steps = append(steps, isolation.Step{Key: m.Key, HasText: m.Value.Found, Text: m.Value.Text})
		default:
			panic(fmt.Sprintf("checkers: %T is not an operation of a transaction on registers", m))
		}
	}
	return steps
}

// LongFork checks transactions on registers that are each written once: two of them must not see two writes in opposite orders,
// one with the first alone, the other with the second alone (Sovran et al. 2011, "Transactional storage for geo-replicated
// systems"; namespace jepsen.tests.long-fork of github.com/jepsen-io/jepsen). Snapshot isolation excludes that; what else it
// excludes is looked for as well, if the history has the writes.
func LongFork(ops []*sim.Op) Result {
	type pair struct{ seen, missed string }
	result := Result{Property: `always "all see the same order of writes"`, Detail: "no read has a known outcome"}
	by := make(map[pair]*sim.Op)
	wrote := false
	for _, op := range ops {
		done := txnOf(op)
		for _, m := range done {
			_, writes := m.(RegisterWrite)
			wrote = wrote || writes
		}
		if op.Outcome != sim.OK {
			continue
		}
		var seen, missed []string
		for _, m := range done {
			if r, ok := m.(RegisterRead); ok && r.Value.Found {
				seen = append(seen, r.Key)
			} else if ok {
				missed = append(missed, r.Key)
			}
		}
		if len(seen)+len(missed) > 0 {
			result.Verdict, result.Detail = Valid, ""
		}
		for _, x := range seen {
			for _, y := range missed {
				if other := by[pair{y, x}]; other != nil {
					return Result{Verdict: Invalid, Property: result.Property, Anomaly: "long fork", Ops: witnesses(other, op),
						Detail: fmt.Sprintf("%s saw %s and no %s, but %s saw %s and no %s", told(op), x, y, told(other), y, x)}
				}
				if by[pair{x, y}] == nil {
					by[pair{x, y}] = op
				}
			}
		}
	}
	if !wrote || result.Verdict != Valid {
		return result
	}
	report := RegisterTransactions(TxnOptions{Level: SnapshotIsolation}, ops)
	if r := report.Result(); r.Verdict == Invalid {
		r.Anomaly = report.Excluded()
		return r
	}
	return result
}
