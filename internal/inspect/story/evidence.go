package story

import (
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/contract/fileop"
	"github.com/seedbed-sim/seedbed/internal/inspect/event"
	"github.com/seedbed-sim/seedbed/internal/inspect/logline"
	"github.com/seedbed-sim/seedbed/internal/inspect/runlog"
	"github.com/seedbed-sim/seedbed/internal/inspect/stacks"
	"github.com/seedbed-sim/seedbed/internal/inspect/unwind"
	"github.com/seedbed-sim/seedbed/sim"
)

// entry is an entry of a run's log, with the code that made it.
type entry struct {
	runlog.Entry
	index    int          // in the log, from 1
	process  int          // the index of the latest start of its node's program
	template string       // of an error or a warning; empty for other entries
	stack    unwind.Stack // may be empty
}

func (e *entry) newEvent(kind Kind, p priority, text string) Event {
	return Event{Kind: kind, Step: e.Step, At: e.At, Nodes: []string{e.Node}, Text: text, Stack: e.stack, priority: p, order: e.index}
}

// logReader collects entries. Unwinding is slow, so routine entries share the stack of the first one like them.
type logReader struct {
	log       []entry
	detail    string // of the violation
	processes map[string]int
	known     map[origin]unwind.Stack
	nodes     map[string]sim.NodeID
	world     *sim.World // nil for a trace
}

// origin identifies like entries: a log line's template, or a call site and its file.
type origin struct{ node, place, file string }

func readLog(in Input) ([]entry, error) {
	h := in.Trace.Header()
	r := &logReader{detail: h.Detail, processes: map[string]int{}, known: map[origin]unwind.Stack{}, nodes: map[string]sim.NodeID{}}
	var err error
	if in.Scenario == nil {
		err = runlog.FromTrace(in.Trace, r.add)
	} else {
		err = runlog.Replay(in.Scenario, in.Result.Plan, harness.Options{Started: func(w *sim.World) { r.world = w }}, func(e runlog.Entry) {
			for id := sim.NodeID(len(r.nodes) + 1); int(id) <= r.world.Nodes() && r.nodes[e.Node] == sim.Nobody && e.Node != ""; id++ {
				r.nodes[h.Name(id)] = id
			}
			r.add(e)
		}).Err
	}
	attachPanicStacks(r.log)
	return r.log, err
}

func (r *logReader) add(logged runlog.Entry) {
	e := entry{Entry: logged, index: len(r.log) + 1}
	switch e.Kind {
	case runlog.Start:
		r.processes[e.Node] = e.index
	case runlog.Disk:
		e.stack = r.findFileStack(e.Node, e.File)
	case runlog.Output:
		if e.IsTrouble() {
			e.template = logline.Template(e.Text)
		}
		key := origin{node: e.Node, place: e.template}
		if e.stack = r.known[key]; isQuoted(r.detail, e.Text) {
			e.stack = trimLogger(stacks.CallStack(r.findNode(e.Node)))
		} else if e.stack == nil && e.template != "" {
			e.stack = trimLogger(stacks.CallStack(r.findNode(e.Node)))
			r.known[key] = e.stack
		}
	}
	e.process = r.processes[e.Node]
	r.log = append(r.log, e)
}

// findNode returns nil if there is only a trace.
func (r *logReader) findNode(name string) sim.Node {
	if id := r.nodes[name]; id != sim.Nobody {
		return r.world.Node(id)
	}
	return nil
}

func (r *logReader) findFileStack(node string, f *fileop.Event) unwind.Stack {
	if f.Site == "" {
		return nil
	}
	key, anyFile := origin{node, f.Site, f.Path}, origin{node, f.Site, ""}
	stack := r.known[key]
	switch {
	case f.Lost && stack == nil: // the file has been renamed
		stack = r.known[anyFile]
	case f.Lost:
	case stack == nil || f.Err != "" || f.Op != fileop.Write && f.Op != fileop.Sync:
		if stack = findStackAt(r.findNode(node), f.Site); stack != nil {
			r.known[key], r.known[anyFile] = stack, stack
		}
	}
	if stack == nil {
		return event.DecodeSite(f.Site)
	}
	return stack
}

// findStackAt returns the stack of a goroutine that is at a call site, or nil. A sync is reported when it completes, so its
// goroutine is not the running one.
func findStackAt(node sim.Node, site string) unwind.Stack {
	calls := event.DecodeSite(site)
	isAtSite := func(s unwind.Stack) bool {
		return !slices.ContainsFunc(calls, func(call unwind.Frame) bool {
			return !slices.ContainsFunc(s, func(f unwind.Frame) bool { return f.Site() == call.Site() })
		})
	}
	if s := stacks.CallStack(node); isAtSite(s) {
		return s
	}
	var others []unwind.Goroutine
	if target, ok := node.(unwind.NativeTarget); ok {
		others = target.Threads()
	}
	if target, ok := node.(unwind.Target); ok {
		if p, _ := target.Suspend(); p != nil {
			for _, g := range p.Goroutines(p.FindList()) {
				others = append(others, g)
			}
		}
	}
	for _, g := range others {
		if isAtSite(g.Stack) {
			return g.Stack
		}
	}
	return nil
}

// isQuoted reports whether the detail of a violation quotes a line.
func isQuoted(detail, line string) bool {
	const leastUnquoted = 12 // a short line may be in the detail by chance
	return len(line) <= len(detail) && (len(line) >= leastUnquoted && strings.Contains(detail, line) || strings.Contains(detail, strconv.Quote(line)))
}

// loggerFunction matches the customary names of functions that log.
var loggerFunction = regexp.MustCompile(`(?i)\.(?:log|f?print|trace|debug|info|notice|warn|warning|error|fatal|panic|msg)(?:f|ln|w|context|attrs)?$`)

// nativeLogger matches their names in C, such as serverLog, log_error and PostgreSQL's errfinish.
var nativeLogger = regexp.MustCompile(`^(?:\w*[a-z]Log(?:Raw)?|\w+_log|log_\w+|errfinish|EmitErrorReport)$`)

// findLogger returns the index of the outermost frame that logs, or -1.
func findLogger(s unwind.Stack) int {
	const deepest = 16
	for i, f := range slices.Backward(takeFirst(s, deepest)) {
		if loggerFunction.MatchString(f.Function) || f.Module != "" && nativeLogger.MatchString(f.Function) {
			return i
		}
	}
	return -1
}

// trimLogger makes a stack begin at the statement that logs.
func trimLogger(s unwind.Stack) unwind.Stack { return s[findLogger(s)+1:] }

// attachPanicStacks gives each panic the stack that the runtime printed after it, and keeps those lines from counting as errors.
func attachPanicStacks(log []entry) {
	for i := range log {
		first := &log[i]
		if first.Kind != runlog.Output || first.Level != logline.Fatal && !strings.Contains(first.Text, "panic serving ") {
			continue
		}
		lines := listFollowingLines(first, log[i+1:])
		if stack := ParseTraceback(collect.Map(lines, func(e *entry) string { return e.Text })); len(stack) > 0 {
			first.stack = stack
			for _, e := range lines {
				e.template, e.Level = "", logline.None
			}
		}
	}
}

// listFollowingLines returns the output that may belong to a line. A native Go program takes several steps to print its panic.
func listFollowingLines(first *entry, rest []entry) (lines []*entry) {
	const maxPrintingTime = time.Second
	spansSteps := logline.BeginsGoCrash(first.Text)
	for i := range rest {
		switch e := &rest[i]; {
		case e.Step != first.Step && (!spansSteps || e.At.Sub(first.At) > maxPrintingTime):
			return lines
		case e.Node == first.Node && e.Kind == runlog.Output:
			lines = append(lines, e)
		case !spansSteps, e.Node == first.Node && e.Kind != runlog.Disk:
			return lines
		}
	}
	return lines
}

var tracebackPosition = regexp.MustCompile(`^\t(.+\.(?:go|s)):(\d+)(?: .*)?$`)

// ParseTraceback returns the first stack that Go's runtime has printed in some lines, from the call that panicked.
func ParseTraceback(lines []string) (s unwind.Stack) {
	for i := 1; i < len(lines) && (len(s) == 0 || lines[i] != ""); i++ {
		m := tracebackPosition.FindStringSubmatch(lines[i])
		function := lines[i-1]
		if m == nil || strings.HasPrefix(function, "created by ") {
			continue
		}
		if arguments := strings.LastIndexByte(function, '('); arguments > 0 && strings.HasSuffix(function, ")") {
			function = function[:arguments]
		}
		line, _ := strconv.Atoi(m[2])
		if s = append(s, unwind.Frame{Function: function, File: m[1], Line: line}); path.Base(function) == "panic" {
			s = s[:0] // the frames so far are deferred calls
		}
	}
	return s
}
