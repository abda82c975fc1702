// Command found looks for published bugs of old versions of etcd's Raft, with the scenarios, faults and checks that everything else gets,
// and writes down what came of it:
//
//	go run ./found            # all of them
//	go run ./found -only read # those whose names match
//
// It runs in the module's folder. Each old version comes from the Go module proxy and takes the place of the newest one. It is swept until
// a seed violates the property that the bug breaks, that seed's plan is made smaller, and the version that has the fix must be clean in ten
// times as many seeds. The results are in found/results.json, the plans in docs/plans/found, and the pages in docs/bugs show both.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"time"
)

const (
	resultsFile = "found/results.json"
	plansFolder = "../../docs/plans/found"
	pageFile    = "../../docs/bugs/etcd-raft.md"
)

func main() {
	only := flag.String("only", "", "look for the bugs whose names match this regular expression; none leaves the results as they are")
	seeds := flag.Int("seeds", 100_000, "give up on a bug after this many seeds")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := run(ctx, *only, *seeds)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "found:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, only string, seeds int) error {
	names, err := regexp.Compile(only)
	if err != nil {
		return fmt.Errorf("-only: %w", err)
	}
	dir, err := os.MkdirTemp("", "found")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	var failures []error
	for _, b := range bugs {
		if !names.MatchString(b.Name) {
			continue
		}
		r, err := b.hunt(ctx, dir, seeds)
		if err != nil {
			failures = append(failures, fmt.Errorf("%s: %w", b.Name, err))
			continue
		}
		fmt.Printf("%s: seed %d, %.1f CPU s, %d faults; %d clean seeds with the fix\n", b.Name, r.Seed, r.Seconds, r.Faults, r.Clean)
		if err := keep(results{b.Name: r}); err != nil { // what comes next may take long
			return err
		}
	}
	return errors.Join(append(failures, keep(nil))...)
}

// keep adds to the results, and writes the page anew.
func keep(more results) error {
	all, err := readResults()
	if err != nil {
		return err
	}
	maps.Copy(all, more)
	return all.write()
}

// result is what came of looking for a bug.
type result struct {
	Seed       int      `json:"seed"`       // the first that shows it; all before it were run
	Seconds    float64  `json:"cpu_s"`      // of processor time until then
	Faults     int      `json:"faults"`     // of the plan, once it was made smaller
	Operations int      `json:"operations"` // of it
	Clean      int      `json:"clean"`      // seeds of the version with the fix that do not show it
	Others     []string `json:"others"`     // what else that version violates
	Story      string   `json:"story"`
}

const (
	cleanFactor, fewestClean = 10, 200 // the version with the fix is tried with so many times as many seeds, and with so many at least
	fewFaults                = 6       // a plan with more is not small: the next seed may have a smaller one
	mostPlans                = 6       // that are made smaller
)

func (b *bug) hunt(ctx context.Context, dir string, seeds int) (*result, error) {
	broken, err := b.In.build(ctx, dir)
	if err != nil {
		return nil, err
	}
	first := max(b.First, 1)
	found, err := broken.sweep(ctx, b, first, first+seeds-1, true)
	if err != nil {
		return nil, err
	}
	r := &result{Seed: found.first(b.Property), Seconds: found.seconds}
	if r.Seed == 0 {
		return nil, fmt.Errorf("%s does not show it in %d seeds and %.0f CPU s", b.In, seeds, found.seconds)
	}
	if err := broken.shrink(ctx, b, r, first+seeds-1); err != nil {
		return nil, err
	}
	if b.Fixed == (version{}) {
		return r, nil
	}
	fixed, err := b.Fixed.build(ctx, dir)
	if err != nil {
		return nil, err
	}
	r.Clean = max(cleanFactor*r.Seed, fewestClean)
	clean, err := fixed.sweep(ctx, b, 1, r.Clean, false)
	if err != nil {
		return nil, err
	}
	if seed := clean.first(b.Property); seed > 0 {
		return nil, fmt.Errorf("%s violates %s as well, with seed %d", b.Fixed, b.Property, seed)
	}
	for _, f := range clean.Findings {
		if !slices.Contains(r.Others, f.Property) {
			r.Others = append(r.Others, f.Property)
		}
	}
	return r, nil
}

// shrink keeps a small plan and its story: those of the first seed or, if its plan does not get small, the smallest of some that also show
// the bug.
func (p program) shrink(ctx context.Context, b *bug, r *result, last int) error {
	if err := os.MkdirAll(plansFolder, 0o777); err != nil {
		return err
	}
	file := string(p) + ".plan.json"
	for seed, plans := r.Seed, 1; ; plans++ {
		if r.Story == "" {
			r.Seed = seed
		}
		if _, err := p.command(ctx, "shrink", b.Scenario, "--seed", strconv.Itoa(seed), "--out", file); err != nil {
			return err
		}
		faults, operations, data, err := read(file)
		if err != nil {
			return err
		}
		story, err := p.explain(ctx, file)
		if err != nil {
			return err
		}
		shown, err := b.isShownBy(ctx, p, file)
		if err != nil {
			return err
		}
		if shown && (r.Story == "" || faults < r.Faults) {
			r.Faults, r.Operations, r.Story = faults, operations, story
			if err := os.WriteFile(b.plan(), data, 0o666); err != nil {
				return err
			}
		}
		if r.Story != "" && (r.Faults <= fewFaults || plans >= mostPlans) {
			return nil
		}
		next, err := p.sweep(ctx, b, seed+1, last, true)
		if err != nil {
			return err
		}
		if r.Story == "" {
			r.Seconds += next.seconds
		}
		if seed = next.first(b.Property); seed == 0 && r.Story == "" {
			return errors.New("no plan shows this bug once it is small")
		} else if seed == 0 {
			return nil
		}
	}
}

func (b *bug) plan() string { return filepath.Join(plansFolder, b.Name+".json") }

// read reads a plan, and counts its faults and operations.
func read(file string) (faults, operations int, data []byte, err error) {
	if data, err = os.ReadFile(file); err != nil {
		return 0, 0, nil, err
	}
	var plan struct {
		Faults []json.RawMessage `json:"faults"`
		Ops    []json.RawMessage `json:"ops"`
	}
	err = json.Unmarshal(data, &plan)
	return len(plan.Faults), len(plan.Ops), data, err
}

// swept is what a sweep tells as JSON.
type swept struct {
	Findings []struct {
		Property string   `json:"property"`
		Seeds    []string `json:"seeds"`
	} `json:"findings"`
	seconds float64
}

// first is the first seed that violates a property; 0 if none does.
func (s *swept) first(property string) (first int) {
	for _, f := range s.Findings {
		if seed, _ := strconv.Atoi(f.Seeds[0]); f.Property == property && (first == 0 || seed < first) {
			first = seed
		}
	}
	return first
}

func (p program) sweep(ctx context.Context, b *bug, from, to int, untilFound bool) (*swept, error) {
	args := []string{"sweep", b.Scenario, "--json", "--findings", string(p) + ".findings", "--seeds", fmt.Sprintf("%d-%d", from, to)}
	if untilFound {
		args = append(args, "--first=^"+regexp.QuoteMeta(b.Property))
	}
	out, err := p.command(ctx, args...)
	if err != nil {
		return nil, err
	}
	s := &swept{seconds: out.seconds}
	return s, json.Unmarshal(out.text, s)
}

func (p program) explain(ctx context.Context, plan string) (string, error) {
	out, err := p.command(ctx, "explain", "--plan", plan)
	return string(out.text), err
}

type output struct {
	text    []byte
	seconds float64 // of processor time
}

// violated is how a command ends that has found something; all others but 0 are failures.
const violated = 1

func (p program) command(ctx context.Context, args ...string) (output, error) {
	c := exec.CommandContext(ctx, string(p), args...)
	c.Stderr = os.Stderr
	text, err := c.Output()
	if exit := new(exec.ExitError); errors.As(err, &exit) && exit.ExitCode() == violated {
		err = nil
	}
	if err != nil {
		return output{}, fmt.Errorf("%s %s: %w", filepath.Base(string(p)), args[0], err)
	}
	return output{text, (c.ProcessState.UserTime() + c.ProcessState.SystemTime()).Round(time.Millisecond).Seconds()}, nil
}
