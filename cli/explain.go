package cli

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/cli/internal/app"
	"github.com/seedbed-sim/seedbed/cli/internal/flags"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
	"github.com/seedbed-sim/seedbed/internal/inspect/replay"
	"github.com/seedbed-sim/seedbed/internal/inspect/runlog"
	"github.com/seedbed-sim/seedbed/internal/inspect/stacks"
	"github.com/seedbed-sim/seedbed/internal/inspect/story"
	"github.com/seedbed-sim/seedbed/internal/search/chance"
	"github.com/seedbed-sim/seedbed/internal/search/verify"
	"github.com/seedbed-sim/seedbed/report"
	"github.com/seedbed-sim/seedbed/trace"
)

func explainCommand(a *app.App) *cobra.Command {
	c := &cobra.Command{
		Use:   "explain RUN [--value V [--step K]] [--branches N] [--report FILE] [--out FILE] [--json]",
		Short: "Explain the causes of a violation, or the origin of a value.",
		Long: `Run one seed or plan, or read a trace of any scenario, and explain its violation in sentences. The explanation lists the
operations that expose the violation, or the causally earlier events on the same key or entry. It adds the outages,
faults and lost messages of the nodes involved, and the information that each node lacked. A valid run has no violation
to explain.

For real programs the explanation is a timeline of at most 40 lines: the faults, disk errors, lost writes, deletions, log
lines, blocked goroutines and requests that the violation probably depends on, each with the code that made it. A trace
alone gives no goroutines, no function names, and no comparison of its log with those of passing runs; with --branches
or --report its plan is run again.

For a seed or a plan, the explanation includes the moment at which the run became doomed. To find it, the run is repeated
up to various steps and continued with other random draws and faults. A plot shows how many of these branches fail in the
same way, over time. The result depends on --branches, but not on --workers.

--value follows a value instead, in valid runs too: the client that submitted it, the messages that carried or lost it,
the facts that nodes emitted about it, and any duplicates. Give it as the trace prints it: a written value, a key, an ID,
or an operation such as #12. With --step the plan is run again, and the value is followed only up to that step.`,
		Example: a.Examples(
			"explain {scenario} --seed 7", "",
			"explain findings/some-finding.json", "explain a sweep's finding",
			"explain {scenario} --seed 7 --value '#12'", "follow operation 12",
			"explain 7.trace --value 4711", "follow the value 4711 through a trace"),
	}
	which := a.NewChoice(c)
	value := flags.New(c, "value", "V", "follow this value through the run", oneWord)
	until := flags.New(c, "step", "K", "follow --value only up to this step", flags.Ordinal("step"))
	b := newBranching(c, fmt.Sprintf("run this many branches; 0 for none (default %d for a real program, and up to %d for a model)",
		verify.ProgramBranches, verify.ModelBranches))
	page := flags.New(c, "report", "FILE", "write an HTML report with the plot to this file", flags.Path)
	asJSON := flags.NewJSON(c, "print JSON: one object")
	c.RunE = func(_ *cobra.Command, args []string) error {
		in, err := which.Open(args, app.PreferTrace)
		if err != nil {
			return err
		}
		if until.Given && !value.Given { // histories are checked only when they are complete
			return fmt.Errorf("--step needs --value; for the causes of a step, use: %s run %s --step %d", a.Again, in.Arguments(), until.Value)
		}
		if in.Recorded != nil && b.budget.Value == 0 && !page.Given && !until.Given {
			return explainTrace(a, in.Recorded.Reader, in.File, value.Value, asJSON.Value)
		}
		if err := flags.Exclude(c, "value", "branches", "branches explain a violation, not a value"); err != nil {
			return err
		}
		if _, err := in.Reproduce(); err != nil {
			return err
		}
		r := runner{Input: in, until: until.Value, page: page.Value}
		return r.explain(value.Value, b, asJSON.Value)
	}
	return a.WithOut(c, app.OutRoute{Extension: ".html", Flag: page})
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
	replay.Result
	Chance *chance.Curve     `json:"chance,omitempty"`
	Story  []report.Sentence `json:"story"`
	programsJSON
}

// tracedJSON is what is told of a recording.
type tracedJSON struct {
	Scenario string            `json:"scenario,omitempty"`
	Seed     uint64            `json:"seed,string"`
	Verdict  string            `json:"verdict"`
	Story    []report.Sentence `json:"story"`
	programsJSON
}

// programsJSON is what only the story of real programs has.
type programsJSON struct {
	Events   []story.Event    `json:"events,omitempty"`
	Commands []report.Command `json:"commands,omitempty"`
	Suspects []stacks.Suspect `json:"suspects,omitempty"`    // all goroutines that matter, if the programs hang
	Unusual  runlog.Unusual   `json:"unusual_logs,omitzero"` // all errors and warnings that passing runs lack
}

func newProgramsJSON(s *story.Story) programsJSON {
	if s == nil {
		return programsJSON{}
	}
	return programsJSON{s.Events, s.Commands, s.Suspects, s.Unusual}
}

// tell is the story of a run, or where a value in it comes from.
func tell(t *trace.Reader, value string) ([]report.Sentence, error) {
	if value == "" {
		return report.Story(t)
	}
	trail, err := report.Trail(t, value)
	if err == nil && len(trail) == 0 {
		err = fmt.Errorf("no step mentions %s; spell the value as the trace command prints it", value)
	}
	return trail, err
}

func explainTrace(a *app.App, t *trace.Reader, file, value string, asJSON bool) (err error) {
	h := t.Header()
	j := tracedJSON{Scenario: h.Scenario, Seed: h.Seed, Verdict: h.Verdict}
	var programs *story.Story
	if value != "" || !story.Applies(t) {
		j.Story, err = tell(t, value)
	} else if programs, err = story.Tell(story.Input{Trace: t, Program: a.Again, Source: cmdline.Quote(file)}); err == nil {
		j.Story, j.programsJSON = programs.Sentences(), newProgramsJSON(programs)
	}
	switch {
	case err != nil:
		return err
	case asJSON:
		return a.PrintJSON(j)
	case programs != nil:
		_, err := fmt.Fprint(a.Stdout, programs)
		return err
	}
	fmt.Fprintf(a.Stdout, "%s  %s\n", seedLine(&h), h.Verdict)
	return report.WriteStory(a.Stdout, j.Story)
}

// explain runs the plan, recorded, and tells its story.
func (r *runner) explain(value string, b branching, asJSON bool) error {
	if err := r.CheckOutput("report", r.page); err != nil {
		return err
	}
	t, result, err := r.Record(r.until)
	if err != nil {
		return err
	}
	r.result = result
	if !r.result.Expected {
		r.Escalate(app.ExitViolated)
	}
	j := storyJSON{Result: replay.NewResult(r.result)}
	var programs *story.Story
	if value != "" {
		j.Story, err = tell(t.Reader, value)
	} else if j.Chance, err = r.measureChance(t.Reader, b); err == nil {
		programs, j.Story, err = r.tellStory(t.Reader, j.Chance)
	}
	if err != nil {
		return err
	}
	if r.page != "" {
		if err := app.WritePage("report", r.page, t, programs, report.About{Commands: r.commands(), Chance: j.Chance}); err != nil {
			return err
		}
	}
	switch {
	case asJSON:
		j.programsJSON = newProgramsJSON(programs)
		return r.PrintJSON(j)
	case programs != nil:
		_, err := fmt.Fprint(r.Stdout, programs)
		return err
	}
	verdict := result.Line()
	if result.Stopped && result.Property == "" {
		verdict = fmt.Sprint("up to step ", r.until)
	}
	fmt.Fprintf(r.Stdout, "%s seed=%d  %s\n", result.Scenario, r.Plan.Seed, verdict)
	r.printChance(j.Chance)
	return report.WriteStory(r.Stdout, j.Story)
}

// tellStory returns the sentences of the run's story, and all of it if real programs violate a property. curve may be nil.
func (r *runner) tellStory(t *trace.Reader, curve *chance.Curve) (*story.Story, []report.Sentence, error) {
	if !story.Applies(t) {
		sentences, err := report.Story(t)
		return nil, sentences, err
	}
	s, err := story.Tell(story.Input{
		Trace: t, Scenario: r.Scenario, Result: r.result, Chance: curve, Program: r.Again, Source: r.Arguments(), File: r.File,
	})
	if err != nil {
		return nil, nil, err
	}
	return s, s.Sentences(), nil
}
