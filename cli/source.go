package cli

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
	"github.com/seedbed-sim/seedbed/internal/inspect/replay"
)

// input is the run that a command works on.
type input struct {
	*app
	*replay.Run
}

// arguments returns the words of a command line that name the run, such as "raft/kv --seed 7".
func (in input) arguments() string {
	switch {
	case in.Recorded != nil:
		return cmdline.Quote(in.File)
	case in.File != "":
		return "--plan " + cmdline.Quote(in.File)
	}
	return fmt.Sprintf("%s --seed %d", cmdline.Quote(in.Scenario.Name), in.Plan.Seed)
}

// checkOutput rejects an output file that cannot be replaced, or that is the run's own file.
func (in input) checkOutput(flag, file string) error {
	if in.Recorded != nil {
		return writable(flag, file, "trace", in.File)
	}
	return writable(flag, file, "plan", in.File)
}

// openMode says how much a command needs of a run.
type openMode int

const (
	// readOnly does not look up the scenario of a file, and prints no warnings.
	readOnly openMode = iota
	// preferTrace is readOnly for a trace, and resolvePlan for the other forms.
	preferTrace
	// resolvePlan prepares to run the plan, and warns if that may not give the run that was saved.
	resolvePlan
)

// openSource opens a run, which stays open until the command ends.
func (a *app) openSource(source replay.Source, mode openMode) (input, error) {
	run, err := replay.Open(a.registry, source)
	if err != nil {
		return input{}, err
	}
	a.opened = append(a.opened, run)
	run.Watchdog = harness.ExitWatchdog(a.stderr)
	if mode == readOnly || mode == preferTrace && run.Recorded != nil {
		return input{a, run}, nil
	}
	if _, err := run.Reproduce(); errors.Is(err, replay.ErrNotReproduced) {
		a.warnf("%v", err)
	} else if err != nil {
		return input{}, err
	}
	if run.File != "" {
		for _, text := range run.Scenario.Warnings(run.Plan) {
			a.warnf("%s: %s", run.File, text)
		}
	}
	return input{a, run}, nil
}

// choice holds the flags that, together with a command's arguments, name a run.
type choice struct {
	app     *app
	command *cobra.Command
	seed    *option[uint64] // a command may preset its value as a default
	sized   func(names []string) []string
	plan    *option[string]
}

// newChoice adds --seed, --nodes, --against and --plan to a command whose usage has the argument RUN.
func (a *app) newChoice(c *cobra.Command) *choice {
	c.Long += "\n\nRUN is SCENARIO --seed N, or a file: a plan, a finding or a trace."
	c.ValidArgsFunction = a.completeScenarios
	return &choice{
		app: a, command: c, sized: newNodes(c),
		seed: newOption(c, "seed", "N", "use the plan generated from this seed (1 or more)", oneSeed),
		plan: newOption(c, "plan", "FILE", "the same as giving FILE as the argument", path),
	}
}

// open opens the run that the command line names.
func (c *choice) open(args []string, mode openMode) (input, error) {
	source, err := c.parseSource(args)
	if err != nil {
		return input{}, err
	}
	return c.app.openSource(source, mode)
}

// parseSource accepts SCENARIO --seed N, and a file, which may follow its scenario.
func (c *choice) parseSource(args []string) (source replay.Source, err error) {
	source = replay.Source{Seed: c.seed.value, File: c.plan.value}
	var names []string
	for _, arg := range args {
		switch {
		case !c.namesFile(arg):
			names = append(names, arg)
		case source.File != "":
			return source, fmt.Errorf("%s takes one run, got %s and %s", c.command.Name(), source.File, arg)
		default:
			source.File = arg
		}
	}
	for _, conflict := range []struct{ flag, reason string }{
		{"seed", "includes its seed"}, {"nodes", "fixes the number of nodes"}, {"against", "includes its revision"},
	} {
		if source.File != "" && c.command.Flags().Changed(conflict.flag) {
			return source, fmt.Errorf("--%s and the file %s cannot be combined: a plan %s", conflict.flag, source.File, conflict.reason)
		}
	}
	if len(names) > 0 || c.seed.given {
		source.Scenario, err = c.app.scenario(c.sized(names))
	}
	if err == nil && source.File == "" && (source.Scenario == nil || source.Seed == 0) {
		err = fmt.Errorf("%s needs SCENARIO --seed N, or a file: a plan, a finding or a trace", c.command.Name())
	}
	return source, err
}

// namesFile tells the file of a run from the name of a scenario or a cluster spec.
func (c *choice) namesFile(arg string) bool {
	base, _, _ := strings.Cut(arg, "@")
	info, err := os.Stat(arg)
	hasFlag := c.seed.given || c.plan.given
	if harness.IsFile(base) || slices.ContainsFunc(c.app.registry.All(), func(s *harness.Scenario) bool { return s.Name == base }) {
		return !hasFlag && err == nil && info.Mode().IsRegular() && c.holdsRun(arg)
	}
	if err != nil { // it is neither, so its form only chooses the error message
		return !hasFlag && (strings.Contains(base, ".") || filepath.IsAbs(arg))
	}
	return !hasFlag || !info.IsDir()
}

// holdsRun decides by content where a name could also be that of a scenario.
func (c *choice) holdsRun(file string) bool {
	run, err := replay.Open(c.app.registry, replay.Source{File: file})
	if err == nil {
		run.Close()
	}
	return err == nil
}
