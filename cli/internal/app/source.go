package app

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/cli/internal/flags"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
	"github.com/seedbed-sim/seedbed/internal/inspect/replay"
)

// Input is the run that a command works on.
type Input struct {
	*App
	*replay.Run
}

// Arguments returns the words of a command line that name the run, such as "raft/kv --seed 7".
func (in Input) Arguments() string {
	switch {
	case in.Recorded != nil:
		return cmdline.Quote(in.File)
	case in.File != "":
		return "--plan " + cmdline.Quote(in.File)
	}
	return fmt.Sprintf("%s --seed %d", cmdline.Quote(in.Scenario.Name), in.Plan.Seed)
}

// CheckOutput rejects an output file that cannot be replaced, or that is the run's own file.
func (in Input) CheckOutput(flag, file string) error {
	if in.Recorded != nil {
		return CheckWritable(flag, file, "trace", in.File)
	}
	return CheckWritable(flag, file, "plan", in.File)
}

// openMode says how much a command needs of a run.
type openMode int

const (
	// ReadOnly does not look up the scenario of a file, and prints no warnings.
	ReadOnly openMode = iota
	// PreferTrace is ReadOnly for a trace, and ResolvePlan for the other forms.
	PreferTrace
	// ResolvePlan prepares to run the plan, and warns if that may not give the run that was saved.
	ResolvePlan
)

// OpenSource opens a run, which stays open until the command ends.
func (a *App) OpenSource(source replay.Source, mode openMode) (Input, error) {
	run, err := replay.Open(a.Registry, source)
	if err != nil {
		return Input{}, err
	}
	a.opened = append(a.opened, run)
	run.Watchdog = harness.ExitWatchdog(a.Stderr)
	if mode == ReadOnly || mode == PreferTrace && run.Recorded != nil {
		return Input{a, run}, nil
	}
	if _, err := run.Reproduce(); errors.Is(err, replay.ErrNotReproduced) {
		a.Warnf("%v", err)
	} else if err != nil {
		return Input{}, err
	}
	if run.File != "" {
		for _, text := range run.Scenario.Warnings(run.Plan) {
			a.Warnf("%s: %s", run.File, text)
		}
	}
	in := Input{a, run}
	in.WarnOfChangedFiles()
	return in, nil
}

// WarnOfChangedFiles names the files of the host that differ from those of the run's finding. The run must be resolved.
func (in Input) WarnOfChangedFiles() {
	if text := in.DescribeChangedFiles(); text != "" {
		in.Warnf("%s: %s", in.File, text)
	}
}

// Choice holds the flags that, together with a command's arguments, name a run.
type Choice struct {
	app     *App
	Command *cobra.Command
	Seed    *flags.Option[uint64] // a command may preset its value as a default
	sized   func(names []string) []string
	Plan    *flags.Option[string]
}

// NewChoice adds --seed, --nodes, --against and --plan to a command whose usage has the argument RUN.
func (a *App) NewChoice(c *cobra.Command) *Choice {
	c.Long += "\n\nRUN is SCENARIO --seed N, or a file: a plan, a finding or a trace."
	c.ValidArgsFunction = a.CompleteScenarios
	return &Choice{
		app: a, Command: c, sized: flags.NewNodes(c),
		Seed: flags.New(c, "seed", "N", "use the plan generated from this seed (1 or more)", flags.Seed),
		Plan: flags.New(c, "plan", "FILE", "the same as giving FILE as the argument", flags.Path),
	}
}

// Open opens the run that the command line names.
func (c *Choice) Open(args []string, mode openMode) (Input, error) {
	source, err := c.ParseSource(args)
	if err != nil {
		return Input{}, err
	}
	return c.app.OpenSource(source, mode)
}

// ParseSource accepts SCENARIO --seed N, and a file, which may follow its scenario.
func (c *Choice) ParseSource(args []string) (source replay.Source, err error) {
	source = replay.Source{Seed: c.Seed.Value, File: c.Plan.Value}
	var names []string
	for _, arg := range args {
		switch {
		case !c.NamesFile(arg):
			names = append(names, arg)
		case source.File != "":
			return source, fmt.Errorf("%s takes one run, got %s and %s", c.Command.Name(), source.File, arg)
		default:
			source.File = arg
		}
	}
	for _, conflict := range []struct{ flag, reason string }{
		{"seed", "includes its seed"}, {"nodes", "fixes the number of nodes"}, {"against", "includes its revision"},
	} {
		if source.File != "" && c.Command.Flags().Changed(conflict.flag) {
			return source, fmt.Errorf("--%s and the file %s cannot be combined: a plan %s", conflict.flag, source.File, conflict.reason)
		}
	}
	if len(names) > 0 || c.Seed.Given {
		source.Scenario, err = c.app.scenario(c.sized(names))
	}
	if err == nil && source.File == "" && (source.Scenario == nil || source.Seed == 0) {
		err = fmt.Errorf("%s needs SCENARIO --seed N, or a file: a plan, a finding or a trace", c.Command.Name())
	}
	return source, err
}

// NamesFile tells the file of a run from the name of a scenario or a cluster spec.
func (c *Choice) NamesFile(arg string) bool {
	base, _, _ := strings.Cut(arg, "@")
	info, err := os.Stat(arg)
	hasFlag := c.Seed.Given || c.Plan.Given
	if harness.IsFile(base) || slices.ContainsFunc(c.app.Registry.All(), func(s *harness.Scenario) bool { return s.Name == base }) {
		return !hasFlag && err == nil && info.Mode().IsRegular() && c.holdsRun(arg)
	}
	if err != nil { // it is neither, so its form only chooses the error message
		dir, _ := filepath.Split(arg)
		_, dirErr := os.Stat(dir)
		return !hasFlag && (strings.Contains(base, ".") || filepath.IsAbs(arg) || dirErr == nil)
	}
	return !hasFlag || !info.IsDir()
}

// holdsRun decides by content where a name could also be that of a scenario.
func (c *Choice) holdsRun(file string) bool {
	run, err := replay.Open(c.app.Registry, replay.Source{File: file})
	if err == nil {
		run.Close()
	}
	return err == nil
}
