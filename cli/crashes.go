package cli

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/cli/internal/app"
	"github.com/seedbed-sim/seedbed/cli/internal/flags"
	"github.com/seedbed-sim/seedbed/internal/search/exhaust"
)

func crashesCommand(a *app.App) *cobra.Command {
	c := &cobra.Command{
		Use:   "crashes SCENARIO|RUN [--ops N] [--crashes N] [--parts N] [--first] [--json]",
		Short: "Boot a storage program or model on every crash state of one run.",
		Long: `Run a short workload without faults, by default that of seed 1, and list its crash points: before each write, completed
sync, message and fact of a server. At each point, list the disk states that a power failure can leave. Boot the server on
each distinct state and check the scenario's properties; then do the same for a second crash during that recovery.

Unsynced data consists of parts: sectors, file sizes and directory operations. Up to --parts of them, every subset is
lost. With more, a crash keeps each prefix, all parts but one, or only one. With --parts 0 it keeps all or none.

Each distinct failure is saved as a plan, for run, explain and files.

` + exhaustiveExitCodes,
		Example: a.Examples(
			"crashes seedbed.yaml", "20 operations, and up to two crashes",
			"crashes seedbed.yaml --crashes 1 --first", "a quick check",
			"crashes seedbed.yaml --start 1s", "skip the first boot",
			"crashes {scenario} --ops 5 --parts 12 --recovery-parts 12", "fewer operations, more disk states"),
	}
	e := newExhaustive(a, c, "state", 20, "begin the workload and the crashes at this virtual time (default: when faults may begin)")
	crashes := newCount(c, "crashes", "crash up to N times, each during the recovery from the last", 2, 1, 5)
	parts := newCount(c, "parts", "lose every subset of up to N unsynced parts", 8, 0, exhaust.MaxParts)
	recoveryParts := newCount(c, "recovery-parts", "as --parts, for crashes during recovery", 0, 0, exhaust.MaxParts)
	recovery := newTimeSpan(c, "recovery", "count this much virtual time after a reboot as recovery", time.Second)
	first := flags.NewBool(c, "first", "stop at the first failure")
	c.RunE = func(_ *cobra.Command, args []string) error {
		if err := e.choosePlan(args); err != nil {
			return err
		}
		b := exhaust.CrashBounds{
			Start: e.Scenario.Space.Calm, Crashes: crashes.Value, Recovery: recovery.Value,
			Parts: parts.Value, RecoveryParts: recoveryParts.Value,
		}
		if e.start.Given {
			b.Start = e.start.Value
		}
		if e.File == "" {
			e.Plan = exhaust.CrashPlan(e.Scenario, e.Plan, e.ops.Value, b.Start)
		}
		e.warnUnlessTolerated(exhaust.ToleranceOf(&e.Scenario.Space).Crashes, "crashes")
		return e.runSearch(first.Value, func(ctx context.Context, o exhaust.Options) (searchResult, error) {
			r, err := exhaust.Crashes(ctx, e.Scenario, e.Plan, b, o)
			if err != nil {
				return searchResult{}, err
			}
			return searchResult{&r.Outcome, b, r, func(w io.Writer) { printCrashLevels(w, r, b, e.Plan.Duration) }}, nil
		})
	}
	return c
}

func printCrashLevels(w io.Writer, r *exhaust.CrashReport, b exhaust.CrashBounds, end time.Duration) {
	if len(r.Levels) == 0 {
		fmt.Fprintln(w, "  the run fails before the search adds any crash")
	}
	when, parts := fmt.Sprintf("from %v to %v", b.Start, end), b.Parts
	for i, l := range r.Levels {
		fmt.Fprintf(w, "  crash %d, %s: %s, %s, %d tried\n", i+1, when, app.Plural(l.Points, "point"), app.Plural(l.States, "distinct state"), l.Tried)
		switch {
		case l.Points == 0:
		case l.Bounded == 0:
			fmt.Fprintln(w, "    every subset of the unsynced parts, at every point")
		case parts == 0:
			fmt.Fprintf(w, "    bounded at %s: all unsynced parts are kept, or none\n", app.Plural(l.Bounded, "point"))
		default:
			fmt.Fprintf(w, "    bounded at %s with more than %s: a prefix is kept, all but one, or only one\n",
				app.Plural(l.Bounded, "point"), app.Plural(parts, "unsynced part"))
		}
		when, parts = fmt.Sprintf("within %v of the reboot", b.Recovery), b.RecoveryParts
	}
}
