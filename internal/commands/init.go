package commands

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/internal/commands/scaffold"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
)

const initHelp = `Write a first test for the Go module in DIRECTORY (by default the current one). No file is ever overwritten.

If there is a compose file, init translates it into a cluster spec, seedbed.yaml, and lists what it left out.
COMPOSE_FILE and COMPOSE_PROFILES select other files and profiles.

Otherwise it writes a spec for the module's server. It takes the services, the port, the HTTP routes or the Maelstrom
workload from the source where it can, and leaves a commented example or a client program to fill in where it cannot.

With --model, or if there is neither, init writes a small model with a test for "go test". It adds seedbed to
go.mod, which it creates if necessary, and runs "go mod tidy", which may raise the versions of shared dependencies.`

func runInit(args []string, stdout, stderr io.Writer) (code int, err error) {
	o := scaffold.Options{Dir: "."}
	c := &cobra.Command{
		Use: "init [DIRECTORY] [--program PACKAGE | --model [NAME] [--with-bug]]", Long: initHelp,
		Example: cmdline.Examples(
			"init", "a spec for this module's compose file or server",
			"init --program ./cmd/server", "for one of several",
			"init --model", "a model whose test passes",
			"init ./demo --model --with-bug", "one whose test fails, in a new directory"),
	}
	f := c.Flags()
	f.StringVar(&o.Program, "program", "", "write a spec for this main `PACKAGE`, relative to DIRECTORY")
	f.StringVar(&o.Model, "model", "", "write a model, as a package of this `NAME`")
	f.Lookup("model").NoOptDefVal = scaffold.DefaultModel
	f.BoolVar(&o.WithBug, "with-bug", false, "write the model with a bug, to see a test fail")
	c.RunE = func(_ *cobra.Command, args []string) error {
		if len(args) > 1 {
			return fmt.Errorf("init takes one directory, not %q", args)
		}
		if len(args) == 1 {
			o.Dir = args[0]
		}
		next, err := scaffold.Init(o, stdout)
		if err == nil {
			fmt.Fprintf(stdout, "next: %s\n", next)
		}
		return err
	}
	return 0, cmdline.Execute(c, joinModelName(args), stdout, stderr)
}

// joinModelName turns "--model NAME" into "--model=NAME", the only form in which pflag takes an optional value. A path after
// --model stays the directory.
func joinModelName(args []string) []string {
	i := slices.Index(args, "--model")
	if i < 0 || i+1 == len(args) || strings.HasPrefix(args[i+1], "-") || strings.ContainsAny(args[i+1], `./\`) {
		return args
	}
	return slices.Concat(args[:i], []string{"--model=" + args[i+1]}, args[i+2:])
}
