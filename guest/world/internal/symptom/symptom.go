// Package symptom reduces the output of a program to the part that identifies a failure, so that equal failures are one finding.
package symptom

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/inspect/logline"
	"github.com/seedbed-sim/seedbed/internal/inspect/unwind"
	"github.com/seedbed-sim/seedbed/sim"
)

var (
	// variableWord is a word with a digit in it (a time, an index, a node, a value), or a single letter (a key).
	variableWord = regexp.MustCompile(`[\pL_]*\pN[\pL\pN_]*|\b[a-zA-Z]\b`)
	variableRun  = regexp.MustCompile(`#(?:[^\pL#]*#)+`)
)

// Of reduces an error line to the part that is the same each time that it is printed: "2000/01/01 00:00:12 key a: lost v17"
// becomes "key #: lost #".
func Of(line string) string {
	const most = 100 // the end of a long line is mostly a dump of values
	line, _, _ = strings.Cut(logline.TrimServerPrefix(line), "\n")
	line = variableRun.ReplaceAllString(variableWord.ReplaceAllString(line, "#"), "#")
	line = strings.Join(strings.Fields(strings.TrimLeft(line, "#: \t")), " ")
	return strings.ToValidUTF8(line[:min(len(line), most)], "")
}

// Excerpt is the beginning of a body, on one line.
func Excerpt(body string) string {
	const most = 200
	if body = strings.Join(strings.Fields(body), " "); len(body) > most {
		body = strings.ToValidUTF8(body[:most], "") + "…"
	}
	return harness.Printable(body)
}

// Panic is a panic or fatal runtime error that ended a program, as the Go runtime has printed it, or a fatal signal.
type Panic struct {
	Message string // "panic: assignment to entry in nil map"
	Stack   string // the lines after it

	died *unwind.Died // nil unless it is a fatal signal
}

var (
	// panicStart may match in the middle of a line, after output without a newline. Nested panics are indented.
	panicStart      = regexp.MustCompile(`^(?:[^\t].*?)??((?:panic|fatal error|^SIG[A-Z]+): .*)`)
	goroutineHeader = regexp.MustCompile(`^goroutine \d+ .*:$`)
	frameLocation   = regexp.MustCompile(`^\t(.+:\d+)(?: .*)?$`)
)

// mostPanicLines bounds what is kept of a panic. The runtime prints at most 100 frames, of two lines each.
const mostPanicLines = 250

// PanicLog keeps the output of a program from the latest line that may begin a panic.
type PanicLog struct {
	lines  []string
	recent []string // the latest of all lines
}

func (l *PanicLog) Add(line string) {
	l.addRecent(line)
	switch {
	case BeginsPanic(line),
		(strings.Contains(line, "panic: ") || strings.Contains(line, "fatal error: ")) && panicStart.MatchString(line):
		l.lines = []string{line}
	case l.lines != nil && len(l.lines) < mostPanicLines:
		l.lines = append(l.lines, line)
	}
}

// TakePanic empties the log, and returns the panic that a program has ended with, or nil. The runtime exits with 2, but so does package
// flag, and a program may log the word: a panic is followed by a stack, or by nothing if GOTRACEBACK is none.
func (l *PanicLog) TakePanic(end guest.Ended) *Panic {
	lines := l.lines
	*l = PanicLog{}
	switch {
	case end.Code != goPanicExitCode || end.Exhausted != "":
	case slices.ContainsFunc(lines, goroutineHeader.MatchString), len(lines) == 1 && BeginsPanic(lines[0]):
		return &Panic{Message: panicStart.FindStringSubmatch(lines[0])[1], Stack: strings.Trim(strings.Join(lines[1:], "\n"), "\n")}
	case strings.HasPrefix(end.Why, "wasm error: "): // wazero's text for what would be a segmentation fault on Linux
		return &Panic{Message: "fatal error: " + end.Why}
	}
	return nil
}

func BeginsPanic(line string) bool {
	return logline.BeginsGoCrash(line)
}

// Diagnosis has one symptom per distinct stack: the panic site, and a hash of all frames. The message is left out, since it may
// have values in it.
func (p *Panic) Diagnosis() harness.Diagnosis {
	if p.died != nil {
		summary, hash := summarizeSignal(p.died)
		return harness.Diagnosis{Symptom: fmt.Sprintf("%s, stack %08x", summary, hash), Stack: p.Stack}
	}
	frames := p.frames()
	if len(frames) == 0 {
		return harness.Diagnosis{Symptom: Of(p.Message), Stack: p.Stack}
	}
	h := fnv.New32a()
	h.Write([]byte(strings.Join(frames, "\n")))
	return harness.Diagnosis{Symptom: fmt.Sprintf("panic in %s, stack %08x", frames[0], h.Sum32()), Stack: p.Stack}
}

// Summary is the message without its values, and the panic site: unrelated nil dereferences have the same message.
func (p *Panic) Summary() string {
	if p.died != nil {
		summary, _ := summarizeSignal(p.died)
		return summary
	}
	symptom := Of(strings.TrimPrefix(p.Message, "panic: "))
	if frames := p.frames(); len(frames) > 0 {
		return symptom + ", in " + frames[0]
	}
	return symptom
}

// frames lists the frames of the first goroutine outside the runtime, each once however deep a recursion is.
func (p *Panic) frames() (frames []string) {
	lines := strings.Split(p.Stack, "\n")
	start := slices.IndexFunc(lines, goroutineHeader.MatchString)
	for i := start + 1; start >= 0 && i < len(lines) && lines[i] != ""; i++ {
		location := frameLocation.FindStringSubmatch(lines[i])
		if location == nil {
			continue
		}
		function, _, _ := strings.Cut(lines[i-1], " in goroutine ")
		if arguments := strings.LastIndexByte(function, '('); arguments > 0 && strings.HasSuffix(function, ")") {
			function = function[:arguments]
		}
		frame := fmt.Sprintf("%s (%s)", path.Base(function), path.Base(location[1]))
		if !isRuntime(function) && !slices.Contains(frames, frame) {
			frames = append(frames, frame)
		}
	}
	return frames
}

// isRuntime reports whether a function only raises a panic for its caller.
func isRuntime(function string) bool {
	return function == "panic" || slices.ContainsFunc([]string{"runtime.", "internal/", "sync.", "log."}, func(prefix string) bool {
		return strings.HasPrefix(function, prefix)
	})
}

// IdentifyExit returns the line from which [Of] derives the symptom of an exit that has just occurred on a node of package guest:
// a frozen string if seedbed has ended the program, and otherwise the program's own words.
func IdentifyExit(node sim.Node, end guest.Ended, lastLine string) string {
	if n, ok := node.(interface{ ExitSymptom() string }); ok && n.ExitSymptom() != "" {
		return n.ExitSymptom()
	}
	return cmp.Or(end.Why, lastLine)
}

// DiagnoseExit diagnoses the failure of a program that is no server, and returns the line that tells why it ended.
func DiagnoseExit(r *harness.Run, id sim.NodeID, end guest.Ended, panics *PanicLog, lastLine string) string {
	if p := panics.TakePanic(end); p != nil {
		r.Diagnose(p.Diagnosis())
		return p.Message
	}
	r.Diagnose(harness.Diagnosis{Symptom: Of(IdentifyExit(r.World.Node(id), end, lastLine)), Endless: end.IsEndless()})
	return cmp.Or(end.Why, lastLine)
}
