package guest

import (
	"bytes"
	"fmt"
	"strings"
)

// mostPrinted is how many bytes a program may print without a pause. A real one comes to a hundredth of it.
const mostPrinted = 64 << 20

// lineWriter passes on a program's output line by line.
type lineWriter struct {
	process *process
	handle  func(line string)
	begun   []byte
}

func (w *lineWriter) Write(text []byte) (int, error) {
	if w.process.printed += len(text); w.process.printed > mostPrinted {
		panic(&exhausted{"output", fmt.Sprintf("it printed more than %d MiB without a pause", mostPrinted>>20)})
	}
	for part := range bytes.Lines(text) {
		part, complete := bytes.CutSuffix(part, []byte{'\n'})
		if w.begun = append(w.begun, part...); complete {
			w.finishLine()
		}
	}
	return len(text), nil
}

func (w *lineWriter) finishLine() {
	line := string(w.begun)
	w.begun = w.begun[:0]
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
