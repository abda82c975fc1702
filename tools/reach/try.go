package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/build"
	"github.com/seedbed-sim/seedbed/internal/host/cputime"
	"github.com/seedbed-sim/seedbed/sim"
)

// result is what came of trying a program. It works or lacks something.
type result struct {
	Version string  `json:"version"` // of the module
	Works   string  `json:"works,omitempty"`
	Lacks   string  `json:"lacks,omitempty"`
	Bytes   int64   `json:"bytes,omitempty"` // of WebAssembly
	Seconds float64 `json:"cpu_s,omitempty"` // of processor time, until it could run
}

// printResult tries a program. It prints what it knows before the program is compiled for the processor, since that may take too long.
func printResult(ctx context.Context, name string) error {
	i := slices.IndexFunc(programs, func(p program) bool { return p.name == name })
	if i < 0 {
		return fmt.Errorf("no program is called %s", name)
	}
	dir, err := os.MkdirTemp("", "reach")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	r := new(result)
	if r.Version, err = programs[i].unpack(ctx, dir); err != nil {
		return err
	}
	out := json.NewEncoder(os.Stdout)
	before := cputime.ReadWithChildren()
	file := filepath.Join(dir, "program.wasm")
	if _, err := build.Build(ctx, build.Options{Dir: dir, Output: file}); err != nil {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		r.Lacks = missing(err)
		return out.Encode(r)
	}
	info, err := os.Stat(file)
	if err != nil {
		return err
	}
	r.Bytes, r.Seconds = info.Size(), (cputime.ReadWithChildren() - before).Seconds()
	if err := out.Encode(r); err != nil {
		return err
	}
	os.Setenv("SEEDBED_OPTIMIZE", "portable") // the table gives the cost of the slower engine
	machine, err := guest.Open(file, "")      // without what an earlier call has compiled: that would take no time
	if err != nil {
		return err
	}
	defer machine.Close()
	r.Seconds = (cputime.ReadWithChildren() - before).Seconds()
	r.Works, r.Lacks = boot(machine, name)
	return out.Encode(r)
}

// unpack makes a module of the program, with the version to try of what it is about, and returns that version.
func (p program) unpack(ctx context.Context, dir string) (version string, err error) {
	for _, source := range []string{"works.go", p.name + "/main.go"} {
		text, err := sources.ReadFile("_programs/" + source)
		if err != nil {
			return "", err
		}
		if err := os.WriteFile(filepath.Join(dir, path.Base(source)), text, 0o666); err != nil {
			return "", err
		}
	}
	for _, args := range [][]string{{"mod", "init", "example.com/" + p.name}, {"get", p.module + "@" + p.version}, {"mod", "tidy"}} {
		if _, err := goCommand(ctx, dir, args...); err != nil {
			return "", err
		}
	}
	return goCommand(ctx, dir, "list", "-m", "-f={{.Version}}", p.module)
}

func goCommand(ctx context.Context, dir string, args ...string) (string, error) {
	c := exec.CommandContext(ctx, "go", args...)
	c.Dir = dir
	var complaint bytes.Buffer
	c.Stderr = &complaint
	out, err := c.Output()
	if err != nil {
		return "", fmt.Errorf("go %s: %w: %s", strings.Join(args, " "), err, bytes.TrimSpace(complaint.Bytes()))
	}
	return string(bytes.TrimSpace(out)), nil
}

// missing says why a program cannot be built: the package that cannot run on a node, and who imports it.
func missing(err error) string {
	var obstacles build.Obstacles
	if !errors.As(err, &obstacles) {
		return err.Error()
	}
	text := obstacles[0].String()
	if more := len(obstacles) - 1; more > 0 {
		text += fmt.Sprintf("; and %d more packages cannot run", more)
	}
	return text
}

// toWork is how long a program may take, in virtual time.
const toWork = 2 * time.Minute

// boot runs a program on one node until it ends. It works if it says so.
func boot(program *guest.Program, name string) (works, lacks string) {
	const node = 1
	w := sim.New(sim.Config{Seed: 1, Disk: func(id sim.NodeID) sim.Storage {
		return disksim.New(1, id, disksim.Config{SyncMin: time.Millisecond, SyncMax: time.Millisecond})
	}})
	defer w.Close()
	last := "it has printed nothing"
	w.Add(program.Nodes(guest.Options{
		Name: "n1", Args: []string{name}, Hosts: map[string]sim.NodeID{"n1": node}, Again: -1,
		Line: func(_ sim.Env, line string) {
			if what, ok := strings.CutPrefix(line, "works: "); ok {
				works = what
			}
			last = line
		},
	}))
	w.RunUntil(clock.Time(toWork))
	state, _ := w.Node(node).(sim.Inspector).Inspect().(guest.State)
	switch {
	case works != "":
		return works, ""
	case state.Runs:
		return "", fmt.Sprintf("is not done within %s: %s", toWork, last)
	case state.Why != "":
		return "", fmt.Sprintf("ends with code %d: %s", state.Code, state.Why)
	}
	return "", fmt.Sprintf("ends with code %d: %s", state.Code, last)
}
