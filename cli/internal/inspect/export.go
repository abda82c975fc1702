package inspect

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/cli/internal/app"
	"github.com/seedbed-sim/seedbed/cli/internal/flags"
	"github.com/seedbed-sim/seedbed/export"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

func exportCommand(a *app.App) *cobra.Command {
	var formats cmdline.Table
	for _, f := range export.Formats {
		formats.Add("  "+f.Name, f.Doc)
	}
	c := &cobra.Command{
		Use:   "export RUN --format FORMAT [--out FILE] [--from-step K] [--step K]",
		Short: "Convert a run for other tools.",
		Long: a.Fill(`Convert a run's trace, or a range of its steps, to a format that other tools read:

` + formats.String() + `
A ShiViz log begins with the regular expression that parses it, which ShiViz picks up from an uploaded file. A history
needs the values of operations, which a trace does not store, so the trace's plan is rerun and must produce the same run
in this build. The history of a range of steps may lack the writes that its reads observed.`),
		Example: a.Examples(
			"run {scenario} --seed 7 --trace 7.trace", "record a trace",
			"export 7.trace --format perfetto --out 7.json", "open it at ui.perfetto.dev",
			"export 7.trace --format jepsen --out 7.edn", "the history of its clients",
			"export 7.trace --format mermaid --from-step 40 --step 90", "a sequence diagram of some steps"),
	}
	openWindow := newWindow(a, c, "export")
	format := flags.New(c, "format", "FORMAT", "the output format", flags.Named("format", export.Formats, formatName))
	c.RunE = func(_ *cobra.Command, args []string) error {
		if !format.Given {
			return fmt.Errorf("export needs --format; choose one of %s", collect.Join(export.Formats, ", ", formatName))
		}
		w, err := openWindow(args)
		if err != nil {
			return err
		}
		run := export.Run{Trace: w.trace.Reader, First: w.first, Last: w.last}
		if format.Value.History {
			if run.History, err = history(a, w.trace.Header()); err != nil {
				return fmt.Errorf("%s: %w", w.Run, err)
			}
		}
		if err := format.Value.Write(a.Stdout, run); err != nil {
			return fmt.Errorf("%s: %w", w.Run, err)
		}
		return nil
	}
	return a.WithOut(c)
}

// history is that of a recorded run, with the values of its operations.
func history(a *app.App, h trace.Header) ([]*sim.Op, error) {
	s, err := a.Registry.Find(h.Scenario)
	if err != nil {
		return nil, err
	}
	history, err := s.History(h, harness.Options{Watchdog: harness.ExitWatchdog(a.Stderr)})
	if err == nil && len(history) == 0 {
		err = errors.New("the run has no client operations, and so no history")
	}
	return history, err
}

func formatName(f *export.Format) string { return f.Name }
