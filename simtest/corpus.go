package simtest

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/inspect/replay"
	"github.com/seedbed-sim/seedbed/internal/search/verify"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// corpus is the folder of a test's plans.
func corpus(t *testing.T) string {
	return filepath.Join(slices.Concat([]string{"testdata", "seedbed"}, levels(t))...)
}

// levels is the name of the test that runs seeds and plans, without their own subtests.
func levels(t *testing.T) []string {
	return slices.DeleteFunc(strings.Split(t.Name(), "/"), func(level string) bool {
		return strings.HasPrefix(level, "seed=") || strings.HasPrefix(level, "plan=")
	})
}

// folder reports whether it is a folder of plans that is to be run.
func (c choice) folder() bool {
	info, err := os.Stat(c.replay)
	return c.replay != "" && err == nil && info.IsDir()
}

// replayPlans runs the plans of a folder. Those that do not end as expected become failing subtests.
func replayPlans(t *testing.T, s *harness.Scenario, dir string, what choice) {
	t.Helper()
	plans(t, s, dir, func(file string, plan nemesis.Plan) {
		what := what
		if r := s.Watched(plan, harness.Options{}, watchdog); r.Expected {
			for _, missed := range r.Missed {
				t.Logf("warning: %s: %s", file, missed)
			}
			other := findFailingSchedule(t, s, file, plan, what)
			if other == nil {
				return
			}
			plan, what.otherSchedule = *other, true
		}
		t.Run("plan="+filepath.Base(file), func(t *testing.T) {
			what.replay, what.shrink = file, 0
			if one(t, s, plan, what) {
				t.Errorf("\n--- DETERMINISM: %s  %s failed, but passes when rerun: state leaks between runs", s.Name, file)
			}
		})
	})
}

// plans reads the plans of a folder, in order of their names. Those that cannot be read fail the test.
func plans(t *testing.T, s *harness.Scenario, dir string, do func(file string, plan nemesis.Plan)) {
	t.Helper()
	files, err := harness.PlanFiles(dir)
	if err != nil {
		t.Error(err)
		return
	}
	for _, file := range files {
		plan, err := readPlan(file, s)
		if err != nil {
			t.Error(err)
			continue
		}
		for _, text := range s.Warnings(plan) {
			t.Logf("warning: %s: %s", file, text)
		}
		do(file, plan)
	}
	t.Logf("%s: %d plans in %s", s.Name, len(files), dir)
}

// readPlan reads the plan of a scenario from a plan, finding or trace file.
func readPlan(file string, s *harness.Scenario) (nemesis.Plan, error) {
	run, err := replay.Open(nil, replay.Source{File: file})
	if errors.Is(err, fs.ErrNotExist) {
		err = fmt.Errorf("%w; paths are relative to the test's directory", err)
	}
	if err != nil {
		return nemesis.Plan{}, err
	}
	defer run.Close()
	plan := run.Plan
	if harness.IsFile(s.Name) && filepath.Base(plan.Scenario) == filepath.Base(s.Name) {
		plan.Scenario = s.Name // the command line names a spec from its own working directory
	}
	if plan.Scenario != s.Name {
		return plan, fmt.Errorf("%s is a plan of %s, not of %s; use -run to select its test", file, plan.Scenario, s.Name)
	}
	run.Scenario = s
	return plan, run.Resolve()
}

// shrink shrinks a failure, and shows what is left of it as a file for the corpus.
func shrink(t *testing.T, s *harness.Scenario, first *harness.Result, what choice) {
	t.Helper()
	small, err := s.Shrink(context.Background(), first, harness.ShrinkOptions{Runs: what.shrink, Watchdog: watchdog})
	if err != nil {
		t.Error(err)
		return
	}
	plan := small.Plan()
	saved, err := verify.Measure(t.Context(), s, &small.Failure.First, verify.Options{Watchdog: watchdog})
	if err != nil {
		t.Error(err)
		return
	}
	data, err := planFile(saved)
	if err != nil {
		t.Error(err)
		return
	}
	name := baseName(first) + ".json"
	kept := filepath.Join(t.ArtifactDir(), name)
	if err := os.WriteFile(kept, data, 0o666); err != nil {
		t.Error(err)
		return
	}
	to, err := filepath.Abs(filepath.Join(corpus(t), name))
	if err != nil {
		t.Error(err)
		return
	}
	artifacts := flag.Lookup("test.artifacts")
	isKept := artifacts != nil && artifacts.Value.String() == "true"
	again := choice{replay: to}
	if isKept {
		again.replay = kept
	}
	var b bytes.Buffer
	fmt.Fprintf(&b, "shrunk in %d runs: %d→%d faults, %d→%d operations\n%s", small.Runs, len(first.Plan.Faults),
		len(plan.Faults), len(first.Plan.Ops), len(plan.Ops), s.Rename(*plan, plan.String()))
	if err := small.Failure.Write(&b, again.again(t, small.Failure)); err != nil {
		t.Error(err)
		return
	}
	if text := verify.DescribeFragility(saved.Baseline, what.schedulesFor(s, saved.Baseline)); text != "" {
		fmt.Fprintf(&b, "  warning: %s\n", text)
	}
	fmt.Fprintf(&b, "  to keep it as a regression test, ")
	if isKept {
		fmt.Fprintf(&b, "mkdir -p %s && cp %s %s", quote(filepath.Dir(to)), quote(kept), quote(to))
	} else {
		fmt.Fprintf(&b, "write this to %s (-artifacts keeps it as a file):\n%s", to, data)
	}
	t.Error("\n" + strings.TrimRight(b.String(), "\n"))
}
