package world

import (
	"fmt"
	"hash/fnv"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/harness"
)

// panicked is a panic or fatal runtime error that ended a program, as the Go runtime has printed it.
type panicked struct {
	message string // "panic: assignment to entry in nil map"
	stack   string // the lines after it
}

var (
	// panicStart may match in the middle of a line, after output without a newline. Nested panics are indented.
	panicStart      = regexp.MustCompile(`^(?:[^\t].*?)??((?:panic|fatal error): .*)`)
	goroutineHeader = regexp.MustCompile(`^goroutine \d+ .*:$`)
	frameLocation   = regexp.MustCompile(`^\t(.+:\d+)(?: .*)?$`)
)

// mostPanicLines bounds what is kept of a panic. The runtime prints at most 100 frames, of two lines each.
const mostPanicLines = 250

// panicLog keeps the output of a program from the latest line that may begin a panic.
type panicLog struct{ lines []string }

func (l *panicLog) add(line string) {
	switch {
	case (strings.Contains(line, "panic: ") || strings.Contains(line, "fatal error: ")) && panicStart.MatchString(line):
		l.lines = []string{line}
	case l.lines != nil && len(l.lines) < mostPanicLines:
		l.lines = append(l.lines, line)
	}
}

// takePanic empties the log, and returns the panic that a program has ended with, or nil. The runtime exits with 2, but so does package
// flag, and a program may log the word: a panic is followed by a stack, or by nothing if GOTRACEBACK is none.
func (l *panicLog) takePanic(end guest.Ended) *panicked {
	lines := l.lines
	l.lines = nil
	switch {
	case end.Code != 2 || end.Exhausted != "":
	case slices.ContainsFunc(lines, goroutineHeader.MatchString), len(lines) == 1 && beginsPanic(lines[0]):
		return &panicked{panicStart.FindStringSubmatch(lines[0])[1], strings.Trim(strings.Join(lines[1:], "\n"), "\n")}
	case strings.HasPrefix(end.Why, "wasm error: "): // what would be a segmentation fault on Linux
		return &panicked{message: "fatal error: " + end.Why}
	}
	return nil
}

func beginsPanic(line string) bool {
	return strings.HasPrefix(line, "panic: ") || strings.HasPrefix(line, "fatal error: ")
}

// diagnosis has one symptom per distinct stack: the panic site, and a hash of all frames. The message is left out, since it may
// have values in it.
func (p *panicked) diagnosis() harness.Diagnosis {
	frames := p.frames()
	if len(frames) == 0 {
		return harness.Diagnosis{Symptom: symptomOf(p.message), Stack: p.stack}
	}
	h := fnv.New32a()
	h.Write([]byte(strings.Join(frames, "\n")))
	return harness.Diagnosis{Symptom: fmt.Sprintf("panic in %s, stack %08x", frames[0], h.Sum32()), Stack: p.stack}
}

// summary is the message without its values, and the panic site: unrelated nil dereferences have the same message.
func (p *panicked) summary() string {
	symptom := symptomOf(strings.TrimPrefix(p.message, "panic: "))
	if frames := p.frames(); len(frames) > 0 {
		return symptom + ", in " + frames[0]
	}
	return symptom
}

// frames lists the frames of the first goroutine outside the runtime, each once however deep a recursion is.
func (p *panicked) frames() (frames []string) {
	lines := strings.Split(p.stack, "\n")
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

// matches reports whether a rule is about this panic.
func (rule PanicRule) matches(p *panicked) bool {
	return rule.Match.Regexp == nil || rule.Match.MatchString(p.message) || rule.Match.MatchString(p.stack)
}

// recoveredPanic is how net/http logs a panic of a handler, which the program survives.
var recoveredPanic = regexp.MustCompile(`http2?: panic serving \S+ (.*)`)
