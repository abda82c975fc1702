package guest

import (
	"context"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
)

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
	{breatheCall, "", breathe},
	{attachCall, "I", attachScheduler},
	{"syscall", "I", performSyscall},
	{"can_poll", "I", canPoll},
}

// calling is the context of a process's calls. That costs less than a value in a context does.
type calling struct {
	context.Context
	process *process
}

// registerHostModule makes functions known to programs, as a module of this name.
func registerHostModule(ctx context.Context, r wazero.Runtime, module string, list []definition) error {
	b := r.NewHostModuleBuilder(module)
	for _, d := range list {
		types := make([]api.ValueType, len(d.args))
		for i, a := range d.args {
			types[i] = api.ValueTypeI32
			if a == 'L' {
				types[i] = api.ValueTypeI64
			}
		}
		results := []api.ValueType{api.ValueTypeI32}
		if d.name == exitCall || d.name == breatheCall {
			results = nil
		}
		// Hooks borrow an import that only snapshots use, because a new one would renumber all functions.
		servesHooks := d.name == attachCall
		b.NewFunctionBuilder().WithGoFunction(api.GoFunc(func(ctx context.Context, stack []uint64) {
			g := ctx.(*calling).process
			if servesHooks && g.preemptor != nil {
				stack[0] = g.preemptor.handleHook(int(uint32(stack[0])))
				return
			}
			g.accountForWork()
			if result := d.do(call{g, stack}); len(stack) > 0 {
				stack[0] = uint64(result)
			}
		}), types, results).Export(d.name)
	}
	_, err := b.Instantiate(ctx)
	return err
}
