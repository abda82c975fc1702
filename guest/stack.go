package guest

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/guest/internal/deadlock"
	"github.com/seedbed-sim/seedbed/guest/internal/jit"
	"github.com/seedbed-sim/seedbed/guest/internal/kernel"
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/preemptexec"
	"github.com/seedbed-sim/seedbed/internal/inspect/unwind"
)

const stackGlobal = 0 // has the stack pointer

// SetHooks implements unwind.Target.
func (n *node) SetHooks(h *unwind.Hooks) { n.hooks = h }

// Suspend implements unwind.Target.
func (n *node) Suspend() (*unwind.Process, error) {
	if n.process == nil || n.process.kernel == nil || n.process.exited {
		return nil, nil
	}
	return n.process.suspend(), nil
}

// Processes returns the live processes of the machine, of both kinds.
func (n *node) Processes() []*kernel.Process {
	if n.machine == nil {
		return nil
	}
	return n.machine.Processes()
}

// FindStuckGoroutines returns the goroutines that can never wake. It finds none unless a WebAssembly program runs and is idle.
func (n *node) FindStuckGoroutines(list unwind.List) []deadlock.Goroutine {
	p, _ := n.Suspend()
	if p == nil || !n.process.isIdle || p.IsCollecting(list) {
		return nil
	}
	var locks preemptexec.Locks
	if n.process.preemptor != nil {
		locks = n.process.preemptor.locks
	}
	return deadlock.Find(p, list, locks, deadlock.Settled)
}

func (g *process) suspend() *unwind.Process {
	p := &unwind.Process{Table: g.program.image.symbols, Memory: g.memory, SP: uint64(uint32(g.instance.globals[stackGlobal].Get()))}
	p.TrapPC = g.trapPC
	if g.kernel != nil {
		p.Running, p.Describe = uint64(g.memory.read32(g.memory.read32(g.shared+runningOffset))), g.kernel.DescribeDescriptor
	}
	return p
}

// findCallSite returns the file and line of the system call in progress, outside the standard library. In a dependency that is
// mostly a thin wrapper, so the next files that led there follow it.
func (g *process) findCallSite() string { return formatCallSite(g.suspend().CallStack()) }

func formatCallSite(stack unwind.Stack) string {
	const mostFiles = 3
	var positions []string
	previous := ""
	for _, f := range stack {
		if f.IsStandard() || strings.HasPrefix(f.Function, "golang.org/x/sys/") || f.File == previous {
			continue
		}
		positions, previous = append(positions, f.Position()), f.File
		if inDependency := strings.Contains(f.File, "@"); !inDependency || len(positions) == mostFiles {
			break
		}
	}
	return strings.Join(positions, " ← ")
}

// describeEndless says where a program computes without a pause. err has ended it.
func (g *process) describeEndless(err error) string {
	const mostFrames = 12
	var stack unwind.Stack
	if p := g.suspend(); g.dumped {
		stack = p.ReadGoroutine(uint64(g.culprit)).Stack
	} else {
		stack = p.LoopStack(g.instance.executor.findInterrupted(err))
	}
	if len(stack) == 0 {
		return "an unknown function"
	}
	if caller, ok := stack.Caller(); ok { // the program's own frames matter most, so those of the library must leave room
		first := slices.Index(stack, caller)
		stack = slices.Concat(stack[max(first-1, 0):first], stack.Own())
	}
	return stack[:min(len(stack), mostFrames)].String()
}

// locateTrap sets trapPC if err is a trap of which the runtime has printed nothing. The position is only that of the function,
// since wazero knows no more, and a run must be the same on every engine.
func (g *process) locateTrap(err error) bool {
	if g.starved || g.instance == nil {
		return false
	}
	trap, function, ok := g.instance.executor.findTrap(err)
	isAbort := trap == jit.Unreachable && g.why != ""
	if !ok || isAbort || function < 0 || trap == jit.StackOverflow { // the engines' own stacks differ in size
		return false
	}
	g.trapPC = g.program.image.symbols.EnterFunction(function)
	return true
}

// printTraceback adds to the output what the runtime prints for a fault on Linux. A trap gives it no chance to do so.
func (g *process) printTraceback(message string) {
	const maxFrames = 100 // as in the runtime
	p := g.suspend()
	var running unwind.Goroutine
	if p.Running != 0 {
		running = p.ReadGoroutine(p.Running)
	}
	g.emitLine("fatal error: " + message)
	note := "the first frame's line is not exact"
	if call, ok := p.FindCallBeforeTrap(); ok {
		note += "; its function's latest call was at " + call.Position()
	}
	g.emitLine("[" + note + "]")
	g.emitLine("")
	g.emitLine(fmt.Sprintf("goroutine %d [running]:", running.ID))
	stack := p.TrapStack()
	for _, f := range stack[:min(len(stack), maxFrames)] {
		g.emitLine(f.Function + "(...)")
		g.emitLine("\t" + f.Location())
	}
	if creator := running.CreatedBy; creator.Function != "" {
		g.emitLine(fmt.Sprintf("created by %s in goroutine %d", creator.Function, running.Parent))
		g.emitLine("\t" + creator.Location())
	}
}

// describeStackOverflow returns a prefix for the reason of a program that is out of memory, or "" if no recursion is to blame.
// Memory ends before the runtime's own limit of 1 GB for a stack.
func (g *process) describeStackOverflow() string {
	// A stack doubles, and its earlier copies fragment the heap, so it reaches a quarter of the memory at best. It reaches
	// less if each call also allocates.
	const memoryPerStackByte, maxFrames = 32, 6
	if g.memory == nil {
		return ""
	}
	stack, size := g.suspend().FindLargestRecursion()
	if size < uint64(g.memoryLimit()/memoryPerStackByte) {
		return ""
	}
	if own := stack.Own(); len(own) > 0 {
		stack = own
	}
	return fmt.Sprintf("stack overflow in %s: with a stack of %s, ", stack[:min(len(stack), maxFrames)], formatSize(int64(size)))
}

// reportExit tells the hooks that the process ends.
func (g *process) reportExit() {
	defer func() { g.exited = true }()
	if g.hooks == nil {
		return
	}
	exit := unwind.Exit{Deadlocked: strings.HasSuffix(g.why, "deadlock!")}
	if g.doomed != 0 {
		exit.Endless = g.suspend().ReadGoroutine(uint64(g.culprit)).ID
	}
	g.hooks.Exit(exit)
}

// reportOutput tells the hooks of a system call that has an effect outside the program.
func (g *process) reportOutput(number uint64, args *[6]uint64) {
	reportCall(g.hooks, g.kernel, g, number, args)
}

// callerMemory reads the arguments of a system call. An invalid address gives an empty string.
type callerMemory interface {
	readText(address, length uint64) string
	readPath(address uint64) string
}

func reportCall(hooks *unwind.Hooks, caller *kernel.Process, memory callerMemory, number uint64, args *[6]uint64) {
	c := unwind.Call{Name: linux.CallName(number)}
	switch c.Name {
	case "write", "pwrite64", "sendto":
		c.Bytes = int(args[2])
		if args[0] == 1 || args[0] == 2 {
			c.Text = strings.TrimSuffix(memory.readText(args[1], args[2]), "\n")
		}
	case "writev", "pwritev", "pwritev2", "sendmsg", "sendmmsg", "sendfile", "fsync", "fdatasync", "sync_file_range", "ftruncate", "fallocate":
	case "msync":
		c.Object = "a memory map"
	case "unlink", "mkdir", "rmdir":
		c.Object = memory.readPath(args[0])
	case "rename", "link":
		c.Object = memory.readPath(args[0]) + " to " + memory.readPath(args[1])
	case "unlinkat", "mkdirat":
		c.Object = memory.readPath(args[1])
	case "renameat", "renameat2", "linkat":
		c.Object = memory.readPath(args[1]) + " to " + memory.readPath(args[3])
	default:
		return
	}
	if c.Object == "" {
		c.Object, c.Network = caller.DescribeDescriptor(int32(args[0])), caller.IsSocket(int32(args[0]))
	}
	hooks.Output(c)
}

func (g *process) readText(address, length uint64) string {
	text, _ := g.memory.read(uint32(address), uint32(length))
	return string(text)
}

func (g *process) readPath(at uint64) string {
	path, _, _ := bytes.Cut(g.memory[min(at, uint64(len(g.memory))):], []byte{0})
	return string(path)
}
