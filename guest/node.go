package guest

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/sim"
)

// Nodes returns a factory of nodes that run the program, for sim.World.Add. Each is a machine that starts the program when it boots, and
// again after its end, as a supervisor does.
func (p *Program) Nodes(o Options) func(id sim.NodeID) sim.Node {
	starts := map[sim.NodeID]int{}
	return func(sim.NodeID) sim.Node {
		n := &node{program: p, options: &o, starts: starts}
		n.Node = sim.Spawn(n.runNode)
		return n
	}
}

// node is a machine with one program, from its boot to its crash.
type node struct {
	sim.Node
	program *Program
	options *Options
	starts  map[sim.NodeID]int // of the program, over all incarnations
	machine *machine
	process *process // the latest
	end     Ended    // of the one before
}

func (n *node) runNode(p *sim.Proc) {
	name := n.options.Name
	if name == "" {
		name = p.ID().String()
	}
	m := newMachine(p, n.options, name)
	n.machine = m
	if n.options.Console != nil {
		m.console = n.options.Console()
	}
	if n.starts[p.ID()] == 0 {
		m.idleFor(n.options.Delay)
	}
	again := n.options.Again
	if again == 0 {
		again = time.Second
	}
	for {
		clear(m.heard)
		p.Emit(Started{n.options.Args[0]})
		n.process = newProcess(m, n.options, n.program)
		start := n.starts[p.ID()]
		n.starts[p.ID()]++
		n.end = n.process.runProgram(start)
		n.process = nil
		p.Emit(n.end)
		if again < 0 && !m.stopping || n.end.Exhausted != "" {
			m.idleFor(sim.Forever)
		}
		m.idleFor(max(again, 0)) // a program that was stopped waits for Start, not for a boot
		for m.stopping {
			m.waitForEvent(never)
		}
	}
}

// defaultFiles are the files that each machine has.
func defaultFiles(o *Options, name string, id sim.NodeID) map[string]string {
	var hosts strings.Builder
	fmt.Fprintf(&hosts, "127.0.0.1 localhost\n%s %s\n", Address(id), name)
	for _, other := range slices.Sorted(maps.Keys(o.Hosts)) {
		if other != name {
			fmt.Fprintf(&hosts, "%s %s\n", Address(o.Hosts[other]), other)
		}
	}
	files := map[string]string{"etc/hosts": hosts.String(), "etc/nsswitch.conf": "hosts: files\n", "etc/hostname": name + "\n"}
	maps.Copy(files, o.Files)
	return files
}

// HasHeard reports whether a node that Nodes has made has got anything from another one since its program started.
func HasHeard(n sim.Node, from sim.NodeID) bool {
	m := n.(*node).machine
	return m != nil && m.heard[from]
}

// State is what readers see of a node.
type State struct {
	Runs    bool
	Said    string   // the latest line that the program printed
	Listens []uint16 // at these ports
	Ended
}

// Inspect implements sim.Inspector.
func (n *node) Inspect() any {
	if n.process == nil {
		return State{Ended: n.end}
	}
	return State{Runs: true, Said: n.process.last, Listens: n.process.listeningPorts()}
}
