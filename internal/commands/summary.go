package commands

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/guest/suite"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/wording"
	"github.com/seedbed-sim/seedbed/internal/contract/preemptplan"
	"github.com/seedbed-sim/seedbed/internal/frontend/junit"
)

// Outcomes of packages and tests, as --json prints them.
const (
	outcomePass  = "pass"
	outcomeFail  = "fail"
	outcomeSkip  = "skip"  // also a package without tests, and a test that cannot run on a node
	outcomeError = "error" // the package does not build
)

// packageResult sums up the runs of a package's tests. Seeds are strings in JSON, since many readers keep only 53 bits of a number.
type packageResult struct {
	Package        string           `json:"package"`
	Outcome        string           `json:"outcome"`
	Error          string           `json:"error,omitempty"`
	Runs           int              `json:"runs"`
	FailedRuns     int              `json:"failed_runs"`
	Seconds        float64          `json:"seconds"`
	Tests          []*testResult    `json:"tests,omitempty"`
	Unmet          []unmetAssertion `json:"unmet_assertions,omitempty"`
	Gaps           []harness.Remark `json:"gaps,omitempty"`  // why runs without a failure are no pass
	Races          []string         `json:"races,omitempty"` // one for each pair of places
	Nondeterminism string           `json:"nondeterminism,omitempty"`
	Polling        string           `json:"polling,omitempty"` // see suite.Run
	Interrupted    bool             `json:"interrupted,omitempty"`

	leakCauses []string // of the Leaks of all tests
}

// testResult sums up the runs of a top-level test, or the failures of the program outside all tests.
type testResult struct {
	Name       string        `json:"name"`
	Outcome    string        `json:"outcome"`
	FailedRuns int           `json:"failed_runs"`
	Failures   []testFailure `json:"failures,omitempty"` // the first of each cause
	Starts     string        `json:"starts,omitempty"`   // a program that it tried to start, which no node can

	// Without --leaks, a leak is no failure.
	LeakingRuns int           `json:"leaking_runs,omitempty"`
	Leaks       []testFailure `json:"leaks,omitempty"`

	causes map[string]bool // of Failures
}

type testFailure struct {
	Seed   uint64 `json:"seed,string"`
	Report string `json:"report"`
	Again  string `json:"again"`
	// Switches are the goroutine switches that the failure needs. Report ends with them.
	Switches []preemptplan.Switch `json:"switches,omitempty"`
}

func (f testFailure) String() string { return fmt.Sprintf("%s  again: %s\n", f.Report, f.Again) }

// unmetAssertion is an assertion that has held in no run.
type unmetAssertion struct {
	Kind    string `json:"kind"`
	Message string `json:"message"`
}

// maxFailures bounds the failures shown of one test, whose subtests may have other names with each seed.
const maxFailures = 20

// addRun counts a run, without its failures and leaks.
func (p *packageResult) addRun(r *suite.Run) {
	p.Polling = cmp.Or(p.Polling, r.Polling)
	p.Runs++
	for _, t := range r.Tests {
		if strings.Contains(t.Name, "/") { // a subtest
			continue
		}
		if test := p.findTest(t.Name); t.Outcome == "PASS" && test.Outcome == outcomeSkip {
			test.Outcome = outcomePass
		}
	}
	for _, t := range r.Unable() {
		p.findTest(t.Name).Starts = t.Starts
	}
	p.Unmet = slices.DeleteFunc(p.Unmet, func(a unmetAssertion) bool { return r.Held(a.Kind, a.Message) })
	if !r.Passed() {
		p.Outcome, p.Unmet = outcomeFail, nil // a failure may have kept tests from running
		p.FailedRuns++
	}
}

// addFailure counts a failure, and calls report if it has a new cause.
func (p *packageResult) addFailure(f suite.Failure, report func(suite.Failure) testFailure) {
	test := p.findTest(f.Name)
	test.Outcome = outcomeFail
	test.FailedRuns++
	f = p.omitKnownRaces(f)
	hasNewRace := p.addRaces(f)
	if hasNewRace || test.isNew(f) {
		test.Failures = append(test.Failures, report(f))
		for _, cause := range f.Causes {
			test.causes[cause] = true
		}
	}
}

func (t *testResult) isNew(f suite.Failure) bool {
	return len(t.Failures) < maxFailures && slices.ContainsFunc(f.Causes, func(cause string) bool { return !t.causes[cause] })
}

// addLeak counts a leak that is only a remark. Many tests may share one, so report is called only if it is new in the package.
func (p *packageResult) addLeak(f suite.Failure, report func(suite.Failure) testFailure) {
	test := p.findTest(f.Name)
	test.LeakingRuns++
	if slices.ContainsFunc(f.Causes, func(cause string) bool { return !slices.Contains(p.leakCauses, cause) }) {
		test.Leaks = append(test.Leaks, report(f))
		p.leakCauses = append(p.leakCauses, f.Causes...)
	}
}

func (p *packageResult) writeRemarks(w io.Writer) {
	leaking := 0
	for _, t := range p.Tests {
		leaking += min(t.LeakingRuns, 1)
		if len(t.Leaks) > 0 && p.Runs > 1 {
			fmt.Fprintf(w, "      %s leaks with %s, such as seed %d\n", t.Name, wording.Plural(t.LeakingRuns, "seed"), t.Leaks[0].Seed)
		}
	}
	if leaking > 0 {
		fmt.Fprintf(w, "      note: %s left goroutines blocked forever; --leaks makes that a failure\n", wording.Plural(leaking, "test"))
	}
	if p.Polling != "" {
		fmt.Fprintf(w, "      note: a polling loop at %s took most of the CPU time; a sleep or a blocking wait takes none\n", p.Polling)
	}
	if p.Interrupted && p.Outcome == outcomeFail {
		fmt.Fprintln(w, "      interrupted")
	}
}

// findTest adds the test if it is new. Tests stay sorted by name, since each seed runs them in another order.
func (p *packageResult) findTest(name string) *testResult {
	i, found := slices.BinarySearchFunc(p.Tests, name, func(t *testResult, name string) int { return strings.Compare(t.Name, name) })
	if !found {
		p.Tests = slices.Insert(p.Tests, i, &testResult{Name: name, Outcome: outcomeSkip, causes: map[string]bool{}})
	}
	return p.Tests[i]
}

func (p *packageResult) exitCode() int {
	switch {
	case p.Nondeterminism != "":
		return 3
	case p.Outcome == outcomeFail || p.Outcome == outcomeError:
		return 1
	}
	return 0
}

func (t *testResult) describeFailures() string {
	return fmt.Sprintf("fails with %s, first with seed %d", wording.Plural(t.FailedRuns, "seed"), t.Failures[0].Seed)
}

func (t *testResult) describeStart() string {
	return "needs --native: it starts another program, " + t.Starts
}

func (p *packageResult) writeText(w io.Writer) {
	runs := wording.Plural(p.Runs, "seed")
	switch {
	case p.Outcome == outcomeError:
		text, more, _ := strings.Cut(p.Error, "\n")
		if more != "" {
			text += fmt.Sprintf(" (and %d more)", strings.Count(more, "\n")+1)
		}
		fmt.Fprintf(w, "FAIL  %s  %s\n", p.Package, text)
	case p.Interrupted && p.Outcome == outcomeSkip:
		fmt.Fprintf(w, "?     %s  interrupted after %s (%.1fs)\n", p.Package, runs, p.Seconds)
	case len(p.Gaps) > 0 && p.Outcome == outcomeSkip:
		fmt.Fprintf(w, "?     %s  %s, %s (%.1fs)\n", p.Package, runs, p.Gaps[0].Summary, p.Seconds)
	case len(p.Gaps) > 0:
		fmt.Fprintf(w, "FAIL  %s  %s, not a pass: %s (%.1fs)\n", p.Package, runs, p.Gaps[0].Summary, p.Seconds)
	case p.Outcome == outcomeSkip:
		fmt.Fprintf(w, "?     %s  has no tests for nodes\n", p.Package)
	case p.FailedRuns == 0:
		fmt.Fprintf(w, "ok    %s  %s (%.1fs)\n", p.Package, runs, p.Seconds)
	default:
		fmt.Fprintf(w, "FAIL  %s  %d of %s (%.1fs)\n", p.Package, p.FailedRuns, runs, p.Seconds)
	}
	for _, gap := range p.Gaps {
		fmt.Fprintf(w, "      %s\n", gap.Detail)
	}
	for _, t := range p.Tests {
		if len(t.Failures) > 0 && p.Runs > 1 {
			fmt.Fprintf(w, "      %s %s\n", t.Name, t.describeFailures())
		}
		if t.Starts != "" {
			fmt.Fprintf(w, "      %s %s\n", t.Name, t.describeStart())
		}
	}
	p.writeRemarks(w)
	for _, a := range p.Unmet {
		never := "was never reached"
		if a.Kind == "Sometimes" {
			never = "never held"
		}
		fmt.Fprintf(w, "      assertion %s %q %s\n", a.Kind, a.Message, never)
	}
	if p.Nondeterminism != "" {
		fmt.Fprintf(w, "      %s\n", p.Nondeterminism)
	}
}

// toJUnit has a case for each test, and one for the package itself. Only that one has a time, since tests run in virtual time.
func (p *packageResult) toJUnit() junit.Suite {
	var text strings.Builder
	p.writeText(&text)
	whole := junit.Case{Name: "(package)", ClassName: p.Package, Time: junit.Duration(p.Seconds * float64(time.Second)), Output: text.String()}
	switch {
	case p.Outcome == outcomeError:
		whole.Errors = []junit.Problem{{Message: "the tests cannot run", Text: p.Error}}
	case p.Interrupted && p.Outcome == outcomeSkip:
		whole.Skipped = &junit.Problem{Message: "interrupted"}
	case p.Outcome == outcomeSkip:
		whole.Skipped = &junit.Problem{Message: "no tests"}
	case p.Nondeterminism != "":
		whole.Failures = []junit.Problem{{Message: p.Nondeterminism, Type: "nondeterminism"}}
	default:
		for _, gap := range p.Gaps {
			whole.Failures = append(whole.Failures, junit.Problem{Message: gap.Summary, Text: gap.Detail, Type: "remark"})
		}
	}
	s := junit.Suite{Name: p.Package, Cases: []junit.Case{whole}}
	for _, t := range p.Tests {
		c := junit.Case{Name: t.Name, ClassName: p.Package}
		for _, f := range t.Failures {
			c.Failures = append(c.Failures, junit.Problem{Message: t.describeFailures(), Text: f.String()})
		}
		for _, leak := range t.Leaks {
			c.Output += leak.String()
		}
		if t.Outcome == outcomeSkip {
			c.Skipped = &junit.Problem{Message: "skipped or interrupted in every run"}
			if t.Starts != "" {
				c.Skipped.Message = t.describeStart()
			}
		}
		s.Cases = append(s.Cases, c)
	}
	return s
}
