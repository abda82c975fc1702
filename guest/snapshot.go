package guest

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/sim"
)

// Package initialisation takes most of a program's start, and does the same each time. So it runs once, and each start goes on from
// what it left: memory and globals, as no function is running then.
//
// It must not be seen that it ran only once. What it could see is part of a snapshot's key: arguments, variables, the machine's name.
// What it drew at random, such as an id for this process, must differ between the starts of a node: so each has its own snapshot, up
// to mostSnapshots, and later ones have none. A program that uses the disk, the network or signals before main gets none at all.
const mostSnapshots = 4

// snapshots are those of a program.
type snapshots struct {
	mu   sync.Mutex
	made map[string]*snapshot
}

// snapshot is a program right before main.
type snapshot struct {
	once    sync.Once
	size    int       // of its memory
	shared  int       // bytes of it that all processes share, and that come first
	memory  []segment // behind them; the rest is zero
	globals []uint64
	asserts int      // how often it has AssertFile open, and nothing else
	said    []string // to that
	printed []string // lines of output
	err     error    // why there is none
}

var errLooked = errors.New("it uses the disk, the network or signals before main")

// snapshot returns that of a node's start, or nil if there is none.
func (p *Program) snapshot(o *Options, name string, start int) *snapshot {
	if start >= mostSnapshots {
		return nil
	}
	key := strings.Join(slices.Concat(o.Args, []string{"", name, fmt.Sprint(start), ""}, o.Env), "\x00")
	if o.Console != nil {
		key += "\x00console" // it is seen before main that input may have to wait
	}
	if o.Assert != nil {
		key += "\x00assert"
	}
	p.snapshots.mu.Lock()
	s := p.snapshots.made[key]
	if s == nil {
		if p.snapshots.made == nil {
			p.snapshots.made = map[string]*snapshot{}
		}
		s = &snapshot{}
		p.snapshots.made[key] = s
	}
	p.snapshots.mu.Unlock()
	s.once.Do(func() { s.err = p.takeSnapshot(s, o, name, key) })
	if s.err != nil {
		return nil
	}
	return s
}

// takeSnapshot runs the program up to main, on a machine that has nothing but what the snapshot's key tells.
func (p *Program) takeSnapshot(s *snapshot, o *Options, name, key string) (err error) {
	seed := uint64(14695981039346656037)
	for _, b := range []byte(key) {
		seed = sim.Mix(seed ^ uint64(b))
	}
	w := sim.New(sim.Config{Seed: seed, Disk: func(id sim.NodeID) sim.Storage { return disksim.New(seed, id, disksim.Config{}) }})
	defer w.Close()
	err = errLooked // if it waits for ever
	own := *o
	// The snapshot is shared, so the run that happens to make it must see no more of it than any other.
	own.Line = func(_ sim.Env, line string) { s.printed = append(s.printed, line) }
	if o.Assert != nil {
		own.Assert = func(_ sim.Env, line string) { s.said = append(s.said, line) }
	}
	w.Add(func(sim.NodeID) sim.Node {
		return sim.Spawn(func(proc *sim.Proc) {
			g := newProcess(newMachine(proc, &own, name), &own, p)
			defer g.close()
			if err = g.runUpToMain(); err != nil {
				return
			}
			if g.looked {
				err = errLooked
				return
			}
			s.asserts = len(g.descriptors) - firstFree
			content := g.memory
			s.shared = p.pool.shareSnapshot(content, p.image.unchangedBytes(content))
			s.size, s.memory, s.globals = len(content), copyNonzeroRanges(content, s.shared), g.instance.readGlobals()
		})
	})
	w.RunUntil(clock.Time(time.Second))
	if v := w.Violation(); v != nil {
		return errors.New(v.Detail)
	}
	return err
}

// runUpToMain loads the program, and runs it up to main.
func (g *process) runUpToMain() error {
	if err := g.loadInstance(nil); err != nil {
		return err
	}
	for _, part := range g.program.image.data {
		g.memory.write(part.at, part.data)
	}
	_, err := g.instance.module.ExportedFunction(initialise).Call(g.context)
	return err
}

// restoreSnapshot loads the program as a snapshot has it.
func (g *process) restoreSnapshot(s *snapshot) error {
	if err := g.loadInstance(s); err != nil {
		return err
	}
	for range s.asserts {
		g.descriptors = append(g.descriptors, newAsserting(g))
	}
	for _, line := range s.printed {
		g.emitLine(line)
	}
	for _, line := range s.said {
		g.options.Assert(g.Env, line)
	}
	return nil
}
