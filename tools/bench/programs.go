package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/seedbed-sim/seedbed/internal/contract/preemptplan"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/sim"
)

// programsDir is the module of the programs that run both natively and as guests.
const programsDir = "tools/bench/programs"

// A program is a directory of that module with a main package, its seedbed.yaml and a test that does the same work natively.
// Both the spec's workload and the test fail unless the work is done.
type program struct {
	name, title string
	nodes       int
}

var (
	httpService = program{"http", "HTTP service", 3}
	raftCluster = program{"raft", "hashicorp/raft", 3}
	mixedKernel = program{"kernel", "mixed kernel", 1}
)

// A binary is a seedbed command, with the prefix of its metrics.
type binary struct{ path, prefix string }

// againstPrefix marks the metrics of the binary that -against names.
const againstPrefix = "against: "

func (b *bench) listBinaries(ctx context.Context) ([]binary, error) {
	path, err := b.buildCommand(ctx)
	if b.against == "" {
		return []binary{{path: path}}, err
	}
	return []binary{{path: path}, {b.against, againstPrefix}}, err
}

// A corpus is a directory with the plans of seeds 1 to size.
type corpus struct {
	dir  string
	size int
}

// writeCorpus writes plans that match the native runs: links of 1 ms, and no faults. Generated plans would vary both.
func (b *bench) writeCorpus(p program, size int, preempted sim.PPM) (corpus, error) {
	dir, err := os.MkdirTemp(b.dir, "plans")
	if err != nil {
		return corpus{}, err
	}
	link := netsim.Link{Latency: netsim.Latency{Shape: netsim.Constant, Min: time.Millisecond}}
	schedules := preemptplan.Space{Share: preempted, ExactTimers: true} // holds would change the amount of work
	for seed := uint64(1); seed <= uint64(size); seed++ {
		plan, err := json.Marshal(nemesis.Plan{
			Scenario: "seedbed.yaml", Seed: seed, Nodes: p.nodes, Duration: time.Second,
			Link: link, ClientLink: link, Preemption: schedules.Draw(seed),
		})
		if err != nil {
			return corpus{}, err
		}
		if err := os.WriteFile(filepath.Join(dir, fmt.Sprint(seed, ".json")), plan, 0o600); err != nil {
			return corpus{}, err
		}
	}
	return corpus{dir, size}, nil
}

// runGuests runs the plans in one process, and fails unless all runs are valid.
func (w workspace) runGuests(ctx context.Context, seedbed binary, plans corpus) (usage, error) {
	out, cost, err := w.measureCommand(ctx, seedbed.path, "run", "seedbed.yaml", "--plan", plans.dir, "--json")
	if err != nil {
		return usage{}, err
	}
	var result struct{ Plans []struct{ Verdict string } }
	if err := json.Unmarshal(out, &result); err != nil {
		return usage{}, fmt.Errorf("reading the output of %s run: %w", seedbed.path, err)
	}
	valid := 0
	for _, run := range result.Plans {
		if run.Verdict == "valid" {
			valid++
		}
	}
	if valid != plans.size {
		return usage{}, fmt.Errorf("in %s: %d of %d runs are valid\n%s", w.dir, valid, plans.size, out)
	}
	return cost, nil
}

// runNative runs the program's test count times, by a test binary or by go test, and fails unless it passes each time.
func (w workspace) runNative(ctx context.Context, count int, name string, args ...string) (usage, error) {
	out, cost, err := w.measureCommand(ctx, name, append(args, "-test.v", fmt.Sprint("-test.count=", count))...)
	if passed := bytes.Count(out, []byte("--- PASS: TestNative")); err == nil && passed != count {
		err = fmt.Errorf("in %s: %d of %d native runs passed\n%s", w.dir, passed, count, out)
	}
	return cost, err
}
