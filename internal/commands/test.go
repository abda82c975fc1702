package commands

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/build"
	"github.com/seedbed-sim/seedbed/guest/suite"
	"github.com/seedbed-sim/seedbed/guest/world"
	"github.com/seedbed-sim/seedbed/internal/base/calendar"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/base/seeds"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
	"github.com/seedbed-sim/seedbed/internal/frontend/junit"
	"github.com/seedbed-sim/seedbed/internal/host/shortage"
)

const testHelp = `Run unmodified Go tests on a simulated machine, once per seed. The seed determines the order of tests, goroutine scheduling,
select choices, map iteration, random numbers and network latency, so the same seed reproduces a run exactly.

Name packages as for "go test": ./store, ./... or an import path; the default is the current directory. Flags take one dash
or two. Arguments after -args go to the tests.

Most seeds preempt goroutines at locks, channel operations and atomics. Some also hold goroutines and delay timers by up to
100 ms, as a busy machine does. A failure is shrunk to the switches that it needs, each with its goroutine, file and line.

A test also fails if it violates an assertion of package assert or of the Antithesis SDK. Goroutines that a test leaves
blocked forever are reported, and fail it with --leaks.

Exit codes: 0 all tests pass; 1 a test fails, a package does not compile, or the tests checked nothing; 2 wrong usage, no
package has tests, or the host is out of memory or another resource; 3 one seed gave two different runs; 130 interrupted
before any failure.`

const exitInterrupted = 130 // 128 + SIGINT, as shells have it

// testCommand is one invocation of seedbed test.
type testCommand struct {
	build     build.Options
	seeds     seeds.Ranges
	verbose   bool
	failFast  bool
	noShrink  bool
	filtered  bool // some tests may be left out, so assertions need not be reached
	asJSON    bool
	junitFile string
	suite     suite.Suite
	again     []string  // the flags that reproduce a run, except for its seed
	text      io.Writer // standard output, or standard error if JSON goes there
}

func runTest(args []string, stdout, stderr io.Writer) (code int, err error) {
	t := &testCommand{text: stdout, build: build.Options{Stderr: stderr, Tests: true}}
	c := &cobra.Command{
		Use: "test [FLAGS] [PACKAGES…] [-args ARGUMENTS…]", Long: testHelp,
		Example: cmdline.Examples(
			"test ./...", "",
			"test ./store --seeds 1-1000 --junit report.xml", "",
			"test ./store -run '^TestTransfer$' --seeds 77 -v", ""),
	}
	c.InitDefaultHelpFlag()
	t.defineFlags(c.Flags())
	t.defineNativeFlags(c.Flags())
	var testArgs []string
	if i := slices.IndexFunc(args, func(a string) bool { return a == "-args" || a == "--args" || a == "--" }); i >= 0 {
		args, testArgs = args[:i], args[i+1:]
	}
	c.RunE = func(c *cobra.Command, patterns []string) error {
		if err := t.applyFlags(c.Flags(), testArgs); err != nil {
			return err
		}
		if len(patterns) == 0 {
			patterns = []string{"."}
		}
		ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
		defer stop()
		context.AfterFunc(ctx, stop) // a second interrupt ends the process
		results, err := t.testPackages(ctx, patterns)
		if err != nil {
			return err
		}
		for _, r := range results {
			code = max(code, r.exitCode())
		}
		if code == 0 && ctx.Err() != nil {
			code = exitInterrupted
		}
		return t.writeReports(results, stdout)
	}
	err = cmdline.Execute(c, withTwoDashes(c.Flags(), args), stdout, stderr)
	return code, err
}

func (t *testCommand) defineFlags(f *pflag.FlagSet) {
	f.String("seeds", "1", "run the tests with each of these `SEEDS`, such as 1-100,777")
	f.BoolVarP(&t.verbose, "verbose", "v", false, "show the output of all tests")
	f.BoolVar(&t.failFast, "failfast", false, "stop at the first seed that fails")
	f.BoolVar(&t.suite.ExactTimers, "exact-timers", false, "fire no timer late and hold no goroutine, for tests that rely on timing")
	f.BoolVar(&t.suite.NoPreemption, "no-preemption", false, "switch goroutines only when they block or their time slice ends")
	f.BoolVar(&t.suite.Leaks, "leaks", false, "fail a test that leaves goroutines blocked forever, instead of only reporting them")
	f.BoolVar(&t.noShrink, "no-shrink", false, "do not rerun a failure to find the goroutine switches that it needs")
	f.BoolVar(&t.asJSON, "json", false, "print the results as one JSON object, and the usual output on standard error")
	f.StringVar(&t.junitFile, "junit", "", "also write the results to this `FILE` as JUnit XML")
	f.StringVar(&t.junitFile, "out", "", "the same as --junit `FILE`")
	f.DurationVar(&t.suite.Timeout, "timeout", 10*time.Minute, "panic with all stacks after this much virtual `TIME`; 0 means a year")
	f.StringVar(&t.build.Tags, "tags", "", tagsUsage)
	f.StringVar(&t.build.Ldflags, "ldflags", "", ldflagsUsage)
	f.StringArrayVar(&t.suite.Env, "env", nil, envUsage)
	f.String("limits", "", "change these `LIMITS` of the machine (default disk=512MB,shm=256MB,output=128MB)")
	f.String("start-time", "", "start the tests within 24 hours after this `DATE` or RFC 3339 time (default 2026-01-01)")
	f.String("run", "", "run only the tests that match this `REGEXP`, as go test does")
	f.String("skip", "", "skip the tests that match this `REGEXP`")
	f.Bool("short", false, "tell long-running tests to shorten their run time")
	f.String("shuffle", "on", "the `MODE` on lets the seed order the tests; off keeps the source order")
	f.Int("parallel", 8, "run up to `N` tests that call t.Parallel at once")
}

// applyFlags derives the arguments of the test binary, and those of the command that reproduces a run.
func (t *testCommand) applyFlags(f *pflag.FlagSet, testArgs []string) (err error) {
	if t.seeds, err = seeds.Parse(f.Lookup("seeds").Value.String()); err != nil {
		return err
	}
	if t.suite.Limits, err = parseLimits(f.Lookup("limits").Value.String()); err != nil {
		return err
	}
	if f.Changed("start-time") {
		t.suite.StartTime, err = calendar.Parse(f.Lookup("start-time").Value.String())
		if err != nil {
			return fmt.Errorf("--start-time: %w; for example: --start-time 2027-06-01", err)
		}
	}
	if t.asJSON {
		t.text = t.build.Stderr
	}
	if t.junitFile != "" { // found out now, rather than after an hour of tests
		if _, err := os.Stat(filepath.Dir(t.junitFile)); err != nil {
			return fmt.Errorf("--junit: %w", err)
		}
	}
	t.filtered = f.Changed("run") || f.Changed("skip") || f.Lookup("short").Value.String() == "true"
	for _, name := range []string{"run", "skip", "short", "shuffle", "parallel"} {
		t.suite.Args = append(t.suite.Args, "-test."+name+"="+f.Lookup(name).Value.String())
	}
	t.suite.Args = append(t.suite.Args, testArgs...)
	f.Visit(func(g *pflag.Flag) {
		switch value := g.Value.String(); {
		case slices.Contains([]string{"seeds", "verbose", "failfast", "no-shrink", "json", "junit", "out"}, g.Name):
		case g.Name == "env":
			for _, e := range t.suite.Env {
				t.again = append(t.again, "--env", cmdline.Quote(e))
			}
		case value == "true":
			t.again = append(t.again, "--"+g.Name)
		default:
			t.again = append(t.again, "--"+g.Name, cmdline.Quote(value))
		}
	})
	if len(testArgs) > 0 {
		t.again = append(t.again, "-args")
		t.again = append(t.again, collect.Map(testArgs, cmdline.Quote)...)
	}
	return nil
}

func parseLimits(list string) (limits guest.Limits, err error) {
	fields := map[string]*int64{"disk": &limits.Disk, "shm": &limits.SharedMemory, "output": &limits.Output}
	for item := range strings.FieldsFuncSeq(list, func(r rune) bool { return r == ',' }) {
		name, text, _ := strings.Cut(item, "=")
		if fields[name] == nil {
			return limits, fmt.Errorf("--limits: %q is not disk, shm or output; for example: --limits disk=2GB,output=1GB", name)
		}
		if err := (*world.Size)(fields[name]).Set(text); err != nil {
			return limits, fmt.Errorf("--limits: %s: %w", name, err)
		}
	}
	return limits, nil
}

// withTwoDashes rewrites flags such as -run, so that they mean what they do for "go test".
func withTwoDashes(f *pflag.FlagSet, args []string) []string {
	args = slices.Clone(args)
	for i, a := range args {
		name, _, _ := strings.Cut(strings.TrimPrefix(a, "-"), "=")
		if len(name) > 1 && strings.HasPrefix(a, "-") && f.Lookup(name) != nil {
			args[i] = "-" + a
		}
	}
	return args
}

func (t *testCommand) testPackages(ctx context.Context, patterns []string) (results []*packageResult, err error) {
	if err := t.checkHost(); err != nil {
		return nil, err
	}
	packages, err := build.Packages(ctx, t.build, patterns)
	if ctx.Err() != nil {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	for _, p := range packages {
		if p.Folder == "" {
			return nil, p.Err
		}
		result, started, err := &packageResult{Package: p.Path, Outcome: outcomeSkip}, time.Now(), p.Err
		if err == nil && p.Tests {
			err = t.testPackage(ctx, p, result)
		}
		if lack := shortage.Find(err); lack != nil {
			return nil, lack
		}
		result.Interrupted = ctx.Err() != nil
		if result.Interrupted && result.Outcome != outcomeFail {
			result.Outcome = outcomeSkip
			result.Unmet = nil
		} else if err != nil {
			result.Outcome, result.Error = outcomeError, err.Error()
		}
		result.Seconds = time.Since(started).Seconds()
		result.writeText(t.text)
		results = append(results, result)
		if result.Interrupted {
			return results, nil
		}
	}
	if !slices.ContainsFunc(results, func(r *packageResult) bool { return r.Outcome != outcomeSkip }) {
		return results, t.failSkipped(results)
	}
	return results, nil
}

// failSkipped is for a command in which no package has tested anything.
func (t *testCommand) failSkipped(results []*packageResult) error {
	if !slices.ContainsFunc(results, func(r *packageResult) bool { return r.Runs > 0 }) {
		return errors.New("no package has tests: name another, or ./... for all")
	}
	for _, r := range results {
		if r.Runs > 0 {
			r.Outcome = outcomeFail
		}
	}
	fmt.Fprintln(t.text, "FAIL  not a pass: no test has passed in any package")
	return nil
}

func (t *testCommand) writeReports(results []*packageResult, stdout io.Writer) error {
	if t.asJSON {
		e := json.NewEncoder(stdout)
		e.SetEscapeHTML(false)
		e.SetIndent("", "  ")
		if err := e.Encode(map[string][]*packageResult{"packages": results}); err != nil {
			return err
		}
	}
	if t.junitFile == "" {
		return nil
	}
	suites := collect.Map(results, (*packageResult).toJUnit)
	return junit.WriteFile(t.junitFile, suites)
}

// testPackage compiles the tests of one package, and runs them with all seeds.
func (t *testCommand) testPackage(ctx context.Context, p build.Package, result *packageResult) error {
	o := t.build
	o.Package = p.Path
	built, err := build.Build(ctx, o)
	if err != nil {
		return err
	}
	s := t.suite
	s.Name, s.Folder = filepath.Base(p.Path)+".test", suite.Home(p.Path)
	if err := t.openProgram(&s, built.File); err != nil {
		return err
	}
	defer s.Program.Close()
	if s.Files, err = suite.Files(p.Path, p.Folder, p.Module); err != nil {
		return err
	}
	tally := s.NewTally()
	if result.Outcome = outcomePass; !t.filtered {
		for _, a := range built.Assertions {
			result.Unmet = append(result.Unmet, unmetAssertion{a.Kind, a.Message})
		}
		for _, a := range built.OwnAssertions { // tests need not cover other packages, nor every invariant of their own
			if a.Kind != "Always" {
				tally.Expect(a.Kind, a.Message)
			}
		}
	}
	s.Interrupt = ctx.Done()
	(&packageRun{command: t, pkg: p, suite: &s, result: result}).runSeeds(ctx, tally)
	if result.Outcome == outcomePass && ctx.Err() == nil {
		t.demandEvidence(result, tally)
	}
	return nil
}

// demandEvidence withdraws a pass that has gaps. A package whose tests are all filtered out or skipped is usual among several, so it
// counts as skipped unless all are; see failSkipped.
func (t *testCommand) demandEvidence(result *packageResult, tally *suite.Tally) {
	result.Gaps = tally.Gaps()
	switch {
	case len(result.Gaps) == 0:
	case !tally.Tested() && (tally.Started() || t.filtered):
		result.Outcome = outcomeSkip
	default:
		result.Outcome = outcomeFail
	}
}

// formatAgain returns the command that reproduces a run. It runs all tests, since those before a failure affect its random draws.
func (t *testCommand) formatAgain(p build.Package, seed uint64) string {
	name := p.Path
	if here, err := os.Getwd(); err == nil {
		if below, err := filepath.Rel(here, p.Folder); err == nil && filepath.IsLocal(below) {
			name = "./" + strings.TrimPrefix(filepath.ToSlash(below), ".")
		}
	}
	command := slices.Concat([]string{"seedbed test", strings.TrimSuffix(name, "/"), fmt.Sprint("--seeds ", seed)}, t.again)
	return strings.Join(command, " ")
}
