package workload

import (
	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/check/consistency"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// Keys is a key-value store.
var Keys = &Workload{
	Name: "keys", Linear: checkers.KVModel, Levels: objectLevels("linearizable", checkKeys), Overwrites: true,
	Operations: []*Operation{
		newRead("get"),
		newWrite("put"),
		{
			OpKind: nemesis.OpKind{Kind: "append", Weight: 2, Key: true, Value: true}, Stores: true,
			Input: func(r *Request) any { return checkers.Append{Key: r.Key, Text: r.Value} },
		},
		{
			OpKind: nemesis.OpKind{Kind: "delete", Weight: 1, Key: true}, Returns: Found,
			Input: func(r *Request) any { return checkers.Delete{Key: r.Key} },
		},
		compareAndSet,
	},
}

// Register is Keys in the words of Jepsen and Maelstrom, without append and delete.
var Register = &Workload{
	Name: "register", Linear: checkers.KVModel, Levels: Keys.Levels, Overwrites: true,
	Operations: []*Operation{newRead("read"), newWrite("write"), compareAndSet},
}

func newRead(kind string) *Operation {
	return &Operation{
		OpKind: nemesis.OpKind{Kind: kind, Weight: 4, Key: true}, ReadOnly: true, Returns: Value,
		Input: func(r *Request) any { return checkers.Get{Key: r.Key} },
		Output: func(_ *Request, result *Result) (any, error) {
			return checkers.Value{Text: result.Value, Found: result.Value != ""}, nil
		},
	}
}

func newWrite(kind string) *Operation {
	return &Operation{
		OpKind: nemesis.OpKind{Kind: kind, Weight: 4, Key: true, Value: true}, Stores: true,
		Input: func(r *Request) any { return checkers.Put{Key: r.Key, Text: r.Value} },
	}
}

var compareAndSet = &Operation{
	OpKind: nemesis.OpKind{Kind: "cas", Weight: 2, Key: true, Value: true, Arg: drawExpectedValue}, Returns: Found,
	Prepare: func(r *Request, arg string) { r.Old = arg },
	Input:   func(r *Request) any { return checkers.CAS{Key: r.Key, From: r.Old, To: r.Value} },
	Output:  func(_ *Request, result *Result) (any, error) { return checkers.Swapped(result.OK), nil },
	Probe:   func(nemesis.Op) string { return neverWritten },
}

func checkKeys(l consistency.Level, h consistency.History) checkers.Result {
	if l == consistency.Linearizable { // it implies convergence, and needs no read
		return checkers.Linearizable(checkers.KVModel(), h.Ops)
	}
	return consistency.Keys(l, h)
}

const neverWritten = "nothing"

// drawExpectedValue makes a cas expect, more often than not, a value that an earlier operation wrote to its key.
func drawExpectedValue(op nemesis.Op, earlier []nemesis.Op, below func(n int) int) string {
	if pick := below(8); pick > 0 {
		for i := len(earlier) - 1; i >= 0; i-- {
			if e := earlier[i]; e.Key == op.Key && e.Value != "" {
				if pick--; pick == 0 || e.Kind == "put" || e.Kind == "write" {
					return e.Value
				}
			}
		}
	}
	return neverWritten
}

// objectLevels returns the levels of objects that are read and written one at a time. strongest is the property of the first.
func objectLevels(strongest string, check func(consistency.Level, consistency.History) checkers.Result) []Level {
	newLevel := func(l consistency.Level, property string) Level {
		return Level{Name: l.String(), Property: property, Fresh: l == consistency.Linearizable, Check: func(h *History) checkers.Result {
			return check(l, consistency.History{Ops: h.Ops, Session: h.Session, Node: h.Node, Final: h.Final})
		}}
	}
	return []Level{
		newLevel(consistency.Linearizable, strongest),
		newLevel(consistency.Sequential, "sequentially consistent"),
		newLevel(consistency.Session, "session guarantees hold"),
		newLevel(consistency.Eventual, "eventually consistent"),
	}
}
