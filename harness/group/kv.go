package group

import (
	"fmt"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// KV is a scenario of a key-value store, whose operations are replicated.KVOps: its clients cannot tell it from one that
// does one operation at a time. replicated.NewKV is its machine.
func KV(name, doc string, p Protocol) *harness.Scenario {
	s := Service{Protocol: p, Op: KVOp, Tail: appendAndRead}.Scenario(name, doc,
		nemesis.OpKind{Kind: "read", Weight: 3, Key: true}, // by ReadIndex
		nemesis.OpKind{Kind: "get", Weight: 2, Key: true},  // through the log
		nemesis.OpKind{Kind: "put", Weight: 3, Key: true, Value: true},
		nemesis.OpKind{Kind: "append", Weight: 2, Key: true, Value: true},
		nemesis.OpKind{Kind: "cas", Weight: 2, Key: true, Value: true, Arg: earlierValue},
		nemesis.OpKind{Kind: "delete", Weight: 1, Key: true},
	)
	s.Judge, s.Linear, s.Form = sawKeys, checkers.KVModel, kvForm
	return s
}

// earlierValue makes a cas expect, more often than not, what an earlier operation wrote to its key.
func earlierValue(op nemesis.Op, earlier []nemesis.Op, below func(n int) int) string {
	if pick := below(8); pick > 0 {
		for i := len(earlier) - 1; i >= 0; i-- {
			if e := earlier[i]; e.Key == op.Key && e.Value != "" {
				if pick--; pick == 0 || e.Kind == "put" {
					return e.Value
				}
			}
		}
	}
	return "nothing"
}

// KVOp is the operation of a key-value store for one of a plan.
func KVOp(o nemesis.Op) replicated.Op {
	op := replicated.KVOp{Key: o.Key, Value: terminateValue(o.Value)}
	switch o.Kind {
	case "get":
		op.Kind = replicated.KVGet
	case "read":
		op.Kind, op.Via = replicated.KVGet, replicated.ViaReadIndex
	case "put":
		op.Kind = replicated.KVPut
	case "append":
		op.Kind = replicated.KVAppend
	case "cas":
		op.Kind, op.Old = replicated.KVCAS, terminateValue(o.Arg)
	case "delete":
		op.Kind = replicated.KVDelete
	default:
		panic("group: unknown key-value operation " + o.Kind)
	}
	return op
}

// terminateValue ends a text in what is in no text, so that a value shows the appends that it is made of: see checkers.Append.
func terminateValue(text string) string {
	if text == "" {
		return ""
	}
	return text + ";"
}

// appendAndRead has a client write and read in turns, where it has been last.
func appendAndRead(client, second int, ops []nemesis.Op) nemesis.Op {
	key := "a"
	for _, o := range ops {
		key = o.Key
	}
	if second%2 == 0 {
		return nemesis.Op{Client: client, Kind: "append", Key: key, Value: fmt.Sprintf("t%d.%d", client, second)}
	}
	return nemesis.Op{Client: client, Kind: "read", Key: key, Arg: "0"}
}

func kvForm(input, output any) (any, any) {
	op := input.(replicated.KVOp)
	res, ended := output.(replicated.KVResult)
	switch op.Kind {
	case replicated.KVGet:
		if ended {
			output = checkers.Value{Text: res.Value, Found: res.OK}
		}
		return checkers.Get{Key: op.Key}, output
	case replicated.KVPut:
		return checkers.Put{Key: op.Key, Text: op.Value}, nil
	case replicated.KVAppend:
		return checkers.Append{Key: op.Key, Text: op.Value}, nil
	case replicated.KVCAS:
		if ended {
			output = checkers.Swapped(res.OK)
		}
		return checkers.CAS{Key: op.Key, From: op.Old, To: op.Value}, output
	default:
		if ended {
			output = checkers.Deleted(res.OK)
		}
		return checkers.Delete{Key: op.Key}, output
	}
}

// sawKeys is sawInfo, and tells what operations have found at their keys.
func sawKeys(r *harness.Run) {
	sawInfo(r)
	type end struct {
		kind  replicated.KVKind
		found bool
	}
	came := map[end]func(){
		{replicated.KVGet, true}:     r.Situation("a read finds its key"),
		{replicated.KVGet, false}:    r.Situation("a read finds no key"),
		{replicated.KVCAS, true}:     r.Situation("a cas finds what it expects"),
		{replicated.KVCAS, false}:    r.Situation("a cas finds something else"),
		{replicated.KVDelete, true}:  r.Situation("a delete finds its key"),
		{replicated.KVDelete, false}: r.Situation("a delete finds no key"),
	}
	for _, op := range r.World.History() {
		if res, ok := op.Output.(replicated.KVResult); ok {
			if count := came[end{op.Input.(replicated.KVOp).Kind, res.OK}]; count != nil {
				count()
			}
		}
	}
}
