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
	"github.com/seedbed-sim/seedbed/internal/search/searchfault"
)

func exploreCommand(a *app.App) *cobra.Command {
	c := &cobra.Command{
		Use:   "explore SCENARIO|RUN [--ops N] [--depth N] [--reorderings N] [--crashes N] [--json]",
		Short: "Run a model under every schedule within small bounds.",
		Long: `Search the schedules of a model exhaustively. A schedule is a sequence of up to --depth moves, each of which delivers
a message or lets time pass until the next timer. By default messages arrive at once, in the order of sending. A schedule
deviates from that by reordering, dropping or duplicating a message, or by crashing a server, even within a handler. A
reordered message may arrive, and a crashed server may reboot, before any later move. After the last move the run continues
without faults, and all properties are checked.

The seed, by default 1, fixes the rest: the configuration, the operations and the nodes' random draws, timeouts included.
Schedules with fewer deviations are tried first. A failure is saved as a plan, for run and explain.

` + exhaustiveExitCodes,
		Example: a.Examples(
			"explore {scenario}", "one reordering and one crash in 16 moves",
			"explore {scenario} --crashes 0 --reorderings 3", "",
			"explore {scenario} --depth 30 --drops 1 --for 10m", "report how far the search gets"),
	}
	const most = 100 // deviations of one kind; no search with nearly as many ends
	e := newExhaustive(a, c, "schedule", 2, "begin the moves and operations at this virtual time (default: 1s, or 0s without operations)")
	depth := newCount(c, "depth", "schedule N moves", 16, 1, searchfault.MaxDepth)
	window := newTimeSpan(c, "window", "end a schedule after this much virtual time", 2*time.Second)
	reorderings := newCount(c, "reorderings", "let up to N messages be late", 1, 0, most)
	crashes := flags.New(c, "crashes", "N", "crash servers up to N times (default 1, or 0 if sweeps inject no crashes)", flags.Number(0, most))
	drops := newCount(c, "drops", "lose up to N messages", 0, 0, most)
	duplicates := newCount(c, "duplicates", "deliver up to N messages twice", 0, 0, most)
	unreduced := flags.NewBool(c, "no-reduction", "also run schedules that only reorder independent moves")
	all := flags.NewBool(c, "all", "continue after the first failure")
	c.RunE = func(_ *cobra.Command, args []string) error {
		if err := e.choosePlan(args); err != nil {
			return err
		}
		tolerance := exhaust.ToleranceOf(&e.Scenario.Space)
		if !crashes.Given && tolerance.Crashes {
			crashes.Value = 1
		}
		e.warnUnlessTolerated(crashes.Value == 0 || tolerance.Crashes, "crashes")
		e.warnUnlessTolerated(drops.Value == 0 || tolerance.Drops, "message loss")
		e.warnUnlessTolerated(duplicates.Value == 0 || tolerance.Duplicates, "duplicates")
		b := exhaust.ScheduleBounds{Depth: depth.Value, Start: e.chooseFirstMove(), Window: window.Value, Unreduced: unreduced.Value}
		b.Reorderings, b.Crashes = int32(reorderings.Value), int32(crashes.Value)
		b.Drops, b.Duplicates = int32(drops.Value), int32(duplicates.Value)
		if e.File == "" {
			e.Plan = exhaust.SchedulePlan(e.Scenario, e.Plan, e.ops.Value, b.Start)
		}
		return e.runSearch(!all.Value, func(ctx context.Context, o exhaust.Options) (searchResult, error) {
			r, err := exhaust.Schedules(ctx, e.Scenario, e.Plan, b, o)
			if err != nil {
				return searchResult{}, err
			}
			return searchResult{&r.Outcome, b, r, func(w io.Writer) { printScheduleCounts(w, r, b) }}, nil
		})
	}
	return c
}

// chooseFirstMove gives a cluster time to form before its operations, which would otherwise spend the moves on retries.
func (e *exhaustive) chooseFirstMove() time.Duration {
	switch calm := e.Scenario.Space.Calm; {
	case e.start.Given:
		return e.start.Value
	case len(e.Plan.Ops) == 0 || e.ops.Value == 0:
		return calm
	case e.File != "":
		return max(calm, e.Plan.Ops[0].At)
	default:
		return max(calm, time.Second)
	}
}

func printScheduleCounts(w io.Writer, r *exhaust.ScheduleReport, b exhaust.ScheduleBounds) {
	fmt.Fprintf(w, "  bounds: %s from %v to at most %v; reorderings %d, crashes %d, drops %d, duplicates %d\n",
		app.Plural(b.Depth, "move"), b.Start, b.Start+b.Window, b.Reorderings, b.Crashes, b.Drops, b.Duplicates)
	fmt.Fprintln(w, "  fixed by the seed: the configuration, and the nodes' timeouts and other random draws")
	if !r.Delays {
		fmt.Fprintln(w, "  no timer overtakes a message, because the scenario's sweeps inject no delays")
	}
	fmt.Fprintf(w, "  %s, %d of them pruned as equivalent; %s\n", app.Plural(r.Tried, "schedule"), r.Pruned, app.Plural(r.States, "distinct state"))
	if !r.Complete && r.Deviations > 0 {
		fmt.Fprintf(w, "  these cover every schedule with at most %s in total\n", app.Plural(r.Deviations, "deviation"))
	}
}
