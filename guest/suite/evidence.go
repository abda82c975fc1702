package suite

import (
	"path"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/guest/internal/assertions"
	"github.com/seedbed-sim/seedbed/harness"
)

// The coverage points that serve as evidence.
const (
	mainRuns   = "m.Run is called"
	testBegins = "a test begins"
	testPasses = "a test passes"
)

// noTestsWarning is the testing package's only sign that -run has matched a test, but none of its subtests.
const noTestsWarning = "testing: warning: no tests to run"

// Tally collects the evidence that the runs of a suite have tested something.
type Tally struct {
	runs     *harness.Tally
	sdks     int    // that the program links
	sdkPoint string // the coverage point of hearing them
	expected []assertion
}

// NewTally returns a tally of no runs.
func (s *Suite) NewTally() *Tally {
	if s.root != nil {
		return newTally(path.Base(s.Name), s.nativeSDKs)
	}
	return newTally(s.Name, assertions.CountSDKs(s.Program))
}

func newTally(name string, sdks int) *Tally {
	heard := assertions.StateEvidence(name, harness.InEveryRun)
	scenario := &harness.Scenario{Name: name, Evidence: []harness.Evidence{{
		Point: mainRuns, Summary: "the tests never ran",
		Detail: "the program exited with code 0 without reporting any test; TestMain must call m.Run",
	}, {
		Point: testBegins, Given: mainRuns, Summary: "no tests to run",
		Detail: "the package has no test that matches -run and -skip",
	}, {
		Point: testPasses, Given: testBegins, Summary: "every test was skipped",
		Detail: "each test was skipped or cannot run on a node; -v shows why, and --env sets variables",
	}, heard}}
	return &Tally{runs: harness.NewTally(scenario), sdks: sdks, sdkPoint: heard.Point}
}

// Expect demands that an assertion holds in some run, if there are harness.MinSeeds runs.
func (t *Tally) Expect(kind, message string) {
	t.expected = append(t.expected, assertion{kind, message})
}

// Add counts a run.
func (t *Tally) Add(r *Run) {
	result := harness.Result{Seed: r.Seed, Verdict: checkers.Valid, Checks: checkers.NewSet(nil)}
	if !r.Passed() {
		result.Verdict = checkers.Invalid
	}
	cover := func(point string, reached bool) {
		count := harness.Count{Name: point}
		if reached {
			count.N = 1
		}
		result.Coverage = append(result.Coverage, count)
	}
	began := len(r.Tests) > 0 && !slices.Contains(r.Lines, noTestsWarning)
	ranUnseen := r.muted && len(r.Tests) == 0 // only the exit code tells their outcome
	cover(mainRuns, ranUnseen || r.conclusion != "" || len(r.Tests) > 0)
	cover(testBegins, ranUnseen || began)
	cover(testPasses, ranUnseen || began && r.hasPassingLeaf())
	cover(t.sdkPoint, r.assertOpens >= t.sdks)
	for _, a := range t.expected {
		property := result.Checks.Sometimes(a.message)
		if r.held[a] {
			property.Hold()
		}
	}
	t.runs.Add(&result)
}

// Gaps returns the reasons why the runs are no pass, even if no test has failed.
func (t *Tally) Gaps() []harness.Remark { return t.runs.Gaps() }

// Started reports whether some run has called m.Run.
func (t *Tally) Started() bool { return !slices.Contains(t.runs.Uncovered(), mainRuns) }

// Tested reports whether a test has passed in some run.
func (t *Tally) Tested() bool { return !slices.Contains(t.runs.Uncovered(), testPasses) }

// hasPassingLeaf ignores parents, which pass even if all their subtests are skipped. A benchmark that succeeds has no outcome.
func (r *Run) hasPassingLeaf() bool {
	isParent := map[*Test]bool{}
	for _, t := range r.Tests {
		isParent[t.parent] = true
	}
	return slices.ContainsFunc(r.Tests, func(t *Test) bool {
		return !isParent[t] && (t.Outcome == "PASS" || t.Outcome == "" && r.conclusion == "PASS")
	})
}
