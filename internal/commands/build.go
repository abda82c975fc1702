package commands

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/guest/build"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
)

const buildHelp = `Compile a main package for simulated nodes, without changing any file of its module. Cluster specs and "try" do this
automatically; use build to keep the binary or to run it elsewhere. A spec can name the file as its program.`

// Descriptions of flags that several commands have.
const (
	tagsUsage    = "comma-separated build `TAGS`"
	ldflagsUsage = "linker `FLAGS`, of which only -X importpath.name=value has an effect"
	envUsage     = "set an environment variable, as `NAME=VALUE`; may be repeated"
)

// splitPackage returns the one package that a command names, and the arguments that follow "--".
func splitPackage(c *cobra.Command, args []string) (pkg string, rest []string, err error) {
	if n := c.ArgsLenAtDash(); n >= 0 {
		args, rest = args[:n], args[n:]
	}
	switch {
	case len(args) == 0:
		return "", nil, errors.New("name a main package, such as ./cmd/server")
	case len(args) > 1:
		return "", nil, fmt.Errorf("one package at a time, not %q; put the program's own arguments after --", args)
	}
	return args[0], rest, nil
}

func runBuild(args []string, stdout, stderr io.Writer) (code int, err error) {
	o := build.Options{Stderr: stderr}
	c := &cobra.Command{
		Use: "build PACKAGE [--out FILE] [--tags TAGS] [--ldflags FLAGS]", Long: buildHelp,
		Example: cmdline.Examples("build ./cmd/server", "into the cache", "build ./cmd/server --out s.wasm", "into a file"),
	}
	c.Flags().StringVar(&o.Output, "out", "", "write the program to this `FILE`")
	c.Flags().StringVarP(&o.Output, "output", "o", "", "the same as --out `FILE`")
	c.Flags().StringVar(&o.Tags, "tags", "", tagsUsage)
	c.Flags().StringVar(&o.Ldflags, "ldflags", "", ldflagsUsage)
	c.RunE = func(c *cobra.Command, args []string) (err error) {
		if o.Package, _, err = splitPackage(c, args); err != nil {
			return err
		}
		p, err := compileProgram(o, stdout)
		if err == nil {
			fmt.Fprintln(stdout, p.File)
		}
		return err
	}
	return 0, cmdline.Execute(c, args, stdout, stderr)
}

// compileProgram compiles a program, and prints its size and the time taken.
func compileProgram(o build.Options, stdout io.Writer) (*build.Program, error) {
	p, err := build.Build(context.Background(), o)
	if err != nil {
		return nil, err
	}
	info, err := os.Stat(p.File)
	if err != nil {
		return nil, err
	}
	fmt.Fprintf(stdout, "%s: %d MB, compiled by %s in %s\n", p.Package, info.Size()/1e6, p.Release, p.Took.Round(100*time.Millisecond))
	return p, nil
}
