package inspect

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/cli/internal/app"
	"github.com/seedbed-sim/seedbed/cli/internal/flags"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
	"github.com/seedbed-sim/seedbed/internal/inspect/replay"
)

func stateCommand(a *app.App) *cobra.Command {
	some := "SCENARIO" // that has views
	for _, s := range a.Registry.All() {
		if s.Views != nil {
			some = s.Name
		}
	}
	c := &cobra.Command{
		Use:   "state RUN [--step K] [--view NAME] [--lsn N] [--out FILE] [--json]",
		Short: "Show state derived from a log, as of any record.",
		Long: `Show a materialized view, such as a balance, a table or an index, as of any record of the log that it is derived from,
even a record at which no node was observed. Without --view, list the views and the lengths of their logs.

The run is repeated to recover the log, whose records are then applied up to the requested one. A trace that this build
cannot reproduce step by step is rejected.`,
		Example: a.Examples(
			"run "+some+" --seed 7 --trace 7.trace", "record a trace",
			"state 7.trace", "list its views",
			"state 7.trace --view NAME --lsn 57", "show a view as of record 57, with that record's changes",
			"state 7.trace --view NAME", "as of the last record",
			"state "+some+" --seed 7", "use a seed instead of a trace"),
	}
	which := a.NewChoice(c)
	step := flags.New(c, "step", "K", "use the logs as they are after this step (default: the end of the run)", flags.Ordinal("step"))
	view := flags.New(c, "view", "NAME", "show this view; the /partition suffix is optional if there is only one", viewName)
	lsn := flags.New(c, "lsn", "N", "show the view as of this record, counted from 1 (default: the last)", flags.Ordinal("record"))
	asJSON := flags.NewJSON(c, "print JSON: an object, or a list of the views")
	c.RunE = func(_ *cobra.Command, args []string) error {
		if lsn.Given && !view.Given {
			return errors.New("--lsn applies to one view; name it with --view")
		}
		in, err := which.Open(args, app.PreferTrace)
		if err != nil {
			return err
		}
		title := fmt.Sprintf("%s seed=%d", in.Plan.Scenario, in.Plan.Seed)
		views, err := in.Views(replay.Limit{Step: step.Value})
		if err != nil {
			return err
		}
		if !view.Given {
			return listViews(a, title, views, asJSON.Value)
		}
		v, err := harness.FindView(views, view.Value)
		if err != nil {
			return fmt.Errorf("--view: %w", err)
		}
		last := uint64(len(v.Log))
		n := cmp.Or(lsn.Value, last)
		if n > last {
			return fmt.Errorf("--lsn %d is beyond the end: the log of %s has %d records", n, v.Name, last)
		}
		return showState(a, title, v, n, asJSON.Value)
	}
	return a.WithOut(c)
}

type viewJSON struct {
	View string `json:"view"`
	Doc  string `json:"doc"`
	Last int    `json:"last"` // record
}

func listViews(a *app.App, title string, views []harness.View, asJSON bool) error {
	if asJSON {
		return a.PrintJSON(collect.Map(views, func(v harness.View) viewJSON { return viewJSON{v.Name, v.Doc, len(v.Log)} }))
	}
	fmt.Fprintln(a.Stdout, title)
	t := cmdline.Table{Right: 1}
	for _, v := range views {
		t.Add(v.Name, strconv.Itoa(len(v.Log)), "records", v.Doc)
	}
	return t.Write(a.Stdout)
}

// stateJSON is a view as of a record.
type stateJSON struct {
	viewJSON
	LSN     uint64           `json:"lsn"`
	Record  string           `json:"record"`
	Changes []harness.Change `json:"changes"` // by that record; an empty value is none
	State   []harness.Pair   `json:"state"`
}

func showState(a *app.App, title string, v *harness.View, n uint64, asJSON bool) error {
	record, changes, state := "", []harness.Change(nil), []harness.Pair(nil)
	if n > 0 {
		record, changes, state = v.Log[n-1], v.Changes(n), v.At(n)
	}
	if asJSON {
		return a.PrintJSON(stateJSON{
			viewJSON{v.Name, v.Doc, len(v.Log)}, n, record, append([]harness.Change{}, changes...), append([]harness.Pair{}, state...),
		})
	}
	fmt.Fprintf(a.Stdout, "%s  %s at %d of %d: %s\n", title, v.Name, n, len(v.Log), v.Doc)
	if n == 0 {
		return nil
	}
	what := "it changes"
	if len(changes) == 0 {
		what += " nothing"
	}
	fmt.Fprintf(a.Stdout, "record %d is %s; %s\n", n, record, what)
	t := cmdline.Table{}
	for _, c := range changes {
		t.Add("  "+c.Key, cmp.Or(c.Old, "nothing")+" → "+cmp.Or(c.New, "nothing"))
	}
	if err := t.Write(a.Stdout); err != nil {
		return err
	}
	if len(state) == 0 {
		fmt.Fprintln(a.Stdout, "the view is then empty")
		return nil
	}
	fmt.Fprintln(a.Stdout, "the view then contains")
	t = cmdline.Table{}
	for _, p := range state {
		t.Add("  "+p.Key, p.Value)
	}
	return t.Write(a.Stdout)
}

func viewName(text string) (string, error) {
	if text == "" {
		return "", errors.New("the name is empty; omit the flag to list the views")
	}
	return text, nil
}
