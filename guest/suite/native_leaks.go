package suite

import (
	"regexp"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/guest/internal/deadlock"
	"github.com/seedbed-sim/seedbed/guest/internal/testwatch"
	"github.com/seedbed-sim/seedbed/internal/inspect/unwind"
)

// reportLeaksVariable has native tests take Go's own leak profile before they exit; see guest/build/_native/testing.
const reportLeaksVariable = "SEEDBED_REPORT_LEAKS=1"

func (r *Run) handleLeakEvent(kind, event string) {
	switch kind {
	case "GOROUTINE":
		r.recordTestGoroutine(event)
	case "SETTLING":
		r.settling = r.conclusion != ""
	case "LEAKED":
		r.recordNativeLeak(event)
	}
}

// adoptNativeLeaks gives the watcher, which follows only WebAssembly, the results of native tests.
func (r *Run) adoptNativeLeaks(w *testwatch.Watcher) {
	if !r.settling {
		return
	}
	w.Exited = true
	w.Stuck = r.nativeLeaks
	if r.crashReport() == nil { // a real program would have exited before its crash
		w.ExitCode = r.End.Code
	}
}

// recordTestGoroutine takes the ID of a top-level test's goroutine, and its name.
func (r *Run) recordTestGoroutine(event string) {
	id, name, _ := strings.Cut(event, " ")
	if t := r.findTest(name); t != nil {
		t.firstID = parseDigits(id)
	}
}

var (
	leakedHeader = regexp.MustCompile(`^goroutine (\d+) .*?\[(.*) \(leaked\)`)
	calledFrame  = regexp.MustCompile(`(?m)^(\S+)\(.*\)\n\t(.+):(\d+)`)
	creatorFrame = regexp.MustCompile(`(?m)^created by (\S+).*\n\t(.+):(\d+)`)
	parentID     = regexp.MustCompile(`(?m)^created by \S+ in goroutine (\d+)`)
)

// recordNativeLeak takes a goroutine's quoted traceback.
func (r *Run) recordNativeLeak(event string) {
	traceback, err := strconv.Unquote(event)
	header := leakedHeader.FindStringSubmatch(traceback)
	if err != nil || header == nil {
		return
	}
	g := deadlock.Goroutine{Goroutine: unwind.Goroutine{ID: parseDigits(header[1]), State: header[2]}}
	for _, match := range calledFrame.FindAllStringSubmatch(traceback, -1) {
		g.Stack = append(g.Stack, parseFrame(match))
	}
	if match := creatorFrame.FindStringSubmatch(traceback); match != nil {
		g.CreatedBy = parseFrame(match)
	}
	if match := parentID.FindStringSubmatch(traceback); match != nil {
		for _, t := range r.Tests {
			if t.firstID == parseDigits(match[1]) {
				g.TestLabel = t.Name
			}
		}
	}
	r.nativeLeaks = append(r.nativeLeaks, g)
}

func parseFrame(match []string) unwind.Frame {
	return unwind.Frame{Function: match[1], File: match[2], Line: int(parseDigits(match[3]))}
}

func parseDigits(digits string) uint64 {
	n, _ := strconv.ParseUint(digits, 10, 64) // the runtime has printed a number
	return n
}
