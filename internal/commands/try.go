package commands

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/build"
	"github.com/seedbed-sim/seedbed/guest/world"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
	"github.com/seedbed-sim/seedbed/internal/host/cputime"
	"github.com/seedbed-sim/seedbed/internal/inspect/logline"
	"github.com/seedbed-sim/seedbed/internal/inspect/unwind"
	"github.com/seedbed-sim/seedbed/sim"
)

const tryHelp = `Compile a main package, run it on one node without faults for 30 virtual seconds, and stop it with SIGTERM. The report
lists the features that cannot run on a node, the packages that are built differently from production, and the system
calls that failed as unsupported. Arguments after -- go to the program.

Without a package, the words after -- are a Linux command, which runs natively with the host's system directories and
the files that it names as ./FILE.

Given a cluster spec, run it without faults, and list the properties that were checked and the parts that were
exercised. Then sabotage the system in ways that no program survives, such as wiping all disks, and report for each
whether a property noticed it.

Exit codes: 0 the program or spec runs without faults; 1 it fails; 2 a usage error, or it cannot be compiled for nodes.`

const (
	tried   = 30 * time.Second
	toStop  = 15 * time.Second
	shown   = 8 // lines of output
	sigterm = 15
)

func runTry(args []string, stdout, stderr io.Writer) (code int, err error) {
	o := build.Options{Stderr: stderr}
	t := trial{missing: map[string]int{}}
	c := &cobra.Command{
		Use:  "try SPEC | -- COMMAND… | PACKAGE [--tags TAGS] [--ldflags FLAGS] [--env NAME=VALUE]… [-- ARGUMENTS…]",
		Long: tryHelp,
		Example: cmdline.Examples("try ./cmd/server", "", "try ./cmd/server -- -id n1 -listen :8080", "", "try seedbed.yaml", "",
			"try -- redis-server --appendonly yes", "a native command"),
	}
	c.Flags().StringVar(&o.Tags, "tags", "", tagsUsage)
	c.Flags().StringVar(&o.Ldflags, "ldflags", "", ldflagsUsage)
	c.Flags().StringArrayVar(&t.env, "env", nil, envUsage)
	c.RunE = func(c *cobra.Command, args []string) (err error) {
		if len(args) > 0 && isSpec(args[0]) {
			if len(args) > 1 || c.Flags().NFlag() > 0 {
				return fmt.Errorf("%s: try takes a spec alone; set args, env, tags and ldflags in the spec", args[0])
			}
			code, err = trySpec(context.Background(), args[0], stdout, stderr)
			return err
		}
		if len(args) > 0 && c.ArgsLenAtDash() == 0 {
			if o.Tags+o.Ldflags != "" {
				return errors.New("--tags and --ldflags apply to a Go package; name it before --, or omit them")
			}
			code, err = t.tryCommand(args, stdout)
			return err
		}
		if o.Package, t.args, err = splitPackage(c, args); err == nil {
			code, err = t.tryPackage(o, stdout)
		}
		return err
	}
	err = cmdline.Execute(c, args, stdout, stderr)
	return code, err
}

func (t *trial) tryPackage(o build.Options, stdout io.Writer) (code int, err error) {
	built, err := compileProgram(o, stdout)
	if _, ok := errors.AsType[build.Obstacles](err); ok && buildsNatively(o) {
		return 2, fmt.Errorf("%w; %s", err, nativeAdvice)
	}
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
	if len(obstacles) > 0 {
		fmt.Fprintln(stdout, nativeAdvice)
	}
	for _, deviation := range built.Deviations {
		fmt.Fprintf(stdout, "differs from production: %s\n", deviation)
	}
	t.name = filepath.Base(built.Package)
	t.runProgram(program)
	t.writeReport(stdout)
	if t.code != 0 {
		return 1, nil
	}
	if !t.state.Runs {
		fmt.Fprintln(stdout, "standard input was empty; if the program is a Maelstrom node, see docs/tutorials/maelstrom.md")
	} else if _, err := os.Stat("seedbed.yaml"); err == nil {
		fmt.Fprintln(stdout, "next: seedbed try seedbed.yaml")
	} else {
		fmt.Fprintf(stdout, "next: seedbed init --program %s\n", cmdline.Quote(o.Package))
	}
	return 0, nil
}

// trial is a program on one node.
type trial struct {
	name      string
	args, env []string
	root      *guest.Root // of a native command

	lines   []string
	printed int
	missing map[string]int // how often each unsupported system call was made
	state   guest.State    // before it was stopped
	deaths  []unwind.Died
	disk    disksim.Stats
	cpu     time.Duration
	code    int
	stopped time.Duration // how long it took to stop; 0 if it did not
}

func (t *trial) runProgram(program *guest.Program) {
	const node = 1
	var disk *disksim.Disk
	w := sim.New(sim.Config{Seed: 1, Disk: func(id sim.NodeID) sim.Storage {
		disk = disksim.New(1, id, disksim.Config{SyncMin: time.Millisecond, SyncMax: time.Millisecond})
		return disk
	}})
	defer w.Close()
	sim.On(w, func(_ *sim.Step, died unwind.Died) { t.deaths = append(t.deaths, died) })
	var end *guest.Ended
	var ended clock.Time
	w.Watch(func(s *sim.Step) {
		if e, ok := s.Payload.(guest.Ended); ok {
			end, ended = &e, s.At
		}
	})
	w.Add(program.Nodes(guest.Options{
		Name: "n1", Args: append([]string{t.name}, t.args...), Env: t.env, Hosts: map[string]sim.NodeID{"n1": node}, Again: -1, Root: t.root,
		Unsupported: func(call string) { t.missing[call]++ },
		Line: func(_ sim.Env, line string) {
			if t.printed++; len(t.lines) == shown {
				t.lines = t.lines[1:]
			}
			t.lines = append(t.lines, line)
		},
	}))
	began := cputime.Read()
	w.RunUntil(clock.Time(tried))
	t.cpu = cputime.Read() - began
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

func (t *trial) writeReport(w io.Writer) {
	fmt.Fprintf(w, "%s without faults took %s of CPU time\n", tried, t.cpu.Round(time.Millisecond))
	if t.state.Runs {
		fmt.Fprintf(w, "  it runs\n")
	} else {
		fmt.Fprintf(w, "  it exited with code %d%s\n", t.state.Code, formatCause(t.state.Why))
	}
	t.writeDeaths(w)
	if len(t.state.Listens) > 0 {
		fmt.Fprintf(w, "  it listens on %s\n", strings.Trim(fmt.Sprint(t.state.Listens), "[]"))
	}
	for _, port := range t.state.Loopback {
		fmt.Fprintf(w, "  port %d is bound to loopback, so clients and other nodes cannot reach it; to serve them, listen on :%[1]d\n", port)
	}
	if t.disk.Syncs > 0 {
		fmt.Fprintf(w, "  it synced its files (%d×)\n", t.disk.Syncs)
	}
	for _, call := range slices.Sorted(maps.Keys(t.missing)) {
		fmt.Fprintf(w, "  the system call %s is not supported, and failed (%d×)\n", call, t.missing[call])
	}
	if t.root != nil && len(t.missing) == 0 {
		fmt.Fprintln(w, "  it made no unsupported system call")
	}
	switch {
	case t.stopped > 0:
		fmt.Fprintf(w, "  SIGTERM stopped it within %s\n", t.stopped.Round(time.Millisecond))
	case t.state.Runs:
		fmt.Fprintf(w, "  SIGTERM did not stop it within %s\n", toStop)
	}
	if t.printed > 0 {
		fmt.Fprintf(w, "  it printed %d lines, ending with:\n", t.printed)
		for _, line := range t.lines {
			fmt.Fprintf(w, "    %s\n", logline.EscapeCommands(line))
		}
	}
}

func formatCause(why string) string {
	if why == "" {
		return ""
	}
	return ": " + why
}
