// Package app is what all commands share in one invocation: the streams, the exit code, the run that the arguments name, and
// output files. It defines no command.
package app

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
	"github.com/seedbed-sim/seedbed/internal/inspect/replay"
)

// Exit codes.
const (
	ExitExpected         = 0
	ExitViolated         = 1
	ExitMisused          = 2
	ExitNondeterministic = 3
	ExitInconclusive     = 4
	ExitInterrupted      = 130 // 128 + SIGINT, as shells have it
)

// App is one invocation.
type App struct {
	Name           string // of the program, for texts
	Again          string // what to type to call it, for lines that repeat something
	Registry       *harness.Registry
	Stdout, Stderr io.Writer
	RunsPrograms   bool // it can open cluster specs
	Code           int  // the exit code, unless the command returns an error

	opened []*replay.Run
}

// CloseRuns closes the runs that the command has opened.
func (a *App) CloseRuns() {
	for _, run := range a.opened {
		run.Close()
	}
}

// Escalate keeps the worst of the exit codes that the parts of a command came to.
func (a *App) Escalate(code int) { a.Code = max(a.Code, code) }

// Warnf prints a warning on standard error.
func (a *App) Warnf(format string, args ...any) {
	fmt.Fprintf(a.Stderr, "%s: warning: %s\n", a.Name, fmt.Sprintf(format, args...))
}

// Examples are command lines, each with what it does, which may be empty.
func (a *App) Examples(pairs ...string) string {
	for i := range pairs {
		pairs[i] = a.Fill(pairs[i])
	}
	return cmdline.Examples(pairs...)
}

// Fill completes a help text with the program's name and that of a scenario there is.
func (a *App) Fill(text string) string {
	scenario := "SCENARIO"
	if all := a.Registry.All(); len(all) > 0 {
		scenario = all[len(all)-1].Name
	}
	specs := ""
	if a.RunsPrograms {
		specs = "\n\nA SCENARIO is a name that \"list\" prints, or the path of a cluster spec (seedbed.yaml) for real programs." +
			"\nSPEC@with=MODULE:VERSION builds them with another release of a dependency."
	}
	return strings.NewReplacer("{me}", a.Name, "{scenario}", scenario, "{specs}", specs).Replace(text)
}

// scenario is the one that a command line names.
func (a *App) scenario(args []string) (*harness.Scenario, error) {
	switch {
	case len(args) == 0:
		return nil, fmt.Errorf("name a scenario; %s list shows them", a.Name)
	case len(args) > 1:
		return nil, fmt.Errorf("expected one scenario, got %s; only sweep takes several", strings.Join(args, " "))
	}
	return a.Registry.Find(args[0])
}

// CompleteScenarios offers names to a shell.
func (a *App) CompleteScenarios(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
	names := collect.Map(a.Registry.All(), func(s *harness.Scenario) string { return s.Name + "\t" + s.Doc })
	return names, cobra.ShellCompDirectiveDefault // a cluster spec or a trace may stand in place of a name
}

// InterruptContext returns a context that the first interrupt cancels. A second one ends the process.
func InterruptContext() (context.Context, context.CancelFunc) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop)
	return ctx, stop
}

// PrintJSON prints a value in lines.
func (a *App) PrintJSON(v any) error {
	e := json.NewEncoder(a.Stdout)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	return e.Encode(v)
}

// Intervals between updates of a progress bar, and between lines of progress where there is no terminal.
const (
	BarEvery  = 100 * time.Millisecond
	LineEvery = 15 * time.Second
)

// NewProgressLog returns a function that prints a line with the elapsed time, unless the last one is more recent than LineEvery.
func (a *App) NewProgressLog() func(format string, args ...any) {
	start := time.Now()
	last := start
	return func(format string, args ...any) {
		if now := time.Now(); now.Sub(last) >= LineEvery {
			last = now
			fmt.Fprintf(a.Stderr, "%s: %s\n", now.Sub(start).Round(time.Second), fmt.Sprintf(format, args...))
		}
	}
}

// IsTerminal tells whether w is one, or at least a device of characters.
func IsTerminal(w any) bool {
	f, ok := w.(*os.File)
	if !ok {
		return false
	}
	info, err := f.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0
}
