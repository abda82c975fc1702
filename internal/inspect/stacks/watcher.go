// Package stacks shows what the goroutines of real programs do at any step of a run, and which of them matter for a failure. It
// replays the run and reads the programs' memory from outside, so looking changes nothing, and other runs pay nothing.
//
// [Capture] returns the goroutines at a step, [TraceCalls] the stacks behind writes, syncs and sends, and [FindSuspects] the
// goroutines that explain a hang. [CallStack] is for observers of other replays.
package stacks

import (
	"cmp"
	"slices"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/inspect/unwind"
	"github.com/seedbed-sim/seedbed/sim"
)

// Moment is a point of a run.
type Moment struct {
	Step uint64     `json:"step"`
	At   clock.Time `json:"at_ns"`
}

// Goroutine is a goroutine with its history.
type Goroutine struct {
	unwind.Goroutine
	Since Moment // when it last ran
}

// Program has the goroutines of a node's program.
type Program struct {
	Node    sim.NodeID
	Name    string // of the node
	Started Moment
	Seen    Moment // when the goroutines were read
	// Ended means that the node runs no program any more, because of an exit or a crash. The goroutines are the last that it had.
	Ended      bool
	Exit       unwind.Exit
	Goroutines []Goroutine // by ID
}

// Watcher is an observer that follows the goroutines of all programs in a world.
type Watcher struct {
	// OnCall, if set, is told of each write, sync and send. Its stack can be had from CallStack.
	OnCall func(c Call)
	// OnStep, if set, is called before each step's handler.
	OnStep func(s *sim.Step)

	world   *sim.World
	nodes   []*watchedNode // by NodeID; nil for nodes that run no program
	handler uint64         // the step whose handler runs; 0 between handlers
	err     error
	dump    *coreDump // nil unless a core file is wanted
}

type watchedNode struct {
	target   unwind.Target
	runs     bool // a process has been seen, and has not exited
	list     unwind.List
	activity []unwind.Activity // by slot of the list
	since    []Moment          // likewise
	program  Program           // has goroutines only after an exit
	threads  *watchedThreads
}

// Attach gives the watcher its world, before the first step.
func (w *Watcher) Attach(world *sim.World) { w.world = world }

// Step implements sim.Observer.
func (w *Watcher) Step(s *sim.Step) {
	if w.OnStep != nil {
		w.OnStep(s)
	}
	switch s.Kind {
	case sim.KindBoot:
		w.handler = s.N
		w.watchNode(s.Node)
	case sim.KindDeliver, sim.KindTimer:
		w.handler = s.N
	}
	// An exit is followed by a step of its node, except if the world is closed: then the program ran until the end.
	if int(s.Node) < len(w.nodes) && w.nodes[s.Node] != nil {
		if n := w.nodes[s.Node]; !n.runs || s.Kind == sim.KindCrash {
			n.program.Ended = true
		}
		if s.Kind == sim.KindCrash {
			w.keepFinalThreads(w.nodes[s.Node].threads, true)
		}
	}
}

// Log implements sim.Observer.
func (*Watcher) Log(sim.NodeID, string) {}

// Settled implements sim.Observer. Goroutines run only in handlers, so this finds out exactly when each last ran.
func (w *Watcher) Settled(_ uint64, id sim.NodeID, _ any) {
	if int(id) < len(w.nodes) && w.nodes[id] != nil {
		w.noteActivity(w.nodes[id])
	}
	w.handler = 0
}

func (w *Watcher) now() Moment { return Moment{cmp.Or(w.handler, w.world.Steps()), w.world.Now()} }

func (w *Watcher) watchNode(id sim.NodeID) {
	target, ok := w.world.Node(id).(unwind.Target)
	if !ok {
		return
	}
	n := &watchedNode{target: target, program: Program{Node: id, Name: id.String(), Ended: true}}
	n.threads = &watchedThreads{node: id, lastRan: map[uint64]Moment{}}
	n.threads.target, _ = target.(unwind.NativeTarget)
	*collect.Slot(&w.nodes, int(id)) = n
	target.SetHooks(&unwind.Hooks{
		Output: func(c unwind.Call) {
			if w.OnCall != nil {
				w.OnCall(Call{Call: c, Node: id, Moment: w.now()})
			}
		},
		LastThreads: func(fatalSignal bool) { w.keepFinalThreads(n.threads, fatalSignal) },
		NativeExit:  func() { w.dumpCore(n.threads) },
		Exit: func(e unwind.Exit) {
			n.program = w.readProgram(n)
			n.program.Exit, n.runs = e, false
		},
	})
}

// noteActivity records which goroutines have run since the previous call. It returns the process, or nil if there is none.
func (w *Watcher) noteActivity(n *watchedNode) *unwind.Process {
	p, err := n.target.Suspend()
	if w.err = cmp.Or(w.err, err); p == nil {
		return nil
	}
	now := w.now()
	if !n.runs {
		*n = watchedNode{target: n.target, threads: n.threads, runs: true, program: Program{Node: n.program.Node, Name: n.program.Name, Started: now}}
	}
	if n.list == 0 {
		n.list = p.FindList()
	}
	for slot, a := range p.Activities(n.list) {
		if slot == len(n.activity) {
			n.activity, n.since = append(n.activity, a), append(n.since, now)
		} else if a != n.activity[slot] || a.Running {
			n.activity[slot], n.since[slot] = a, now
		}
	}
	return p
}

func (w *Watcher) readProgram(n *watchedNode) Program {
	p := w.noteActivity(n)
	program := n.program
	if p == nil {
		return program
	}
	program.Seen = Moment{w.world.Steps(), w.world.Now()}
	for slot, g := range p.Goroutines(n.list) {
		program.Goroutines = append(program.Goroutines, Goroutine{g, n.since[slot]})
	}
	slices.SortFunc(program.Goroutines, func(a, b Goroutine) int { return cmp.Compare(a.ID, b.ID) })
	return program
}

// Programs returns the goroutines of all programs, by node. It must not be called while a handler runs.
func (w *Watcher) Programs() (list []Program) {
	for _, n := range w.nodes {
		switch {
		case n == nil:
		case n.runs:
			list = append(list, w.addThreads(w.readProgram(n), n.threads))
		default:
			list = append(list, w.addThreads(n.program, n.threads))
		}
	}
	return list
}

// CallStack returns the stack of the goroutine that runs on a node, or nil. It is for code that a system call has led to, such as
// an observer's Log, and needs no Watcher.
func CallStack(node sim.Node) unwind.Stack {
	if target, ok := node.(unwind.NativeTarget); ok {
		if stack := target.RunningThreadStack(); stack != nil {
			return stack
		}
	}
	if target, ok := node.(unwind.Target); ok {
		if p, _ := target.Suspend(); p != nil {
			return p.CallStack()
		}
	}
	return nil
}
