package guest

import (
	"errors"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/host/shortage"
)

// instance is an engine's state for one process after the other. It is reused because a new one costs more than the rest of a start.
// A Go program never changes its table of functions, so only memory and globals are reset.
type instance struct {
	memory
	executor executor
	globals  []global
	counter  global     // the last of them, which loops count down
	blank    snapshot   // the size and the globals that it was made with
	sites    *siteCache // nil until a process is preempted
}

// loadInstance gives a process an instance that is as a snapshot has it. With nil it is as new, and its memory has only the program's data.
func (g *process) loadInstance(s *snapshot) (err error) {
	defer func() {
		if lack := shortage.Find(err); lack != nil { // callers take any other error for the program's
			shortage.Exit(lack)
		}
	}()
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
	if in.executor, err = p.engine.newExecutor(&in.memory); err != nil {
		in.Free()
		return nil, err
	}
	shortage.WatchMemory()
	for i := range p.image.countGlobals() {
		in.globals = append(in.globals, in.executor.global(i))
	}
	in.counter = in.globals[p.image.module.Counter]
	in.counter.Set(1)
	in.blank.size, in.blank.globals = p.image.module.Memory, in.readGlobals()
	return in, nil
}

func (in *instance) close() {
	in.executor.close()
	in.Free()
}

// resetState leaves nothing of the process before.
func (in *instance) resetState(g *process, s *snapshot) error {
	if err := in.restore(s, g.program.pool.data); err != nil {
		return err
	}
	// WebAssembly's memory cannot shrink. But when it grows, the runtime takes whatever size it gets.
	in.process = nil
	in.executor.Grow(1)
	pages, _ := in.executor.Grow(0)
	if in.process = g; int(pages)*pageSize != s.size {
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
func (in *instance) readGlobals() []uint64 {
	return collect.Map(in.globals, global.Get)
}
