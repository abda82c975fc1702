// Command mistakes records runs of planted mistakes, for the test that stories name them: go run ./tools/mistakes, in the
// module's root. Each is a plan in report/testdata/mistakes, called like its mutant, and beside it the recording. For a mutant
// that is named as an argument, and has no plan yet, it looks for a seed and makes that smaller first. With -check it writes
// nothing, and fails if a plan does not violate the same any more.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/mutants"
	"github.com/seedbed-sim/seedbed/trace"
)

const program = "github.com/seedbed-sim/seedbed/cmd/seedbed"

func main() {
	check := flag.Bool("check", false, "write nothing, and compare")
	flag.Parse()
	if err := run(context.Background(), *check, flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "mistakes:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, check bool, names []string) error {
	folder, err := filepath.Abs("report/testdata/mistakes")
	if err != nil {
		return err
	}
	if len(names) == 0 {
		plans, err := filepath.Glob(filepath.Join(folder, "*.json"))
		if err != nil {
			return err
		}
		for _, plan := range plans {
			names = append(names, strings.Replace(strings.TrimSuffix(filepath.Base(plan), ".json"), "-", "/", 1))
		}
	}
	bench := &mutants.Bench{Main: program, Workers: runtime.GOMAXPROCS(0), Doing: func(int, int, string) {}}
	chosen, err := bench.Select(ctx, names)
	if err != nil {
		return err
	}
	return bench.Each(ctx, chosen, func(m *mutants.Mutant, planted mutants.Planted) error {
		fmt.Println(m.Name)
		return record(m, planted, filepath.Join(folder, strings.Replace(m.Name, "/", "-", 1)), check)
	})
}

// record runs the plan of a mistake, and keeps the recording in file.trace, or compares it with what is there.
func record(m *mutants.Mutant, planted mutants.Planted, file string, check bool) error {
	dir, err := os.MkdirTemp("", "mistake")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if _, err := os.Stat(file + ".json"); errors.Is(err, os.ErrNotExist) && !check {
		if err := find(m, planted, file+".json"); err != nil {
			return err
		}
	}
	fresh := filepath.Join(dir, "fresh.trace")
	if _, err := planted("run", "--plan", file+".json", "--trace", fresh); !mutants.Violated(err) {
		return errors.Join(errors.New("its plan violates nothing any more; remove the plan, and name the mutant to find another"), err)
	}
	if !check {
		data, err := os.ReadFile(fresh)
		if err != nil {
			return err
		}
		return os.WriteFile(file+".trace", data, 0o666)
	}
	return compare(file+".trace", fresh)
}

// find sweeps until a property of the mutant is violated, and keeps a smaller plan of that.
func find(m *mutants.Mutant, planted mutants.Planted, plan string) error {
	out, err := planted("sweep", m.Scenario, "--workers=1", "--json", "--first="+m.Expression())
	if !mutants.Violated(err) {
		return errors.Join(errors.New("a sweep does not find it"), err)
	}
	var swept struct {
		Findings []struct {
			Property string   `json:"property"`
			Seeds    []string `json:"seeds"`
		} `json:"findings"`
	}
	if err := json.Unmarshal(out, &swept); err != nil {
		return err
	}
	for _, f := range swept.Findings {
		if slices.Contains(m.Properties, f.Property) {
			_, err := planted("shrink", m.Scenario, "--seed="+f.Seeds[0], "--workers=1", "--runs=600", "--out="+plan)
			return err
		}
	}
	return errors.New("a sweep finds something else")
}

// compare fails if two recordings do not show the same violation. Steps may differ: a model may say more than it did.
func compare(one, other string) error {
	var headers [2]trace.Header
	for i, path := range []string{one, other} {
		f, err := trace.OpenFile(path)
		if err != nil {
			return err
		}
		headers[i] = f.Header()
		f.Close()
	}
	if a, b := headers[0], headers[1]; a.Property != b.Property || a.Detail != b.Detail {
		return fmt.Errorf("%s shows %s: %s; now its plan shows %s: %s; record it anew with go run ./tools/mistakes", one, a.Property, a.Detail, b.Property, b.Detail)
	}
	return nil
}
