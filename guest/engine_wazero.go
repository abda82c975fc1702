package guest

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/experimental"

	"github.com/seedbed-sim/seedbed/guest/internal/jit"
	"github.com/seedbed-sim/seedbed/guest/internal/wasm"
)

// wazeroEngine runs on every platform, and is the reference for the JIT. It compiles the whole program first.
type wazeroEngine struct {
	image   *image
	runtime wazero.Runtime
	module  wazero.CompiledModule
}

// compileImage compiles code from rewriteForWazero, or loads the result from compiled, which may be nil.
func compileImage(i *image, code []byte, compiled wazero.CompilationCache) (_ engine, err error) {
	config := wazero.NewRuntimeConfig().WithDebugInfoEnabled(false) // without a memory limit: each process has its own
	if compiled != nil {
		config = config.WithCompilationCache(compiled)
	}
	ctx := context.Background()
	e := &wazeroEngine{image: i, runtime: wazero.NewRuntimeWithConfig(ctx, config)}
	if err = errors.Join(e.registerHostModule(ctx, wasiModule), e.registerHostModule(ctx, hostModule)); err == nil {
		e.module, err = e.runtime.CompileModule(experimental.WithCompilationWorkers(ctx, runtime.GOMAXPROCS(0)), code)
	}
	if err != nil {
		return nil, errors.Join(err, e.close())
	}
	return e, nil
}

func (e *wazeroEngine) close() error { return e.runtime.Close(context.Background()) }

// calling is the context of a process's calls, which is faster than a value in a context.
type calling struct {
	context.Context
	process *process
}

func (e *wazeroEngine) registerHostModule(ctx context.Context, module string) error {
	b := e.runtime.NewHostModuleBuilder(module)
	for _, d := range hostModules[module] {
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
		b.NewFunctionBuilder().WithGoFunction(api.GoFunc(func(ctx context.Context, stack []uint64) {
			d.invoke(ctx.(*calling).process, stack)
		}), types, results).Export(d.name)
	}
	_, err := b.Instantiate(ctx)
	return err
}

type wazeroExecutor struct {
	image  *image
	module api.Module
}

func (e *wazeroEngine) newExecutor(m *memory) (executor, error) {
	ctx := experimental.WithMemoryAllocator(context.Background(),
		experimental.MemoryAllocatorFunc(func(_, _ uint64) experimental.LinearMemory { return m }))
	module, err := e.runtime.InstantiateModule(ctx, e.module, wazero.NewModuleConfig().WithName("").WithStartFunctions())
	return wazeroExecutor{e.image, module}, err
}

func (x wazeroExecutor) global(index int) global {
	return x.module.ExportedGlobal(globalName(index)).(api.MutableGlobal)
}

func (wazeroExecutor) pointCounter() *uint64 { return new(uint64) }

func (x wazeroExecutor) run(g *process, function string) error {
	_, err := x.module.ExportedFunction(function).Call(&calling{context.Background(), g})
	return err
}

func (x wazeroExecutor) Grow(pages uint32) (uint32, bool) { return x.module.Memory().Grow(pages) }

func (x wazeroExecutor) findInterrupted(err error) int {
	return x.findFrame(err, 1) // the innermost frame is the host's function
}

// findTrap compares messages, because wazero does not export its errors.
func (x wazeroExecutor) findTrap(err error) (jit.Trap, int, bool) {
	for trap := range jit.Traps {
		if err != nil && firstLine(err.Error()) == trap.Error() {
			return trap, x.findFrame(err, 0), true
		}
	}
	return 0, 0, false
}

// findFrame returns the function at a depth of the error's stack trace, or -1.
func (x wazeroExecutor) findFrame(err error, depth int) int {
	_, trace, _ := strings.Cut(err.Error(), "wasm stack trace:")
	lines := strings.Split(trace, "\n")[1:]
	if len(lines) <= depth {
		return -1
	}
	name, _, _ := strings.Cut(strings.TrimSpace(lines[depth]), "(")
	return slices.Index(x.image.functionNames(), strings.TrimPrefix(name, "."))
}

func (x wazeroExecutor) close() { _ = x.module.Close(context.Background()) }

// rewriteForWazero returns the program without its data, with code that counts its work and has hooks, and with all
// globals exported.
func (i *image) rewriteForWazero(level optimization) []byte {
	code, m := []byte(wasmHeader), &i.module
	for _, s := range i.sections {
		switch s.id {
		case wasm.GlobalSection:
			s.body = withGateAndCounter(wasm.Read(s.body))
		case wasm.ExportSection:
			s.body = i.extendExports(wasm.Read(s.body))
		case wasm.CodeSection:
			if level == optimizeOff {
				s.body = wasm.CountWork(s.body, m.Breathe, m.Counter)
			} else {
				s.body = wasm.Improve(s.body, m.Memory, m.Breathe, m.Counter)
			}
			s.body = m.AddHooks(s.body)
		}
		code = append(binary.AppendUvarint(append(code, s.id), uint64(len(s.body))), s.body...)
	}
	return code
}

// withGateAndCounter adds the global that enables hooks, and the one that loops count down.
func withGateAndCounter(r *wasm.Reader) []byte {
	const integer32, mutable, constant32, end = 0x7f, 1, 0x41, 0x0b
	section := append(binary.AppendUvarint(nil, uint64(r.Number()+2)), r.Rest()...)
	return append(section, slices.Repeat([]byte{integer32, mutable, constant32, 0, end}, 2)...)
}

func globalName(i int) string { return fmt.Sprintf("global%d", i) }

// extendExports adds all globals, and the functions that start and resume the program.
func (i *image) extendExports(r *wasm.Reader) []byte {
	const function, global = 0, 3
	section := append(binary.AppendUvarint(nil, uint64(r.Number()+i.countGlobals()+len(entryPoints))), r.Rest()...)
	export := func(name string, kind byte, index int) {
		section = append(binary.AppendUvarint(section, uint64(len(name))), name...)
		section = binary.AppendUvarint(append(section, kind), uint64(index))
	}
	for index := range i.countGlobals() {
		export(globalName(index), global, index)
	}
	for _, name := range entryPoints {
		export(name, function, len(i.module.Imports)+i.entries[name])
	}
	return section
}
