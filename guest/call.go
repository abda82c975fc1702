package guest

import (
	"context"
	"io"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"

	"github.com/seedbed-sim/seedbed/guest/wasi"
)

// call is one call that a program makes: its arguments, most of which point into its memory.
type call struct {
	*process
	args []uint64
}

func (c call) uint32Arg(i int) uint32 { return uint32(c.args[i]) }
func (c call) int64Arg(i int) int64   { return int64(c.args[i]) }

// bytes is the program's memory that argument i points to, as long as the next argument says.
func (c call) bytes(i int) []byte {
	b, ok := c.memory.read(c.uint32Arg(i), c.uint32Arg(i+1))
	if !ok {
		panic(wasi.EINVAL) // a program that Go compiled never does this
	}
	return b
}

// put32 and put64 write to where argument i points.
func (c call) put32(i int, v uint32) { c.memory.write32(c.uint32Arg(i), v) }
func (c call) put64(i int, v uint64) { c.memory.write64(c.uint32Arg(i), v) }

// forEachBuffer has do done with each part of the memory that argument i lists, whose number the next argument is, until one is not done
// whole, and returns how many bytes were.
func (c call) forEachBuffer(i int, do func(b []byte) (int, error)) (uint32, error) {
	done := uint32(0)
	for k := range c.uint32Arg(i + 1) {
		at := c.memory.read32(c.uint32Arg(i) + 8*k)
		length := c.memory.read32(c.uint32Arg(i) + 8*k + 4)
		b, ok := c.memory.read(at, length)
		if !ok {
			return done, wasi.EINVAL
		}
		n, err := do(b)
		done += uint32(n)
		if err != nil || n < len(b) {
			if done > 0 {
				err = nil // the rest is for the next call
			}
			return done, err
		}
	}
	return done, nil
}

// definition is a function that programs can call: with I a 32-bit argument, and with L a 64-bit one.
type definition struct {
	name string
	args string
	do   func(c call) error
}

// exit is the function that does not return. Neither it nor breatheCall has a result.
const exit = "proc_exit"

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
		if d.name == exit || d.name == breatheCall {
			results = nil
		}
		b.NewFunctionBuilder().WithGoFunction(api.GoFunc(func(ctx context.Context, stack []uint64) {
			if e := ctx.(*calling).process.handleCall(d.do, stack); len(stack) > 0 {
				stack[0] = uint64(e)
			}
		}), types, results).Export(d.name)
	}
	_, err := b.Instantiate(ctx)
	return err
}

// handleCall does a call, and returns its error number.
func (g *process) handleCall(do func(c call) error, args []uint64) wasi.Errno {
	g.maybeEnd()
	if g.calls++; g.calls > mostCalls {
		panic(&exhausted{"calls", endless + g.describeStack()})
	}
	switch err := do(call{g, args}); err := err.(type) {
	case nil:
		return 0
	case wasi.Errno:
		return err
	default:
		if err == io.EOF {
			return 0 // with no bytes: that is the end
		}
		return wasi.EIO
	}
}
