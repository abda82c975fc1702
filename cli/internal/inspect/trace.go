package inspect

import (
	"cmp"
	"fmt"
	"iter"
	"math"
	"slices"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/cli/internal/app"
	"github.com/seedbed-sim/seedbed/cli/internal/flags"
	"github.com/seedbed-sim/seedbed/export"
	"github.com/seedbed-sim/seedbed/internal/inspect/replay"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

func traceCommand(a *app.App) *cobra.Command {
	c := &cobra.Command{
		Use:   "trace RUN [--from-step K] [--step K] [--node NODE] [--messages] [--out FILE] [--json]",
		Short: "Print the steps of a run.",
		Long: `Print a run's trace: a header, then one line per step with its number, time, node, kind, payload and the change in the node's
state. Printing a range of steps reads only that part of the file.

For real programs, --messages prints requests, responses and connection events instead, one per line, in the order in
which they were sent. HTTP/1, HTTP/2, gRPC, RESP and Kafka are decoded, and other protocols are shown by size. With --node it
prints what that node sent or was sent, and with --json one object per message, without a header.`,
		Example: a.Examples(
			"run {scenario} --seed 7 --trace 7.trace", "record a trace",
			"trace 7.trace", "print all steps",
			"trace 7.trace --from-step 1800 --step 1893", "print a range",
			"trace 7.trace --node n1", "print the steps of n1"),
	}
	openWindow := newWindow(a, c, "print")
	node := flags.New(c, "node", "NODE", "print the steps of this node only: n1, c1, or - for the simulator", flags.NodeName)
	messages := flags.NewBool(c, "messages", "print the messages of real programs, not the steps")
	asJSON := flags.NewJSON(c, "print JSON: one line for the header, then one per step")
	c.RunE = func(_ *cobra.Command, args []string) error {
		w, err := openWindow(args)
		if err != nil {
			return err
		}
		steps := w.trace.Window(w.first, w.last)
		var only *sim.NodeID
		if node.Given {
			id, err := findNode(w.Run, node.Value)
			if err != nil {
				return err
			}
			steps, only = ofNode(steps, id), &id
		}
		switch {
		case messages.Value:
			err = listMessages(a, w.trace.Reader, w.first, w.last, only, asJSON.Value)
		case asJSON.Value:
			err = export.JSONLines(a.Stdout, w.trace.Header(), steps)
		default:
			err = showTrace(a, w.trace.Header(), steps)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", w.Run, err)
		}
		return nil
	}
	return a.WithOut(c)
}

func showTrace(a *app.App, h trace.Header, steps iter.Seq2[trace.Step, error]) error {
	fmt.Fprintf(a.Stdout, "%s seed=%d  %s; %d steps, %s virtual, hash %016x, deep hash %016x\n",
		h.Scenario, h.Seed, h.Verdict, h.Steps, h.Virtual, h.Hash, h.DeepHash)
	fmt.Fprintf(a.Stdout, "recorded by %s\n", replay.FormatBuild(h.Build))
	return trace.Print(a.Stdout, h, steps)
}

// stepWindow is a range of steps in the trace of a run.
type stepWindow struct {
	app.Input
	trace       *replay.Trace
	first, last uint64 // last may be beyond the end
}

// newWindow adds the flags that choose a run and a range of its steps, and returns the function that opens them.
func newWindow(a *app.App, c *cobra.Command, do string) func(args []string) (stepWindow, error) {
	which := a.NewChoice(c)
	from := flags.New(c, "from-step", "K", "the first step to "+do, flags.Ordinal("step"))
	to := flags.New(c, "step", "K", "the last step to "+do, flags.Ordinal("step")).Alias(c, "to-step")
	return func(args []string) (w stepWindow, err error) {
		w = stepWindow{first: cmp.Or(from.Value, 1), last: cmp.Or(to.Value, math.MaxUint64)}
		if w.first > w.last {
			return w, fmt.Errorf("--from-step %d is after --%s %d; swap them", w.first, to.Name, w.last)
		}
		if w.Input, err = which.Open(args, app.PreferTrace); err != nil {
			return w, err
		}
		if w.trace, err = w.Trace(); err != nil {
			return w, err
		}
		if steps := w.trace.Header().Steps; from.Given && w.first > steps {
			return w, fmt.Errorf("--from-step %d is beyond the end: %s has %d steps", w.first, w.Run, steps)
		}
		return w, nil
	}
}

// findNode is the node of a name; the error lists the names there are.
func findNode(run *replay.Run, name string) (sim.NodeID, error) {
	names, err := run.NodeNames()
	if err != nil {
		return 0, fmt.Errorf("--node: %w", err)
	}
	names = slices.Insert(names, 0, "-") // sim.Nobody
	id := slices.Index(names, name)
	if id < 0 {
		return 0, fmt.Errorf("--node: the trace has no node %q; choose one of %s", name, app.ListSome(names))
	}
	return sim.NodeID(id), nil
}

func ofNode(steps iter.Seq2[trace.Step, error], id sim.NodeID) iter.Seq2[trace.Step, error] {
	return func(yield func(trace.Step, error) bool) {
		for s, err := range steps {
			if (err != nil || s.Node == id) && !yield(s, err) {
				return
			}
		}
	}
}
