package main

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

// nativeSweepTopic measures how sweeps of the examples scale with workers, and whether they leak.
func nativeSweepTopic(servers ...server) topic {
	t := topic{name: "native-sweeps"}
	for _, s := range servers {
		t.probes = append(t.probes, s.prepareSweeps)
		t.figures = append(t.figures,
			figure{name: s.title + ", one seed", metric: s.name + " seed", unit: cpuMs},
			figure{name: s.title + " on 2 workers", metric: s.name + " two workers", unit: runsPerSecond,
				baseline: baseline{"1 worker", s.name + " one worker"}},
			figure{name: s.title + ", memory late in a sweep", metric: s.name + " late memory", unit: megabytes,
				baseline: baseline{"early", s.name + " early memory"}},
			figure{name: s.title + ", descriptors late in a sweep", metric: s.name + " late descriptors", unit: unit{name: "open"},
				baseline: baseline{"early", s.name + " early descriptors"}},
		)
	}
	return t
}

type sweepProbe struct {
	server
	seedbed, findings string
}

func (s server) prepareSweeps(ctx context.Context, b *bench) (func(sample) error, error) {
	seedbed, err := b.buildCommand(ctx)
	if err != nil {
		return nil, err
	}
	p := sweepProbe{s, seedbed, filepath.Join(b.dir, "findings")}
	if _, err := p.measureSweep(ctx, 1, 1); err != nil { // fills the cache
		return nil, err
	}
	growth, err := p.measureGrowth(ctx, b.nativeSeeds)
	return func(into sample) error {
		maps.Copy(into, growth)
		return p.compareWorkers(ctx, max(b.nativeSeeds/10, 2), into)
	}, err
}

func (p *sweepProbe) formatArgs(seeds, workers int) []string {
	return []string{"sweep", filepath.Join("realworld", p.name, "seedbed.yaml"), "--findings=" + p.findings,
		fmt.Sprintf("--seeds=1-%d", seeds), fmt.Sprintf("--workers=%d", workers)}
}

func (p *sweepProbe) measureSweep(ctx context.Context, seeds, workers int) (usage, error) {
	_, cost, err := workspace{dir: "."}.measureCommand(ctx, p.seedbed, p.formatArgs(seeds, workers)...)
	return cost, err
}

// compareWorkers times whole commands, including their start-up.
func (p *sweepProbe) compareWorkers(ctx context.Context, seeds int, into sample) error {
	one, err := p.measureSweep(ctx, seeds, 1)
	if err != nil {
		return err
	}
	two, err := p.measureSweep(ctx, seeds, 2)
	if err != nil {
		return err
	}
	into[p.name+" seed"] = float64(one.cpu) / float64(seeds)
	into[p.name+" one worker"] = float64(seeds) / one.wall.Seconds()
	into[p.name+" two workers"] = float64(seeds) / two.wall.Seconds()
	return nil
}

// measureGrowth returns the medians of seedbed's resources in the second fifth of a sweep, when its caches are full, and in the last.
func (p *sweepProbe) measureGrowth(ctx context.Context, seeds int) (sample, error) {
	fmt.Fprintf(os.Stderr, "a sweep of %d seeds of %s\n", seeds, p.title)
	cmd := exec.CommandContext(ctx, p.seedbed, p.formatArgs(seeds, 2)...)
	cmd.Env = append(cmd.Environ(), "GOGC=", "GOMEMLIMIT=")
	var printed bytes.Buffer
	cmd.Stdout, cmd.Stderr = &printed, &printed
	readings, err := watchResources(cmd)
	if err != nil {
		return nil, fmt.Errorf("%s: %w\n%s", cmd, err, &printed)
	}
	fifth := len(readings) / 5
	if fifth == 0 {
		return nil, fmt.Errorf("%s ended too soon; raise -native-seeds", cmd)
	}
	growth := sample{}
	for resource := range readings[0] {
		value := func(s sample) float64 { return s[resource] }
		_, growth[p.name+" early "+resource], _ = summarize(readings[fifth:2*fifth], value)
		_, growth[p.name+" late "+resource], _ = summarize(readings[4*fifth:], value)
	}
	return growth, nil
}

// watchResources runs a command, and reads its resources at regular intervals.
func watchResources(cmd *exec.Cmd) (readings []sample, err error) {
	const interval = 50 * time.Millisecond
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	exited := make(chan error)
	go func() { exited <- cmd.Wait() }()
	for {
		select {
		case err := <-exited:
			return readings, err
		case <-time.After(interval):
		}
		if reading, err := readResources(cmd.Process.Pid); err == nil { // it may just have exited
			readings = append(readings, reading)
		}
	}
}

// readResources returns the resident bytes and the number of open descriptors of a process.
func readResources(pid int) (sample, error) {
	statm, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", pid))
	if err != nil {
		return nil, err
	}
	var mappedPages, residentPages int
	if _, err := fmt.Sscan(string(statm), &mappedPages, &residentPages); err != nil {
		return nil, err
	}
	descriptors, err := os.ReadDir(fmt.Sprintf("/proc/%d/fd", pid))
	return sample{"memory": float64(residentPages * os.Getpagesize()), "descriptors": float64(len(descriptors))}, err
}
