package commands

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/guest/build"
	"github.com/seedbed-sim/seedbed/guest/suite"
	"github.com/seedbed-sim/seedbed/internal/base/calendar"
	"github.com/seedbed-sim/seedbed/internal/contract/preemptplan"
	"github.com/seedbed-sim/seedbed/internal/inspect/logline"
)

// packageRun runs the seeds of one package, and prints failures as they occur.
type packageRun struct {
	command  *testCommand
	pkg      build.Package
	suite    *suite.Suite
	result   *packageResult
	progress *progress
	printed  suite.Failure // of the current seed, before its run ended
}

// runSeeds ends by rerunning the first failure, or else the first seed, to check determinism.
func (p *packageRun) runSeeds(ctx context.Context, tally *suite.Tally) {
	t, s := p.command, p.suite
	p.progress = t.startProgress(p.pkg.Path)
	defer p.progress.stop()
	s.Begins = func(test string) { p.progress.test.Store(test) }
	s.Polls = func(place string) { p.progress.loop.Store(place) }
	if !t.verbose {
		s.Fails = p.printEarly
	}
	var sample *suite.Run
	for r := range s.Runs(t.seeds.All(), min(runtime.GOMAXPROCS(0), int(min(t.seeds.Len(), 1<<20)))) {
		if r.Interrupted && r.Passed() {
			continue
		}
		tally.Add(r)
		if sample == nil || sample.Passed() && !r.Passed() {
			sample = r
		}
		p.reportRun(ctx, r)
		if t.failFast && !r.Passed() {
			break
		}
	}
	if ctx.Err() == nil && (p.result.Runs > 1 || !sample.Passed()) {
		p.checkDeterminism(sample)
	}
}

func (p *packageRun) checkDeterminism(sample *suite.Run) {
	p.progress.activity.Store(fmt.Sprintf("repeating seed %d to check determinism", sample.Seed))
	p.suite.Fails = nil
	if again := p.suite.Run(sample.Seed); !again.Interrupted && again.Hash != sample.Hash {
		p.result.Outcome = outcomeFail
		p.result.Nondeterminism = fmt.Sprintf("seed %d is nondeterministic: its runs have the hashes %x and %x", sample.Seed, sample.Hash, again.Hash)
	}
}

// printEarly shows a failure while the other tests of its seed still run.
func (p *packageRun) printEarly(_ uint64, f suite.Failure) {
	p.progress.failed.Store(int64(p.result.FailedRuns + 1))
	if p.result.findTest(f.Name).isNew(f) {
		f = p.result.omitKnownRaces(f)
		p.print(f.Report)
		p.printed = f
	}
}

func (p *packageRun) reportRun(ctx context.Context, r *suite.Run) {
	if p.command.verbose {
		p.print(fmt.Sprintf("=== SEED  %d\n%s\n", r.Seed, strings.Join(r.Lines, "\n")))
	}
	p.result.addRun(r)
	p.progress.done.Store(int64(p.result.Runs))
	p.progress.failed.Store(int64(p.result.FailedRuns))
	failures := r.Failures()
	if i := slices.IndexFunc(failures, func(f suite.Failure) bool { return f.Name == p.printed.Name }); i > 0 {
		failures = slices.Concat(failures[i:i+1], failures[:i], failures[i+1:]) // its report is to be completed first
	}
	report := func(f suite.Failure) testFailure { return p.reportFailure(ctx, r, f) }
	for _, f := range failures {
		p.result.addFailure(f, report)
	}
	if !p.suite.Leaks {
		for _, f := range r.Leaks() {
			p.result.addLeak(f, report)
		}
	}
	p.printed = suite.Failure{}
}

// reportFailure prints a failure, then the switches that it needs, and the command that reproduces it.
func (p *packageRun) reportFailure(ctx context.Context, r *suite.Run, f suite.Failure) testFailure {
	failure := testFailure{Seed: r.Seed, Report: f.Report, Again: p.command.formatAgain(p.pkg, r.Seed)}
	if calendar.RejectsCertificateDate(f.Report) {
		failure.Report += "  " + calendar.FormatCertificateHint(p.suite.StartTime, "--start-time") + "\n"
	}
	p.print(omitPrinted(failure.Report, p.printed.Report))
	shown := len(failure.Report)
	if !p.command.noShrink && ctx.Err() == nil {
		done := p.progress.announce(fmt.Sprintf("shrinking the schedule of %s, seed %d", f.Name, r.Seed))
		schedule := p.suite.ShrinkSchedule(r, f)
		done()
		failure.addSchedule(schedule)
	}
	p.print(failure.String()[shown:])
	return failure
}

// omitPrinted removes the lines of an early report from the final one, if that extends it. A panic adds its stack in the middle.
func omitPrinted(report, early string) string {
	var rest strings.Builder
	for line := range strings.Lines(report) {
		if after, ok := strings.CutPrefix(early, line); ok {
			early = after
		} else {
			rest.WriteString(line)
		}
	}
	if early != "" {
		return report
	}
	return rest.String()
}

func (f *testFailure) addSchedule(schedule *preemptplan.Schedule) {
	if schedule == nil {
		return
	}
	f.Switches = schedule.Switches
	f.Report += "  preemption: " + strings.ReplaceAll(schedule.String(), "\n", "\n  ") + "\n"
	if slices.ContainsFunc(f.Switches, func(s preemptplan.Switch) bool { return s.Hold > 0 }) {
		f.Report += "  if the test means to rely on timing, use --exact-timers\n"
	}
}

func (p *packageRun) print(text string) { fmt.Fprint(p.command.text, logline.EscapeCommands(text)) }
