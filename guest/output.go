package guest

import (
	"bytes"
	"fmt"
	"io"

	"github.com/seedbed-sim/seedbed/guest/internal/kernel"
	"github.com/seedbed-sim/seedbed/guest/internal/racelog"
	"github.com/seedbed-sim/seedbed/internal/inspect/logline"
)

const (
	// minLineBytes is the least that a line counts for: keeping an empty one takes memory too.
	minLineBytes = 64
	// excerptBytes is how much is kept of an unfinished line that exceeds the limit.
	excerptBytes = 1 << 10
)

// execution is one start of a program of either kind, with its output.
type execution struct {
	options *Options
	program *Program
	env     []string        // Options.Env with the defaults
	kernel  *kernel.Process // nil while a snapshot is made
	output  *lineWriter
	sidecar string // its name; empty for the node's program

	printedInRun *int64 // bytes, by all processes of the node
	assertOpens  int    // the latest number that Options.AssertOpened was told

	printed int64  // bytes, without a pause
	last    string // the latest line
	why     string // the program said that it dies: of a panic, or a fatal error
	races   racelog.Scanner
}

// connectStreams describes the process to start, apart from its memory. console may be nil.
func (e *execution) connectStreams(m *kernel.Machine, console Console) kernel.Exec {
	e.output = &lineWriter{process: e, handle: e.emitLine, isLog: true}
	exec := kernel.Exec{Args: e.options.Args, Env: e.env, User: e.options.User, Stdout: e.output, Stderr: e.output}
	if assert := e.options.Assert; assert != nil {
		exec.Devices = map[string]func() io.Writer{AssertFile: func() io.Writer {
			return &lineWriter{process: e, handle: func(line string) { assert(m.Env, line) }}
		}}
	}
	if console != nil {
		exec.Stdin = &kernel.Input{}
		if !e.options.PrintStdout {
			exec.Stdout = &lineWriter{process: e, handle: func(line string) { console.Print(m.Env, line) }}
		}
		console.Start(m.Env, exec.Stdin)
	}
	return exec
}

// lineWriter passes on a program's output line by line.
type lineWriter struct {
	process *execution
	handle  func(line string)
	isLog   bool // otherwise its lines are messages, which count against the limit of the run only until they are complete
	begun   []byte
}

func (w *lineWriter) Write(text []byte) (int, error) {
	g, limit := w.process, w.process.options.Limits.Output
	g.printed += int64(len(text))
	if g.printed > limit/2 {
		size := formatSize(limit / 2)
		w.endProcess(&exhausted{"output", "it printed more than " + size + " without a pause", fmt.Sprintf(burstSymptom, size)})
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

// flush passes on a last line that lacks its newline.
func (w *lineWriter) flush() {
	if len(w.begun) > 0 {
		w.finishLine()
	}
}

func (w *lineWriter) finishLine() {
	line := string(w.begun)
	w.begun = w.begun[:0]
	if w.isLog {
		*w.process.printedInRun += int64(max(len(line)+1, minLineBytes))
	}
	w.handle(line)
}

func (e *execution) emitLine(line string) {
	if e.why == "" && logline.BeginsGoCrash(line) {
		e.why = line
	}
	e.last = line
	if e.sidecar == "" {
		e.kernel.Logf("%s", line)
	} else {
		e.kernel.Logf("[%s] %s", e.sidecar, line)
	}
	if e.options.Line != nil {
		e.options.Line(e.kernel.Env, line)
	}
	if e.program.IsNative() {
		if race, found := e.races.Scan(line); found {
			e.kernel.Emit(race)
		}
	}
	e.kernel.ReportEvent("log", line)
}
