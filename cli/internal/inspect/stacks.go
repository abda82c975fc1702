package inspect

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/cli/internal/app"
	"github.com/seedbed-sim/seedbed/cli/internal/flags"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/inspect/stacks"
)

const stacksHelp = `Show the goroutines of real programs at the end of a run, or at any step or virtual time. Equal stacks are counted once,
with what they wait for, since when, and where they were created. The longest waits come first. A node whose program
has ended shows the goroutines that the program had last. A native program shows its threads instead, each with its
process and the system call in which it is blocked.

--suspects shows only the goroutines that may explain a hang at the end of the run, most suspect first.

--calls shows the stacks that wrote, synced, sent or logged something, up to the chosen step. --of shows those behind one
step: the calls that led to a packet, a sync or a fact, and the calls made while the step was handled.

--core writes a core file of a native process, and prints the Delve or gdb command that opens it. --node and --grep choose
the process; the default is the oldest one of the node that has failed.

The run is replayed, and the programs' memory is read from outside, so looking never changes a run.`

func stacksCommand(a *app.App) *cobra.Command {
	c := &cobra.Command{
		Use:   "stacks RUN [--step K | --at TIME | --of K] [--suspects | --calls | --core FILE] [--node NODE] [--grep REGEXP] [--all] [--out FILE] [--json]",
		Short: "Show the goroutines of real programs at any step.",
		Long:  stacksHelp,
		Example: a.Examples(
			"stacks seedbed.yaml --seed 7", "all goroutines at the end of the run",
			"stacks seedbed.yaml --seed 7 --at 4.5s --node n1 --grep Mutex", "",
			"stacks findings/some-finding.json --suspects", "those that may explain a hang",
			"stacks seedbed.yaml --seed 7 --of 1893", "the code that made a sync or a packet",
			"stacks seedbed.yaml --seed 7 --calls --grep 'failed to'", "the code that logged a line"),
	}
	which := a.NewChoice(c)
	step := flags.New(c, "step", "K", "stop after this step (default: the end of the run)", flags.Ordinal("step"))
	at := flags.New(c, "at", "TIME", "stop at this virtual time, such as 4.5s", flags.InclusiveTime)
	of := flags.New(c, "of", "K", "show the stacks of the writes, syncs, sends and log lines behind this step", flags.Ordinal("step"))
	calls := flags.NewBool(c, "calls", "show the stacks of all writes, syncs, sends and log lines")
	suspects := flags.NewBool(c, "suspects", "show only the goroutines that may explain a hang")
	core := flags.New(c, "core", "FILE", "write a core file of a native process, for Delve or gdb", flags.Path)
	node := flags.New(c, "node", "NODE", "show this node only, such as n1", flags.NodeName)
	pattern := flags.New(c, "grep", "REGEXP", "show only stacks with a matching function, file:line, state or logged text", flags.Regexp)
	all := flags.NewBool(c, "all", "include the runtime's own goroutines")
	asJSON := flags.NewJSON(c, "print JSON: one object")
	c.RunE = func(c *cobra.Command, args []string) error {
		const oneMoment, atEnd = "both choose a moment", "suspects are ranked at the end of the run"
		const noStacks = "a core file takes the place of the stacks"
		if err := cmp.Or(flags.Exclude(c, "step", "at", oneMoment), flags.Exclude(c, "step", "of", oneMoment), flags.Exclude(c, "at", "of", oneMoment),
			flags.Exclude(c, "suspects", "step", atEnd), flags.Exclude(c, "suspects", "at", atEnd), flags.Exclude(c, "suspects", "of", atEnd),
			flags.Exclude(c, "core", "suspects", noStacks), flags.Exclude(c, "core", "calls", noStacks), flags.Exclude(c, "core", "of", noStacks),
			flags.Exclude(c, "suspects", "calls", "one shows goroutines, the other system calls")); err != nil {
			return err
		}
		in, err := which.Open(args, app.PreferTrace)
		if err != nil {
			return err
		}
		stop, err := in.Reproduce()
		if err != nil {
			return err
		}
		q := stackQuery{Input: in, node: node.Value, pattern: pattern.Value, all: all.Value, asJSON: asJSON.Value}
		q.limit = stacks.Limit{Step: step.Value, At: at.Value}
		if !step.Given && !at.Given {
			q.limit.Step = stop
		}
		if err := q.checkPrograms(); err != nil {
			return err
		}
		switch {
		case core.Given:
			return q.writeCore(core.Value)
		case of.Given:
			return q.showCallsOf(of.Value)
		case calls.Value:
			return q.showCalls()
		case suspects.Value:
			return q.showSuspects()
		}
		return q.showGoroutines()
	}
	return a.WithOut(c)
}

// stackQuery is one invocation of the stacks command.
type stackQuery struct {
	app.Input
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
	case q.limit.At.Sub(shot.At) >= time.Millisecond: // see InclusiveTime
		return fmt.Errorf("--at: the run ends at %s; choose an earlier time, or omit the flag", shot.At)
	}
	return nil
}

func (q *stackQuery) wantsNode(name string) bool { return q.node == "" || q.node == name }

func (q *stackQuery) wantsGroup(g *stacks.Group) bool {
	return (q.all || !g.IsSystem()) && (q.pattern == nil || g.Matches(q.pattern))
}

// stacksJSON is the output of the stacks command. It has one of the three lists, or a core.
type stacksJSON struct {
	Scenario string `json:"scenario"`
	Seed     uint64 `json:"seed,string"`
	*stacks.Moment
	Programs []ProgramJSON    `json:"programs,omitzero"`
	Suspects []stacks.Suspect `json:"suspects,omitzero"`
	Calls    []callJSON       `json:"calls,omitzero"`
	Core     *coreJSON        `json:"core,omitzero"`
}

type ProgramJSON struct {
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

func (q *stackQuery) selectGoroutines(shot *stacks.Snapshot) (programs []ProgramJSON, texts []string) {
	programs = []ProgramJSON{}
	for _, p := range shot.Programs {
		if q.wantsNode(p.Name) {
			groups := slices.DeleteFunc(p.Groups(), func(g stacks.Group) bool { return !q.wantsGroup(&g) })
			programs = append(programs, ProgramJSON{p.Name, p.Ended, p.Seen, len(p.Goroutines), groups})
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
		return q.PrintJSON(j)
	}
	if fmt.Fprintf(q.Stdout, "%s seed=%d", j.Scenario, j.Seed); j.Moment != nil {
		fmt.Fprintf(q.Stdout, " step=%d at=%s", j.Step, j.At)
	}
	if len(texts) == 0 {
		texts = []string{"no such stacks\n"}
	}
	_, err := fmt.Fprint(q.Stdout, "\n\n", strings.Join(texts, "\n"))
	return err
}

// CaptureGoroutines returns the goroutines of all programs after a step, or at the end for 0, for JSON and as text.
func CaptureGoroutines(in app.Input, step uint64) (programs []ProgramJSON, texts []string, err error) {
	q := stackQuery{Input: in}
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
