package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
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
	for _, p := range t.promises {
		if v := p.of(samples[0]); !(v > 0) && !p.missing() {
			return nil, fmt.Errorf("nothing measures %q", p.what)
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
	for lines := bufio.NewScanner(bytes.NewReader(out)); lines.Scan(); {
		fields := strings.Fields(lines.Text())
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

// buildCommand builds the command of this tree.
func (b *bench) buildCommand(ctx context.Context) (program string, err error) {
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
	out, err := output(ctx, program, "sweep", "raft/kv", "--json", "--findings="+program+".findings", fmt.Sprintf("--seeds=1-%d", b.long), "--workers=2")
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

// twoWorkers is the speed of a sweep with two workers, as a share of that of two sweeps with one.
const twoWorkers = "sweep share"

// sweepShare runs the same seeds by one process with two workers, and by two processes with one each.
func sweepShare(ctx context.Context, b *bench) (func(sample) error, error) {
	program, err := b.buildCommand(ctx)
	sweep := func(first, last, workers int) func() error {
		return func() error {
			_, err := output(ctx, program, "sweep", "raft/kv", "--json", "--findings="+program+".findings",
				fmt.Sprintf("--seeds=%d-%d", first, last), fmt.Sprintf("--workers=%d", workers))
			return err
		}
	}
	return func(into sample) error {
		alone, err := together(sweep(1, b.seeds, 1), sweep(b.seeds+1, 2*b.seeds, 1))
		if err != nil {
			return err
		}
		joined, err := together(sweep(1, 2*b.seeds, 2))
		into[twoWorkers] = alone.Seconds() / joined.Seconds()
		return err
	}, err
}

// together runs all at once, and returns how long the slowest took.
func together(all ...func() error) (time.Duration, error) {
	started := time.Now()
	errs := make(chan error)
	for _, f := range all {
		go func() { errs <- f() }()
	}
	var first error
	for range all {
		if err := <-errs; err != nil && first == nil {
			first = err
		}
	}
	return time.Since(started), first
}

func output(ctx context.Context, name string, args ...string) ([]byte, error) {
	return outputIn(ctx, ".", name, args...)
}

func outputIn(ctx context.Context, dir, name string, args ...string) ([]byte, error) {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir = dir
	return outputOf(cmd)
}

func outputOf(cmd *exec.Cmd) ([]byte, error) {
	var complaint bytes.Buffer
	cmd.Stderr = &complaint
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s: %w\n%s%s", strings.Join(cmd.Args, " "), err, out, complaint.Bytes())
	}
	return out, nil
}
