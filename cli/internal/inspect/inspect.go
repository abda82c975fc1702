// Package inspect has the commands that show a part of a run: its plan, steps, logs, files, objects, views and goroutines. None of
// them judges the run, so their exit codes do not depend on its verdict.
package inspect

import (
	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/cli/internal/app"
)

// Commands returns the commands of this package that apply to the program.
func Commands(a *app.App) []*cobra.Command {
	list := []*cobra.Command{
		planCommand(a), traceCommand(a), viewCommand(a), exportCommand(a),
		logsCommand(a), filesCommand(a), objectsCommand(a), stateCommand(a),
	}
	if a.RunsPrograms {
		list = append(list, stacksCommand(a))
	}
	return list
}
