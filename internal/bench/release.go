package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
)

// replay is the program that runs plans.
const replay = "internal/bench/testdata/replay/main.go"

// sweepLonger is how much longer the plans of a scenario run than a benchmark does, so that there are many of them.
const sweepLonger = 5

// besideRelease promises that these scenarios are about as fast as the released commit has them. A seed draws other plans there, so both
// get the plans that it draws.
func besideRelease(scenarios ...string) topic {
	t := topic{name: "release"}
	t.probes = []probe{func(ctx context.Context, b *bench) (func(sample) error, error) {
		present, released, err := b.buildReplays(ctx)
		if err != nil {
			return nil, err
		}
		plans := func(scenario string) string {
			return filepath.Join(b.dir, strings.ReplaceAll(scenario, "/", "-")+".json")
		}
		for _, name := range scenarios {
			if _, err := output(ctx, released, "draw", name, plans(name), (sweepLonger * b.each).String()); err != nil {
				return nil, err
			}
		}
		return func(into sample) error {
			for _, name := range scenarios {
				// At the same time: a shared machine changes its speed by more than they differ, from one second to the next.
				var now, then float64
				if _, err := together(
					func() (err error) { now, err = timePlans(ctx, present, name, plans(name)); return err },
					func() (err error) { then, err = timePlans(ctx, released, name, plans(name)); return err },
				); err != nil {
					return err
				}
				into[name+" ×released"] = now / then
			}
			return nil
		}, nil
	}}
	for _, name := range scenarios {
		t.promises = append(t.promises, promise{what: name + ", the same plans", unit: "× released", of: metric(name + " ×released"), limit: 1.03})
	}
	return t
}

// buildReplays builds replay with this tree, and with the released commit.
func (b *bench) buildReplays(ctx context.Context) (present, released string, err error) {
	commit, err := os.ReadFile("internal/compat/released")
	if err != nil {
		return "", "", err
	}
	source, err := filepath.Abs(replay)
	if err != nil {
		return "", "", err
	}
	tree := filepath.Join(b.dir, "release")
	present, released = filepath.Join(b.dir, "replay"), filepath.Join(b.dir, "replay-released")
	for _, command := range [][]string{
		{"git", "clone", "--quiet", "--shared", "--no-checkout", ".", tree},
		{"git", "-C", tree, "checkout", "--quiet", strings.TrimSpace(string(commit))},
		{"go", "-C", tree, "build", "-o", released, source},
		{"go", "build", "-o", present, source},
	} {
		if _, err := output(ctx, command[0], command[1:]...); err != nil {
			return "", "", fmt.Errorf("beside the released commit, which a shallow clone gets by git fetch --unshallow: %w", err)
		}
	}
	return present, released, nil
}

// timePlans is the processor time of a file's plans, on one core. Where it can, that is the same core for all: then they share whatever slows it.
func timePlans(ctx context.Context, program, scenario, plans string) (float64, error) {
	command := []string{program, "run", scenario, plans}
	if exec.CommandContext(ctx, "taskset", "1", "true").Run() == nil {
		command = append([]string{"taskset", "1"}, command...)
	}
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Env = append(os.Environ(), "GOMAXPROCS=1")
	out, err := outputOf(cmd)
	if err != nil {
		return 0, err
	}
	return strconv.ParseFloat(string(out), 64)
}
