package commands

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/guest/build"
	"github.com/seedbed-sim/seedbed/guest/suite"
)

// summary is what came of the seeds of a package.
type summary struct {
	runs, failures int
	first, failure *suite.Run // failure: the first that failed
	failed         map[string]*failingTest
	unable         map[string]string // tests, and the programs that they wanted to start
	tests          bool              // there were some to run
	unmet          []build.Assertion // have held in no run so far
}

// failingTest is a test's failures over all seeds.
type failingTest struct {
	runs    int
	first   uint64          // seed
	causes  map[string]bool // of the failures that were shown
	reports int
}

// mostReports bounds the failures shown of one test, whose subtests may have other names with each seed.
const mostReports = 20

// add counts a run, and returns its failures that have a cause which no earlier one had.
func (s *summary) add(r *suite.Run) (unseen []suite.Failure) {
	if s.runs++; s.first == nil {
		s.first = r
	}
	s.tests = s.tests || len(r.Tests) > 0
	for _, test := range r.Unable() {
		s.unable[test.Name] = test.Starts
	}
	s.unmet = slices.DeleteFunc(s.unmet, func(a build.Assertion) bool { return r.Held(a.Kind, a.Message) })
	if r.Passed() {
		return nil
	}
	if s.failures++; s.failure == nil {
		s.failure = r
	}
	for _, f := range r.Failures() {
		test := s.failed[f.Name]
		if test == nil {
			test = &failingTest{first: r.Seed, causes: map[string]bool{}}
			s.failed[f.Name] = test
		}
		test.runs++
		if test.reports < mostReports && slices.ContainsFunc(f.Causes, func(cause string) bool { return !test.causes[cause] }) {
			test.reports++
			unseen = append(unseen, f)
			for _, cause := range f.Causes {
				test.causes[cause] = true
			}
		}
	}
	return unseen
}

func countSeeds(n int) string {
	if n == 1 {
		return "1 seed"
	}
	return fmt.Sprintf("%d seeds", n)
}

// write returns the exit code that the summary comes to.
func (s *summary) write(w io.Writer, path string, took time.Duration) (code int) {
	runs := countSeeds(s.runs)
	if !s.tests {
		runs += ", no tests to run"
	}
	if s.failures == 0 {
		fmt.Fprintf(w, "ok    %s  %s (%.1fs)\n", path, runs, took.Seconds())
	} else {
		code = 1
		fmt.Fprintf(w, "FAIL  %s  %d of %s (%.1fs)\n", path, s.failures, runs, took.Seconds())
	}
	for _, name := range slices.Sorted(maps.Keys(s.failed)) {
		if test := s.failed[name]; s.runs > 1 {
			fmt.Fprintf(w, "      %s fails with %s, first with seed %d\n", name, countSeeds(test.runs), test.first)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(s.unable)) {
		fmt.Fprintf(w, "      %s cannot run here: it starts another program, %s\n", name, s.unable[name])
	}
	if s.failures == 0 { // a failure may have kept tests from running
		for _, a := range s.unmet {
			never := "was never reached"
			if a.Kind == "Sometimes" {
				never = "never held"
			}
			fmt.Fprintf(w, "      assertion %s %q %s\n", a.Kind, a.Message, never)
		}
	}
	return code
}
