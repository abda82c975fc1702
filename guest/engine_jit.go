package guest

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/guest/internal/jit"
)

// jitEngine translates each function to x86-64 at its first call, so it needs no cache.
type jitEngine struct {
	image   *image
	code    *jit.Code
	imports []*definition
}

func newJITEngine(i *image) (_ *jitEngine, err error) {
	e := &jitEngine{image: i}
	for _, imported := range i.module.Imports {
		module, name, _ := strings.Cut(imported, ".")
		calls := hostModules[module]
		found := slices.IndexFunc(calls, func(d definition) bool { return d.name == name })
		if found < 0 {
			return nil, fmt.Errorf("the program imports %s, which does not exist", imported)
		}
		e.imports = append(e.imports, &calls[found])
	}
	e.code, err = jit.NewCode(&i.module, len(i.module.Bodies))
	return e, err
}

func (e *jitEngine) close() error {
	e.code.Close()
	return nil
}

type jitExecutor struct {
	engine  *jitEngine
	machine *jit.Machine
	memory  *memory
	pages   uint32
}

func (e *jitEngine) newExecutor(m *memory) (executor, error) {
	machine, err := e.code.NewMachine()
	if err != nil {
		return nil, describeFailedMapping("stack", err)
	}
	return &jitExecutor{engine: e, machine: machine, memory: m}, nil
}

func (x *jitExecutor) global(index int) global {
	return x.machine.Word(x.engine.image.module.GlobalPlace(index))
}

func (x *jitExecutor) pointCounter() *uint64 {
	return (*uint64)(x.machine.Word(x.engine.image.module.PointsLeft()))
}

func (x *jitExecutor) run(_ *process, function string) error {
	return x.machine.Run(x.engine.image.entries[function], x)
}

// CallImport implements jit.Host.
func (x *jitExecutor) CallImport(index int, arguments []uint64) {
	x.engine.imports[index].invoke(x.memory.process, arguments)
}

func (x *jitExecutor) Grow(pages uint32) (previous uint32, ok bool) {
	const mostPages = 1 << 16
	total := uint64(x.pages) + uint64(pages)
	if total > mostPages {
		return 0, false
	}
	memory := x.memory.Reallocate(total * pageSize)
	if memory == nil {
		return 0, false
	}
	x.machine.SetMemory(memory)
	previous, x.pages = x.pages, uint32(len(memory)/pageSize)
	return previous, true
}

func (x *jitExecutor) findInterrupted(error) int { return int(x.machine.Word(jit.Caller).Get()) }

func (x *jitExecutor) findTrap(err error) (jit.Trap, int, bool) {
	trap, ok := errors.AsType[jit.Trap](err)
	if !ok {
		return 0, 0, false
	}
	return trap, x.machine.FindTrapped(), true
}

func (x *jitExecutor) close() { x.machine.Close() }
