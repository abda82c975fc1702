package guest

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/tetratelabs/wazero/sys"

	"github.com/seedbed-sim/seedbed/guest/files"
	"github.com/seedbed-sim/seedbed/guest/tcp"
	"github.com/seedbed-sim/seedbed/guest/wasi"
)

// process is one life of a program, from its start to its end.
type process struct {
	*machine
	options  *Options
	program  *Program
	context  context.Context // of its calls
	instance *instance
	memory   view

	descriptors []descriptor // by number; nil is free
	maps        []*mapping
	wroteBack   time.Duration     // when all of them were last written to their files
	handled     map[uint32]uint32 // what the program does with signals: byDefault, byItself or ignored

	clock    time.Duration // the latest reading of the monotonic clock
	readings int           // of it, without a pause
	calls    int           // without a pause
	breaths  int           // without a pause
	printed  int           // bytes, without a pause

	line    []byte // that is not finished
	spoken  []byte // likewise, for the console
	last    string // that was
	why     string // the program said that it dies: of a panic, or a fatal error
	starved bool   // more memory was asked for than there is
	looked  bool   // at the disk, the network or signals, which no snapshot keeps
}

func newProcess(m *machine, o *Options, p *Program) *process {
	root, err := m.tree.Open("", files.Directory)
	if err != nil {
		panic("guest: a tree has no root: " + err.Error())
	}
	g := &process{machine: m, options: o, program: p, handled: map[uint32]uint32{}}
	g.descriptors = []descriptor{input{}, output{process: g}, output{process: g}, &opened{file: root}}
	if o.Console != nil {
		g.descriptors[0], g.descriptors[1] = &typed{process: g}, output{process: g, spoken: true}
	}
	m.tree.Written, m.tree.Settle = g.updateMappings, g.flushMappings
	m.signals = nil // they were for the program before, which may have ended of them
	return g
}

// runProgram runs the program from its start, of which this is the number, to its end.
func (g *process) runProgram(start int) Ended {
	defer g.close()
	if s := g.program.snapshot(g.options, g.name, start); s == nil {
		if err := g.runUpToMain(); err != nil {
			return g.describeExit(err)
		}
	} else if err := g.restoreSnapshot(s); err != nil {
		return g.describeExit(err)
	}
	if t, ok := g.descriptors[0].(*typed); ok {
		g.console.Start(g.Env, t)
	}
	_, err := g.instance.module.ExportedFunction(entryPoint).Call(g.context)
	g.maybeEnd()
	if len(g.line) > 0 {
		g.writeOutput([]byte{'\n'})
	}
	return g.describeExit(err)
}

// close frees what the program has, as a kernel does.
func (g *process) close() {
	if !g.Over() {
		g.flushMappings(nil)
	}
	for _, d := range g.descriptors {
		if d != nil {
			d.close()
		}
	}
	g.tree.Written, g.tree.Settle = nil, nil
	if g.instance != nil {
		g.program.pool.put(g.instance)
	}
}

// describeExit says what the end of a program was.
func (g *process) describeExit(err error) Ended {
	var exit *sys.ExitError
	var used *exhausted
	var by *killed
	switch {
	case err == nil:
		return Ended{}
	case errors.As(err, &used):
		why := used.Error()
		if callers, computes := strings.CutPrefix(why, endless); computes {
			why = endless + findFailingCaller(err) + callers
		}
		return Ended{Code: 137, Why: why, Exhausted: used.what}
	case errors.As(err, &by):
		return Ended{Code: 128 + by.signal, Why: by.Error()}
	case g.starved:
		return Ended{Code: 2, Why: fmt.Sprintf("it asked for more than %d MiB of memory", g.memoryLimit()>>20), Exhausted: "memory"}
	case errors.As(err, &exit):
		return Ended{Code: int(exit.ExitCode()), Why: g.why}
	}
	return Ended{Code: 2, Why: cmp.Or(g.why, firstLine(err.Error()))} // Go aborts after it has printed why
}

func firstLine(text string) string {
	line, _, _ := strings.Cut(text, "\n")
	return line
}

func (g *process) memoryLimit() int64 { return min(cmp.Or(g.options.Memory, MostMemory), MostMemory) }

// exhausted ends a program that uses something up.
type exhausted struct{ what, text string }

func (e *exhausted) Error() string { return e.text }

// What a program may do without a pause. A real one comes to a hundredth of it.
const (
	mostCalls   = 10_000_000
	mostPrinted = 64 << 20
)

// maybeEnd ends a program whose node has crashed while it ran: nothing that it does counts any more.
func (g *process) maybeEnd() {
	if g.Over() {
		g.Sleep(0)
	}
}

// now reads the monotonic clock. A program computes in no time, so one that waits for time to pass in a loop would wait for
// ever: each reading takes a nanosecond, many in a row a microsecond each, and that time really passes.
func (g *process) now() time.Duration {
	tick := time.Nanosecond
	if g.readings++; g.readings > 1000 {
		tick = time.Microsecond
	}
	elapsed := g.Elapsed()
	g.clock = max(g.clock+tick, elapsed+1)
	if ahead := g.clock - elapsed; ahead > time.Millisecond {
		g.Sleep(ahead)
	}
	return g.clock
}

// writeOutput takes what the program writes to its output, and tells of it line by line.
func (g *process) writeOutput(text []byte) { g.splitLines(&g.line, text, g.emitLine) }

// writeConsole does the same for the console.
func (g *process) writeConsole(text []byte) {
	if g.console == nil { // it is before main
		g.looked = true
		return
	}
	g.splitLines(&g.spoken, text, func(line string) { g.console.Print(g.Env, line) })
}

// splitLines adds text to a line, and tells of each that is finished.
func (g *process) splitLines(begun *[]byte, text []byte, tell func(line string)) {
	if g.printed += len(text); g.printed > mostPrinted {
		panic(&exhausted{"output", fmt.Sprintf("it printed more than %d MiB without a pause", mostPrinted>>20)})
	}
	for {
		line, rest, whole := bytes.Cut(text, []byte{'\n'})
		*begun = append(*begun, line...)
		if !whole {
			return
		}
		said := string(*begun)
		*begun, text = (*begun)[:0], rest
		tell(said)
	}
}

func (g *process) emitLine(line string) {
	if g.why == "" && (strings.HasPrefix(line, "panic: ") || strings.HasPrefix(line, "fatal error: ")) {
		g.why = line
	}
	g.last = line
	g.Logf("%s", line)
	if g.options.Line != nil {
		g.options.Line(g.Env, line)
	}
}

// addDescriptor gives a descriptor the lowest free number.
func (g *process) addDescriptor(d descriptor) uint32 {
	g.looked = true
	for i, o := range g.descriptors {
		if o == nil {
			g.descriptors[i] = d
			return uint32(i)
		}
	}
	g.descriptors = append(g.descriptors, d)
	return uint32(len(g.descriptors) - 1)
}

func (g *process) descriptor(number uint32) (descriptor, error) {
	if int64(number) >= int64(len(g.descriptors)) || g.descriptors[number] == nil {
		return nil, wasi.EBADF
	}
	return g.descriptors[number], nil
}

// listeningPorts are those at which the program listens.
func (g *process) listeningPorts() (list []uint16) {
	for _, d := range g.descriptors {
		if l, listens := d.(listener); listens && l.Families()[0] != tcp.Unix {
			list = append(list, l.Port())
		}
	}
	return list
}
