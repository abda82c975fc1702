package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/contract/fileop"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
	"github.com/seedbed-sim/seedbed/internal/inspect/diskimage"
	"github.com/seedbed-sim/seedbed/internal/inspect/logline"
	"github.com/seedbed-sim/seedbed/internal/inspect/runlog"
	"github.com/seedbed-sim/seedbed/sim"
)

func (a *app) filesCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "files SCENARIO --seed N | --plan FILE | TRACE [--node NODE] [--step K | --at T] [--durable] [--extract DIR | --history PATH] [--json]",
		Short: "List or extract the disk of a node at any step.",
		Long: `Replay a run up to a step or a time, and list the files on its nodes' disks; by default, at the end of the run. The files
are shown as the program sees them. With --durable they are shown as a crash would leave them that loses everything
unsynced. A trace must come from the same programs, since the contents are computed by replaying it.

--extract copies the files into a new directory, for your own tools: those of --node, or a subdirectory for each node.
It never overwrites anything, and rewrites symbolic links so that they stay inside the directory.

--history lists the operations on one file or directory of a real program, and what crashes lost of them.`,
		Example: a.examples(
			"files seedbed.yaml --seed 7", "list all disks at the end of the run",
			"files 7.trace --node n1 --at 12.5s --durable", "what n1 had synced by then",
			"files 7.trace --node n1 --step 1893 --extract n1", "copy its disk into the new directory n1",
			"files 7.trace --node n1 --history data/index", "the writes, syncs, renames and losses of a file"),
		ValidArgsFunction: a.completeScenarios,
	}
	which := newChoice(c, "replay", "this file")
	node := newOption(c, "node", "NODE", "the disk of this node only", nodeName)
	step := newOption(c, "step", "K", "after this step and its handler's other effects", ordinal("step"))
	at := newOption(c, "at", "T", "at this virtual time, such as 12.5s", inclusiveTime)
	durable := newFlag(c, "durable", "only what is certain to survive a crash")
	extract := newOption(c, "extract", "DIR", "copy the files into this directory, which must not exist", path)
	history := newOption(c, "history", "PATH", "list the operations on this file or directory", path)
	asJSON := newSwitch(c, "print JSON: one object, or with --history one per line")
	c.RunE = func(c *cobra.Command, args []string) error {
		if err := cmp.Or(
			exclude(c, step.name, at.name, "each names a moment"),
			exclude(c, history.name, extract.name, "a history has no contents"),
			exclude(c, history.name, durable.name, "a history has all operations"),
		); err != nil {
			return err
		}
		if extract.given {
			if err := diskimage.CheckTarget(extract.value); err != nil {
				return fmt.Errorf("--extract: %w", err)
			}
		}
		source, err := a.openSource(which, args)
		if err != nil {
			return err
		}
		defer source.close()
		q := diskQuery{runSource: source, nodes: source.nodeNames(source.plan.Nodes), step: step.value, durable: durable.value, asJSON: asJSON.value}
		if at.given {
			q.at = &at.value
		}
		if node.given {
			if err := checkNodeName("server", node.value, q.nodes); err != nil {
				return err
			}
			q.nodes = []string{node.value}
		}
		if history.given {
			return q.printHistory(history.value)
		}
		disks, err := q.readDisks()
		if err == nil && extract.given {
			err = disks.extract(extract.value, !node.given)
		}
		if err != nil {
			return err
		}
		return q.printDisks(disks)
	}
	return c
}

// diskQuery is one invocation of the files command.
type diskQuery struct {
	*runSource
	nodes           []string
	step            uint64      // 0 unless it was given
	at              *clock.Time // nil unless it was given
	durable, asJSON bool
}

type disksJSON struct {
	Scenario  string            `json:"scenario"`
	Seed      uint64            `json:"seed,string"`
	Step      uint64            `json:"step"`
	At        clock.Time        `json:"at_ns"` // of that step
	Durable   bool              `json:"durable"`
	Disks     []diskimage.Image `json:"disks"`
	Extracted string            `json:"extracted,omitempty"` // the directory
	Warnings  []string          `json:"warnings,omitempty"`
}

// stepTimes is an observer that keeps the time of each step.
type stepTimes []clock.Time

func (t *stepTimes) Step(s *sim.Step)              { *t = append(*t, s.At) }
func (*stepTimes) Log(sim.NodeID, string)          {}
func (*stepTimes) Settled(uint64, sim.NodeID, any) {}

func (q *diskQuery) readDisks() (*disksJSON, error) {
	var images []diskimage.Image
	step, at, err := q.replayToMoment(func(o harness.Options) (result harness.Result) {
		result, images = diskimage.Replay(q.scenario, q.plan, o, q.durable)
		return result
	})
	if err != nil {
		return nil, err
	}
	images = slices.DeleteFunc(images, func(i diskimage.Image) bool { return !slices.Contains(q.nodes, i.Node) })
	return &disksJSON{Scenario: q.scenario.Name, Seed: q.plan.Seed, Step: step, At: at, Durable: q.durable, Disks: images}, nil
}

// replayToMoment calls replay with options that stop at the query's step or time, and returns the last step.
func (q *diskQuery) replayToMoment(replay func(harness.Options) harness.Result) (uint64, clock.Time, error) {
	until := q.step
	if q.recorded != nil || q.at != nil {
		times, err := q.surveyRun()
		if err != nil {
			return 0, 0, err
		}
		if q.at != nil {
			after, _ := slices.BinarySearchFunc(times, *q.at, func(t, at clock.Time) int { return cmp.Or(cmp.Compare(t, at), -1) })
			until = uint64(max(after, 1))
		}
		until = min(cmp.Or(until, uint64(len(times))), uint64(len(times)))
	}
	var times stepTimes
	o := q.options()
	o.UntilStep, o.Observer = until, &times
	result := replay(o)
	switch {
	case result.Err != nil:
		return 0, 0, result.Err
	case q.step > result.Steps:
		return 0, 0, fmt.Errorf("--step %d is beyond the end: the run has %d steps", q.step, result.Steps)
	case len(times) == 0:
		return 0, 0, fmt.Errorf("the run has no steps: %s", result.Line())
	}
	return result.Steps, times[len(times)-1], nil
}

// surveyRun replays the whole run for the times of its steps. It finds the scenario of a trace, and checks that the replay is the
// recorded run.
func (q *diskQuery) surveyRun() (times stepTimes, err error) {
	o := q.options()
	if o.Observer = &times; q.recorded == nil {
		result := q.scenario.Run(q.plan, o)
		return times, result.Err
	}
	if err := q.findScenario(q.path); err != nil {
		return nil, err
	}
	h := q.recorded.Header()
	same := func(r harness.Result) bool { return r.Steps == h.Steps && r.DeepHash == h.DeepHash }
	o.Deep = true
	result := q.scenario.Run(q.plan, o)
	if result.Steps > h.Steps { // the recording may have been stopped
		times, o.UntilStep = nil, h.Steps
		result = q.scenario.Run(q.plan, o)
	}
	if result.Err == nil && !same(result) {
		return nil, fmt.Errorf("%s: the replay differs from the recorded run, so the programs or this build have changed; record it again", q.path)
	}
	return times, result.Err
}

// extract copies the disks into dir; with byNode, each into a subdirectory.
func (j *disksJSON) extract(dir string, byNode bool) (err error) {
	var files []diskimage.File
	for _, image := range j.Disks {
		if byNode {
			files = append(files, image.Below(image.Node)...)
		} else {
			files = image.Files
		}
	}
	if j.Warnings, err = diskimage.Extract(files, dir); err != nil {
		return fmt.Errorf("--extract: %w", err)
	}
	j.Extracted = dir
	return nil
}

func (q *diskQuery) printDisks(j *disksJSON) error {
	if q.asJSON {
		return q.printJSON(j)
	}
	state := "as the programs see them"
	if j.Durable {
		state = "durable data only"
	}
	fmt.Fprintf(q.stdout, "%s seed=%d  files after step %d at %s, %s\n", j.Scenario, j.Seed, j.Step, j.At, state)
	t := cmdline.Table{Right: 1}
	for _, image := range j.Disks {
		if len(image.Files) == 0 {
			t.Add(image.Node, "", "(no files)")
		}
		for _, f := range image.Files {
			switch name := fileop.Quote(f.Path); f.Type {
			case diskimage.Regular:
				t.Add(image.Node, strconv.FormatInt(f.Size, 10), name)
			case diskimage.Directory:
				t.Add(image.Node, "", fileop.Quote(f.Path+"/"))
			case diskimage.Symlink:
				t.Add(image.Node, "", name+" -> "+fileop.Quote(f.Target))
			default:
				t.Add(image.Node, "", name+" (special)")
			}
		}
	}
	return q.printListing(&t, j.Extracted, j.Warnings)
}

// printListing prints a table, with the directory into which its entries were extracted, if any.
func (q *diskQuery) printListing(t *cmdline.Table, extracted string, warnings []string) error {
	for _, warning := range warnings {
		fmt.Fprintf(q.stderr, "%s: warning: %s\n", q.name, warning)
	}
	err := t.Write(q.stdout)
	if extracted != "" {
		fmt.Fprintf(q.stdout, "extracted into %s\n", extracted)
	}
	return err
}

func (q *diskQuery) printHistory(path string) error {
	var log []runlog.Entry
	if err := q.readLog(func(e runlog.Entry) {
		inTime := (q.step == 0 || e.Step <= q.step) && (q.at == nil || e.At <= *q.at)
		if inTime && (e.Kind == runlog.Disk || e.Kind == runlog.Crash) && slices.Contains(q.nodes, e.Node) {
			log = append(log, e)
		}
	}); err != nil {
		return err
	}
	var history []runlog.Entry
	for _, node := range q.nodes {
		history = append(history, runlog.FileHistory(log, node, path)...)
	}
	if len(history) == 0 {
		return fmt.Errorf("--history: no program changed or synced %s; give a path from the root, as the files command lists it", logline.Clean(path))
	}
	p := newLogPrinter(q.stdout, q.nodes, q.asJSON)
	defer p.flush()
	for _, e := range history {
		p.print(e)
	}
	return nil
}
