package main

import (
	"context"
	"fmt"
	"reflect"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/host/cputime"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// strategies draw the plan of a seed.
var strategies = map[string]func(s harness.Scenario, seed uint64) nemesis.Plan{
	"default": func(s harness.Scenario, seed uint64) nemesis.Plan { return s.Plan(seed) },
	"blind": func(s harness.Scenario, seed uint64) nemesis.Plan {
		s.Space.Aim = nemesis.NeverAim
		return s.Plan(seed)
	},
	"aimed": func(s harness.Scenario, seed uint64) nemesis.Plan {
		s.Space.Aim = sim.Million
		return s.Plan(seed)
	},
	// The control: the default's faults, after any event instead of one of a random type.
	"uniform": func(s harness.Scenario, seed uint64) nemesis.Plan {
		p := s.Plan(seed)
		for i := range p.Faults {
			if e := &p.Faults[i]; e.On.Pick != 0 {
				e.On.Pick, e.On.Skip = 0, int(sim.Scale(sim.Mix(uint64(e.At)), 16))
			}
		}
		return p
	},
}

// job is the measurement of one bug.
type job struct {
	Bug         bug
	Root        string // of the module
	Strategies  []string
	Repetitions int
	MaxSeeds    int // of a repetition
	First       uint64
}

// repetition is one search, up to the first violation or the cap.
type repetition struct {
	Seeds int     `json:"seeds"`
	CPU   float64 `json:"cpu_seconds"`
	Seed  uint64  `json:"failing_seed,omitempty"`
}

// result has a bug's repetitions by strategy.
type result struct {
	Bug      bug                     `json:"bug"`
	Searches map[string][]repetition `json:"searches"`
}

// measure alternates between the strategies, so that a change in the machine's load affects them alike.
func (j job) measure(ctx context.Context) (result, error) {
	r := result{j.Bug, map[string][]repetition{}}
	s, err := j.Bug.openScenario(ctx, j.Root, true)
	if err != nil {
		return r, err
	}
	s.RunSeed(0, harness.Options{}) // a program's first run takes its snapshot
	for i := range j.Repetitions {
		searches := searcher{scenario: s, symptom: j.Bug.Symptom, trials: map[uint64]trial{}}
		for _, name := range j.Strategies {
			found, err := searches.search(name, j.First+uint64(i*j.MaxSeeds), j.MaxSeeds)
			if err != nil {
				return r, err
			}
			r.Searches[name] = append(r.Searches[name], found)
		}
	}
	return r, nil
}

// searcher runs the searches of one repetition. Strategies draw the same plan for about half of the seeds; such a plan runs once,
// and each strategy is charged for it.
type searcher struct {
	scenario *harness.Scenario
	symptom  string
	trials   map[uint64]trial // the first run of each seed
}

// trial is the outcome of one plan. It does not keep the plan: a growing heap would make garbage collection rarer for later strategies.
type trial struct {
	strategy string
	cpu      time.Duration
	found    bool
}

func (s searcher) search(strategy string, first uint64, maxSeeds int) (r repetition, err error) {
	for seed := first; r.Seeds < maxSeeds && r.Seed == 0; seed++ {
		t, err := s.trySeed(strategy, seed)
		if err != nil {
			return r, err
		}
		r.Seeds++
		r.CPU += t.cpu.Seconds()
		if t.found {
			r.Seed = seed
		}
	}
	return r, nil
}

func (s searcher) trySeed(strategy string, seed uint64) (trial, error) {
	drawPlan := func(strategy string) nemesis.Plan { return strategies[strategy](*s.scenario, seed) }
	earlier, tried := s.trials[seed]
	if tried && reflect.DeepEqual(drawPlan(earlier.strategy), drawPlan(strategy)) {
		return earlier, nil
	}
	began := cputime.Read()
	run := s.scenario.Run(drawPlan(strategy), harness.Options{})
	t := trial{strategy, cputime.Read() - began, run.Verdict == checkers.Invalid && strings.Contains(run.Detail, s.symptom)}
	if !tried {
		s.trials[seed] = t
	}
	return t, run.Err
}

// rejectFalseAlarms runs each failing seed on the scenario without the bug.
func (r result) rejectFalseAlarms(correct *harness.Scenario) error {
	for strategy, repetitions := range r.Searches {
		for _, found := range repetitions {
			if found.Seed == 0 {
				continue
			}
			if run := correct.Run(strategies[strategy](*correct, found.Seed), harness.Options{}); run.Verdict != checkers.Valid {
				return fmt.Errorf("seed %d of the %s search also fails without the bug: %s", found.Seed, strategy, run.Line())
			}
		}
	}
	return nil
}
