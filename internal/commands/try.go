package commands

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/build"
	"github.com/seedbed-sim/seedbed/guest/world"
	"github.com/seedbed-sim/seedbed/sim"
)

const tryHelp = `Compile a main package, run it on one node of a quiet world for 30 virtual seconds, stop it with SIGTERM, and say what works, what cannot run,
and what brings it in. What follows -- are the program's arguments.

Exit codes: 0 it runs; 1 it has ended by itself with an error; 2 it cannot be compiled for nodes.

Usage:
  seedbed try PACKAGE [--tags TAGS] [--env NAME=VALUE]… [-- ARGUMENTS…]

Examples:
  seedbed try ./cmd/server
  seedbed try ./cmd/server -- -id n1 -listen :8080

Flags:
`

const (
	tried   = 30 * time.Second
	toStop  = 15 * time.Second
	shown   = 8 // lines of output
	sigterm = 15
)

func runTry(args []string, stdout, stderr io.Writer) (code int, err error) {
	o := build.Options{Stderr: stderr}
	var env []string
	var rest []string
	o.Package, rest, err = flagsOf(args, tryHelp, stdout, func(f *pflag.FlagSet) {
		f.StringVar(&o.Tags, "tags", "", "build `TAGS`, with commas between them")
		f.StringArrayVar(&env, "env", nil, "a variable of the program's, as `NAME=VALUE`")
	})
	if err != nil || o.Package == "" {
		return 0, err
	}
	built, err := compile(o, stdout)
	if err != nil {
		return 2, err
	}
	program, err := guest.Open(built.File, world.Cache())
	if err != nil {
		return 2, err
	}
	defer program.Close()
	obstacles, err := build.Inspect(context.Background(), o)
	if err != nil {
		return 2, err
	}
	for _, obstacle := range obstacles {
		fmt.Fprintf(stdout, "cannot run: %s\n", obstacle)
	}
	t := trial{name: filepath.Base(built.Package), args: rest, env: env}
	t.run(program)
	t.report(stdout)
	if t.code != 0 {
		return 1, nil
	}
	if t.state.Runs {
		t.suggest(stdout, o.Package)
	} else {
		fmt.Fprintf(stdout, "standard input was empty; if it reads messages there, as Maelstrom's nodes do: see docs/maelstrom.md\n")
	}
	return 0, nil
}

// trial is a program on one node.
type trial struct {
	name      string
	args, env []string

	lines   []string
	printed int
	state   guest.State // before it was stopped
	disk    disksim.Stats
	cpu     time.Duration
	code    int
	stopped time.Duration // how long it took to stop; 0 if it did not
}

func (t *trial) run(program *guest.Program) {
	const node = 1
	var disk *disksim.Disk
	w := sim.New(sim.Config{Seed: 1, Disk: func(id sim.NodeID) sim.Storage {
		disk = disksim.New(1, id, disksim.Config{SyncMin: time.Millisecond, SyncMax: time.Millisecond})
		return disk
	}})
	defer w.Close()
	var end *guest.Ended
	var ended clock.Time
	w.Watch(func(s *sim.Step) {
		if e, ok := s.Payload.(guest.Ended); ok {
			end, ended = &e, s.At
		}
	})
	w.Add(program.Nodes(guest.Options{
		Name: "n1", Args: append([]string{t.name}, t.args...), Env: t.env, Hosts: map[string]sim.NodeID{"n1": node}, Again: -1,
		Line: func(_ sim.Env, line string) {
			if t.printed++; len(t.lines) == shown {
				t.lines = t.lines[1:]
			}
			t.lines = append(t.lines, line)
		},
	}))
	began := readCPUTime()
	w.RunUntil(clock.Time(tried))
	t.cpu = readCPUTime() - began
	t.state, _ = w.Node(node).(sim.Inspector).Inspect().(guest.State)
	t.disk = disk.Stats()
	if end != nil {
		t.code = end.Code
		return
	}
	w.Do(node, func(env sim.Env) { guest.Signal(env, sigterm) })
	w.RunUntil(clock.Time(tried + toStop))
	if end != nil {
		t.stopped = max(ended.Sub(clock.Time(tried)), 1)
	}
}

func (t *trial) report(w io.Writer) {
	fmt.Fprintf(w, "%s of a quiet world took %s of processor time\n", tried, t.cpu.Round(time.Millisecond))
	if t.state.Runs {
		fmt.Fprintf(w, "  it runs\n")
	} else {
		fmt.Fprintf(w, "  it has ended with code %d%s\n", t.state.Code, because(t.state.Why))
	}
	if len(t.state.Listens) > 0 {
		fmt.Fprintf(w, "  it listens at %s\n", strings.Trim(fmt.Sprint(t.state.Listens), "[]"))
	}
	if t.disk.Syncs > 0 {
		fmt.Fprintf(w, "  it has synced its files %d times\n", t.disk.Syncs)
	}
	switch {
	case t.stopped > 0:
		fmt.Fprintf(w, "  SIGTERM ended it within %s\n", t.stopped.Round(time.Millisecond))
	case t.state.Runs:
		fmt.Fprintf(w, "  SIGTERM did not end it within %s\n", toStop)
	}
	if t.printed > 0 {
		fmt.Fprintf(w, "  it has printed, of %d lines the last:\n", t.printed)
		for _, line := range t.lines {
			fmt.Fprintf(w, "    %s\n", line)
		}
	}
}

func because(why string) string {
	if why == "" {
		return ""
	}
	return ": " + why
}

// suggest shows what a world of the program could be.
func (t *trial) suggest(w io.Writer, pkg string) {
	if _, err := os.Stat("seedbed.yaml"); err == nil {
		fmt.Fprintf(w, "next: seedbed sweep seedbed.yaml\n")
		return
	}
	port := 8080
	if len(t.state.Listens) > 0 {
		port = int(t.state.Listens[0])
	}
	fmt.Fprintf(w, `next: write this to seedbed.yaml, with what your clients ask for, and run "seedbed sweep seedbed.yaml"

program: %s
nodes: 3
args: %s
clients:
  port: %d
  operations:
    put: PUT /keys/{key}
    get: GET /keys/{key}
`, pkg, strings.ReplaceAll(strings.Join(t.args, " "), "n1", "{name}"), port)
}
