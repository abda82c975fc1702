package maelstrom

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/histories"
	"github.com/seedbed-sim/seedbed/sim"
)

// Judge judges a run's history, as package histories does with those that Maelstrom has recorded.
func (t Test) Judge(r *harness.Run) {
	w := t.workload()
	if t.Availability == "" && w.name == "echo" && onlyPartitions(r.Plan) {
		t.Availability = "total" // an echo needs no other node, so each request must be answered
	}
	if t.Availability != "" {
		r.Checks.Add("nodes are available", t.judgeAvailability(r.World.History()))
	}
	if !w.eventual {
		r.Checks.Add(w.name+" keeps its promise", t.checkHistory(r.World.History()))
		return
	}
	// A node that lacks something for ever is hidden if others have it. So each is judged by what its own clients have read.
	var results []checkers.Result
	for node := range min(r.Plan.Nodes, r.Plan.Clients) {
		ops := slices.DeleteFunc(slices.Clone(r.World.History()), func(op *sim.Op) bool {
			return op.Input.(Call).F == "read" && (int(op.Client)-r.Plan.Nodes-1)%r.Plan.Nodes != node
		})
		results = append(results, t.checkHistory(ops))
	}
	r.Checks.Add(w.name+" keeps its promise", checkers.Join(results...))
}

func (t Test) checkHistory(ops []*sim.Op) checkers.Result {
	model, err := histories.FindModel(t.Workload)
	if err != nil {
		panic("maelstrom: " + err.Error())
	}
	level, _ := t.isolationLevel() // Check has looked
	file := bytes.NewReader(encodeHistory(ops, t.workload().eventual))
	_, result, err := histories.Check(file, model, histories.Options{Format: histories.JSON, Level: level})
	if err != nil { // an answer is not of the form that it should have
		return checkers.Result{Verdict: checkers.Invalid, Anomaly: "malformed answer", Detail: histories.Reason(err)}
	}
	result.Ops, result.Shown = findRunOperations(ops, result.Ops), findRunOperations(ops, result.Shown)
	return result
}

// findRunOperations are the run's operations for those of the history.
func findRunOperations(ops, read []*sim.Op) []*sim.Op {
	var all []*sim.Op
	for _, r := range read {
		if i, ok := slices.BinarySearchFunc(ops, r.Call, func(op *sim.Op, step uint64) int { return cmp.Compare(op.Call, step) }); ok {
			all = append(all, ops[i])
		}
	}
	return all
}

// entry is a line of a history, in Jepsen's form.
type entry struct {
	Index     uint64          `json:"index"`
	Type      string          `json:"type"`
	Process   sim.NodeID      `json:"process"`
	F         string          `json:"f"`
	Key       json.RawMessage `json:"key,omitempty"`
	Value     json.RawMessage `json:"value"`
	Final     bool            `json:"final?,omitempty"`
	Beginning bool            `json:"seek-to-beginning?,omitempty"`
	Error     int             `json:"error,omitempty"`
}

// encodeHistory is that of these operations, in order of steps. Final operations are marked as such only if the nodes had time to
// converge before them.
func encodeHistory(ops []*sim.Op, converged bool) []byte {
	var entries []entry
	for _, op := range ops {
		call := op.Input.(Call)
		begin := entry{
			Index: op.Call, Type: "invoke", Process: op.Client, F: call.F, Value: json.RawMessage(call.Value),
			Final: call.Final && converged, Beginning: call.Final && call.F == "assign",
		}
		if call.Key != "" {
			begin.Key = json.RawMessage(call.Key)
		}
		entries = append(entries, begin)
		if op.Outcome == sim.Pending {
			continue
		}
		end := begin
		end.Index, end.Type = op.Return, fmt.Sprint(op.Outcome)
		switch reply, ok := op.Output.(Reply); {
		case ok && reply.Code != 0:
			end.Type, end.Error = "fail", reply.Code
		case ok && reply.Value != "":
			end.Value = json.RawMessage(reply.Value)
		case op.Outcome == sim.Fail:
			end.Error = notSupported // so it has found nothing
		}
		if op.Outcome != sim.OK && call.F == "poll" {
			end.Value = nil // nobody knows what it got
		}
		entries = append(entries, end)
	}
	slices.SortFunc(entries, func(a, b entry) int { return cmp.Compare(a.Index, b.Index) })
	var text bytes.Buffer
	for _, e := range entries {
		text.Write(encode(e))
		text.WriteByte('\n')
	}
	return text.Bytes()
}
