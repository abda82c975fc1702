// Command rarebugs measures the CPU time that search strategies take to find rare bugs: go run ./tools/rarebugs. See
// docs/explanation/aiming.md for the method.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/mutants"
)

const self = "github.com/seedbed-sim/seedbed/tools/rarebugs"

func main() {
	var err error
	if len(os.Args) == 3 && os.Args[1] == "worker" {
		err = runWorker(context.Background(), os.Args[2])
	} else {
		err = runBenchmark(context.Background())
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "rarebugs:", err)
		os.Exit(1)
	}
}

func runBenchmark(ctx context.Context) error {
	var j job
	only := flag.String("only", "", "measure only the bugs whose name or group matches this `regexp`, such as 'held out'")
	compare := flag.String("compare", "blind,default", "the `strategies` to measure; the last is compared with each other one. Any of "+listStrategies())
	asJSON := flag.Bool("json", false, "print every repetition as JSON")
	flag.IntVar(&j.Repetitions, "repetitions", 10, "searches per bug and strategy")
	flag.IntVar(&j.MaxSeeds, "seeds", 1000, "seeds after which a search gives up")
	flag.Uint64Var(&j.First, "first", 1_000_000, "the first `seed`")
	flag.Parse()
	switch j.Strategies = strings.Split(*compare, ","); {
	case flag.NArg() > 0:
		return fmt.Errorf("unexpected argument %q; select bugs with -only", flag.Arg(0))
	case !areDistinctStrategies(j.Strategies):
		return fmt.Errorf("-compare %s: want one or more of %s, each at most once, as in blind,default", *compare, listStrategies())
	case j.Repetitions < 1 || j.MaxSeeds < 1 || j.First < 1:
		return errors.New("-repetitions, -seeds and -first must be at least 1")
	}
	chosen, err := selectBugs(*only)
	if err != nil {
		return err
	}
	results, err := measureBugs(ctx, j, chosen)
	if err != nil {
		return err
	}
	if *asJSON {
		return json.NewEncoder(os.Stdout).Encode(results)
	}
	_, err = fmt.Print(formatReport(results, j.Strategies))
	return err
}

func areDistinctStrategies(names []string) bool {
	for i, name := range names {
		if strategies[name] == nil || slices.Contains(names[:i], name) {
			return false
		}
	}
	return true
}

func listStrategies() string { return strings.Join(slices.Sorted(maps.Keys(strategies)), ", ") }

func selectBugs(only string) ([]bug, error) {
	pattern, err := regexp.Compile(only)
	if err != nil {
		return nil, fmt.Errorf("-only: %w", err)
	}
	chosen := slices.DeleteFunc(slices.Clone(bugs), func(b bug) bool { return !pattern.MatchString(b.Name) && !pattern.MatchString(b.group()) })
	if len(chosen) == 0 {
		return nil, fmt.Errorf("-only %s matches no bug; try a name such as %s, or 'held out'", only, bugs[0].Name)
	}
	return chosen, nil
}

// measureBugs measures programs in this process, and models in a build of this command that has their mutants.
func measureBugs(ctx context.Context, j job, chosen []bug) ([]result, error) {
	bench := &mutants.Bench{Main: self, Workers: runtime.GOMAXPROCS(0), Doing: func(int, int, string) {}}
	all, err := bench.Select(ctx, nil)
	if err != nil {
		return nil, err
	}
	j.Root = bench.Root
	useOneCore()
	results := make([]result, len(chosen))
	indexOf := func(m *mutants.Mutant) int {
		return slices.IndexFunc(chosen, func(b bug) bool { return b.Name == m.Name })
	}
	needed := slices.DeleteFunc(all, func(m *mutants.Mutant) bool { return indexOf(m) < 0 })
	err = bench.Each(ctx, needed, func(m *mutants.Mutant, worker mutants.Planted) (err error) {
		j.Bug = chosen[indexOf(m)]
		results[indexOf(m)], err = j.measureIn(worker)
		if err != nil {
			return err
		}
		return j.confirm(ctx, results[indexOf(m)])
	})
	for i := 0; i < len(chosen) && err == nil; i++ {
		if j.Bug = chosen[i]; j.Bug.isProgram() {
			if results[i], err = j.measure(ctx); err == nil {
				err = j.confirm(ctx, results[i])
			}
		}
	}
	return results, err
}

// confirm reports progress, and checks that the finds are due to the bug.
func (j job) confirm(ctx context.Context, r result) error {
	fmt.Fprint(os.Stderr, r.formatRow(j.Strategies))
	if j.Bug.Symptom != "" {
		return nil
	}
	correct, err := j.Bug.openScenario(ctx, j.Root, false)
	if err != nil {
		return err
	}
	return r.rejectFalseAlarms(correct)
}

func (j job) measureIn(worker mutants.Planted) (r result, err error) {
	request, err := json.Marshal(j)
	if err != nil {
		return r, err
	}
	response, err := worker("worker", string(request))
	if err == nil {
		err = json.Unmarshal(response, &r)
	}
	return r, err
}

func runWorker(ctx context.Context, request string) error {
	var j job
	if err := json.Unmarshal([]byte(request), &j); err != nil {
		return err
	}
	useOneCore()
	r, err := j.measure(ctx)
	if err != nil {
		return err
	}
	return json.NewEncoder(os.Stdout).Encode(r)
}

// useOneCore keeps idle cores from adding garbage collection to the CPU time.
func useOneCore() {
	runtime.GOMAXPROCS(1)
	debug.SetGCPercent(800) // as in a sweep
}
