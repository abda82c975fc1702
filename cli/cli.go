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
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/harness/measure"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
	"github.com/seedbed-sim/seedbed/internal/inspect/replay"
	"github.com/seedbed-sim/seedbed/trace"
)

// Exit codes.
const (
	exitExpected         = 0
	exitViolated         = 1
	exitMisused          = 2
	exitNondeterministic = 3
	exitInconclusive     = 4
	exitInterrupted      = 130 // 128 + SIGINT, as shells have it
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
	a := &app{name: cmdline.Program(), again: invocation(), registry: registry, studies: p.Studies, stdout: out, stderr: stderr}
	if p.Open != nil {
		a.runsPrograms = true
		registry.OpenFiles(func(file string) (*harness.Scenario, error) { return p.Open(file, stderr) })
	}
	err := cmdline.ExecuteRoot(a.root(p.Commands), args, out, stderr)
	for _, run := range a.opened {
		run.Close()
	}
	if out.err != nil {
		err = fmt.Errorf("cannot write the output: %w", out.err)
	}
	if err != nil {
		fmt.Fprintf(stderr, "%s: %s\n", a.name, strings.ReplaceAll(strings.TrimSpace(err.Error()), "\n", " "))
		return exitMisused
	}
	return a.code
}

// app is one invocation.
type app struct {
	name           string // of the program, for texts
	again          string // what to type to call it, for lines that repeat something
	registry       *harness.Registry
	studies        []*measure.Study
	stdout, stderr io.Writer
	opened         []*replay.Run // closed when the command ends
	runsPrograms   bool          // it can open cluster specs
	code           int           // what the command came to, unless it returned an error
}

// escalate keeps the worst of the exit codes that the parts of a command came to.
func (a *app) escalate(code int) { a.code = max(a.code, code) }

// warnf prints a warning on standard error.
func (a *app) warnf(format string, args ...any) {
	fmt.Fprintf(a.stderr, "%s: warning: %s\n", a.name, fmt.Sprintf(format, args...))
}

func (a *app) root(extra []Command) *cobra.Command {
	c := &cobra.Command{
		Use:   a.name + " COMMAND",
		Short: "Test distributed systems by deterministic simulation.",
		Long: a.fill(`{me} tests distributed systems by deterministic simulation. One seed determines everything in a run: delays, packet
loss, crashes, clock errors and the workload. Every failure can therefore be reproduced, shrunk and explained.{specs}

Exit codes: 0 as expected; 1 a property was violated, a verdict is unknown, a sweep checked nothing, or a "sometimes"
property never held in a sweep of at least 200 seeds; 2 a usage or I/O error; 3 a run was not deterministic; 4 verify,
crashes or explore was inconclusive; 130 a sweep was interrupted before it found a failure.`),
		Example: a.examples(
			"sweep --for 45s", "run every scenario with many seeds",
			"run {scenario} --seed 7", "run one seed",
			"shrink {scenario} --seed 76", "minimize a failing seed",
			"explain findings/some-finding.json", "explain a failure that a sweep saved",
			"check history.edn --model register", "check a history that another tool recorded",
			"completion bash --help", "set up tab completion"),
		Version: replay.FormatBuild(trace.ThisBuild()),
		Args:    a.knownCommand,
		RunE: func(c *cobra.Command, _ []string) error {
			a.escalate(exitMisused)
			c.SetOut(a.stderr)
			return c.Help()
		},
	}
	c.SetVersionTemplate("{{.Version}}\n")
	c.SetHelpCommand(a.helpCommand())
	c.AddCommand(a.listCommand(), a.planCommand(), a.runCommand(), a.sweepCommand(), a.mergeCommand(), a.shrinkCommand(), a.verifyCommand(), a.mutantsCommand(), a.traceCommand(), a.stateCommand(), a.checkCommand(), a.exportCommand(), a.explainCommand(), a.diffCommand(), a.viewCommand())
	c.AddCommand(a.logsCommand(), a.filesCommand(), a.objectsCommand(), a.bugreportCommand())
	c.AddCommand(a.crashesCommand(), a.exploreCommand())
	if len(a.studies) > 0 {
		c.AddCommand(a.studyCommand())
	}
	if a.runsPrograms {
		c.AddCommand(a.stacksCommand())
	}
	for _, one := range extra {
		c.AddCommand(a.own(one))
	}
	c.SetOut(a.stdout) // the completion command keeps the writer that it is created with
	c.InitDefaultCompletionCmd()
	for _, sub := range c.Commands() {
		if sub.Name() == "completion" && !sub.Runnable() { // cobra would answer an unknown shell with help and exit code 0
			sub.Use, sub.Short = "completion SHELL", "Print a tab completion script for bash, zsh, fish or PowerShell."
			sub.Long = sub.Short + "\nIt completes commands, flags and scenario names. Each shell's --help explains how to install the script."
			sub.Args, sub.RunE = a.knownCommand, c.RunE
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
func (a *app) own(c Command) *cobra.Command {
	return &cobra.Command{
		Use: c.Name, Short: c.Short, DisableFlagParsing: true,
		RunE: func(_ *cobra.Command, args []string) error {
			code, err := c.Run(args, a.stdout, a.stderr)
			a.escalate(code)
			return err
		},
	}
}

// helpCommand is cobra's but for its exit code when there is no such command.
func (a *app) helpCommand() *cobra.Command {
	return &cobra.Command{
		Use: "help [COMMAND]", Short: "Show the help of a command.", Hidden: true,
		RunE: func(c *cobra.Command, args []string) error {
			of, rest, err := c.Root().Find(args)
			switch {
			case err != nil:
				return err
			case len(rest) > 0:
				return a.knownCommand(c.Root(), rest)
			}
			of.InitDefaultHelpFlag()
			return of.Help()
		},
	}
}

// knownCommand refuses what is no command; no argument at all shows the help.
func (a *app) knownCommand(c *cobra.Command, args []string) error {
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

// examples are command lines, each with what it does, which may be empty.
func (a *app) examples(pairs ...string) string {
	for i := range pairs {
		pairs[i] = a.fill(pairs[i])
	}
	return cmdline.Examples(pairs...)
}

// fill completes a help text with the program's name and that of a scenario there is.
func (a *app) fill(text string) string {
	scenario := "SCENARIO"
	if all := a.registry.All(); len(all) > 0 {
		scenario = all[len(all)-1].Name
	}
	specs := ""
	if a.runsPrograms {
		specs = "\n\nA SCENARIO is a name that \"list\" prints, or the path of a cluster spec (seedbed.yaml) for real programs." +
			"\nSPEC@with=MODULE:VERSION builds them with another release of a dependency."
	}
	return strings.NewReplacer("{me}", a.name, "{scenario}", scenario, "{specs}", specs).Replace(text)
}

// scenario is the one that a command line names.
func (a *app) scenario(args []string) (*harness.Scenario, error) {
	switch {
	case len(args) == 0:
		return nil, fmt.Errorf("name a scenario; %s list shows them", a.name)
	case len(args) > 1:
		return nil, fmt.Errorf("expected one scenario, got %s; only sweep takes several", strings.Join(args, " "))
	}
	return a.registry.Find(args[0])
}

// completeScenarios offers names to a shell.
func (a *app) completeScenarios(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
	names := collect.Map(a.registry.All(), func(s *harness.Scenario) string { return s.Name + "\t" + s.Doc })
	return names, cobra.ShellCompDirectiveDefault // a cluster spec or a trace may stand in place of a name
}

// interruptContext returns a context that the first interrupt cancels. A second one ends the process.
func interruptContext() (context.Context, context.CancelFunc) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop)
	return ctx, stop
}

// printJSON prints a value in lines.
func (a *app) printJSON(v any) error {
	e := json.NewEncoder(a.stdout)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	return e.Encode(v)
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
