package commands

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/spf13/pflag"

	"github.com/seedbed-sim/seedbed/guest/build"
)

const buildHelp = `Compile a main package for simulated nodes. No file of its module changes. Worlds and "try" do this by themselves; the file is for
who wants to keep it, or to run it elsewhere: a world may name it as its program.

Usage:
  seedbed build PACKAGE [--output FILE] [--tags TAGS]

Examples:
  seedbed build ./cmd/server                   where the others look for it
  seedbed build ./cmd/server --output s.wasm   and where you want it

Flags:
`

// flagsOf reads the flags of a command, which has one package and, if it may, what follows a "--". Without a package it has shown its help.
func flagsOf(args []string, help string, stdout io.Writer, define func(f *pflag.FlagSet)) (pkg string, rest []string, err error) {
	f := pflag.NewFlagSet("", pflag.ContinueOnError)
	f.SortFlags = true
	f.Usage = func() {}
	asked := f.BoolP("help", "h", false, "this text")
	define(f)
	if err := f.Parse(args); err != nil && !errors.Is(err, pflag.ErrHelp) {
		return "", nil, err
	}
	if *asked {
		fmt.Fprint(stdout, help, f.FlagUsages())
		return "", nil, nil
	}
	given := f.Args()
	if n := f.ArgsLenAtDash(); n >= 0 {
		given, rest = given[:n], given[n:]
	}
	switch {
	case len(given) == 0:
		return "", nil, errors.New("name a main package, such as ./cmd/server")
	case len(given) > 1:
		return "", nil, fmt.Errorf("one package at a time, not %q; what the program itself is to get follows --", given)
	}
	return given[0], rest, nil
}

func runBuild(args []string, stdout, stderr io.Writer) (code int, err error) {
	o := build.Options{Stderr: stderr}
	o.Package, _, err = flagsOf(args, buildHelp, stdout, func(f *pflag.FlagSet) {
		f.StringVarP(&o.Output, "output", "o", "", "write the program to this `FILE`")
		f.StringVar(&o.Tags, "tags", "", "build `TAGS`, with commas between them")
	})
	if err != nil {
		return 2, err
	}
	if o.Package == "" {
		return 0, nil
	}
	p, err := compile(o, stdout)
	if err != nil {
		return 2, err
	}
	fmt.Fprintln(stdout, p.File)
	return 0, nil
}

// compile compiles a program, and says so.
func compile(o build.Options, stdout io.Writer) (*build.Program, error) {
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
