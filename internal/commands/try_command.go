package commands

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/build"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
	"github.com/seedbed-sim/seedbed/internal/host/cputime"
	"github.com/seedbed-sim/seedbed/internal/host/namedfiles"
	"github.com/seedbed-sim/seedbed/internal/inspect/logline"
)

const nativeAdvice = "with native: true in the spec, it runs as a Linux executable on linux/amd64, with cgo, assembly and child processes"

// buildsNatively tells an obstacle of WebAssembly from an ordinary compile error.
func buildsNatively(o build.Options) bool {
	o.Native = true
	_, err := build.Build(context.Background(), o)
	return err == nil
}

// tryCommand runs a native command with the files that a spec in the working directory would give it.
func (t *trial) tryCommand(command []string, stdout io.Writer) (code int, err error) {
	t.name = command[0]
	t.args = command[1:]
	program, err := guest.OpenCommand(t.name)
	if err != nil {
		return 2, err
	}
	const workdir = "/app" // as in a spec
	t.env = append(t.env, "PWD="+workdir)
	t.root, err = guest.OpenRoot("", namedfiles.Find(command, ".", workdir))
	if err != nil {
		return 2, err
	}
	if err := program.Check(guest.Options{Name: "n1", Args: command, Env: t.env, Root: t.root}); err != nil {
		return 2, fmt.Errorf("%w (name a file of your own as ./FILE, and a Go package before --)", err)
	}
	began := cputime.ReadWithChildren()
	t.runProgram(program)
	t.cpu = cputime.ReadWithChildren() - began
	t.writeReport(stdout)
	if t.code != 0 || len(t.deaths) > 0 {
		return 1, nil
	}
	fmt.Fprintf(stdout, "next: write a seedbed.yaml with command: %s\n", strings.Join(collect.Map(command, cmdline.Quote), " "))
	return 0, nil
}

func (t *trial) writeDeaths(w io.Writer) {
	const maxDeaths, maxFrames = 3, 12
	for _, died := range t.deaths[:min(len(t.deaths), maxDeaths)] {
		fmt.Fprintf(w, "  %s\n", logline.Clean(died.String()))
		for _, frame := range died.Stack[:min(len(died.Stack), maxFrames)] {
			fmt.Fprintf(w, "    at %s\n", logline.Clean(frame.String()))
		}
	}
}
