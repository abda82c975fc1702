package cli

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

	"github.com/seedbed-sim/seedbed/internal/inspect/logline"
	"github.com/seedbed-sim/seedbed/internal/inspect/runlog"
)

func (a *app) logsCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "logs RUN [--node NODES] [--from T] [--to T] [--step K] [--grep REGEXP] [--level L] [--out FILE] [--json]",
		Short: "Print the merged output of a run's programs.",
		Long: `Run one seed or plan, or read a trace, and print what the programs wrote, in order, with step, virtual time and node.
Lines that begin with *** are the simulator's: faults, crashes and the data that they lost, disk errors, and the starts
and exits of programs. --grep and --level leave those in place, as context; --only-output removes them.

Levels are recognized in the formats of slog, zap, zerolog, logrus, hclog, glog and klog, in brackets such as [ERR], and
in panics. Colors are removed, and other control characters are escaped. A trace holds at most 128 lines per step and
1024 bytes per line; a seed or a plan gives the complete output. The exit code does not depend on the run's verdict.`,
		Example: a.examples(
			"logs seedbed.yaml --seed 7", "",
			"logs findings/some-finding.json --level warn", "warnings and errors only",
			"logs 7.trace --node n1,n2 --from 12s --to 14.5s", "two nodes, for a time",
			"logs 7.trace --grep 'snapshot|compact' --files", "matching lines and file operations"),
	}
	which := a.newChoice(c)
	nodes := newOption(c, "node", "NODES", "print these nodes only, separated by commas", nodeList)
	from := newOption(c, "from", "T", "begin at this virtual time, such as 12.5s", virtualTime)
	to := newOption(c, "to", "T", "end at this virtual time", inclusiveTime)
	step := newOption(c, "step", "K", "end after this step", ordinal("step"))
	pattern := newOption(c, "grep", "REGEXP", "print only output that matches", expression)
	level := newOption(c, "level", "L", "print only output of this level or above: debug, info, warn, error, fatal", logline.ParseLevel)
	files := newFlag(c, "files", "also print each file operation")
	onlyOutput := newFlag(c, "only-output", "omit the simulator's lines")
	asJSON := newSwitch(c, "print JSON: one object per line")
	c.RunE = func(c *cobra.Command, args []string) error {
		filter := runlog.Filter{Nodes: nodes.value, From: from.value, Files: files.value, Pattern: pattern.value, Level: level.value}
		filter.To = to.pointer()
		if to.given && from.value > to.value {
			return fmt.Errorf("--from %s is after --to %s; swap them", from.text, to.text)
		}
		if err := exclude(c, files.name, onlyOutput.name, "file operations are not output"); err != nil {
			return err
		}
		in, err := which.open(args, preferTrace)
		if err != nil {
			return err
		}
		return printLog(in, filter.Nodes, asJSON.value, func(e runlog.Entry) bool {
			return filter.Accepts(e) && (e.Kind == runlog.Output || !onlyOutput.value) && (!step.given || e.Step <= step.value)
		})
	}
	return a.withOut(c)
}

// printLog prints the entries that selects accepts, unless the run lacks one of the nodes.
func printLog(in input, nodes []string, asJSON bool, selects func(runlog.Entry) bool) error {
	names, err := in.NodeNames()
	if err != nil {
		return err
	}
	// A workload runs on a machine that the plan does not list, so only the run can tell that a name is wrong. The output waits for that.
	out, held := in.stdout, new(bytes.Buffer)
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
		_, err = held.WriteTo(in.stdout)
	}
	return err
}

func nodeList(text string) (names []string, err error) {
	for name := range strings.SplitSeq(text, ",") {
		if name, err = nodeName(strings.TrimSpace(name)); err != nil {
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
		return fmt.Errorf("--node: the run has no %s %q; choose one of %s", noun, name, listSome(names))
	}
	return nil
}
