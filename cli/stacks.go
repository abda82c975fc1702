package cli

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/inspect/stacks"
)

const stacksHelp = `Show the goroutines of real programs at the end of a run, or at any step or virtual time. Equal stacks are counted once,
with what they wait for, since when, and where they were created. The longest waits come first. A node whose program
has ended shows the goroutines that the program had last.

--suspects shows only the goroutines that may explain a hang at the end of the run, most suspect first.

--calls shows the stacks that wrote, synced, sent or logged something, up to the chosen step. --of shows those behind one
step: the calls that led to a packet, a sync or a fact, and the calls made while the step was handled.

The run is replayed, and the programs' memory is read from outside, so looking never changes a run.`

func (a *app) stacksCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "stacks RUN [--step K | --at TIME | --of K] [--suspects | --calls] [--node NODE] [--grep REGEXP] [--all] [--out FILE] [--json]",
		Short: "Show the goroutines of real programs at any step.",
		Long:  stacksHelp,
		Example: a.examples(
			"stacks seedbed.yaml --seed 7", "all goroutines at the end of the run",
			"stacks seedbed.yaml --seed 7 --at 4.5s --node n1 --grep Mutex", "",
			"stacks findings/some-finding.json --suspects", "those that may explain a hang",
			"stacks seedbed.yaml --seed 7 --of 1893", "the code that made a sync or a packet",
			"stacks seedbed.yaml --seed 7 --calls --grep 'failed to'", "the code that logged a line"),
	}
	which := a.newChoice(c)
	step := newOption(c, "step", "K", "stop after this step (default: the end of the run)", ordinal("step"))
	at := newOption(c, "at", "TIME", "stop at this virtual time, such as 4.5s", inclusiveTime)
	of := newOption(c, "of", "K", "show the stacks of the writes, syncs, sends and log lines behind this step", ordinal("step"))
	calls := newFlag(c, "calls", "show the stacks of all writes, syncs, sends and log lines")
	suspects := newFlag(c, "suspects", "show only the goroutines that may explain a hang")
	node := newOption(c, "node", "NODE", "show this node only, such as n1", nodeName)
	pattern := newOption(c, "grep", "REGEXP", "show only stacks with a matching function, file:line, state or logged text", expression)
	all := newFlag(c, "all", "include the runtime's own goroutines")
	asJSON := newSwitch(c, "print JSON: one object")
	c.RunE = func(c *cobra.Command, args []string) error {
		const oneMoment, atEnd = "both choose a moment", "suspects are ranked at the end of the run"
		if err := cmp.Or(exclude(c, "step", "at", oneMoment), exclude(c, "step", "of", oneMoment), exclude(c, "at", "of", oneMoment),
			exclude(c, "suspects", "step", atEnd), exclude(c, "suspects", "at", atEnd), exclude(c, "suspects", "of", atEnd),
			exclude(c, "suspects", "calls", "one shows goroutines, the other system calls")); err != nil {
			return err
		}
		in, err := which.open(args, preferTrace)
		if err != nil {
			return err
		}
		stop, err := in.Reproduce()
		if err != nil {
			return err
		}
		q := stackQuery{input: in, node: node.value, pattern: pattern.value, all: all.value, asJSON: asJSON.value}
		q.limit = stacks.Limit{Step: step.value, At: at.value}
		if !step.given && !at.given {
			q.limit.Step = stop
		}
		if err := q.checkPrograms(); err != nil {
			return err
		}
		switch {
		case of.given:
			return q.showCallsOf(of.value)
		case calls.value:
			return q.showCalls()
		case suspects.value:
			return q.showSuspects()
		}
		return q.showGoroutines()
	}
	return a.withOut(c)
}

// stackQuery is one invocation of the stacks command.
type stackQuery struct {
	input
	limit       stacks.Limit
	node        string         // empty for all
	pattern     *regexp.Regexp // nil for all
	all, asJSON bool
}

// checkPrograms rejects a model, and a node that runs no program. All nodes have booted after the run's first instant.
func (q *stackQuery) checkPrograms() error {
	shot, err := stacks.Capture(q.Scenario, q.Plan, stacks.Limit{At: 1})
	if err != nil {
		return err
	}
	names := collect.Map(shot.Programs, func(p stacks.Program) string { return p.Name })
	switch {
	case len(names) == 0:
		return fmt.Errorf("%s runs no real programs, so it has no goroutines; for a model, use trace", q.Scenario.Name)
	case q.node != "" && !slices.Contains(names, q.node):
		return fmt.Errorf("--node: %s runs no program; choose one of %s", q.node, strings.Join(names, ", "))
	}
	return nil
}

func (q *stackQuery) checkLimit(shot *stacks.Snapshot) error {
	switch {
	case q.limit.Step > shot.Step:
		return fmt.Errorf("--step: the run ends with step %d; choose an earlier step, or omit the flag", shot.Step)
	case q.limit.At.Sub(shot.At) >= time.Millisecond: // see inclusiveTime
		return fmt.Errorf("--at: the run ends at %s; choose an earlier time, or omit the flag", shot.At)
	}
	return nil
}

func (q *stackQuery) wantsNode(name string) bool { return q.node == "" || q.node == name }

func (q *stackQuery) wantsGroup(g *stacks.Group) bool {
	return (q.all || !g.IsSystem()) && (q.pattern == nil || g.Matches(q.pattern))
}

// stacksJSON is the output of the stacks command. It has one of the three lists.
type stacksJSON struct {
	Scenario string `json:"scenario"`
	Seed     uint64 `json:"seed,string"`
	*stacks.Moment
	Programs []programJSON    `json:"programs,omitzero"`
	Suspects []stacks.Suspect `json:"suspects,omitzero"`
	Calls    []callJSON       `json:"calls,omitzero"`
}

type programJSON struct {
	Node       string         `json:"node"`
	Ended      bool           `json:"ended,omitempty"`
	Seen       stacks.Moment  `json:"seen"`
	Goroutines int            `json:"goroutines"` // including those that are not shown
	Groups     []stacks.Group `json:"groups"`
}

type callJSON struct {
	stacks.Call
	Count int `json:"count"` // of calls with this stack and object, of which this is the first
}

func (q *stackQuery) showGoroutines() error {
	shot, err := stacks.Capture(q.Scenario, q.Plan, q.limit)
	if err != nil {
		return err
	}
	if err := q.checkLimit(shot); err != nil {
		return err
	}
	programs, texts := q.selectGoroutines(shot)
	return q.printStacks(stacksJSON{Moment: &shot.Moment, Programs: programs}, texts)
}

func (q *stackQuery) selectGoroutines(shot *stacks.Snapshot) (programs []programJSON, texts []string) {
	programs = []programJSON{}
	for _, p := range shot.Programs {
		if q.wantsNode(p.Name) {
			groups := slices.DeleteFunc(p.Groups(), func(g stacks.Group) bool { return !q.wantsGroup(&g) })
			programs = append(programs, programJSON{p.Name, p.Ended, p.Seen, len(p.Goroutines), groups})
			texts = append(texts, stacks.FormatProgram(&p, groups))
		}
	}
	return programs, texts
}

func (q *stackQuery) showSuspects() error {
	suspects, err := stacks.FindSuspects(q.Scenario, q.Plan)
	if err != nil {
		return err
	}
	suspects = slices.DeleteFunc(append([]stacks.Suspect{}, suspects...), func(s stacks.Suspect) bool {
		return !slices.ContainsFunc(s.Nodes, q.wantsNode) || !q.wantsGroup(&s.Group)
	})
	return q.printStacks(stacksJSON{Suspects: suspects}, collect.Map(suspects, stacks.FormatSuspect))
}

func (q *stackQuery) showCalls() error {
	calls, index := []callJSON{}, map[string]int{}
	shot, err := stacks.TraceCalls(q.Scenario, q.Plan, q.limit, func(c stacks.Call) bool { return q.wantsNode(c.NodeName) }, func(c stacks.Call) {
		if q.pattern != nil && !c.Matches(q.pattern) {
			return
		}
		key := fmt.Sprint(c.NodeName, c.Stack)
		if !c.Network { // each connection has a port of its own
			key += c.Object
		}
		if _, known := index[key]; !known {
			index[key], calls = len(calls), append(calls, callJSON{Call: c})
		}
		calls[index[key]].Count++
	})
	if err != nil {
		return err
	}
	if err := q.checkLimit(shot); err != nil {
		return err
	}
	return q.printCalls(&shot.Moment, calls)
}

func (q *stackQuery) showCallsOf(step uint64) error {
	found, err := stacks.CallsOf(q.Scenario, q.Plan, step)
	if err != nil {
		return fmt.Errorf("--of: %w", err)
	}
	calls := []callJSON{}
	for _, c := range found {
		if q.wantsNode(c.NodeName) && (q.pattern == nil || c.Matches(q.pattern)) {
			calls = append(calls, callJSON{c, 1})
		}
	}
	return q.printCalls(nil, calls)
}

func (q *stackQuery) printCalls(until *stacks.Moment, calls []callJSON) error {
	return q.printStacks(stacksJSON{Moment: until, Calls: calls}, collect.Map(calls, func(c callJSON) string { return stacks.FormatCall(&c.Call, c.Count) }))
}

func (q *stackQuery) printStacks(j stacksJSON, texts []string) error {
	if j.Scenario, j.Seed = q.Scenario.Name, q.Plan.Seed; q.asJSON {
		return q.printJSON(j)
	}
	if fmt.Fprintf(q.stdout, "%s seed=%d", j.Scenario, j.Seed); j.Moment != nil {
		fmt.Fprintf(q.stdout, " step=%d at=%s", j.Step, j.At)
	}
	if len(texts) == 0 {
		texts = []string{"no such stacks\n"}
	}
	_, err := fmt.Fprint(q.stdout, "\n\n", strings.Join(texts, "\n"))
	return err
}

// captureGoroutines returns the goroutines of all programs after a step, or at the end for 0, for JSON and as text.
func captureGoroutines(in input, step uint64) (programs []programJSON, texts []string, err error) {
	q := stackQuery{input: in}
	if err := q.checkPrograms(); err != nil {
		return nil, nil, err
	}
	shot, err := stacks.Capture(in.Scenario, in.Plan, stacks.Limit{Step: step})
	if err != nil {
		return nil, nil, err
	}
	programs, texts = q.selectGoroutines(shot)
	return programs, texts, nil
}
