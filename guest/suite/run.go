package suite

import (
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/internal/deadlock"
)

// Run is what came of one seed.
type Run struct {
	Seed  uint64
	Hash  uint64 // of all that happened, and of all that was printed
	End   guest.Ended
	Tests []*Test  // in the order in which they ran, subtests among them
	Lines []string // that were printed, as "go test -v" shows them
	// Polling is the place of a loop that took most of the run's work to wait for a timer, or "".
	Polling string
	// Interrupted means that Suite.Interrupt has cut the run short. Its Failures are those of the tests that had ended.
	Interrupted bool

	ends      func(t *Test)        // called after each top-level test; may be nil
	early     []Failure            // of the tests that ended before time was sped up
	stuck     []deadlock.Goroutine // if a test has deadlocked
	leaks     []Failure
	leaksFail bool
	spedUp    bool // see testwatch.Polling
	exactTime bool // the run is a repetition without that

	begins  func(test string)
	current *Test // whom the next line belongs to
	shown   *Test // whom the latest of Lines belongs to

	isolate func()        // called before each top-level test; may be nil
	cpu     time.Duration // virtual; measured only with preemption

	overdue  bool   // the program outlived its own timeout
	suspects string // the goroutines that matter, if it hangs; see explainHang

	conclusion  string // PASS or FAIL, as m.Run prints it last; empty if it has not returned
	muted       bool   // a test began after os.Stdout was replaced
	assertOpens int    // see guest.Options.AssertOpened

	held     map[assertion]bool
	violated bool // an assertion was
	orphaned bool // an assertion was violated, or the program crashed, outside all tests

	earlyRaces  []string // summaries of those before the first test
	settling    bool     // native tests have asked to exit
	nativeLeaks []deadlock.Goroutine
}

// Test is a test or a subtest.
type Test struct {
	Name    string
	Outcome string // PASS, FAIL or SKIP; empty: it has not ended
	Took    string // in virtual time, such as "0.00s"
	Lines   []string
	Starts  string // a program that it wanted to start, which no node can

	parent     *Test
	firstID    uint64   // of the goroutines that were created since a top-level test began
	paused     bool     // by t.Parallel, and not yet continued
	violated   bool     // an assertion, in it or in a subtest
	violations []string // messages of those in itself
	races      []Race   // which are among the violations
	blamed     bool     // the program ended during the test, which is or may be the cause
}

// marker is what the testing package puts before its own words, when it is asked for them by -test.v=test2json.
const marker = '\x16'

func (r *Run) handleLine(line string) {
	if text, own, marked := strings.Cut(line, string(marker)); marked {
		if text != "" {
			r.appendOutput(text)
		}
		r.handleTestEvent(own)
		return
	}
	if r.current == nil && strings.HasPrefix(line, "-test.shuffle ") {
		return // a time, which means nothing here
	}
	r.appendOutput(line)
}

func (r *Run) appendOutput(line string) {
	if r.current != nil {
		r.current.Lines = append(r.current.Lines, line)
		if r.shown != r.current {
			r.Lines = append(r.Lines, "=== NAME  "+r.current.Name)
		}
	}
	r.Lines, r.shown = append(r.Lines, line), r.current
}

// handleTestEvent makes sense of a line of the testing package.
func (r *Run) handleTestEvent(line string) {
	what, rest, _ := strings.Cut(strings.TrimLeft(line, " ="), " ")
	name := strings.TrimSpace(rest)
	switch what {
	case "START":
		test, program, _ := strings.Cut(name, " ")
		if t := r.findTest(test); t != nil {
			t.Starts = program
		} else if r.current != nil {
			r.current.topLevel().Starts = program
		}
		return
	case "GOROUTINE", "SETTLING", "LEAKED":
		r.handleLeakEvent(what, name)
		return
	case "MUTED":
		r.muted = true
		return
	case "RUN":
		r.current = &Test{Name: name, parent: r.parentOf(name)}
		r.Tests = append(r.Tests, r.current)
		if r.isolate != nil && r.current.parent == nil {
			r.isolate()
		}
		if r.begins != nil {
			r.begins(name)
		}
	case "PAUSE", "CONT":
		if r.current = r.findTest(name); r.current != nil {
			r.current.paused = what == "PAUSE"
		}
	case "PASS", "FAIL":
		r.conclusion = what
		if r.violated {
			line = "FAIL"
		}
	case "NAME":
		r.current = r.findTest(name)
		return
	case "---":
		outcome, ended, _ := strings.Cut(name, ": ")
		name, took, _ := strings.Cut(ended, " (")
		if t := r.findTest(name); t != nil {
			if t.violated { // which the testing package does not know
				line, outcome = strings.Replace(line, outcome, "FAIL", 1), "FAIL"
			}
			t.Outcome, t.Took = outcome, strings.TrimSuffix(took, ")")
			r.current = t
			if t.parent == nil && r.ends != nil {
				r.ends(t)
			}
		}
	}
	r.Lines, r.shown = append(r.Lines, line), r.current
}

func (r *Run) findTest(name string) *Test {
	for _, t := range slices.Backward(r.Tests) {
		if t.Name == name {
			return t
		}
	}
	return nil
}

// parentOf is the test that has this subtest: names of subtests may have slashes in them.
func (r *Run) parentOf(name string) *Test {
	for i := strings.LastIndexByte(name, '/'); i >= 0; i = strings.LastIndexByte(name[:i], '/') {
		if t := r.findTest(name[:i]); t != nil {
			return t
		}
	}
	return nil
}

func (t *Test) topLevel() *Test {
	for t.parent != nil {
		t = t.parent
	}
	return t
}
