package symptom

import (
	"fmt"
	"hash/fnv"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/inspect/logline"
	"github.com/seedbed-sim/seedbed/internal/inspect/unwind"
)

const (
	goPanicExitCode = 2
	abortSignal     = "SIGABRT"

	// recentLines is how far back the reason for an abort may be. PostgreSQL prints the statement and its context after it.
	recentLines = 8
	// identifyingFrames of a native stack enter its symptom. The outer ones only tell how an event loop or an interpreter got there.
	identifyingFrames = 8
)

// TakeCrash returns the death of a native process as a panic, or nil if a fault has killed it.
func (l *PanicLog) TakeCrash(d unwind.Died) *Panic {
	if d.Injected {
		return nil
	}
	// With GOTRACEBACK=crash a Go program aborts after it has printed its panic.
	if d.Signal == "" || slices.ContainsFunc(l.lines, goroutineHeader.MatchString) && slices.ContainsFunc(d.Stack, unwind.Frame.IsGo) {
		return l.TakePanic(guest.Ended{Code: goPanicExitCode})
	}
	p := &Panic{Message: d.String(), Stack: strings.Join(collect.Map(d.Stack, formatFrame), "\n"), died: &d}
	if reason := l.findAbortReason(); d.Signal == abortSignal && reason != "" {
		p.Message += " after printing: " + reason
	}
	l.recent = nil
	return p
}

func formatFrame(f unwind.Frame) string {
	if f.Function == "" {
		return "at " + f.Location()
	}
	return fmt.Sprintf("at %s (%s)", f.Function, f.Location())
}

func (l *PanicLog) addRecent(line string) {
	if len(l.recent) == recentLines {
		l.recent = slices.Delete(l.recent, 0, 1)
	}
	l.recent = append(l.recent, line)
}

// findAbortReason returns the latest fatal line, or else the last one that is not blank.
func (l *PanicLog) findAbortReason() (reason string) {
	for _, line := range slices.Backward(l.recent) {
		if logline.LevelOf(line) == logline.Fatal {
			return line
		}
		if reason == "" {
			reason = strings.TrimSpace(line)
		}
	}
	return reason
}

// MayReportDiskError reports whether correct programs end like this after a disk error. In C, abort is the usual way to stop without
// cleaning up, and SIGBUS is the only way in which Linux reports an error in a mapped file.
func (p *Panic) MayReportDiskError() bool {
	if p.died == nil {
		return strings.HasPrefix(p.Message, abortSignal+": ") || strings.HasPrefix(p.Message, "SIGBUS: ") // from C code in a Go program
	}
	return p.died.Signal == abortSignal || p.died.Signal == "SIGBUS"
}

// summarizeSignal returns the signal with its site, and a hash of the stack. Offsets count only where there is no symbol, so both
// mostly survive a rebuild. The addresses of generated code vary between runs.
func summarizeSignal(d *unwind.Died) (summary string, hash uint32) {
	var frames []string
	for _, f := range d.Stack.Own() {
		frame := f.String()
		if f.File == "" {
			frame = f.Site()
		}
		if f.Module != "" && len(frames) < identifyingFrames && !slices.Contains(frames, frame) {
			frames = append(frames, frame)
		}
	}
	if len(frames) == 0 {
		process, _, _ := strings.Cut(d.Command, "/") // without the name of the thread
		frames = []string{process}
	}
	h := fnv.New32a()
	h.Write([]byte(strings.Join(frames, "\n")))
	return d.Signal + " in " + frames[0], h.Sum32()
}
