package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// besideRelease promises that these scenarios are about as fast as the released commit has them. A seed draws other plans there, so steps
// are compared, not seeds.
func besideRelease(scenarios ...string) topic {
	t := topic{name: "release"}
	t.probes = []probe{func(ctx context.Context, b *bench) (func(sample) error, error) {
		released, err := b.buildRelease(ctx)
		if err != nil {
			return nil, err
		}
		present, err := b.buildCommand(ctx)
		return func(into sample) (err error) {
			for _, name := range scenarios {
				if into[name+" ×release"], err = b.compareSteps(ctx, name, present, released); err != nil {
					return err
				}
			}
			return nil
		}, err
	}}
	for _, name := range scenarios {
		t.promises = append(t.promises, promise{what: "a step of " + name, unit: "× released", of: metric(name + " ×release"), limit: 1.03})
	}
	return t
}

// buildRelease builds the command of the released commit.
func (b *bench) buildRelease(ctx context.Context) (program string, err error) {
	commit, err := os.ReadFile("internal/compat/released")
	if err != nil {
		return "", err
	}
	tree, program := filepath.Join(b.dir, "release"), filepath.Join(b.dir, "seedbed-released")
	for _, command := range [][]string{
		{"git", "clone", "--quiet", "--shared", "--no-checkout", ".", tree},
		{"git", "-C", tree, "checkout", "--quiet", strings.TrimSpace(string(commit))},
		{"go", "-C", tree, "build", "-o", program, "./cmd/seedbed"},
	} {
		if _, err := output(ctx, command[0], command[1:]...); err != nil {
			return "", fmt.Errorf("the released commit cannot be built; a shallow clone gets it by git fetch --unshallow: %w", err)
		}
	}
	return program, nil
}

// compareSteps is the processor time that a step of a scenario takes in one program, over that in another. Both run at the same time: a
// shared machine changes its speed by more than they differ, from one second to the next.
func (b *bench) compareSteps(ctx context.Context, scenario, program, baseline string) (float64, error) {
	var step, base float64
	_, err := together(
		func() (err error) { step, err = b.timeStep(ctx, program, scenario); return err },
		func() (err error) { base, err = b.timeStep(ctx, baseline, scenario); return err },
	)
	return step / base, err
}

// timeStep is the processor time of a step, in seconds. What any sweep costs is left out: the start of the program, and its first seed once more.
func (b *bench) timeStep(ctx context.Context, program, scenario string) (float64, error) {
	fixed, first, err := timeSweep(ctx, program, scenario, "--seeds=1-1")
	if err != nil {
		return 0, err
	}
	whole, all, err := timeSweep(ctx, program, scenario, "--for="+(sweepLonger*b.each).String())
	return (whole - fixed).Seconds() / float64(all-first), err
}

// sweepLonger is how much longer a sweep runs than a benchmark, so that both programs get to many of their seeds.
const sweepLonger = 10

// timeSweep runs a sweep on one core. Where it can, that is the same core for all: then they share whatever slows it.
func timeSweep(ctx context.Context, program, scenario, seeds string) (processor time.Duration, steps int64, err error) {
	command := []string{program, "sweep", scenario, seeds, "--json", "--findings=" + program + ".findings"}
	if pin := []string{"taskset", "--cpu-list", "0"}; exec.CommandContext(ctx, pin[0], append(pin[1:], "true")...).Run() == nil {
		command = append(pin, command...)
	}
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Env = append(os.Environ(), "GOMAXPROCS=1")
	out, err := outputOf(cmd)
	if err != nil {
		return 0, 0, err
	}
	var sum struct {
		Steps int64 `json:"steps"`
	}
	err = json.Unmarshal(out, &sum)
	return cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(), sum.Steps, err
}
