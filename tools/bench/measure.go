package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

const module = "github.com/seedbed-sim/seedbed/"

// bench is one run of this command.
type bench struct {
	each        time.Duration // of a benchmark, in each turn
	seeds, long int           // of sweeps
	dir         string        // for what is built
	runs        int           // of a program, in each turn
	nativeSeeds int           // of a long sweep of native programs
	seedbed     string        // the command to measure; empty for this tree's
	against     string        // another to compare it with; may be empty
}

// A probe builds what it needs, and returns what measures one turn.
type probe func(ctx context.Context, b *bench) (turn func(into sample) error, err error)

// sample is what one turn measured, by benchmark and unit: "Deliver/pending=200 ns/op".
type sample map[string]float64

func (b *bench) measure(ctx context.Context, t topic, turns int) (samples []sample, err error) {
	if b.dir, err = os.MkdirTemp("", "bench"); err != nil {
		return nil, err
	}
	defer os.RemoveAll(b.dir)
	ready := make([]func(sample) error, len(t.probes))
	for i, prepare := range t.probes {
		if ready[i], err = prepare(ctx, b); err != nil {
			return nil, err
		}
	}
	for turn := range turns {
		fmt.Fprintf(os.Stderr, "turn %d of %d\n", turn+1, turns)
		s := sample{}
		for _, take := range ready {
			if err := take(s); err != nil {
				return nil, err
			}
		}
		samples = append(samples, s)
	}
	for _, f := range t.figures {
		if s := samples[0]; !f.skipped() && (s[f.metric] == 0 || f.baseline.metric != "" && s[f.baseline.metric] == 0) {
			return nil, fmt.Errorf("no benchmark measures %q", f.name)
		}
	}
	return samples, nil
}

// benchmarks measures those of a package that match a pattern, on so many cores.
func benchmarks(pkg, pattern, cores string) probe {
	return func(ctx context.Context, b *bench) (func(sample) error, error) {
		tests := filepath.Join(b.dir, pkg+".test") // its folder may have the name of another package
		_, err := output(ctx, "go", "test", "-c", "-o", tests, module+pkg)
		return func(into sample) error {
			out, err := outputIn(ctx, pkg, tests, "-test.run=^$", "-test.bench="+pattern, "-test.benchtime="+b.each.String(), "-test.cpu="+cores)
			into.read(out)
			return err
		}, err
	}
}

// read takes the results out of a benchmark's output.
func (s sample) read(out []byte) {
	for line := range strings.Lines(string(out)) {
		fields := strings.Fields(line)
		if len(fields) < 4 || !strings.HasPrefix(fields[0], "Benchmark") {
			continue
		}
		name := strings.TrimPrefix(fields[0], "Benchmark")
		for i := 2; i+1 < len(fields); i += 2 {
			if v, err := strconv.ParseFloat(fields[i], 64); err == nil {
				s[name+" "+fields[i+1]] = v
			}
		}
	}
}

// buildCommand builds the command of this tree, unless one was given.
func (b *bench) buildCommand(ctx context.Context) (program string, err error) {
	if b.seedbed != "" {
		return b.seedbed, nil
	}
	program = filepath.Join(b.dir, "seedbed")
	_, err = output(ctx, "go", "build", "-o", program, module+"cmd/seedbed")
	return program, err
}

// What a process with two workers holds at the end of a sweep.
const (
	longMemory     = "memory of a sweep"
	longGoroutines = "goroutines of a sweep"
)

// longSweep measures them once, the memory in MiB, for a sweep of so many seeds that anything that grows with them shows.
func longSweep(ctx context.Context, b *bench) (func(sample) error, error) {
	program, err := b.buildCommand(ctx)
	if err != nil {
		return nil, err
	}
	fmt.Fprintf(os.Stderr, "a sweep of %d seeds\n", b.long)
	out, err := sweep(ctx, program, 1, b.long, 2)
	if err != nil {
		return nil, err
	}
	var held struct {
		Memory     float64 `json:"memory_mib"`
		Goroutines float64 `json:"goroutines"`
	}
	err = json.Unmarshal(out, &held)
	return func(into sample) error {
		into[longMemory], into[longGoroutines] = held.Memory, held.Goroutines
		return nil
	}, err
}

// The wall time, in nanoseconds, of the same seeds in one process with two workers, and in two processes with one each.
const (
	twoWorkers   = "sweep with two workers"
	twoProcesses = "sweep with two processes"
)

func parallelSweeps(ctx context.Context, b *bench) (func(sample) error, error) {
	program, err := b.buildCommand(ctx)
	return func(into sample) error {
		started, other := time.Now(), make(chan error)
		go func() {
			_, err := sweep(ctx, program, 1, b.seeds, 1)
			other <- err
		}()
		_, err := sweep(ctx, program, b.seeds+1, 2*b.seeds, 1)
		if err := errors.Join(err, <-other); err != nil {
			return err
		}
		into[twoProcesses], started = float64(time.Since(started)), time.Now()
		_, err = sweep(ctx, program, 1, 2*b.seeds, 2)
		into[twoWorkers] = float64(time.Since(started))
		return err
	}, err
}

// sweep sweeps raft/kv, and returns the JSON summary.
func sweep(ctx context.Context, program string, first, last, workers int) ([]byte, error) {
	return output(ctx, program, "sweep", "raft/kv", "--json", "--findings="+program+".findings",
		fmt.Sprintf("--seeds=%d-%d", first, last), fmt.Sprintf("--workers=%d", workers))
}

func output(ctx context.Context, name string, args ...string) ([]byte, error) {
	return outputIn(ctx, ".", name, args...)
}

func outputIn(ctx context.Context, dir, name string, args ...string) ([]byte, error) {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir, cmd.Stderr = dir, os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	return out, nil
}
