// Package cli is the command line over any set of scenarios: list, plan, run, sweep, merge, shrink, mutants, trace, explain,
// view, state, export and check. It is not the runner: package harness runs and checks scenarios, while this package parses
// arguments, prints results and sets the exit code.
//
// A module of its own gets all of it with
//
//	func main() { cli.Main(myScenario, anotherScenario) }
//
// # Exit codes
//
//	0    as expected, which for a demonstration is that it shows its anomaly; or, of a foreign history, that it is valid
//	1    a property was violated, or a verdict is unknown; or, in a sweep of at least 200 seeds, a "sometimes" never held
//	     or a demonstration never showed its anomaly
//	2    nothing can be said: wrong usage, a file that cannot be read or written, a run that hangs
//	3    a determinism failure: one plan gave different runs, so that no verdict means anything
//	4    verify saw no failure, but cannot tell whether the bug is fixed; or an exhaustive search is incomplete
//	130  a sweep was interrupted, and had found nothing until then
//
// Note that "go run" turns each of them but 0 into 1: build the command where the code matters.
//
// What was asked for goes to standard output; errors, of one line, and progress go to standard error. With --json the
// output is JSON, in which seeds and hashes are strings, since they need more than the 53 bits that many readers have.
// Files are written whole or not at all.
package cli

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/cli/internal/app"
	"github.com/seedbed-sim/seedbed/cli/internal/inspect"
	"github.com/seedbed-sim/seedbed/cli/internal/sweep"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/harness/measure"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
	"github.com/seedbed-sim/seedbed/internal/inspect/replay"
	"github.com/seedbed-sim/seedbed/trace"
)

// Main is the whole of a command line over these scenarios. It does not return. It panics if two scenarios have one name.
func Main(list ...*harness.Scenario) { Program{Scenarios: list}.Main() }

// Program is what a command line is over.
type Program struct {
	Scenarios []*harness.Scenario
	Studies   []*measure.Study // without any there is no command for them
	Commands  []Command        // besides those of this package

	// Open makes a scenario of a file whose name ends in .yaml, which is given wherever there may be the name of a scenario. What it
	// has to say meanwhile goes to progress. Nil: there are no such files.
	Open func(file string, progress io.Writer) (*harness.Scenario, error)
}

// Command is a command of a program's own.
type Command struct {
	Name  string
	Short string // what it does, in one line
	// Run gets what follows the command's name, and returns the exit code.
	Run func(args []string, stdout, stderr io.Writer) (code int, err error)
}

// Main is as the function of that name.
func (p Program) Main() {
	os.Exit(p.run(os.Args[1:], os.Stdout, os.Stderr, harness.NewRegistry(p.Scenarios...)))
}

// Run is Main without its process: it returns the exit code. Only a run that hangs for harness.StuckAfter still ends the
// process, since nothing else can end it.
func Run(args []string, stdout, stderr io.Writer, registry *harness.Registry, list ...*measure.Study) int {
	return Program{Studies: list}.run(args, stdout, stderr, registry)
}

func (p Program) run(args []string, stdout, stderr io.Writer, registry *harness.Registry) int {
	out := &sink{w: stdout}
	a := &app.App{Name: cmdline.Program(), Again: invocation(), Registry: registry, Stdout: out, Stderr: stderr}
	defer a.CloseRuns()
	if p.Open != nil {
		a.RunsPrograms = true
		registry.OpenFiles(func(file string) (*harness.Scenario, error) { return p.Open(file, stderr) })
	}
	err := cmdline.ExecuteRoot(p.root(a), args, out, stderr)
	if out.err != nil {
		err = fmt.Errorf("cannot write the output: %w", out.err)
	}
	if err != nil {
		fmt.Fprintf(stderr, "%s: %s\n", a.Name, strings.ReplaceAll(strings.TrimSpace(err.Error()), "\n", " "))
		return app.ExitMisused
	}
	return a.Code
}

func (p Program) root(a *app.App) *cobra.Command {
	c := &cobra.Command{
		Use:   a.Name + " COMMAND",
		Short: "Test distributed systems by deterministic simulation.",
		Long: a.Fill(`{me} tests distributed systems by deterministic simulation. One seed determines everything in a run: delays, packet
loss, crashes, clock errors and the workload. Every failure can therefore be reproduced, shrunk and explained.{specs}

Exit codes: 0 as expected; 1 a property was violated, a verdict is unknown, a sweep checked nothing, or a "sometimes"
property never held in a sweep of at least 200 seeds; 2 a usage or I/O error; 3 a run was not deterministic; 4 verify,
crashes or explore was inconclusive; 130 a sweep was interrupted before it found a failure.`),
		Example: a.Examples(
			"sweep --for 45s", "run every scenario with many seeds",
			"run {scenario} --seed 7", "run one seed",
			"shrink {scenario} --seed 76", "minimize a failing seed",
			"explain findings/some-finding.json", "explain a failure that a sweep saved",
			"check history.edn --model register", "check a history that another tool recorded",
			"completion bash --help", "set up tab completion"),
		Version: replay.FormatBuild(trace.ThisBuild()),
		Args:    knownCommand,
		RunE: func(c *cobra.Command, _ []string) error {
			a.Escalate(app.ExitMisused)
			c.SetOut(a.Stderr)
			return c.Help()
		},
	}
	c.SetVersionTemplate("{{.Version}}\n")
	c.SetHelpCommand(helpCommand())
	c.AddCommand(listCommand(a), runCommand(a), shrinkCommand(a), verifyCommand(a), explainCommand(a), diffCommand(a), bugreportCommand(a))
	c.AddCommand(sweep.Command(a), sweep.MergeCommand(a), crashesCommand(a), exploreCommand(a), checkCommand(a), mutantsCommand(a))
	c.AddCommand(inspect.Commands(a)...)
	if len(p.Studies) > 0 {
		c.AddCommand(studyCommand(a, p.Studies))
	}
	for _, one := range p.Commands {
		c.AddCommand(own(a, one))
	}
	c.SetOut(a.Stdout) // the completion command keeps the writer that it is created with
	c.InitDefaultCompletionCmd()
	for _, sub := range c.Commands() {
		if sub.Name() == "completion" && !sub.Runnable() { // cobra would answer an unknown shell with help and exit code 0
			sub.Use, sub.Short = "completion SHELL", "Print a tab completion script for bash, zsh, fish or PowerShell."
			sub.Long = sub.Short + "\nIt completes commands, flags and scenario names. Each shell's --help explains how to install the script."
			sub.Args, sub.RunE = knownCommand, c.RunE
		}
	}
	groupCommands(c)
	return c
}

// tasks groups commands in the help. It also names commands that only some programs have.
var tasks = []struct{ title, commands string }{
	{"Get started", "init list try build"},
	{"Find bugs", "sweep test crashes explore check"},
	{"Debug a failure", "run shrink verify explain bugreport logs stacks files objects diff plan trace view state export"},
	{"Use many machines", "campaign worker merge"},
	{"Measure", "mutants study"},
	{"Other commands", ""}, // takes the rest
}

// groupCommands assigns each subcommand to its task, and omits tasks without commands.
func groupCommands(root *cobra.Command) {
	for _, task := range tasks {
		for _, sub := range root.Commands() {
			if sub.GroupID == "" && (task.commands == "" || slices.Contains(strings.Fields(task.commands), sub.Name())) {
				if sub.GroupID = task.title; !root.ContainsGroup(task.title) {
					root.AddGroup(&cobra.Group{ID: task.title, Title: task.title})
				}
			}
		}
	}
}

// own is a command of the program's own, which reads its flags itself.
func own(a *app.App, c Command) *cobra.Command {
	return &cobra.Command{
		Use: c.Name, Short: c.Short, DisableFlagParsing: true,
		RunE: func(_ *cobra.Command, args []string) error {
			code, err := c.Run(args, a.Stdout, a.Stderr)
			a.Escalate(code)
			return err
		},
	}
}

// helpCommand is cobra's but for its exit code when there is no such command.
func helpCommand() *cobra.Command {
	return &cobra.Command{
		Use: "help [COMMAND]", Short: "Show the help of a command.", Hidden: true,
		RunE: func(c *cobra.Command, args []string) error {
			of, rest, err := c.Root().Find(args)
			switch {
			case err != nil:
				return err
			case len(rest) > 0:
				return knownCommand(c.Root(), rest)
			}
			of.InitDefaultHelpFlag()
			return of.Help()
		},
	}
}

// knownCommand refuses what is no command; no argument at all shows the help.
func knownCommand(c *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	var names []string
	for _, sub := range c.Commands() {
		if !sub.Hidden {
			names = append(names, sub.Name())
		}
	}
	return fmt.Errorf("unknown command %q; choose one of %s", args[0], strings.Join(names, ", "))
}

// sink is a writer that remembers its first error, so that an output cut short is never taken for a whole one.
type sink struct {
	w   io.Writer
	err error
}

func (s *sink) Write(p []byte) (int, error) {
	if s.err != nil {
		return 0, s.err
	}
	n, err := s.w.Write(p)
	s.err = err
	return n, err
}
