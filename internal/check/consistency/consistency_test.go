package consistency

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/sim"
)

// parse reads operations that follow one another in time, such as "1 put x a, 2@1 get x a final": a session with an optional
// node, the operation, and perhaps info, fail or final. A dash is an absent value or an empty set.
func parse(script string) (History, func(Level, History) checkers.Result) {
	var ops []*sim.Op
	nodes, finals, check := make(map[*sim.Op]sim.NodeID), make(map[*sim.Op]bool), Keys
	number := func(text string) int64 { n, _ := strconv.ParseInt(text, 10, 64); return n }
	for i, line := range strings.Split(script, ", ") {
		f := strings.Fields(line)
		client, node, _ := strings.Cut(f[0], "@")
		op := &sim.Op{ID: i, Client: sim.NodeID(number(client)), Outcome: sim.OK, Call: uint64(2*i + 1), Return: uint64(2*i + 2)}
		ops, nodes[op], finals[op] = append(ops, op), sim.NodeID(number(node)), slices.Contains(f, "final")
		key, arg := f[2], strings.TrimPrefix(f[3], "-")
		switch f[1] {
		case "get":
			op.Input, op.Output = checkers.Get{Key: key}, checkers.Value{Text: arg, Found: arg != ""}
		case "put":
			op.Input = checkers.Put{Key: key, Text: arg}
		case "append":
			op.Input = checkers.Append{Key: key, Text: arg}
		case "delete":
			op.Input = checkers.Delete{Key: key}
		case "cas":
			op.Input, op.Output = checkers.CAS{Key: key, From: arg, To: f[4]}, checkers.Swapped(!slices.Contains(f, "differs"))
		case "insert":
			op.Input, check = checkers.SetAdd{Set: key, Element: arg}, Sets
		case "list":
			op.Input, op.Output, check = checkers.SetRead{Set: key}, checkers.Elements(strings.Split(arg, "")), Sets
		case "add":
			op.Input, check = checkers.Add{Key: key, Delta: number(f[3])}, Counters
		case "total":
			op.Input, op.Output = checkers.Total{Key: key}, checkers.Sum(number(f[3]))
		}
		for _, outcome := range []sim.Outcome{sim.Info, sim.Fail} {
			if slices.Contains(f, outcome.String()) {
				op.Outcome, op.Output = outcome, nil
			}
		}
	}
	return History{Ops: ops, Node: func(op *sim.Op) sim.NodeID { return nodes[op] }, Final: func(op *sim.Op) bool { return finals[op] }}, check
}

func TestEachAnomalyBreaksItsLevelAndNoWeakerOne(t *testing.T) {
	for _, c := range []struct {
		level           Level
		anomaly, script string
	}{
		{Eventual, "invented value", "1 put x a, 2 get x b"},
		{Eventual, "invented value", "1 put y a, 2 get x a"},
		{Eventual, "aborted read", "1 put x a fail, 2 get x a"},
		{Eventual, "aborted read", "1 cas x a b differs, 2 get x b"},
		{Eventual, "aborted read", "1 append x a fail, 1 append x b, 2 get x ab"},
		{Eventual, "future read", "2 get x a, 1 put x a"},
		{Eventual, "duplicated append", "1 append x a, 2 get x aa"},
		{Eventual, "divergence", "1 put x a, 2 put x b, 3 get x a final, 4 get x b final"},
		{Eventual, "divergence", "1 put x a, 2 put x b info, 5 get x b, 3 get x a final, 4 get x b final"},
		{Eventual, "divergence", "1 put x a, 2 delete x - info, 5 get x -, 3 get x a final, 4 get x - final"},
		{Eventual, "lost write", "1 put x a, 2 get x - final"},
		{Eventual, "lost write", "1 put x a, 1 put x b, 2 get x a final"},
		{Eventual, "lost write", "1@1 put x a, 2@1 put x b, 3 get x a final"},
		{Eventual, "lost write", "1 put x a info, 2 get x a, 2 put x b, 3 get x a final"},
		{Eventual, "lost write", "1 put x a, 2 cas x a b, 3 get x a final"},
		{Eventual, "lost write", "1 put x a, 1 delete x -, 3 get x a final"},
		{Eventual, "lost write", "1 delete x -, 1 put x a, 3 get x - final"},
		{Eventual, "lost write", "1 append x a, 1 append x b, 3 get x a final"},
		{Session, readYourWrites, "1 put x a, 1 get x -"},
		{Session, readYourWrites, "2 put x a, 1 get x a, 1 put x b, 1 get x a"},
		{Session, monotonicReads, "1 put x a, 2 get x a, 2 get x -"},
		{Session, monotonicReads, "1 put x a, 3 put x b, 2 get x a, 2 get x b, 2 get x a"},
		{Session, monotonicWrites, "1 put x a, 1 put y b, 2 get y b, 2 get x -"},
		{Session, monotonicWrites, "1 append x a, 1 append x b, 2 get x ba"},
		{Session, writesFollowReads, "1 put x a, 2 get x a, 2 put y b, 3 get y b, 3 get x -"},
		{Sequential, notSequential, "1 put x a, 2 put y b, 1 get y -, 2 get x -"},
		{Sequential, notSequential, "1 put x a, 2 put y b, 3 get x a, 3 get y -, 4 get y b, 4 get x -"},
		{Sequential, notSequential, "1 put x a, 2 cas x a b, 3 cas x a c"},
		{Sequential, notSequential, "1 put x a, 1 cas x a b differs, 1 get x a"},
		{Linearizable, "stale read", "1 put x a, 2 get x -"},

		{Eventual, "unexpected element", "1 insert s a, 2 list s b"},
		{Eventual, "unexpected element", "1 insert s a fail, 2 list s a"},
		{Eventual, "unexpected element", "2 list s a, 1 insert s a"},
		{Eventual, "duplicated element", "1 insert s a, 2 list s aa"},
		{Eventual, "lost element", "1 insert s a, 2 list s - final"},
		{Eventual, "divergence", "1 insert s a info, 2 list s a final, 3 list s - final"},
		{Session, readYourWrites, "1 insert s a, 1 list s -"},
		{Session, monotonicReads, "1 insert s a, 2 list s a, 2 list s -"},
		{Session, monotonicReads, "1 insert s a, 3 insert s a, 2 list s a, 2 list s -"},
		{Session, monotonicWrites, "1 insert s a, 1 insert s b, 2 list s b"},
		{Session, writesFollowReads, "1 insert s a, 2 list s a, 2 insert s b, 3 list s b"},
		{Sequential, notSequential, "1 insert s a, 2 insert s b, 1 list s a, 2 list s b"},
		{Linearizable, "stale read", "1 insert s a, 2 list s -, 2 list s a"},

		{Eventual, "phantom add", "1 add c 2, 2 total c 4"},
		{Eventual, "lost add", "1 add c 2, 2 total c 0 final"},
		{Eventual, "divergence", "1 add c 2 info, 2 total c 2 final, 3 total c 0 final"},
		{Session, readYourWrites, "1 add c -2, 1 total c 0"},
		{Session, readYourWrites, "2 add c 5, 1 total c 5, 1 add c 1, 1 total c 5"},
		{Session, monotonicReads, "1 add c 2, 2 total c 2, 2 total c 0"},
		{Sequential, notSequential, "1 add c 1, 2 add c 2, 1 total c 1, 2 total c 2"},
		{Linearizable, "lost add", "1 add c 2, 2 total c 0"},
	} {
		t.Run(c.script, func(t *testing.T) {
			h, check := parse(c.script)
			r := check(c.level, h)
			t.Log(r.Detail)
			assert.Equal(t, c.anomaly, r.Anomaly)
			assert.NotEmpty(t, r.Ops)
			for l := c.level; l <= Linearizable; l++ {
				assert.Equal(t, checkers.Invalid, check(l, h).Verdict, l)
			}
			strongest, ok := Strongest(Linearizable, func(l Level) checkers.Result { return check(l, h) })
			assert.Equal(t, c.level > Eventual, ok)
			assert.Equal(t, max(c.level-1, Eventual), strongest)
		})
	}
}

func TestWhatALevelAllows(t *testing.T) {
	for script, level := range map[string]Level{
		"1@1 put x a, 2@2 put x b, 3 get x a final":                      Sequential, // logical clocks need not follow real time
		"1@1 put x a info, 1@1 put x b, 1 get x b, 1 get x a final":      Linearizable,
		"1 put x a, 2 cas x a b, 3 cas x a c, 4 get x b final":           Session,
		"1 append x a, 2 append x b, 3 get x b final":                    Session,
		"1 append x 1, 2 append x 2, 3 append x 12, 4 get x 1212":        Linearizable,
		"1 put x a, 2 cas x a b info, 3 cas x b c info, 4 get x c":       Linearizable,
		"1 put x a, 2 put x b info, 1 cas x a c differs, 3 get x -":      Sequential,
		"1 delete x - info, 1 put x a, 1 get x a, 1 get x - final":       Linearizable,
		"1 add c 2, 1 add c -1 info, 2 total c 2, 2 total c 1 final":     Linearizable,
		"1 insert s a info, 1 insert s b, 1 list s b, 2 list s ab final": Linearizable,
	} {
		h, check := parse(script)
		for l := range level + 1 {
			r := check(l, h)
			assert.Equal(t, checkers.Valid, r.Verdict, "%s: %v", script, r)
		}
	}
}

func TestALateWriteBetweenFinalReadsIsUndecided(t *testing.T) {
	for _, script := range []string{
		"1 put x a, 2 put x b info, 3 get x a final, 4 get x b final",
		"5 get x -, 1 put x a, 2 delete x - info, 3 get x a final, 4 get x - final",
		"1 insert s a info, 2 list s - final, 3 list s a final",
		"1 add c 2 info, 2 total c 0 final, 3 total c 2 final",
	} {
		h, check := parse(script)
		for _, l := range Levels() {
			assert.Equal(t, checkers.Unknown, check(l, h).Verdict, "%s at %v", script, l)
		}
	}
}

func TestASearchOutOfBudgetIsUndecided(t *testing.T) {
	h, _ := parse("1 put x a, 1 put x b, 1 put x c, 2 get x a")
	assert.Equal(t, checkers.Valid, Keys(Sequential, h).Verdict)
	assert.Equal(t, checkers.Unknown, Options{Budget: 2}.Keys(Sequential, h).Verdict)
}

func TestSessionOrderHoldsWithinOneStep(t *testing.T) {
	h, _ := parse("1 put x a, 1 cas x a b differs, 1 get x a")
	h.Ops[1].Call = h.Ops[0].Return
	assert.Equal(t, checkers.Valid, checkers.Linearizable(checkers.KVModel(), h.Ops).Verdict)
	assert.Equal(t, checkers.Invalid, Keys(Sequential, h).Verdict)
}
