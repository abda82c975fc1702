package consistency

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/seedbed-sim/seedbed/checkers"
	_ "github.com/seedbed-sim/seedbed/internal/testkit/rapidseed"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/sim"
)

func keyOfAny(input any) string {
	switch in := input.(type) {
	case checkers.SetAdd:
		return in.Set
	case checkers.SetRead:
		return in.Set
	case checkers.Add, checkers.Total:
		return counterKey(in)
	}
	return checkers.KVModel().Key(input)
}

// drawHistory draws a few operations, each of which returns what some of the others would leave. All share one step, so that
// only the order of sessions constrains them.
func drawHistory(t *rapid.T, d dataType, unique bool) []*sim.Op {
	r := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 2))
	ops := make([]*sim.Op, 9-rapid.IntRange(0, 6).Draw(t, "fewer"))
	for i := range ops {
		key, n := []string{"x", "y"}[r.IntN(2)], i
		if !unique {
			n = r.IntN(2)
		}
		ops[i] = &sim.Op{ID: i, Client: sim.NodeID(1 + r.IntN(3)), Input: d.read(key), Outcome: sim.OK, Call: 1, Return: 1}
		if r.IntN(2) == 0 {
			ops[i].Input = d.write(r, key, n, fmt.Sprint("v", r.IntN(n+1)))
			ops[i].Outcome = []sim.Outcome{sim.OK, sim.OK, sim.OK, sim.OK, sim.Info, sim.Info, sim.Fail}[r.IntN(7)]
		}
	}
	for i, op := range ops {
		var o object
		for j, other := range ops {
			if j != i && keyOfAny(other.Input) == keyOfAny(op.Input) && other.Outcome != sim.Fail && (r.IntN(4) > 0) == (j < i) {
				o, _ = execute(o, other.Input)
			}
		}
		if op.Outcome == sim.OK {
			_, op.Output = execute(o, op.Input)
		}
	}
	return ops
}

// hasOrder tries every order of the remaining operations.
func hasOrder(rest []*sim.Op, state map[string]object) bool {
	acknowledged := func(op *sim.Op) bool { return op.Outcome == sim.OK }
	if !slices.ContainsFunc(rest, acknowledged) {
		return true
	}
	for i, op := range rest {
		if op.Outcome == sim.Fail || slices.ContainsFunc(rest[:i], func(p *sim.Op) bool { return acknowledged(p) && p.Client == op.Client }) {
			continue
		}
		o, output := execute(state[keyOfAny(op.Input)], op.Input)
		if acknowledged(op) && fmt.Sprintf("%#v", output) != fmt.Sprintf("%#v", op.Output) {
			continue
		}
		next := maps.Clone(state)
		if next[keyOfAny(op.Input)] = o; hasOrder(slices.Concat(rest[:i], rest[i+1:]), next) {
			return true
		}
	}
	return false
}

func TestSequentialAgainstAllOrders(t *testing.T) {
	testtier.Long(t)
	for _, d := range dataTypes {
		t.Run(d.name, rapid.MakeCheck(func(t *rapid.T) {
			for range 10 {
				unique := rapid.Bool().Draw(t, "unique")
				ops := drawHistory(t, d, unique)
				want, got := hasOrder(ops, map[string]object{}), d.check(Sequential, History{Ops: ops})
				unread := got.Detail == nothingRead().Detail || got.Detail == "no total has a known outcome"
				if got.Verdict == checkers.Unknown && (unread || d.name == "sets" && !unique) {
					continue
				}
				require.Equal(t, map[bool]checkers.Verdict{true: checkers.Valid, false: checkers.Invalid}[want], got.Verdict, "%v\n%s", got, format(ops))
			}
		}))
	}
}

func format(ops []*sim.Op) (text string) {
	for _, op := range ops {
		text += fmt.Sprintf("%v %v %v %#v\n", op.Client, op.Input, op.Outcome, op.Output)
	}
	return text
}

// keepsSessions computes the writes that each read of a register must reflect, and tries every order of each key's writes.
func keepsSessions(ops []*sim.Op) bool {
	var before [9][9]bool
	wrote := func(w, r *sim.Op) bool {
		put, ok := w.Input.(checkers.Put)
		return ok && r.Output == present(put.Text)
	}
	for i, a := range ops {
		for j, b := range ops {
			before[i][j] = i < j && a.Client == b.Client && a.Outcome == sim.OK || wrote(a, b)
		}
	}
	for k := range ops {
		for i := range ops {
			for j := range ops {
				before[i][j] = before[i][j] || before[i][k] && before[k][j]
			}
		}
	}
	if slices.ContainsFunc(ops, func(op *sim.Op) bool { return before[op.ID][op.ID] }) {
		return false
	}
	var try func(key string, order, rest []*sim.Op) bool
	try = func(key string, order, rest []*sim.Op) bool {
		for i, w := range rest {
			early := slices.ContainsFunc(rest, func(other *sim.Op) bool { return before[other.ID][w.ID] })
			if !early && try(key, append(slices.Clip(order), w), slices.Concat(rest[:i], rest[i+1:])) {
				return true
			}
		}
		return len(rest) == 0 && !slices.ContainsFunc(ops, func(r *sim.Op) bool {
			var o object
			for _, w := range order {
				if before[w.ID][r.ID] {
					o, _ = execute(o, w.Input)
				}
			}
			return r.Input == get(key) && r.Output != o.value
		})
	}
	return !slices.ContainsFunc([]string{"x", "y"}, func(key string) bool {
		return !try(key, nil, slices.DeleteFunc(slices.Clone(ops), func(op *sim.Op) bool {
			put, ok := op.Input.(checkers.Put)
			return !ok || put.Key != key || op.Outcome == sim.Fail
		}))
	})
}

func TestSessionAgainstAllWriteOrders(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		for range 10 {
			ops := drawHistory(t, dataTypes[0], true)
			got := Keys(Session, History{Ops: ops})
			require.Equal(t, keepsSessions(ops), got.Verdict != checkers.Invalid, "%v\n%s", got, format(ops))
		}
	})
}
