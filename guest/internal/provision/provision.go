// Package provision prepares a node before any run: it tries the node's commands, and runs its setup. Both happen on a scratch machine,
// which has a fixed seed, no faults and no peers, so their results depend only on their inputs.
package provision

import (
	"bytes"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/guest/internal/gosched"
	"github.com/seedbed-sim/seedbed/guest/internal/kernel"
	"github.com/seedbed-sim/seedbed/guest/internal/native"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/sim"
)

const scratchSeed = 1

// RunMachine boots a scratch machine with the name and address of a node, and calls use on it, which must not wait for ever.
func RunMachine(config kernel.Config, use func(m *kernel.Machine) error) (err error) {
	w := sim.New(sim.Config{
		Seed: scratchSeed, Network: netsim.New(scratchSeed, netsim.Config{}),
		Disk: func(id sim.NodeID) sim.Storage { return disksim.New(scratchSeed, id, disksim.Config{}) },
	})
	defer w.Close()
	var last sim.NodeID
	for _, id := range config.Hosts {
		last = max(last, id)
	}
	own, named := config.Hosts[config.Name]
	if !named {
		last++
		own = last
	}
	done := false
	for range last {
		w.Add(func(id sim.NodeID) sim.Node {
			return sim.Spawn(func(p *sim.Proc) {
				if id == own {
					err = use(kernel.Boot(p, config))
					done = true
				}
				for {
					p.Recv(sim.Forever)
				}
			})
		})
	}
	for until := clock.Time(0); !done; until = until.Add(time.Second) {
		w.RunUntil(until)
		if v := w.Violation(); v != nil {
			return fmt.Errorf("the simulation failed: %v", v)
		}
	}
	return err
}

// UserError says that a machine lacks the user of a command.
type UserError struct{ Cause error }

func (e *UserError) Error() string { return e.Cause.Error() }

// ErrWorkdir follows the path of a working directory that cannot be created.
var ErrWorkdir = errors.New("cannot be a directory, since the node has a file in the way; choose another, such as /data")

// ExecError says that the executable of a command is missing, damaged or forbidden.
type ExecError struct{ Cause error }

func (e *ExecError) Error() string { return e.Cause.Error() }

// budget bounds a command on a scratch machine.
type budget struct {
	time  time.Duration // virtual
	calls int
}

// trialBudget suffices for a wrapper script and the dynamic loader.
var trialBudget = budget{time: time.Second, calls: 1500}

// await runs the machine until a program ends or has used up the budget. calls counts its system calls.
func (b budget) await(m *kernel.Machine, program *native.Program, calls *int) {
	m.RunFor(b.time, func() bool { return program.End() != nil || *calls > b.calls })
}

// countCalls has a command count its system calls, including the requests of a Go runtime that seedbed has built. Those must be
// answered as in a run, or no virtual time would pass in a loop that waits for a timer or another goroutine.
func countCalls(c *native.Command, calls *int) {
	c.Traced = func(native.Call) { *calls++ }
	c.AttachRuntime = func(k *kernel.Process) native.GoRuntime {
		return countingRuntime{runtime: &gosched.Process{Kernel: k}, calls: calls}
	}
}

type countingRuntime struct {
	runtime native.GoRuntime
	calls   *int
}

// Serve implements native.GoRuntime.
func (r countingRuntime) Serve(args [6]uint64) (reply uint64, computed bool) {
	*r.calls++
	return r.runtime.Serve(args)
}

// Shells, env and dynamic loaders exit with these codes if they cannot start a program.
const (
	exitNotExecutable = 126
	exitNotFound      = 127
)

var (
	startFailure = regexp.MustCompile(`(?m)^.*(shared librar|symbol lookup error|not found|No such file|Permission denied|Exec format error).*$`)
	// glibc exits with 1 if a library is too old.
	versionFailure = regexp.MustCompile("(?m)^.*: version `.*' not found \\(required by .*$")
)

// TryCommand runs the beginning of a command, and fails only if it or a program that it wraps cannot be loaded. All other behaviour is
// left to the runs. hostPath is the executable's file on the host, or "".
func TryCommand(m *kernel.Machine, c native.Command) (hostPath string, err error) {
	system := native.NewSystem(m)
	defer system.Close()
	var output outputTail
	var calls int
	c.Stdout, c.Stderr = &output, &output
	countCalls(&c, &calls)
	c.ComputeTime = time.Second
	program, err := system.Start(c)
	if err != nil {
		return "", &ExecError{Cause: err}
	}
	hostPath = program.Process().FindHostExecutable()
	for _, variable := range c.Env {
		if dir, ok := strings.CutPrefix(variable, "PWD="); ok && !program.Process().HasFile(dir+"/.") {
			return "", fmt.Errorf("%s %w", dir, ErrWorkdir)
		}
	}
	script := findMissingScript(program.Process(), c.Args)
	trialBudget.await(m, program, &calls)
	exit, exited := errors.AsType[*kernel.Exit](program.End())
	if !exited || exit.Code == 0 {
		return hostPath, nil
	}
	if script != "" && bytes.Contains(output.text, []byte(path.Base(script))) {
		return "", fmt.Errorf("%s does not exist on the node: name a file beside the spec, or add it to files", script)
	}
	failure := versionFailure
	if exit.Code == exitNotExecutable || exit.Code == exitNotFound {
		failure = startFailure
	}
	if line := failure.Find(output.text); line != nil {
		return "", fmt.Errorf("%s; a node has only its root and the files that the spec names: install what is missing, or add it to files", line)
	}
	return hostPath, nil
}

var scriptExtensions = []string{".jar", ".js", ".mjs", ".php", ".pl", ".py", ".rb", ".sh"}

// findMissingScript returns the first operand if that is the name of a script which does not exist, and otherwise "".
func findMissingScript(p *kernel.Process, args []string) string {
	for i, word := range args {
		if i == 0 || strings.HasPrefix(word, "-") {
			continue
		}
		isScript := slices.Contains(scriptExtensions, path.Ext(word)) && !strings.Contains(word, " ") && args[i-1] != "-c"
		if isScript && !p.HasFile(word) {
			return word
		}
		break
	}
	return ""
}

// outputTail keeps the end of a command's output.
type outputTail struct{ text []byte }

const (
	tailBytes = 8 << 10
	tailLines = 20
)

func (t *outputTail) Write(b []byte) (int, error) {
	t.text = append(t.text, b...)
	t.text = t.text[max(len(t.text)-tailBytes, 0):]
	return len(b), nil
}

// String returns a clause for an error.
func (t *outputTail) String() string {
	text := strings.TrimSpace(string(t.text))
	if text == "" {
		return "it printed nothing"
	}
	lines := strings.Split(text, "\n")
	return "its output ends with:\n    " + strings.Join(lines[max(len(lines)-tailLines, 0):], "\n    ")
}
