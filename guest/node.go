package guest

import (
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/kernel"
	"github.com/seedbed-sim/seedbed/guest/internal/native"
	"github.com/seedbed-sim/seedbed/guest/internal/testwatch"
	"github.com/seedbed-sim/seedbed/internal/contract/volume"
	"github.com/seedbed-sim/seedbed/internal/inspect/unwind"
	"github.com/seedbed-sim/seedbed/sim"
)

// Nodes returns a factory of nodes that run the program, for sim.World.Add. Each is a machine that starts the program when it boots, and
// again after its end, as a supervisor does.
func (p *Program) Nodes(o Options) func(id sim.NodeID) sim.Node {
	starts := map[sim.NodeID]int{}
	printed := map[sim.NodeID]*int64{}
	o.Limits = o.Limits.withDefaults()
	return func(id sim.NodeID) sim.Node {
		if printed[id] == nil {
			printed[id] = new(int64)
		}
		n := &node{program: p, options: &o, root: o.Root, starts: starts, printed: printed[id]}
		n.Node = sim.Spawn(n.runNode)
		return n
	}
}

// node is a machine with one program and its sidecars, from its boot to its crash.
type node struct {
	sim.Node
	program *Program
	options *Options
	starts  map[sim.NodeID]int // of the program, over all incarnations
	printed *int64             // bytes that count against Limits.Output, likewise
	machine *kernel.Machine
	running *execution     // nil between two
	process *process       // nil unless a WebAssembly program runs
	system  *native.System // nil until a native program starts
	end     ending         // of the one before
	hooks   *unwind.Hooks
	tests   *testwatch.Watcher

	root     *Root // that is mounted; may be nil
	sidecars []*sidecarState
}

func (n *node) runNode(p *sim.Proc) {
	name := n.options.Name
	if name == "" {
		name = p.ID().String()
	}
	config := n.configureMachine(p.Env, name)
	var console Console
	if n.options.Console != nil {
		console = n.options.Console()
		config.Receive = func(msg sim.Message) { console.Receive(p.Env, msg) }
	}
	m := kernel.Boot(p, config)
	n.machine = m
	defer n.closeSystem()
	if n.starts[p.ID()] == 0 {
		m.IdleFor(n.options.Delay)
	}
	again := n.options.Again
	if again == 0 {
		again = time.Second
	}
	for {
		next := n.awaitLaunch()
		next.printedInRun = n.printed
		p.Emit(Started{next.options.Args[0]})
		n.running = next
		start := n.starts[p.ID()]
		n.starts[p.ID()]++
		if next.program.command != "" {
			n.end = n.runCommand(next, console)
		} else {
			n.process = &process{execution: next, hooks: n.hooks, tests: n.tests}
			n.end = n.process.runProgram(m, name, start, console)
		}
		n.running = nil
		n.process = nil
		p.Emit(n.end.Ended)
		m.FinishSyncs()
		// A signal may keep a program from learning of the failed sync for which it would have exited.
		if again < 0 && (!m.WasSignalled() || m.HasFailedSync()) || n.end.Exhausted != "" {
			m.IdleFor(sim.Forever)
		}
		m.IdleFor(max(again, 0)) // a program that was stopped waits for Start, not for a boot
		m.IdleWhileStopping()
	}
}

func (n *node) configureMachine(env sim.Env, name string) kernel.Config {
	o := n.options
	config := o.describeMachine()
	config.Name = name
	config.POSIX = o.POSIX
	config.LyingSync = o.LyingSync
	config.TimeZones = n.program.image.timeZones
	config.Forward = o.Forward
	config.Contact = o.Contact
	config.LoopbackOnly = o.LoopbackOnly
	config.Unsupported = o.Unsupported
	config.Event = o.Event
	config.ReadRootFile = watchRoot(env, o.Root)
	o.Image.reportReadFiles(config.ReadRootFile)
	return config
}

// awaitLaunch returns the next process, once there is one to start.
func (n *node) awaitLaunch() *execution {
	if n.options.Launch == nil {
		n.prepareMachine(n.options)
		return &execution{options: n.options, program: n.program}
	}
	for {
		o := *n.options
		if program := o.Launch(&o); program != nil {
			n.prepareMachine(&o)
			return &execution{options: &o, program: program}
		}
		if len(n.sidecars) > 0 {
			n.stopSidecars()
			continue // time may have passed, and with it a Notify
		}
		n.machine.IdleUntilNotified()
		n.machine.IdleWhileStopping()
	}
}

// Notify sends a signal to the program of a node. Unlike after Signal, a program that ends starts again by itself. The number 0 sends
// none, and only has an idle machine call Options.Launch. It is for World.Do.
func Notify(env sim.Env, number int) { kernel.Notify(env, number) }

// Address is the address of a node, as its programs see it until the fault new_address moves it.
func Address(id sim.NodeID) string { return kernel.Address(id) }

// Signal sends a signal to the program of a node, such as 15 for SIGTERM: what a service manager does to stop it. Once it has
// ended, only Start starts it again. It is for World.Do.
func Signal(env sim.Env, number int) { kernel.Signal(env, number) }

// Start has a program that was stopped by a signal start again. It is for World.Do.
func Start(env sim.Env) { kernel.Start(env) }

// HasHeard reports whether a node that Nodes has made has got anything from another one since its program started.
func HasHeard(n sim.Node, from sim.NodeID) bool {
	m := n.(*node).machine
	return m != nil && m.HasHeard(from)
}

// ExitSymptom returns the string that replaces the latest Ended.Why in signatures, or "" if that is not seedbed's wording.
func (n *node) ExitSymptom() string { return n.end.symptom }

// DirtyPages implements volume.Mapper.
func (n *node) DirtyPages() []volume.Page {
	if n.machine == nil {
		return nil
	}
	return n.machine.DirtyPages()
}

// State is what readers see of a node.
type State struct {
	Runs    bool
	Said    string   // the latest line that the program printed
	Listens []uint16 // at these ports
	// Loopback are those of these ports that other nodes cannot reach, because they are bound to loopback addresses only.
	Loopback []uint16
	Ended
}

// Inspect implements sim.Inspector.
func (n *node) Inspect() any {
	if n.running == nil {
		return State{Ended: n.end.Ended}
	}
	k := n.machine
	return State{Runs: true, Said: n.running.last, Listens: k.ListeningPorts(), Loopback: k.LoopbackPorts()}
}
