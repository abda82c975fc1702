package inspect

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/cli/internal/app"
	"github.com/seedbed-sim/seedbed/cli/internal/flags"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/contract/fileop"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
	"github.com/seedbed-sim/seedbed/internal/inspect/logline"
	"github.com/seedbed-sim/seedbed/internal/inspect/replay"
)

func objectsCommand(a *app.App) *cobra.Command {
	c := &cobra.Command{
		Use:   "objects RUN [--node NODE] [--step K | --at T] [--out DIR | --history KEY] [--json]",
		Short: "List or extract the buckets of an object store at any step.",
		Long: `Replay a run up to a step or a time, and list the objects in its object store; by default, at the end of the run.

--out copies the objects into a new directory, with a subdirectory for each bucket.

--history lists the requests for BUCKET/KEY with their true results, and what faults made of them. A name that ends in a
slash selects all keys below it.`,
		Example: a.Examples(
			"objects seedbed.yaml --seed 7", "list all objects at the end of the run",
			"objects 7.trace --step 1893 --out buckets", "copy them into the new directory buckets",
			"objects 7.trace --history logs/manifest", "the requests for one key"),
	}
	q := newStateQuery(a, c, "objects")
	node := flags.New(c, "node", "NODE", "the store, if the run has several", flags.NodeName)
	history := flags.New(c, "history", "KEY", "list the requests for this bucket/key", flags.Path)
	q.asJSON = flags.NewJSON(c, "print JSON: an object, or with --history a list")
	c.RunE = func(c *cobra.Command, args []string) error {
		if err := q.open(c, args); err != nil {
			return err
		}
		return q.showStore(node.Value, history.Value)
	}
	return c
}

type objectsJSON struct {
	Scenario string `json:"scenario"`
	Seed     uint64 `json:"seed,string"`
	replay.Moment
	Node      string          `json:"node"`
	Objects   []replay.Object `json:"objects"`
	Extracted string          `json:"extracted,omitempty"` // the directory
	Warnings  []string        `json:"warnings,omitempty"`
}

// showStore takes an empty string for a flag that was not given.
func (q *stateQuery) showStore(node, history string) error {
	stores, last, err := q.Stores(q.limit())
	if err != nil {
		return err
	}
	names := collect.Map(stores, func(s replay.Store) string { return s.Node })
	switch {
	case len(names) == 0:
		return fmt.Errorf("%s has no object store at step %d; a spec adds one with services: {s3: {}}", q.Scenario.Name, last.Step)
	case len(names) > 1 && node == "":
		return fmt.Errorf("the run has several object stores; choose one of %s with --node", app.ListSome(names))
	}
	node = cmp.Or(node, names[0])
	if err := checkNodeName("object store", node, names); err != nil {
		return err
	}
	store := &stores[slices.Index(names, node)]
	if history != "" {
		return q.printRequests(history, store.History(history))
	}
	j := objectsJSON{Scenario: q.Scenario.Name, Seed: q.Plan.Seed, Moment: last, Node: node, Objects: store.Objects, Extracted: q.out.Value}
	if q.out.Given {
		if j.Warnings, err = store.Extract(q.out.Value); err != nil {
			return fmt.Errorf("--%s: %w", q.out.Name, err)
		}
	}
	return q.printObjects(&j)
}

func (q *stateQuery) printObjects(j *objectsJSON) error {
	if q.asJSON.Value {
		return q.PrintJSON(j)
	}
	fmt.Fprintf(q.Stdout, "%s seed=%d  objects in %s after step %d at %s: %d\n", j.Scenario, j.Seed, j.Node, j.Step, j.At, len(j.Objects))
	t := cmdline.Table{Right: 1}
	for _, o := range j.Objects {
		t.Add(o.ETag, strconv.Itoa(o.Size), fileop.Quote(o.Path))
	}
	return q.printListing(&t, j.Extracted, j.Warnings)
}

func (q *stateQuery) printRequests(history string, requests []replay.Request) error {
	if len(requests) == 0 {
		return fmt.Errorf("--history: there was no request for %q; give bucket/key, or a prefix that ends in a slash", history)
	}
	if q.asJSON.Value {
		return q.PrintJSON(requests)
	}
	for _, r := range requests {
		fmt.Fprintf(q.Stdout, "%8s %7d  %s\n", r.At, r.Step, logline.Clean(r.Text))
	}
	return nil
}
