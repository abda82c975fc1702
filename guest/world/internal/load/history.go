package load

import (
	"cmp"
	"encoding/json"
	"regexp"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/guest/world/internal/cluster"
	"github.com/seedbed-sim/seedbed/guest/world/internal/symptom"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/histories"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/check/workload"
	"github.com/seedbed-sim/seedbed/sim"
)

// History is a workload that prints a Jepsen history, which is checked when the run is over.
type History struct {
	Workload
	Model   *histories.Model
	Options histories.Options
}

// Describe implements cluster.Load.
func (l History) Describe(s *harness.Scenario) {
	s.Evidence = slices.Concat(l.stateEvidence(), l.stateHistoryEvidence(), s.Evidence)
	s.Judge = cluster.JudgeDrivers
}

// NewDriver implements cluster.Load.
func (l History) NewDriver(r *cluster.Run) cluster.Driver {
	h := &printedHistory{}
	start := func() harness.Progress { return l.start(r, h.addLine) }
	return cluster.Driver{Goal: workloadEnds, Start: start, Judge: func() { l.checkHistory(r, h) }}
}

// printedHistory collects the entries of a Jepsen history among the lines that a workload prints. Package histories checks their text.
// Each operation also enters the run's own history, so that stories and pages can show it.
type printedHistory struct {
	text     strings.Builder
	lastLine string
	ops      []*sim.Op          // in order of invocation, as histories.History.Ops
	pending  map[string]*sim.Op // by process
}

// printedOp is an operation of a printed history, or its result, as the program wrote it.
type printedOp struct{ Text string }

func (o printedOp) String() string { return o.Text }

var (
	// entryText allows a prefix before an entry in JSON or EDN, such as the timestamp of package log.
	entryText = regexp.MustCompile(`\{.*(?:"type" *: *":?|:type +:)(?:invoke|ok|fail|info)\b.*\}`)
	ednField  = regexp.MustCompile(`:(type|process|f) +:?([^\s,}]+)`)
	ednValue  = regexp.MustCompile(`:value +(\[.*\]|#?\{.*\}|"[^"]*"|[^\s,}]+)`)
)

// parseEntry returns the fields of an entry as text.
func parseEntry(entry string) map[string]string {
	fields := map[string]string{}
	var object map[string]json.RawMessage
	if json.Unmarshal([]byte(entry), &object) == nil {
		for _, name := range []string{"type", "process", "f", "key", "value"} {
			fields[name] = strings.TrimPrefix(strings.Trim(string(object[name]), `"`), ":")
		}
		return fields
	}
	for _, match := range slices.Backward(ednField.FindAllStringSubmatch(entry, -1)) { // the first of a name counts
		fields[match[1]] = match[2]
	}
	if match := ednValue.FindStringSubmatch(entry[:len(entry)-1]); match != nil {
		fields["value"] = match[1]
	}
	return fields
}

func (h *printedHistory) addLine(env sim.Env, line string) {
	h.lastLine = line
	entry := entryText.FindString(line)
	if entry == "" {
		return
	}
	h.text.WriteString(entry + "\n")
	fields := parseEntry(entry)
	process, value := fields["process"], fields["value"]
	if process == "nemesis" {
		return
	}
	op := h.pending[process]
	switch {
	case fields["type"] == "invoke":
		if value == "null" || value == "nil" {
			value = ""
		}
		op = sim.Invoke(env, printedOp{symptom.Excerpt("process " + process + " " + fields["f"] + " " + fields["key"] + " " + value)})
		if h.ops = append(h.ops, op); h.pending == nil {
			h.pending = map[string]*sim.Op{}
		}
		h.pending[process] = op
	case op != nil:
		outcome := map[string]sim.Outcome{"ok": sim.OK, "fail": sim.Fail}[fields["type"]]
		sim.Complete(env, op, cmp.Or(outcome, sim.Info), printedOp{symptom.Excerpt(value)})
		delete(h.pending, process)
	}
}

// checkHistory checks the history that the program has printed.
func (l History) checkHistory(r *cluster.Run, h *printedHistory) {
	if h.text.Len() == 0 {
		r.Abort(l.Cluster.ErrorAt("workload.history", `the program printed no entry of a history, such as `+
			`{"process": 0, "type": "invoke", "f": "read", "value": null}; its last output: %s`, cmp.Or(symptom.Excerpt(h.lastLine), "nothing")))
		return
	}
	read, result, err := histories.Check(strings.NewReader(h.text.String()), l.Model, l.Options)
	if err != nil {
		r.Abort(l.Cluster.ErrorAt("workload.history", "the printed history, counting its entries as lines: %v", err))
		return
	}
	if level := read.StrongestLevel(); level != "" && level != "none" {
		result.Detail += adviseOnLevel(r, level)
	}
	result.Ops, result.Shown = h.findOps(read, result.Ops), h.findOps(read, result.Shown)
	r.Checks.Add(historyIsValid, result)
	countHistoryEvidence(r, read.Ops)
}

// The coverage points of a printed history.
const (
	historyWrites = "the printed history has a successful write"
	historyReads  = "the printed history has a successful read"
)

func (l History) stateHistoryEvidence() []harness.Evidence {
	at := l.Cluster.DescribeField("workload.history")
	properties := []string{cluster.FormatAlways(historyIsValid)}
	return []harness.Evidence{{
		Point: historyWrites, Expect: harness.InMostRuns, Properties: properties, Summary: "nothing was written",
		Detail: at + ": no write of the printed history succeeded, so it checks nothing",
	}, {
		Point: historyReads, Expect: harness.InMostRuns, Properties: properties, Summary: "nothing was read",
		Detail: at + ": no read of the printed history succeeded, so no write was checked",
	}}
}

func countHistoryEvidence(r *cluster.Run, ops []*sim.Op) {
	for _, op := range ops {
		reads, writes := classifyOperation(op)
		if reads && op.Outcome == sim.OK {
			r.Situation(historyReads)()
		}
		if writes && op.Outcome == sim.OK {
			r.Situation(historyWrites)()
		}
	}
}

// classifyOperation takes an operation for both a read and a write, as a cas or an acquire is, unless its type says otherwise.
func classifyOperation(op *sim.Op) (reads, writes bool) {
	switch input := op.Input.(type) {
	case checkers.Get, checkers.SetRead, checkers.Total, checkers.BankRead, checkers.Dequeue:
		return true, false
	case checkers.Put, checkers.Append, checkers.SetAdd, checkers.Add, checkers.Transfer, checkers.Enqueue:
		return false, true
	case checkers.Txn:
		for _, step := range input {
			switch step.(type) {
			case checkers.ListRead, checkers.RegisterRead:
				reads = true
			default:
				writes = true
			}
		}
		return reads, writes
	}
	return true, true
}

// adviseOnLevel suggests a weaker level, unless a restart may have lost data: a printed history does not say which node was asked.
func adviseOnLevel(r *cluster.Run, level string) string {
	if len(r.ListRestarts()) > 0 {
		return "\na server has restarted in this run, so an acknowledged write may have been lost; shrink the plan to see whether the restart matters"
	}
	return workload.SuggestLevel(level)
}

// findOps returns the run's operations for some of those that were read.
func (h *printedHistory) findOps(read *histories.History, ops []*sim.Op) []*sim.Op {
	if len(ops) == 0 || len(read.Ops) != len(h.ops) || slices.ContainsFunc(ops, func(op *sim.Op) bool { return op.ID >= len(h.ops) }) {
		return nil // entries were merged or passed over, so numbers do not correspond
	}
	return collect.Map(ops, func(op *sim.Op) *sim.Op { return h.ops[op.ID] })
}
