package cli

import (
	"bytes"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/chance"
	"github.com/seedbed-sim/seedbed/internal/runlog"
	"github.com/seedbed-sim/seedbed/internal/stacks"
	"github.com/seedbed-sim/seedbed/internal/verify"
	"github.com/seedbed-sim/seedbed/report"
	"github.com/seedbed-sim/seedbed/trace"
)

func (a *app) explainCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "explain SCENARIO --seed N [--nodes N] [--against REV] | --plan FILE | TRACE [--value V] [--branches N] [--report FILE] [--json]",
		Short: "Explain the causes of a violation, or the origin of a value.",
		Long: `Run one seed or plan, or read a trace of any scenario, and explain its violation in sentences. The explanation lists the
operations that expose the violation, or the causally earlier events on the same key or entry. It adds the outages,
faults and lost messages of the nodes involved, and the information that each node lacked. A valid run has no violation
to explain.

For a seed or a plan, the explanation opens with the moment at which the run became doomed. To find it, the run is repeated
up to various steps and continued with other random draws and faults. A plot shows how many of these branches fail in the
same way, over time. The result depends on --branches, but not on --workers.

--value follows a value instead, in valid runs too: the client that submitted it, the messages that carried or lost it,
the facts that nodes emitted about it, and any duplicates. Give it as the trace prints it: a written value, a key, an ID,
or an operation such as #12.`,
		Example: a.examples(
			"explain {scenario} --seed 7", "",
			"explain --plan findings/some-finding.json", "explain a sweep's finding",
			"explain {scenario} --seed 7 --value '#12'", "follow operation 12",
			"explain 7.trace --value 4711", "follow the value 4711 through a trace"),
		ValidArgsFunction: a.completeScenarios,
	}
	which := newChoice(c, "explain", "this file")
	value := newOption(c, "value", "V", "follow this value through the run", oneWord)
	branches := newOption(c, "branches", "N", fmt.Sprintf("run this many branches; 0 for none (default %d for a real program, and up to %d for a model)",
		verify.ProgramBranches, verify.ModelBranches), number(0, 100_000))
	page := newOption(c, "report", "FILE", "write an HTML report with the plot to this file", path)
	workers := newOption(c, "workers", "N", "the number of parallel runs (default: one per core)", workerCount)
	asJSON := newSwitch(c, "print JSON: one object")
	c.RunE = func(_ *cobra.Command, args []string) error {
		if !which.seed.given && !which.plan.given && len(args) == 1 && isTrace(args[0]) {
			if branches.value > 0 || page.given {
				return errors.New("--branches and --report run the scenario, which a trace cannot; give --seed N or --plan FILE")
			}
			file, err := trace.OpenFile(args[0])
			if err != nil {
				return err
			}
			defer file.Close()
			return a.explainTrace(file.Reader, value.value, asJSON.value)
		}
		if err := exclude(c, "value", "branches", "branches explain a violation, not a value"); err != nil {
			return err
		}
		r := runner{app: a, page: page.value}
		if err := r.from(which, args); err != nil {
			return err
		}
		return r.explain(value.value, branching{branches, workers.value}, asJSON.value)
	}
	return c
}

// oneWord reads a word of a recording.
func oneWord(text string) (string, error) {
	if strings.TrimSpace(text) == "" {
		return "", errors.New("the value is empty; use a word from the trace, such as 4711 or '#12'")
	}
	return text, nil
}

// storyJSON is a story as JSON.
type storyJSON struct {
	resultJSON
	Chance   *chance.Curve     `json:"chance,omitempty"`
	Story    []report.Sentence `json:"story"`
	Suspects []stacks.Suspect  `json:"suspects,omitempty"`    // the goroutines that matter, if real programs hang
	Unusual  runlog.Unusual    `json:"unusual_logs,omitzero"` // errors and warnings that passing runs lack
}

// tracedJSON is what is told of a recording.
type tracedJSON struct {
	Scenario string            `json:"scenario,omitempty"`
	Seed     uint64            `json:"seed,string"`
	Verdict  string            `json:"verdict"`
	Story    []report.Sentence `json:"story"`
}

// tell is the story of a run, or where a value in it comes from.
func tell(t *trace.Reader, value string) ([]report.Sentence, error) {
	if value == "" {
		return report.Story(t)
	}
	story, err := report.Trail(t, value)
	if err == nil && len(story) == 0 {
		err = fmt.Errorf("no step mentions %s; spell the value as the trace command prints it", value)
	}
	return story, err
}

func (a *app) explainTrace(t *trace.Reader, value string, asJSON bool) error {
	h := t.Header()
	story, err := tell(t, value)
	switch {
	case err != nil:
		return err
	case asJSON:
		return a.printJSON(tracedJSON{h.Scenario, h.Seed, h.Verdict, story})
	}
	fmt.Fprintf(a.stdout, "%s  %s\n", seedLine(&h), h.Verdict)
	return report.WriteStory(a.stdout, story)
}

// explain runs the plan, recorded, and tells its story.
func (r *runner) explain(value string, b branching, asJSON bool) error {
	if err := writable("report", r.page, "plan", r.file); err != nil {
		return err
	}
	var file bytes.Buffer
	result, err := r.scenario.Record(r.plan, harness.Options{}, &file)
	if err != nil {
		return err
	}
	if !result.Expected {
		r.escalate(exitViolated)
	}
	t, err := trace.Open(bytes.NewReader(file.Bytes()), int64(file.Len()))
	if err != nil {
		return err
	}
	story, err := tell(t, value)
	var suspects []stacks.Suspect
	if err == nil && value == "" && r.scenario.Digest != "" && stacks.IsHang(result) {
		suspects, err = stacks.FindSuspects(r.scenario, r.plan)
	}
	var unusual runlog.Unusual
	if err == nil && value == "" && r.scenario.Digest != "" && result.Verdict == checkers.Invalid {
		unusual = runlog.NewBaseline(r.scenario).FindUnusual(result)
	}
	if err != nil {
		return err
	}
	var curve *chance.Curve
	if r.result = result; value == "" {
		if curve, err = r.measureChance(t, b); err != nil {
			return err
		}
	}
	if r.page != "" {
		if err := r.writeChancePage(t, file.Bytes(), curve); err != nil {
			return err
		}
	}
	if asJSON {
		return r.printJSON(storyJSON{resultJSON: newResultJSON(result), Chance: curve, Story: story, Suspects: suspects, Unusual: unusual})
	}
	fmt.Fprintf(r.stdout, "%s seed=%d  %s\n", result.Scenario, result.Plan.Seed, result.Line())
	r.printChance(curve)
	err = report.WriteStory(r.stdout, story)
	if text := unusual.String(); text != "" {
		fmt.Fprintln(r.stdout, text)
	}
	if err != nil || len(suspects) == 0 {
		return err
	}
	_, err = fmt.Fprintln(r.stdout, stacks.FormatSuspects(suspects))
	return err
}
