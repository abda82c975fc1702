// Package suite runs the tests of a Go package as a program on a simulated node, once per seed. It does not know what they test, and it
// does not compile them: package guest/build does, with Options.Tests.
//
// A seed decides in which order tests and goroutines run, which way a select goes, how maps are walked, what is drawn at random, and how
// long packets and syncs take. It repeats all that.
package suite

import (
	"cmp"
	"iter"
	"sync"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/internal/assertions"
	"github.com/seedbed-sim/seedbed/guest/internal/preemptexec"
	"github.com/seedbed-sim/seedbed/guest/internal/racelog"
	"github.com/seedbed-sim/seedbed/internal/contract/preemptplan"
	"github.com/seedbed-sim/seedbed/internal/inspect/stacks"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/sim"
)

// Suite is the tests of one package.
type Suite struct {
	Program *guest.Program
	Name    string            // of the program, as its tests see it
	Folder  string            // that the tests run in
	Files   map[string]string // that they find, and cannot change
	Args    []string          // of the program, such as -test.run=TestA; not -test.v or -test.timeout
	Env     []string          // NAME=value
	Limits  guest.Limits
	// Timeout is how long all tests together may take, in virtual time. Those that take longer are ended with their stacks. 0: a year.
	Timeout time.Duration
	// StartTime begins the 24 hours within which each seed starts the tests. The zero time means 2026-01-01 UTC.
	StartTime time.Time
	// ExactTimers keeps timers from firing late, and goroutines from being held in virtual time.
	ExactTimers bool
	// NoPreemption has goroutines switch only when they block or their time slice ends. It implies ExactTimers.
	NoPreemption bool
	// Begins, if set, is told the name of each test that begins, by many runs at once.
	Begins func(test string)
	// Polls, if set, is likewise told the place of a loop while it polls without a pause.
	Polls func(place string)
	// Fails, if set, may be told of a run's first failed test before the run ends. Its final report can be longer. Runs calls it in the
	// goroutine of its loop, once all earlier seeds are yielded.
	Fails func(seed uint64, f Failure)
	// Leaks makes a test fail if it leaves goroutines that can never wake.
	Leaks bool
	// Interrupt, once closed, ends all runs. It may be nil.
	Interrupt <-chan struct{}

	exactTime    bool   // polling does not speed up time
	skippedTests int    // that came before the first one in the run that is being shrunk
	lastTest     string // after which a run stops

	root         *guest.Root // nil unless the program is native
	detectsRaces bool
	nativeSDKs   int // counted by OpenNative, since Program knows only the executable's name
}

const (
	year     = 365 * 24 * time.Hour
	farewell = time.Minute // in which a program ends that has taken too long
	// Tests may compute for longer than a server would without a pause: 50,000 million turns of loops, some two minutes.
	busy = 50_000

	unfinished = "it did not finish within "
)

// Run runs the tests with a seed.
func (s *Suite) Run(seed uint64) *Run {
	r := s.runSchedule(seed, s.drawSchedule(seed), nil, nil)
	if !r.spedUp || r.Interrupted || len(r.Failures()) == len(r.early) {
		return r
	}
	// The speedup may have caused a timeout. The two runs are the same until it began.
	exact := *s
	exact.exactTime = true
	if len(r.early) > 0 {
		exact.Fails = nil
	}
	again := exact.runSchedule(seed, s.drawSchedule(seed), nil, nil)
	if again.Interrupted && len(again.early) < len(r.early) {
		again.early = r.early
	}
	return again
}

// runSchedule is Run with a given schedule, a log of its switches and a watcher of goroutines. Each may be nil.
func (s *Suite) runSchedule(seed uint64, schedule *preemptplan.Schedule, log *preemptplan.Log, watcher *stacks.Watcher) *Run {
	link := netsim.Link{Latency: netsim.Latency{Shape: netsim.Uniform, Min: 10 * time.Microsecond, Max: 200 * time.Microsecond}}
	config := sim.Config{
		Seed: seed, Deep: true, Network: netsim.New(seed, netsim.Config{Link: link}),
		Disk: func(id sim.NodeID) sim.Storage {
			return disksim.New(seed, id, disksim.Config{SyncMin: 100 * time.Microsecond, SyncMax: 2 * time.Millisecond})
		},
	}
	if watcher != nil {
		config.Observer = watcher
	}
	w := sim.New(config)
	defer w.Close()
	if watcher != nil {
		watcher.Attach(w)
	}
	r := &Run{Seed: seed, begins: s.Begins, leaksFail: s.Leaks, exactTime: s.exactTime}
	preemption := preemptexec.NewNode(preemptexec.Config{
		Schedule: schedule, Seed: seed, Log: log, MayHold: func(time.Duration) bool { return true },
	})
	r.isolate = isolateTests(w, seed, s.skippedTests, preemption)
	tests := s.watchTests(r)
	ended := false
	w.Watch(func(s *sim.Step) {
		if end, ok := s.Payload.(guest.Ended); ok {
			r.End, ended = end, true
		}
	})
	sim.On(w, func(_ *sim.Step, race racelog.Race) { r.handleRace(race) })
	timeout := cmp.Or(s.Timeout, year)
	args := append([]string{s.Name, "-test.v=test2json", "-test.paniconexit0", "-test.timeout=" + timeout.String()}, s.Args...)
	day := sim.NewStream(seed, "time of day").At(0) % uint64(24*time.Hour)
	o := guest.Options{
		Args: args, Env: append([]string{"PWD=" + s.Folder, "HOME=/tmp"}, s.Env...), Files: s.Files, Preemption: preemption,
		StartTime: s.StartTime, Limits: s.Limits, AssertOpened: func(_ *guest.Program, times int) { r.assertOpens = times },
		Delay: time.Duration(day), Again: -1, Busy: busy, Line: func(_ sim.Env, line string) {
			if !tests.Exited {
				r.handleLine(line)
			}
		},
	}
	s.configureNative(&o)
	assertions.Listen(s.Program, &o, func(_ sim.Env, test string, hit assertions.Hit) {
		if !tests.Exited {
			r.handleAssertion(test, hit)
		}
	})
	w.Add(attachWatcher(s.Program.Nodes(o), tests))
	limit := clock.Time(time.Duration(day) + timeout + farewell)
	for more := true; more && !ended; {
		r.Interrupted = r.Interrupted || s.isInterrupted()
		more = !r.Interrupted && (w.Now() < limit || tests.Exited) && w.Step()
	}
	switch v := w.Violation(); {
	case v != nil:
		r.End = guest.Ended{Code: 2, Why: v.Error()}
	case !ended:
		r.End = guest.Ended{Code: 2, Why: unfinished + timeout.String()}
		r.overdue = true
	}
	r.isolate = nil // it would keep the world alive
	if preemption != nil {
		r.cpu = preemption.CPUTime()
	}
	r.conclude(tests)
	r.Hash = w.DeepHash()
	for _, line := range r.Lines {
		r.Hash = sim.Mix(r.Hash ^ sim.DeepHash(line))
	}
	return r
}

// Runs runs the tests with many seeds, so many at once, and yields what came of them in the order of the seeds.
func (s *Suite) Runs(seeds iter.Seq[uint64], workers int) iter.Seq[*Run] {
	return func(yield func(*Run) bool) {
		next, stop := iter.Pull(seeds)
		defer stop()
		// A caller that stops early may close the program next, which unmaps the memory of the runs that are still in flight.
		var running sync.WaitGroup
		defer running.Wait()
		var waiting []pendingRun
		explained := map[string]bool{}
		for {
			for len(waiting) < workers {
				seed, more := next()
				if !more || s.isInterrupted() {
					break
				}
				waiting = append(waiting, s.startRun(seed, &running))
			}
			if len(waiting) == 0 {
				return
			}
			for f := range waiting[0].failed {
				s.Fails(waiting[0].seed, f)
			}
			r := <-waiting[0].done
			if s.explainHang(r, explained); !yield(r) {
				return
			}
			waiting = waiting[1:]
		}
	}
}

// pendingRun is a run in another goroutine, which never blocks on these channels.
type pendingRun struct {
	seed   uint64
	failed chan Failure // for Suite.Fails; closed when the run ends
	done   chan *Run
}

func (s *Suite) startRun(seed uint64, running *sync.WaitGroup) pendingRun {
	p, worker := pendingRun{seed, make(chan Failure, 1), make(chan *Run, 1)}, *s
	if s.Fails != nil {
		worker.Fails = func(_ uint64, f Failure) { p.failed <- f }
	}
	running.Go(func() {
		p.done <- worker.Run(seed)
		close(p.failed)
	})
	return p
}
