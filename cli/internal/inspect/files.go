package inspect

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/cli/internal/app"
	"github.com/seedbed-sim/seedbed/cli/internal/flags"
	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/internal/contract/fileop"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
	"github.com/seedbed-sim/seedbed/internal/inspect/logline"
	"github.com/seedbed-sim/seedbed/internal/inspect/replay"
	"github.com/seedbed-sim/seedbed/internal/inspect/runlog"
)

func filesCommand(a *app.App) *cobra.Command {
	c := &cobra.Command{
		Use:   "files RUN [--node NODE] [--step K | --at T] [--durable] [--out DIR | --history PATH] [--json]",
		Short: "List or extract the disk of a node at any step.",
		Long: `Replay a run up to a step or a time, and list the files on its nodes' disks; by default, at the end of the run. The files
are shown as the program sees them. With --durable they are shown as a crash would leave them that loses everything
unsynced. A trace must come from the same programs, since the contents are computed by replaying it.

--out copies the files into a new directory, for your own tools: those of --node, or a subdirectory for each node.
It never overwrites anything, and rewrites symbolic links so that they stay inside the directory.

--history lists the operations on one file or directory of a real program, and what crashes lost of them.`,
		Example: a.Examples(
			"files seedbed.yaml --seed 7", "list all disks at the end of the run",
			"files 7.trace --node n1 --at 12.5s --durable", "what n1 had synced by then",
			"files 7.trace --node n1 --step 1893 --out n1", "copy its disk into the new directory n1",
			"files 7.trace --node n1 --history data/index", "the writes, syncs, renames and losses of a file"),
	}
	q := newStateQuery(a, c, "files")
	node := flags.New(c, "node", "NODE", "the disk of this node only", flags.NodeName)
	durable := flags.NewBool(c, "durable", "only what is certain to survive a crash")
	history := flags.New(c, "history", "PATH", "list the operations on this file or directory", flags.Path)
	q.asJSON = flags.NewJSON(c, "print JSON: one object, or with --history one per line")
	c.RunE = func(c *cobra.Command, args []string) error {
		if err := flags.Exclude(c, history.Name, durable.Name, "a history has all operations"); err != nil {
			return err
		}
		if err := q.open(c, args); err != nil {
			return err
		}
		servers, err := q.NodeNames()
		if err != nil {
			return err
		}
		servers = servers[:q.Plan.Nodes]
		if node.Given {
			if err := checkNodeName("server", node.Value, servers); err != nil {
				return err
			}
			servers = []string{node.Value}
		}
		if history.Given {
			return q.printHistory(servers, history.Value)
		}
		j := disksJSON{Scenario: q.Plan.Scenario, Seed: q.Plan.Seed, Durable: durable.Value, Extracted: q.out.Value}
		if j.Disks, j.Moment, err = q.Disks(q.limit(), durable.Value); err != nil {
			return err
		}
		j.Disks = slices.DeleteFunc(j.Disks, func(d replay.Disk) bool { return !slices.Contains(servers, d.Node) })
		if q.out.Given {
			if j.Warnings, err = extractDisks(j.Disks, q.out.Value, !node.Given); err != nil {
				return fmt.Errorf("--%s: %w", q.out.Name, err)
			}
		}
		return q.printDisks(&j)
	}
	return c
}

// stateQuery is one invocation of files or objects, with the flags that they share.
type stateQuery struct {
	app.Input // set by open
	which     *app.Choice
	step      *flags.Option[uint64]
	at        *flags.Option[clock.Time]
	out       *flags.Option[string]
	asJSON    *flags.Option[bool]
}

func newStateQuery(a *app.App, c *cobra.Command, contents string) *stateQuery {
	return &stateQuery{
		which: a.NewChoice(c),
		step:  flags.New(c, "step", "K", "after this step and its handler's other effects", flags.Ordinal("step")),
		at:    flags.New(c, "at", "T", "at this virtual time, such as 12.5s", flags.InclusiveTime),
		out:   flags.New(c, "out", "DIR", "copy the "+contents+" into this directory, which must not exist", flags.Path).Alias(c, "extract"),
	}
}

// open checks the flags before it spends time on the run.
func (q *stateQuery) open(c *cobra.Command, args []string) error {
	err := cmp.Or(flags.Exclude(c, "step", "at", "each names a moment"), flags.Exclude(c, "history", q.out.Name, "a history has no contents"))
	if err != nil {
		return err
	}
	if err := replay.CheckTarget(q.out.Value); q.out.Given && err != nil {
		return fmt.Errorf("--%s: %w", q.out.Name, err)
	}
	q.Input, err = q.which.Open(args, app.PreferTrace)
	return err
}

func (q *stateQuery) limit() replay.Limit {
	return replay.Limit{Step: q.step.Value, At: q.at.Pointer()}
}

type disksJSON struct {
	Scenario string `json:"scenario"`
	Seed     uint64 `json:"seed,string"`
	replay.Moment
	Durable   bool          `json:"durable"`
	Disks     []replay.Disk `json:"disks"`
	Extracted string        `json:"extracted,omitempty"` // the directory
	Warnings  []string      `json:"warnings,omitempty"`
}

// extractDisks copies the disks into dir; with byNode, each into a subdirectory.
func extractDisks(disks []replay.Disk, dir string, byNode bool) (warnings []string, err error) {
	var files []replay.File
	for _, disk := range disks {
		if byNode {
			files = append(files, disk.Below(disk.Node)...)
		} else {
			files = disk.Files
		}
	}
	return replay.Extract(files, dir)
}

func (q *stateQuery) printDisks(j *disksJSON) error {
	if q.asJSON.Value {
		return q.PrintJSON(j)
	}
	state := "as the programs see them"
	if j.Durable {
		state = "durable data only"
	}
	fmt.Fprintf(q.Stdout, "%s seed=%d  files after step %d at %s, %s\n", j.Scenario, j.Seed, j.Step, j.At, state)
	t := cmdline.Table{Right: 1}
	for _, disk := range j.Disks {
		if len(disk.Files) == 0 {
			t.Add(disk.Node, "", "(no files)")
		}
		for _, f := range disk.Files {
			switch name := fileop.Quote(f.Path); f.Type {
			case replay.Regular:
				t.Add(disk.Node, strconv.FormatInt(f.Size, 10), name)
			case replay.Directory:
				t.Add(disk.Node, "", fileop.Quote(f.Path+"/"))
			case replay.Symlink:
				t.Add(disk.Node, "", name+" -> "+fileop.Quote(f.Target))
			default:
				t.Add(disk.Node, "", name+" (special)")
			}
		}
	}
	return q.printListing(&t, j.Extracted, j.Warnings)
}

// printListing prints a table, with the directory into which its entries were extracted, if any.
func (q *stateQuery) printListing(t *cmdline.Table, extracted string, warnings []string) error {
	for _, warning := range warnings {
		q.Warnf("%s", warning)
	}
	err := t.Write(q.Stdout)
	if extracted != "" {
		fmt.Fprintf(q.Stdout, "extracted into %s\n", extracted)
	}
	return err
}

func (q *stateQuery) printHistory(servers []string, path string) error {
	var log []runlog.Entry
	if err := q.Events(func(e runlog.Entry) {
		inTime := (!q.step.Given || e.Step <= q.step.Value) && (!q.at.Given || e.At <= q.at.Value)
		if inTime && (e.Kind == runlog.Disk || e.Kind == runlog.Crash) && slices.Contains(servers, e.Node) {
			log = append(log, e)
		}
	}); err != nil {
		return err
	}
	var history []runlog.Entry
	for _, node := range servers {
		history = append(history, runlog.FileHistory(log, node, path)...)
	}
	if len(history) == 0 {
		return fmt.Errorf("--history: no program changed or synced %s; give a path from the root, as the files command lists it", logline.Clean(path))
	}
	p := newLogPrinter(q.Stdout, servers, q.asJSON.Value)
	defer p.flush()
	for _, e := range history {
		p.print(e)
	}
	return nil
}
