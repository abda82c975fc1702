package inspect

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/cli/internal/app"
	"github.com/seedbed-sim/seedbed/cli/internal/flags"
	"github.com/seedbed-sim/seedbed/internal/inspect/logline"
	"github.com/seedbed-sim/seedbed/internal/inspect/runlog"
)

func logsCommand(a *app.App) *cobra.Command {
	c := &cobra.Command{
		Use:   "logs RUN [--node NODES] [--from T] [--to T] [--step K] [--grep REGEXP] [--level L] [--out FILE] [--json]",
		Short: "Print the merged output of a run's programs.",
		Long: `Run one seed or plan, or read a trace, and print what the programs wrote, in order, with step, virtual time and node.
Lines that begin with *** are the simulator's: faults, crashes and the data that they lost, disk errors, and the starts
and exits of programs. --grep and --level leave those in place, as context; --only-output removes them.

Levels are recognized in the formats of slog, zap, zerolog, logrus, hclog, glog and klog, in brackets such as [ERR], and
in panics. Colors are removed, and other control characters are escaped. A trace holds at most 128 lines per step and
1024 bytes per line; a seed or a plan gives the complete output. The exit code does not depend on the run's verdict.`,
		Example: a.Examples(
			"logs seedbed.yaml --seed 7", "",
			"logs findings/some-finding.json --level warn", "warnings and errors only",
			"logs 7.trace --node n1,n2 --from 12s --to 14.5s", "two nodes, for a time",
			"logs 7.trace --grep 'snapshot|compact' --files", "matching lines and file operations"),
	}
	which := a.NewChoice(c)
	nodes := flags.New(c, "node", "NODES", "print these nodes only, separated by commas", nodeList)
	from := flags.New(c, "from", "T", "begin at this virtual time, such as 12.5s", flags.VirtualTime)
	to := flags.New(c, "to", "T", "end at this virtual time", flags.InclusiveTime)
	step := flags.New(c, "step", "K", "end after this step", flags.Ordinal("step"))
	pattern := flags.New(c, "grep", "REGEXP", "print only output that matches", flags.Regexp)
	level := flags.New(c, "level", "L", "print only output of this level or above: debug, info, warn, error, fatal", logline.ParseLevel)
	files := flags.NewBool(c, "files", "also print each file operation")
	onlyOutput := flags.NewBool(c, "only-output", "omit the simulator's lines")
	asJSON := flags.NewJSON(c, "print JSON: one object per line")
	c.RunE = func(c *cobra.Command, args []string) error {
		filter := runlog.Filter{Nodes: nodes.Value, From: from.Value, Files: files.Value, Pattern: pattern.Value, Level: level.Value}
		filter.To = to.Pointer()
		if to.Given && from.Value > to.Value {
			return fmt.Errorf("--from %s is after --to %s; swap them", from.Text, to.Text)
		}
		if err := flags.Exclude(c, files.Name, onlyOutput.Name, "file operations are not output"); err != nil {
			return err
		}
		in, err := which.Open(args, app.PreferTrace)
		if err != nil {
			return err
		}
		return printLog(in, filter.Nodes, asJSON.Value, func(e runlog.Entry) bool {
			return filter.Accepts(e) && (e.Kind == runlog.Output || !onlyOutput.Value) && (!step.Given || e.Step <= step.Value)
		})
	}
	return a.WithOut(c)
}

// printLog prints the entries that selects accepts, unless the run lacks one of the nodes.
func printLog(in app.Input, nodes []string, asJSON bool, selects func(runlog.Entry) bool) error {
	names, err := in.NodeNames()
	if err != nil {
		return err
	}
	// A workload runs on a machine that the plan does not list, so only the run can tell that a name is wrong. The output waits for that.
	out, held := in.Stdout, new(bytes.Buffer)
	if slices.ContainsFunc(nodes, func(name string) bool { return !slices.Contains(names, name) }) {
		out = held
	}
	p := newLogPrinter(out, names, asJSON)
	err = in.Events(func(e runlog.Entry) {
		if e.Node != "" && !slices.Contains(names, e.Node) {
			names = append(names, e.Node)
		}
		if selects(e) {
			p.print(e)
		}
	})
	p.flush()
	for _, name := range nodes {
		err = cmp.Or(err, checkNodeName("node", name, names))
	}
	if err == nil {
		_, err = held.WriteTo(in.Stdout)
	}
	return err
}

func nodeList(text string) (names []string, err error) {
	for name := range strings.SplitSeq(text, ",") {
		if name, err = flags.NodeName(strings.TrimSpace(name)); err != nil {
			return nil, err
		}
		names = append(names, name)
	}
	return names, nil
}

// logPrinter prints entries as they come. The application's sink reports write errors.
type logPrinter struct {
	out       *bufio.Writer
	encoder   *json.Encoder // nil for text
	nameWidth int
}

func newLogPrinter(w io.Writer, names []string, asJSON bool) *logPrinter {
	p := &logPrinter{out: bufio.NewWriter(w)}
	p.nameWidth = len(slices.MaxFunc(names, func(a, b string) int { return len(a) - len(b) }))
	if asJSON {
		p.encoder = json.NewEncoder(p.out)
		p.encoder.SetEscapeHTML(false)
	}
	return p
}

func (p *logPrinter) print(e runlog.Entry) {
	if p.encoder != nil {
		_ = p.encoder.Encode(e)
		return
	}
	mark := "***"
	if e.Kind == runlog.Output {
		mark = "|" // so that no output can pass for a line of the simulator
	}
	fmt.Fprintf(p.out, "%6d %8s  %-*s %s %s\n", e.Step, e.At, p.nameWidth, cmp.Or(e.Node, "-"), mark, e.Text)
}

func (p *logPrinter) flush() { _ = p.out.Flush() }

func checkNodeName(noun, name string, names []string) error {
	if !slices.Contains(names, name) {
		return fmt.Errorf("--node: the run has no %s %q; choose one of %s", noun, name, app.ListSome(names))
	}
	return nil
}
