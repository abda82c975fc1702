package guest

import (
	"context"
	"errors"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/experimental"
)

// instance is the program as WebAssembly's runtime has it, for one process after the other. To make one takes longer than all the rest of a
// start: its table gets an entry for each function. A Go program never changes that table, so memory and globals are all that must begin anew.
type instance struct {
	memory
	module  api.Module
	globals []api.MutableGlobal
	counter api.MutableGlobal // the last of them, which loops count down
	blank   snapshot          // the size and the globals that it was made with
	sites   *siteCache        // nil until a process is preempted
}

// loadInstance gives a process an instance that is as a snapshot has it. With nil it is as new, and its memory is zero.
func (g *process) loadInstance(s *snapshot) (err error) {
	g.context = &calling{context.Background(), g}
	if g.instance = g.program.pool.get(); g.instance == nil {
		if g.instance, err = g.program.newInstance(); err != nil {
			return err
		}
	}
	if s == nil {
		s = &g.instance.blank
	}
	if g.starved = int64(s.size) > g.memoryLimit(); g.starved {
		return errors.New("the program does not fit into its memory")
	}
	return g.instance.resetState(g, s)
}

func (p *Program) newInstance() (*instance, error) {
	in := &instance{}
	var err error
	if in.memory, err = newMemory(); err != nil {
		return nil, err
	}
	ctx := experimental.WithMemoryAllocator(context.Background(),
		experimental.MemoryAllocatorFunc(func(_, _ uint64) experimental.LinearMemory { return &in.memory }))
	if in.module, err = p.runtime.InstantiateModule(ctx, p.module, wazero.NewModuleConfig().WithName("").WithStartFunctions()); err != nil {
		in.Free()
		return nil, err
	}
	for i := range p.image.globals {
		in.globals = append(in.globals, in.module.ExportedGlobal(globalName(i)).(api.MutableGlobal))
	}
	in.counter = in.globals[len(in.globals)-1]
	in.blank.size, in.blank.globals = int(in.module.Memory().Size()), in.readGlobals()
	return in, nil
}

// resetState leaves nothing of the process before.
func (in *instance) resetState(g *process, s *snapshot) error {
	if err := in.restore(s, g.program.pool.file()); err != nil {
		return err
	}
	// WebAssembly's memory cannot shrink. But when it grows, the runtime takes whatever size it gets.
	in.process = nil
	in.module.Memory().Grow(1)
	if in.process = g; int(in.module.Memory().Size()) != s.size {
		return errors.New("the runtime cannot reset the program's memory")
	}
	g.memory = in.all[:s.size]
	for i, value := range s.globals {
		in.globals[i].Set(value)
	}
	g.counted = uint32(in.counter.Get())
	return nil
}

// readGlobals are those of the globals.
func (in *instance) readGlobals() (list []uint64) {
	for _, global := range in.globals {
		list = append(list, global.Get())
	}
	return list
}
