package main

import (
	"context"
	"fmt"
	"syscall"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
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
		for _, name := range j.Strategies {
			found, err := search(s, name, j.First+uint64(i*j.MaxSeeds), j.MaxSeeds)
			if err != nil {
				return r, err
			}
			r.Searches[name] = append(r.Searches[name], found)
		}
	}
	return r, nil
}

func search(s *harness.Scenario, strategy string, first uint64, maxSeeds int) (r repetition, err error) {
	began := cpuTime()
	for seed := first; r.Seeds < maxSeeds && r.Seed == 0 && err == nil; seed++ {
		run := s.Run(strategies[strategy](*s, seed), harness.Options{})
		if r.Seeds, err = r.Seeds+1, run.Err; run.Verdict == checkers.Invalid {
			r.Seed = seed
		}
	}
	r.CPU = (cpuTime() - began).Seconds()
	return r, err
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

func cpuTime() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage) // fails only for invalid arguments
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
