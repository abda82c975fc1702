package guest

// call is one call that a program's runtime makes to the host: its arguments, most of which point into its memory.
type call struct {
	*process
	args []uint64
}

func (c call) uint32Arg(i int) uint32 { return uint32(c.args[i]) }

// put32 and put64 write to where argument i points.
func (c call) put32(i int, v uint32) { c.memory.write32(c.uint32Arg(i), v) }
func (c call) put64(i int, v uint64) { c.memory.write64(c.uint32Arg(i), v) }

// definition is a function that programs import: with I a 32-bit argument, and with L a 64-bit one.
type definition struct {
	name string
	args string
	do   func(c call) uint32
}

// The functions without a result.
const (
	exitCall    = "proc_exit"
	breatheCall = "breathe"
)

// hostModule has the functions that package guest/build adds to the runtime.
const hostModule = "seedbed"

var hostCalls = []definition{
	{breatheCall, "", resetLoopCounter},
	{attachCall, "I", attachScheduler},
	{"syscall", "I", performSyscall},
	{"can_poll", "I", canPoll},
}

const wasiModule = "wasi_snapshot_preview1"

var hostModules = map[string][]definition{hostModule: hostCalls, wasiModule: wasiCalls}

// invoke performs a call, and leaves its result in stack[0].
func (d *definition) invoke(g *process, stack []uint64) {
	// Hooks borrow an import that only snapshots use, because a new one would renumber all functions.
	if d.name == attachCall && g.kernel != nil {
		stack[0] = g.dispatchHook(int(uint32(stack[0])))
		return
	}
	g.accountForWork()
	if result := d.do(call{g, stack}); len(stack) > 0 {
		stack[0] = uint64(result)
	}
}
