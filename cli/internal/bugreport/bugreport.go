// Package bugreport gathers what a maintainer needs to understand and reproduce a failure, and formats it for an issue tracker.
// It runs nothing. A report names no directory of the machine that made it.
package bugreport

import (
	"cmp"
	"encoding/json"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/contract/provenance"
	"github.com/seedbed-sim/seedbed/internal/inspect/replay"
	"github.com/seedbed-sim/seedbed/internal/inspect/story"
	"github.com/seedbed-sim/seedbed/internal/inspect/unwind"
	"github.com/seedbed-sim/seedbed/internal/search/chance"
	"github.com/seedbed-sim/seedbed/report"
	"github.com/seedbed-sim/seedbed/trace"
)

// PlanFile is the name under which the report's commands expect its plan.
const PlanFile = "bug.json"

// Report is one bug.
type Report struct {
	Scenario string `json:"scenario"`
	Property string `json:"property"`
	Detail   string `json:"detail"`
	Rate     *Rate  `json:"rate,omitempty"` // nil if it was not measured

	Seedbed   string               `json:"seedbed"`              // its version
	Build     trace.Build          `json:"build"`                // of the program that ran the simulation
	Programs  []provenance.Program `json:"programs,omitempty"`   // with the modules that are imported directly, or occur in stacks
	RootFiles []replay.RootFile    `json:"root_files,omitempty"` // that native programs have read
	Spec      string               `json:"spec,omitempty"`       // the text of seedbed.yaml

	Chance *chance.Curve     `json:"chance,omitempty"`
	Story  []report.Sentence `json:"story"`
	Events []story.Event     `json:"events,omitempty"` // the story of real programs, with whole stacks
	Stack  unwind.Stack      `json:"stack,omitempty"`  // of a model's panic

	Plan     json.RawMessage  `json:"plan"`
	Commands []report.Command `json:"commands"`

	storyText, planText string
}

// Rate is how often the plan failed under other schedules.
type Rate struct {
	Failed    int `json:"failed"`
	Schedules int `json:"schedules"`
}

// Input is a failed run with its explanation.
type Input struct {
	Scenario *harness.Scenario
	Result   *harness.Result
	Chance   *chance.Curve     // may be nil
	Story    *story.Story      // of real programs; nil for a model
	Model    []report.Sentence // the story of a model
	Program  string            // the name of this command
}

// New gathers a report.
func New(in Input) (*Report, error) {
	failed, plan := in.Result, in.Result.Plan
	spec, _, _ := strings.Cut(in.Scenario.Name, "@")
	if !harness.IsFile(spec) {
		spec = ""
	}
	hide := newPathHider(spec)
	plan.Scenario = hide(plan.Scenario)
	r := &Report{
		Scenario: plan.Scenario, Property: failed.Property, Detail: hide(failed.Detail), Seedbed: findVersion(), Build: trace.ThisBuild(),
		Chance: in.Chance, Story: in.Model, planText: plan.String(),
		Commands: []report.Command{
			{For: "reproduce", Line: in.Program + " run --plan " + PlanFile},
			{For: "explain", Line: in.Program + " explain --plan " + PlanFile},
			{For: "check a fix under many schedules", Line: in.Program + " verify " + PlanFile},
		},
	}
	if b := plan.Baseline; b.Schedules > 0 {
		r.Rate = &Rate{b.Failed, b.Schedules}
	}
	var err error
	if r.Plan, err = plan.JSON(); err != nil {
		return nil, err
	}
	if text, err := os.ReadFile(spec); err == nil { // a scenario that is built in has no file
		r.Spec = hide(string(text))
	}
	if in.Story != nil {
		r.Story, r.Events, r.storyText = in.Story.Sentences(), in.Story.Events, in.Story.Timeline()
		r.Programs = selectModules(in.Scenario.Programs, r.Events)
		r.RootFiles = replay.ListRootFiles(in.Scenario, failed.Plan)
		r.Events = hideSourcePaths(r.Events, hide)
		return r, nil
	}
	r.Story = slices.Clone(r.Story)
	for i := range r.Story {
		r.Story[i].Text = hide(r.Story[i].Text)
	}
	r.Stack = parseModelStack(failed.Stack)
	var text strings.Builder
	if in.Chance != nil {
		text.WriteString(in.Chance.Summary() + "\n\n")
	}
	err = report.WriteStory(&text, r.Story)
	r.storyText = text.String()
	return r, err
}

// newPathHider returns a function that rewrites the paths of this machine. Those below the working directory become relative. A spec
// elsewhere is named as if it were in the working directory.
func newPathHider(spec string) func(string) string {
	work, _ := os.Getwd()
	home, _ := os.UserHomeDir()
	rules := [][2]string{{work, ""}, {home, "~/"}}
	if filepath.IsAbs(spec) && !strings.HasPrefix(spec, work+string(filepath.Separator)) {
		rules = slices.Insert(rules, 0, [2]string{filepath.Dir(spec), ""})
	}
	return func(text string) string {
		for _, rule := range rules {
			if len(rule[0]) > 1 {
				text = regexp.MustCompile(`(^|[^\w./-])`+regexp.QuoteMeta(rule[0]+string(filepath.Separator))).ReplaceAllString(text, "${1}"+rule[1])
			}
		}
		return text
	}
}

// parseModelStack keeps the frames above the engine, and names their files by import path.
func parseModelStack(text string) unwind.Stack {
	stack := story.ParseTraceback(strings.Split(text, "\n"))
	for i, f := range stack {
		if strings.HasPrefix(f.Function, module+"/sim.") || strings.HasPrefix(f.Function, module+"/harness.") {
			if i > 0 {
				return stack[:i]
			}
		}
		directory, name := path.Split(f.Function)
		pkg, _, _ := strings.Cut(name, ".")
		stack[i].File = directory + pkg + "/" + path.Base(f.File)
	}
	return stack
}

const module = "github.com/seedbed-sim/seedbed"

// findVersion returns the version of seedbed, which is a dependency in a command with models of its own.
func findVersion() string {
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, m := range append(slices.Clone(info.Deps), &info.Main) {
			if m.Path == module {
				return cmp.Or(m.Version, "(devel)")
			}
		}
	}
	return "(devel)"
}

// selectModules drops the indirect dependencies that no stack shows.
func selectModules(all []provenance.Program, events []story.Event) (programs []provenance.Program) {
	for _, p := range all {
		p.Modules = slices.DeleteFunc(slices.Clone(p.Modules), func(m provenance.Module) bool {
			return !m.Main && !m.Direct && !slices.ContainsFunc(events, func(e story.Event) bool {
				return slices.ContainsFunc(e.Stack, func(f unwind.Frame) bool {
					return strings.HasPrefix(f.File, m.Path+"@") || m.Replaced != "" && strings.HasPrefix(f.File, m.Replaced+"@")
				})
			})
		})
		programs = append(programs, p)
	}
	return programs
}

// hideSourcePaths returns a copy of the events. The debug data of a native binary has the directory in which it was built.
func hideSourcePaths(events []story.Event, hide func(string) string) []story.Event {
	events = slices.Clone(events)
	for i := range events {
		stack := slices.Clone(events[i].Stack)
		for k := range stack {
			stack[k].File = hide(stack[k].File)
		}
		events[i].Stack = stack
	}
	return events
}
