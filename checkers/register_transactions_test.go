package checkers

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/sim"
)

// registerTxns has the same transactions on registers: a register holds what is last in a list.
func registerTxns(ops []*sim.Op) []*sim.Op {
	changed := make([]*sim.Op, len(ops))
	change := func(v any) any {
		t, ok := v.(Txn)
		if !ok {
			return v
		}
		next := Txn{}
		for _, m := range t {
			switch m := m.(type) {
			case ListAppend:
				next = append(next, RegisterWrite{m.Key, fmt.Sprint(m.Element)})
			case ListRead:
				r := RegisterRead{Key: m.Key}
				if n := len(m.List); n > 0 {
					r.Value = Value{fmt.Sprint(m.List[n-1]), true}
				}
				next = append(next, r)
			}
		}
		return next
	}
	for i, op := range ops {
		o := *op
		o.Input, o.Output = change(op.Input), change(op.Output)
		changed[i] = &o
	}
	return changed
}

// TestRegisterTransactionsOfStores judges stores of all levels: nothing is found that theirs allows, and what it does not, is.
func TestRegisterTransactionsOfStores(t *testing.T) {
	testtier.Long(t)
	for _, mode := range storeModes {
		if mode.level < ReadCommitted {
			continue // what lists make of it is another mistake than what registers do
		}
		t.Run(mode.name, func(t *testing.T) {
			found := make(map[string]int)
			for seed := range tries(2000) {
				r := rand.New(rand.NewPCG(seed, 17))
				ops := registerTxns(storeHistory(r, mode.name, 2+r.IntN(4), 5+r.IntN(40), 4, 2+r.IntN(3)))
				level := StrictSerializable
				if mode.level != StrictSerializable {
					level = Serializable // these stores take their time to show what was committed
				}
				report := RegisterTransactions(TxnOptions{Level: level}, ops)
				weakest, wrong := report.RuledOut()
				require.True(t, !wrong || weakest > mode.level, "seed %d: %v", seed, report.Anomalies)
				for _, a := range report.Anomalies {
					found[a.Name()]++
				}
			}
			t.Log(found)
			for _, kind := range mode.finds {
				require.Greater(t, uint64(found[kind.String()]), tries(20), kind.String())
			}
		})
	}
}

// TestRegisterTransactionsAgainstAllOrders holds small histories of any kind against all orders that there are.
func TestRegisterTransactionsAgainstAllOrders(t *testing.T) {
	testtier.Long(t)
	found := make(map[string]int)
	for seed := range tries(20_000) {
		ops := anyRegisterTxns(rand.New(rand.NewPCG(seed, 18)))
		report := RegisterTransactions(TxnOptions{Level: StrictSerializable}, ops)
		weakest, wrong := report.RuledOut()
		for _, c := range []struct {
			level Level
			has   func([]*sim.Op) bool
		}{
			{StrictSerializable, func(ops []*sim.Op) bool { return inSomeOrder(ops, true) }},
			{Serializable, func(ops []*sim.Op) bool { return inSomeOrder(ops, false) }},
			{SnapshotIsolation, hasSnapshots},
		} {
			name, excluded := c.level.String(), wrong && weakest <= c.level
			switch {
			case c.has(ops):
				require.False(t, excluded, "seed %d, %s: %v\n%v", seed, name, report.Anomalies, ops)
				found[name]++
			case excluded:
				found["no "+name]++
			default:
				found["missed "+name]++
			}
		}
	}
	t.Log(found)
	for level := SnapshotIsolation; level <= StrictSerializable; level++ {
		require.Positive(t, found[level.String()])
		require.Less(t, 1000*found["missed "+level.String()], found["no "+level.String()], "what is missed is rare")
	}
}

// anyRegisterTxns are a few transactions, each of which reads what some other wrote.
func anyRegisterTxns(r *rand.Rand) []*sim.Op {
	n := 2 + r.IntN(3)
	var writes []RegisterWrite
	txns := make([]Txn, n)
	for i := range txns {
		for range 1 + r.IntN(3) {
			key := string(rune('x' + r.IntN(2)))
			if r.IntN(2) == 0 {
				txns[i] = append(txns[i], RegisterRead{Key: key})
				continue
			}
			w := RegisterWrite{key, fmt.Sprint(len(writes) + 1)}
			writes, txns[i] = append(writes, w), append(txns[i], w)
		}
	}
	var ops []*sim.Op
	for i, txn := range txns {
		op := &sim.Op{ID: i, Client: sim.NodeID(i), Input: txn, Call: 1 + uint64(r.IntN(6)), Outcome: sim.OK}
		op.Return = op.Call + 1 + uint64(r.IntN(4))
		out := Txn{}
		for _, m := range txn {
			if read, ok := m.(RegisterRead); ok {
				for _, j := range r.Perm(len(writes)) {
					if w := writes[j]; w.Key == read.Key && r.IntN(3) > 0 {
						read.Value = Value{w.Text, true}
						break
					}
				}
				m = read
			}
			out = append(out, m)
		}
		if op.Output = out; r.IntN(8) == 0 {
			op.Outcome, op.Output = sim.Info, nil
		}
		ops = append(ops, op)
	}
	return ops
}

// applyRegisters does a transaction on what it sees, and tells whether it reads what it has read. Unknown reads are any.
func applyRegisters(op *sim.Op, state map[string]string) bool {
	done := op.Input.(Txn)
	if op.Output != nil {
		done = op.Output.(Txn)
	}
	for _, m := range done {
		switch m := m.(type) {
		case RegisterWrite:
			state[m.Key] = m.Text
		case RegisterRead:
			if text, ok := state[m.Key]; op.Output != nil && m.Value != (Value{text, ok}) {
				return false
			}
		}
	}
	return true
}

func copyOf(state map[string]string) map[string]string {
	next := make(map[string]string, len(state))
	for k, v := range state {
		next[k] = v
	}
	return next
}

// inSomeOrder tries all orders of the transactions, with and without those of unknown outcome.
func inSomeOrder(ops []*sim.Op, timed bool) bool {
	var try func(left []*sim.Op, state map[string]string) bool
	try = func(left []*sim.Op, state map[string]string) bool {
		known := false
		for _, op := range left {
			known = known || op.Outcome == sim.OK
		}
		if !known {
			return true
		}
	next:
		for i, op := range left {
			for _, other := range left {
				if timed && other.Outcome == sim.OK && other.Return < op.Call {
					continue next
				}
			}
			rest := append(append([]*sim.Op{}, left[:i]...), left[i+1:]...)
			if s := copyOf(state); applyRegisters(op, s) && try(rest, s) {
				return true
			}
		}
		return false
	}
	return try(ops, map[string]string{})
}

// hasSnapshots tries all orders in which the transactions may begin and commit under snapshot isolation: each sees what was
// committed when it began, and no other that has written to the same register commits until it does.
func hasSnapshots(ops []*sim.Op) bool {
	type running struct {
		op       *sim.Op
		snapshot map[string]string
		since    int // commits
	}
	var try func(waiting []*sim.Op, open []running, commits []map[string]bool, state map[string]string) bool
	try = func(waiting []*sim.Op, open []running, commits []map[string]bool, state map[string]string) bool {
		known := false
		for _, op := range waiting {
			known = known || op.Outcome == sim.OK
		}
		for _, x := range open {
			known = known || x.op.Outcome == sim.OK
		}
		if !known {
			return true
		}
		for i, op := range waiting {
			rest := append(append([]*sim.Op{}, waiting[:i]...), waiting[i+1:]...)
			if applyRegisters(op, copyOf(state)) &&
				try(rest, append(open[:len(open):len(open)], running{op, state, len(commits)}), commits, state) {
				return true
			}
		}
	next:
		for i, x := range open {
			wrote := make(map[string]bool)
			next := copyOf(state)
			for _, m := range x.op.Input.(Txn) {
				if w, ok := m.(RegisterWrite); ok {
					next[w.Key], wrote[w.Key] = w.Text, true
				}
			}
			for _, other := range commits[x.since:] {
				for key := range wrote {
					if other[key] {
						continue next
					}
				}
			}
			rest := append(append([]running{}, open[:i]...), open[i+1:]...)
			if try(waiting, rest, append(commits[:len(commits):len(commits)], wrote), next) {
				return true
			}
		}
		return false
	}
	return try(ops, nil, nil, map[string]string{})
}
