package suite

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
)

// runningTests are the tests that have begun and neither ended nor paused, without those that only wait for such a subtest.
func (r *Run) runningTests() (list []*Test) {
	for _, t := range r.Tests {
		if t.Outcome == "" && !t.paused {
			list = append(slices.DeleteFunc(list, func(other *Test) bool { return other == t.parent }), t)
		}
	}
	return list
}

// blameEnd decides which tests fail if the program has ended in the middle of them, and gives them its crash report. Tests that
// were only cut short by another's crash have not failed.
func (r *Run) blameEnd() {
	if r.endedWell() {
		return
	}
	if r.End.Code == 0 && r.conclusion == "" {
		r.End.Why = "the program exited with code 0 in the middle of its tests"
	}
	suspects, crash := r.runningTests(), r.crashReport()
	if t := r.current; t != nil && len(crash) > 0 && len(t.Lines) >= len(crash) {
		if t.Outcome == "FAIL" { // the testing package ends a test that panics, and its parents
			t.blamed = true
			return
		}
		t.Lines = t.Lines[:len(t.Lines)-len(crash)]
	}
	if named := slices.DeleteFunc(slices.Clone(suspects), func(t *Test) bool { return !crashedIn(crash, t) }); len(named) > 0 {
		suspects = named
	}
	if deadlocked := collect.Filter(suspects, r.isDeadlocked); len(deadlocked) > 0 {
		suspects = deadlocked
	}
	r.orphaned = r.orphaned || len(suspects) == 0 && len(crash) > 0
	for _, t := range suspects {
		t.Lines = append(t.Lines, crash...)
		crash = crash[:min(1, len(crash))] // the stacks are printed once
		for ; t != nil; t = t.parent {
			t.blamed = true
		}
	}
}

// endedWell does not trust the exit code alone: TestMain may discard the result of m.Run, and a test may call syscall.Exit.
func (r *Run) endedWell() bool {
	if r.End.Code != 0 || r.conclusion == "FAIL" {
		return false
	}
	// The conclusion is lost if a test has replaced os.Stdout.
	return r.conclusion == "PASS" || !slices.ContainsFunc(r.Tests, func(t *Test) bool { return t.Outcome == "" || t.Outcome == "FAIL" })
}

// crashReport is what the runtime printed when a panic or a fatal error ended the program, or nothing.
func (r *Run) crashReport() []string {
	const crashed = 2 // the runtime's exit code
	for i, line := range slices.Backward(r.Lines) {
		if r.End.Code == crashed && (strings.HasPrefix(line, "panic: ") || strings.HasPrefix(line, "fatal error: ")) {
			return r.Lines[i:]
		}
	}
	return nil
}

// crashedIn reports whether the first stack of a crash report, that of the goroutine at fault, is in a test's function or was
// created by it.
func crashedIn(crash []string, t *Test) bool {
	_, stacks, _ := strings.Cut(strings.Join(crash, "\n"), "\ngoroutine ")
	stack, _, _ := strings.Cut(stacks, "\n\n")
	return slices.ContainsFunc([]string{".", "(", " "}, func(next string) bool { return strings.Contains(stack, "."+t.topLevel().Name+next) })
}

func (t *Test) failed() bool { return t.Outcome == "FAIL" || t.violated || t.blamed }

// Failed are the tests that have failed, or during which the program ended, without subtests.
func (r *Run) Failed() []*Test {
	return collect.Filter(r.Tests, func(t *Test) bool { return t.parent == nil && t.Starts == "" && t.failed() })
}

// Unable are the tests that failed after they wanted to start another program.
func (r *Run) Unable() []*Test {
	return collect.Filter(r.Tests, func(t *Test) bool { return t.parent == nil && t.Starts != "" && t.failed() })
}

// Passed reports whether nothing failed that could have succeeded.
func (r *Run) Passed() bool {
	if r.Interrupted {
		return len(r.early) == 0
	}
	return r.testsPassed() && !(r.leaksFail && len(r.leaks) > 0)
}

func (r *Run) testsPassed() bool {
	return r.endedWell() && !r.violated || !r.orphaned && len(r.Failed()) == 0 && len(r.Unable()) > 0
}

const program = "the program"

// What names what has failed: the first test, or the program where no test did.
func (r *Run) What() string {
	if failed := r.Failed(); len(failed) > 0 {
		return failed[0].Name
	}
	if r.leaksFail && len(r.leaks) > 0 {
		return r.leaks[0].Name
	}
	return program
}

// A Failure is a test that has failed with its subtests, or the program if it has failed outside all tests.
type Failure struct {
	Name string
	// Causes tell failures of one test apart: the innermost tests that failed, the assertions that they violated, and whether
	// the program ended.
	Causes []string
	Report string // in the form of "go test"
	Races  []Race
}

// Failures has a Failure for each of Failed, and one for the program if need be. It is empty if the run has passed.
func (r *Run) Failures() []Failure {
	switch {
	case r.Interrupted:
		return r.early
	case r.leaksFail:
		return append(r.listTestFailures(), r.leaks...)
	}
	return r.listTestFailures()
}

func (r *Run) describeTest(t *Test) Failure {
	f := Failure{Name: t.Name}
	r.describeFailure(&f, t, "", fmt.Sprintf("  seed=%d", r.Seed))
	return f
}

func (r *Run) listTestFailures() (list []Failure) {
	if r.testsPassed() {
		return nil
	}
	why := ""
	if r.End.Why != "" && !slices.Contains(r.Lines, r.End.Why) {
		why = "    " + r.End.Why + "\n"
	}
	why += r.suspects
	for _, t := range r.Failed() {
		f := r.describeTest(t)
		if t.blamed {
			f.Causes, f.Report, why = append(f.Causes, "end of the program"), f.Report+why, ""
		}
		list = append(list, f)
	}
	if len(list) > 0 && !r.orphaned {
		list[len(list)-1].Report += why
		return list
	}
	headline := fmt.Sprintf("the program exited with code %d", r.End.Code)
	if r.violated && r.orphaned && r.crashReport() == nil {
		headline = "the program violated an assertion outside all tests"
	}
	if len(r.earlyRaces) > 0 {
		headline = "the program has a data race before its first test"
	}
	var b strings.Builder
	fmt.Fprintf(&b, "--- FAIL: %s  seed=%d\n", headline, r.Seed)
	for _, line := range r.Lines {
		fmt.Fprintf(&b, "    %s\n", line)
	}
	return append(list, Failure{Name: program, Causes: append([]string{headline}, r.earlyRaces...), Report: b.String() + why})
}

// describeFailure adds a test and its failed subtests to a failure.
func (r *Run) describeFailure(f *Failure, t *Test, indent, also string) {
	var b strings.Builder
	fmt.Fprintf(&b, "%s--- FAIL: %s (%s)%s\n", indent, t.Name, cmp.Or(t.Took, "unfinished"), also)
	for _, line := range t.Lines {
		fmt.Fprintf(&b, "%s%s\n", indent, line)
	}
	f.Report += b.String()
	f.addRaces(t.races)
	for _, message := range t.violations {
		f.Causes = append(f.Causes, t.Name+": "+message)
	}
	innermost := len(t.violations) == 0
	for _, sub := range r.Tests {
		if sub.parent == t && sub.failed() {
			r.describeFailure(f, sub, indent+"    ", "")
			innermost = false
		}
	}
	if innermost {
		f.Causes = append(f.Causes, t.Name)
	}
}

// Report is what tests that have failed have printed, in the form of "go test".
func (r *Run) Report() string {
	var b strings.Builder
	for _, f := range r.Failures() {
		b.WriteString(f.Report)
	}
	return b.String()
}
