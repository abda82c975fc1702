package guest

import (
	"bytes"
	"strings"
)

const (
	// minLineBytes is the least that a line counts for: keeping an empty one takes memory too.
	minLineBytes = 64
	// excerptBytes is how much is kept of an unfinished line that exceeds the limit.
	excerptBytes = 1 << 10
)

// lineWriter passes on a program's output line by line.
type lineWriter struct {
	process *process
	handle  func(line string)
	isLog   bool // otherwise its lines are messages, which count against the limit of the run only until they are complete
	begun   []byte
}

func (w *lineWriter) Write(text []byte) (int, error) {
	g, limit := w.process, w.process.options.Limits.Output
	g.printed += int64(len(text))
	if g.printed > limit/2 {
		w.endProcess(&exhausted{"output", "it printed more than " + formatSize(limit/2) + " without a pause"})
	}
	for part := range bytes.Lines(text) {
		if *g.printedInRun+int64(len(w.begun)+len(part)) > limit {
			w.endProcess(describeExcess("output", "its output exceeded %s", limit))
		}
		part, complete := bytes.CutSuffix(part, []byte{'\n'})
		if w.begun = append(w.begun, part...); complete {
			w.finishLine()
		}
	}
	return len(text), nil
}

func (w *lineWriter) endProcess(reason *exhausted) {
	w.begun = w.begun[:min(len(w.begun), excerptBytes)]
	panic(reason)
}

func (w *lineWriter) finishLine() {
	line := string(w.begun)
	w.begun = w.begun[:0]
	if w.isLog {
		*w.process.printedInRun += int64(max(len(line)+1, minLineBytes))
	}
	w.handle(line)
}

func (g *process) emitLine(line string) {
	if g.why == "" && (strings.HasPrefix(line, "panic: ") || strings.HasPrefix(line, "fatal error: ")) {
		g.why = line
	}
	g.last = line
	g.kernel.Logf("%s", line)
	if g.options.Line != nil {
		g.options.Line(g.kernel.Env, line)
	}
	g.kernel.ReportEvent("log", line)
}
