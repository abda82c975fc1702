package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/contract/fileop"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
	"github.com/seedbed-sim/seedbed/internal/inspect/bucketimage"
	"github.com/seedbed-sim/seedbed/internal/inspect/diskimage"
	"github.com/seedbed-sim/seedbed/internal/inspect/logline"
)

func (a *app) objectsCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "objects SCENARIO --seed N | --plan FILE | TRACE [--node NODE] [--step K | --at T] [--extract DIR | --history KEY] [--json]",
		Short: "List or extract the buckets of an object store at any step.",
		Long: `Replay a run up to a step or a time, and list the objects in its object store; by default, at the end of the run.

--extract copies the objects into a new directory, with a subdirectory for each bucket.

--history lists the requests for BUCKET/KEY with their true results, and what faults made of them. A name that ends in a
slash selects all keys below it.`,
		Example: a.examples(
			"objects seedbed.yaml --seed 7", "list all objects at the end of the run",
			"objects 7.trace --step 1893 --extract buckets", "copy them into the new directory buckets",
			"objects 7.trace --history logs/manifest", "the requests for one key"),
		ValidArgsFunction: a.completeScenarios,
	}
	which := newChoice(c, "replay", "this file")
	node := newOption(c, "node", "NODE", "the store, if the run has several", nodeName)
	step := newOption(c, "step", "K", "after this step and its handler's other effects", ordinal("step"))
	at := newOption(c, "at", "T", "at this virtual time, such as 12.5s", inclusiveTime)
	extract := newOption(c, "extract", "DIR", "copy the objects into this directory, which must not exist", path)
	history := newOption(c, "history", "KEY", "list the requests for this bucket/key", path)
	asJSON := newSwitch(c, "print JSON: an object, or with --history a list")
	c.RunE = func(c *cobra.Command, args []string) error {
		if err := cmp.Or(
			exclude(c, step.name, at.name, "each names a moment"),
			exclude(c, history.name, extract.name, "a history has no contents"),
		); err != nil {
			return err
		}
		if err := diskimage.CheckTarget(extract.value); extract.given && err != nil {
			return fmt.Errorf("--extract: %w", err)
		}
		source, err := a.openSource(which, args)
		if err != nil {
			return err
		}
		defer source.close()
		q := objectQuery{diskQuery{runSource: source, step: step.value, asJSON: asJSON.value}, node.value, extract.value, history.value}
		if at.given {
			q.at = &at.value
		}
		return q.showStore()
	}
	return c
}

// objectQuery is one invocation of the objects command. An empty string is a flag that was not given.
type objectQuery struct {
	diskQuery
	node, extract, history string
}

type objectsJSON struct {
	Scenario  string               `json:"scenario"`
	Seed      uint64               `json:"seed,string"`
	Step      uint64               `json:"step"`
	At        clock.Time           `json:"at_ns"` // of that step
	Node      string               `json:"node"`
	Objects   []bucketimage.Object `json:"objects"`
	Extracted string               `json:"extracted,omitempty"` // the directory
	Warnings  []string             `json:"warnings,omitempty"`
}

func (q *objectQuery) showStore() error {
	var images []bucketimage.Image
	step, at, err := q.replayToMoment(func(o harness.Options) (result harness.Result) {
		result, images = bucketimage.Replay(q.scenario, q.plan, o)
		return result
	})
	if err != nil {
		return err
	}
	names := collect.Map(images, func(i bucketimage.Image) string { return i.Node })
	switch {
	case len(names) == 0:
		return fmt.Errorf("%s has no object store at step %d; a spec adds one with services: {s3: {}}", q.scenario.Name, step)
	case len(names) > 1 && q.node == "":
		return fmt.Errorf("the run has several object stores; choose one of %s with --node", listSome(names))
	}
	node := cmp.Or(q.node, names[0])
	if err := checkNodeName("object store", node, names); err != nil {
		return err
	}
	image := &images[slices.Index(names, node)]
	if q.history != "" {
		return q.printRequests(image.History(q.history))
	}
	j := objectsJSON{Scenario: q.scenario.Name, Seed: q.plan.Seed, Step: step, At: at, Node: node, Objects: image.Objects, Extracted: q.extract}
	if q.extract != "" {
		if j.Warnings, err = image.Extract(q.extract); err != nil {
			return fmt.Errorf("--extract: %w", err)
		}
	}
	return q.printObjects(&j)
}

func (q *objectQuery) printObjects(j *objectsJSON) error {
	if q.asJSON {
		return q.printJSON(j)
	}
	fmt.Fprintf(q.stdout, "%s seed=%d  objects in %s after step %d at %s: %d\n", j.Scenario, j.Seed, j.Node, j.Step, j.At, len(j.Objects))
	t := cmdline.Table{Right: 1}
	for _, o := range j.Objects {
		t.Add(o.ETag, strconv.Itoa(o.Size), fileop.Quote(o.Path))
	}
	return q.printListing(&t, j.Extracted, j.Warnings)
}

func (q *objectQuery) printRequests(requests []bucketimage.Request) error {
	if len(requests) == 0 {
		return fmt.Errorf("--history: there was no request for %q; give bucket/key, or a prefix that ends in a slash", q.history)
	}
	if q.asJSON {
		return q.printJSON(requests)
	}
	for _, r := range requests {
		fmt.Fprintf(q.stdout, "%8s %7d  %s\n", r.At, r.Step, logline.Clean(r.Text))
	}
	return nil
}
