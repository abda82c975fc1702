package guest

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/seedbed-sim/seedbed/sim"
)

// Package initialization takes most of a program's start, and does the same each time. So it runs once, up to the first thing that
// depends on the run: the wall clock, a system call, waiting, or main. There the runtime returns to the host, and is nothing but memory
// and globals. Each start resumes from a copy.
//
// The program must not notice. Whatever it can see before is part of the snapshot's key: arguments, variables, the memory limit. Numbers
// that it draws from the runtime, such as an ID for this process, must differ between nodes and between starts, so the key has those too.
// The snapshots of a node's first starts are always kept, and later ones while their pages fit into a budget.
const (
	alwaysKeptStarts = 4
	mostKeptStarts   = 64
	snapshotBudget   = 64 << 20 // bytes per program
)

// mostVariants bounds the snapshots that are kept for one start of a node: arguments that are drawn per seed may never recur.
const mostVariants = 4

type nodeStart struct {
	name  string
	start int
}

// snapshots are those of a program.
type snapshots struct {
	mu   sync.Mutex
	made map[string]*snapshot
	kept map[nodeStart]int // how many of them each start has
}

// snapshot is a program right before it joins a run.
type snapshot struct {
	once     sync.Once
	size     int    // of its memory
	pages    []page // that differ from the program's data, by address
	isKept   bool   // for later runs
	globals  []uint64
	attached uint32        // see scheduler.shared
	clock    time.Duration // the runtime's latest reading
	end      *ending       // if the program ends before
}

// snapshot returns that of a node's start. env is o.Env followed by the defaults, which are the same at each start of a node.
func (p *Program) snapshot(o *Options, env []string, name string, start int) *snapshot {
	seed := strings.Join(slices.Concat(o.Args, []string{"", name, fmt.Sprint(start, o.Memory, o.Busy), ""}, o.Env), "\x00")
	key := seed + "\x00\x00" + strings.Join(env[len(o.Env):], "\x00") // they may differ between versions
	p.snapshots.mu.Lock()
	s := p.snapshots.made[key]
	if s == nil {
		if p.snapshots.made == nil {
			p.snapshots.made, p.snapshots.kept = map[string]*snapshot{}, map[nodeStart]int{}
		}
		s = new(snapshot)
		if of := (nodeStart{name, start}); p.canKeepSnapshot(start) && p.snapshots.kept[of] < mostVariants {
			p.snapshots.made[key], s.isKept = s, true
			p.snapshots.kept[of]++
		}
	}
	p.snapshots.mu.Unlock()
	s.once.Do(func() { p.takeSnapshot(s, o, env, seed) })
	return s
}

func (p *Program) canKeepSnapshot(start int) bool {
	return start < alwaysKeptStarts || start < mostKeptStarts && p.pool.pages.countBytes() < snapshotBudget
}

func (p *Program) takeSnapshot(s *snapshot, o *Options, env []string, seed string) {
	g := &process{execution: &execution{options: o, program: p, env: env}, earlySeed: sim.DeepHash(seed)}
	defer g.releaseInstance()
	if err := g.runUpToJoin(); err != nil {
		end := g.describeExit(err)
		if g.locateTrap(err) { // there is no output yet, to which a traceback could go
			end.Why += ", in " + g.suspend().TrapStack().String()
		}
		s.end = &end
		return
	}
	keep := slices.Clone[[]byte]
	if s.isKept {
		keep = p.pool.pages.internPage
	}
	s.size, s.pages, s.globals = len(g.memory), p.pool.data.findChangedPages(g.memory, keep), g.instance.readGlobals()
	s.attached, s.clock = g.shared, g.clockOffset
}

func (g *process) runUpToJoin() error {
	if err := g.loadInstance(nil); err != nil {
		return err
	}
	return g.instance.executor.run(g, entryPoint)
}
