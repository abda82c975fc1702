package group

import (
	"fmt"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/check/workload"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// KV is a scenario of a key-value store, whose operations are replicated.KVOps: its clients cannot tell it from one that
// does one operation at a time. replicated.NewKV is its machine.
func KV(name, doc string, p Protocol) *harness.Scenario {
	s := Service{Protocol: p, Op: KVOp, Tail: appendAndRead}.Scenario(name, doc,
		workload.Register.Operation("read").Weighted(3), // by ReadIndex
		kvOperations[replicated.KVGet].Weighted(2),      // through the log
		kvOperations[replicated.KVPut].Weighted(3),
		kvOperations[replicated.KVAppend].OpKind,
		kvOperations[replicated.KVCAS].OpKind,
		kvOperations[replicated.KVDelete].OpKind,
	)
	s.Judge, s.Linear, s.Form = sawKeys, workload.Keys.Linear, kvForm
	return s
}

// kvOperations are the operations of the workload, by the kinds of the model's messages.
var kvOperations = [...]*workload.Operation{
	replicated.KVGet:    workload.Keys.Operation("get"),
	replicated.KVPut:    workload.Keys.Operation("put"),
	replicated.KVAppend: workload.Keys.Operation("append"),
	replicated.KVCAS:    workload.Keys.Operation("cas"),
	replicated.KVDelete: workload.Keys.Operation("delete"),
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
	o, request := kvOperations[op.Kind], workload.Request{Key: op.Key, Value: op.Value, Old: op.Old}
	res, ended := output.(replicated.KVResult)
	switch {
	case ended && op.Kind == replicated.KVGet:
		output = checkers.Value{Text: res.Value, Found: res.OK} // unlike a real store, a model tells an empty value from none
	case ended && op.Kind == replicated.KVDelete:
		output = checkers.Deleted(res.OK) // and whether a delete found its key
	case ended && op.Kind == replicated.KVCAS:
		output = checkers.Swapped(res.OK)
	default:
		output = nil
	}
	return o.Input(&request), output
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
