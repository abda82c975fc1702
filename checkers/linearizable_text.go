package checkers

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/sim"
)

// findWitnesses are the operation that fits nowhere, and the last whose effect it should have seen: it was over before.
func (s *search) findWitnesses() []*sim.Op {
	order := s.longestOrder()
	c := &s.calls[s.findStuckCall(order)]
	var last *sim.Op
	state := s.model.Init
	for _, id := range order {
		d := &s.calls[id]
		next, _ := s.applyCall(state, d)
		if d.ret < c.from && !s.equalStates(state, next) {
			last = d.op
		}
		state = next
	}
	if last == nil {
		return []*sim.Op{c.op}
	}
	return []*sim.Op{last, c.op}
}

// explainViolation says why no order exists: the longest one that does, and the operation that fits nowhere after it. The table also
// has the given failed operations, which are in order of invocation.
func (p *part) explainViolation(s *search, failed ...*sim.Op) string {
	longest := s.longestOrder()
	place := make(map[int]int, len(longest)) // by call: its place in the order, from 1
	state := s.model.Init
	for i, id := range longest {
		place[id] = i + 1
		state, _ = s.applyCall(state, &s.calls[id])
	}
	stuck := s.findStuckCall(longest)

	var b strings.Builder
	c := &s.calls[stuck]
	fmt.Fprintf(&b, "%s%s: after the longest valid prefix (length %d), the state is %v", p.label(), unlinearizable(c, ""), len(longest), state)
	later := 0
	rows := [][]string{{"order", "steps", "client", "operation"}}
	addFailed := func(before uint64) {
		for ; len(failed) > 0 && failed[0].Call < before; failed = failed[1:] {
			d := &call{op: failed[0], from: failed[0].Call, output: Unseen{}}
			rows = append(rows, []string{failedRow, formatInterval(d), d.op.Client.String(), describeCall(d)})
		}
	}
	for i := range s.calls {
		d := &s.calls[i]
		addFailed(d.from)
		if d.from > c.ret {
			later++
			continue
		}
		order := "-"
		if n := place[i]; n > 0 {
			order = strconv.Itoa(n)
		} else if i == stuck {
			order = "!"
		}
		rows = append(rows, []string{order, formatInterval(d), d.op.Client.String(), describeCall(d)})
	}
	addFailed(forever)
	if skip := len(rows) - 1 - explained; skip > 0 {
		kept := slices.DeleteFunc(slices.Clone(rows[1:1+skip]), func(row []string) bool { return row[0] != failedRow })
		fmt.Fprintf(&b, "\n  (the first %d are omitted)", skip-len(kept))
		rows = slices.Concat(rows[:1], kept, rows[1+skip:])
	}
	writeTable(&b, rows)
	if later > 0 {
		fmt.Fprintf(&b, "\n  and %d invoked later", later)
	}
	return b.String()
}

// failedRow marks an operation that was reported as failed.
const failedRow = "x"

// mostSuspects bounds the failed operations that are tried as the cause of a violation: each costs a check.
const mostSuspects = 16

// effectiveFailures finds operations that were reported as failed and yet explain a violation: if they had taken effect, the
// history of the witnesses' key would be valid up to the last witness. None of them can be spared. It is nil if there are none.
func effectiveFailures(history, shown []*sim.Op, key func(input any) string, valid func(ops []*sim.Op) bool) []*sim.Op {
	var last *sim.Op
	for _, op := range shown {
		if op.Outcome == sim.OK && (last == nil || op.Return > last.Return) {
			last = op
		}
	}
	if last == nil || !slices.ContainsFunc(history, func(op *sim.Op) bool { return op.Outcome == sim.Fail }) {
		return nil
	}
	// Checks ignore failed operations, so a model need not know their inputs. The verdict stands without this hint.
	defer func() { _ = recover() }()
	history = slices.DeleteFunc(slices.Clone(history), func(op *sim.Op) bool {
		return op.Call > last.Return || key != nil && key(op.Input) != key(last.Input)
	})
	fits := func(failed []*sim.Op) bool { return valid(reopenFailures(history, failed, last.Return)) }
	suspects := suspectFailures(history, last)
	switch {
	case len(suspects) == 0:
		return nil
	case fits(suspects[:1]):
		suspects = suspects[:1]
	case len(suspects) == 1 || !fits(suspects):
		return nil
	}
	for i := len(suspects) - 1; i >= 0; i-- {
		if fewer := slices.Delete(slices.Clone(suspects), i, i+1); fits(fewer) {
			suspects = fewer
		}
	}
	return witnesses(suspects...)
}

// suspectFailures are failed operations that may explain a witness, the likeliest first: those that write what it found, and then
// the latest.
func suspectFailures(history []*sim.Op, witness *sim.Op) []*sim.Op {
	found, _ := read(&call{input: witness.Input, output: witness.Output})
	var matching, others []*sim.Op
	for _, op := range slices.Backward(history) {
		if op.Outcome != sim.Fail {
			continue
		}
		switch op.Input.(type) {
		case Get, Total:
			continue
		}
		if text, writes := written(&call{input: op.Input}); writes && found.Found && strings.Contains(found.Text, text) {
			matching = append(matching, op)
		} else {
			others = append(others, op)
		}
	}
	all := slices.Concat(matching, others)
	return all[:min(len(all), mostSuspects)]
}

// reopenFailures is a history as it was known at a step, if the outcome of some failed operations is unknown. Other failures are left out.
func reopenFailures(history, failed []*sim.Op, step uint64) (ops []*sim.Op) {
	for _, op := range history {
		switch {
		case op.Outcome == sim.Fail && !slices.Contains(failed, op):
			continue
		case op.Outcome == sim.Fail || op.Outcome == sim.OK && op.Return > step:
			open := *op
			open.Outcome, open.Output = sim.Info, nil
			op = &open
		}
		ops = append(ops, op)
	}
	return ops
}

// withFailures adds failed operations that explain a violation to its witnesses and to its first line.
func withFailures(r Result, failed []*sim.Op) Result {
	if len(failed) == 0 {
		return r
	}
	r.Shown = witnesses(slices.Concat(r.Witnesses(), failed)...)
	r.Ops = witnesses(slices.Concat(r.Ops, failed)...)
	const most = 3
	list := collect.Map(failed[:min(len(failed), most)], told)
	if more := len(failed) - most; more > 0 {
		list = append(list, fmt.Sprintf("%d more", more))
	}
	headline, _, _ := strings.Cut(r.Detail, "\n")
	r.Detail = fmt.Sprintf("%s; the history would be valid if %s, reported as failed, had taken effect%s",
		headline, strings.Join(list, " and "), r.Detail[len(headline):])
	return r
}

// unlinearizable describes a call that no linearization allows. A note, such as the call's steps, follows its input.
func unlinearizable(c *call, note string) string {
	if c.op.Outcome == sim.OK && !c.unseen() && c.output != nil {
		return fmt.Sprintf("%v's %v%s returned %v, which no linearization allows", c.op.Client, c.op.Input, note, c.output)
	}
	return fmt.Sprintf("%v's %s%s cannot be linearized", c.op.Client, describeCall(c), note)
}

// notLinearizable is the result of a single-pass check that fails at a call.
func notLinearizable(label string, c *call, why string) Result {
	return Result{Verdict: Invalid, Anomaly: "not linearizable", Ops: witnesses(c.op),
		Detail: label + unlinearizable(c, " (steps "+formatInterval(c)+")") + ": " + why}
}

// onlyStates explains such a failure by the states that were possible when the call completed.
func onlyStates(states []string) string {
	const most = 8
	if more := len(states) - most; more > 0 {
		states = append(states[:most], fmt.Sprintf("%d others", more))
	}
	return "when it completed the state could only be " + strings.Join(states, " or ") + ", and no earlier state fits either"
}

func describeCall(c *call) string {
	switch {
	case c.unseen():
		return fmt.Sprintf("%v (%v)", c.op.Input, c.op.Outcome)
	case c.op.Outcome != sim.OK:
		return fmt.Sprintf("%v (%v, but seen by step %d)", c.op.Input, c.op.Outcome, c.ret)
	case c.output == nil:
		return fmt.Sprint(c.op.Input)
	default:
		return fmt.Sprintf("%v → %v", c.op.Input, c.output)
	}
}

func formatInterval(c *call) string {
	if c.op.Outcome != sim.OK && c.op.Outcome != sim.Fail {
		return strconv.FormatUint(c.from, 10) + "…"
	}
	return strconv.FormatUint(c.from, 10) + "–" + strconv.FormatUint(c.op.Return, 10)
}

// writeTable writes rows as indented columns, each on a line of its own.
func writeTable(b *strings.Builder, rows [][]string) {
	width := make([]int, len(rows[0]))
	for _, row := range rows {
		for i, cell := range row {
			width[i] = max(width[i], len([]rune(cell)))
		}
	}
	for _, row := range rows {
		b.WriteString("\n")
		line := ""
		for i, cell := range row {
			line += "  " + cell + strings.Repeat(" ", width[i]-len([]rune(cell)))
		}
		b.WriteString(strings.TrimRight(line, " "))
	}
}

// explained is how many operations an explanation shows.
const explained = 40
