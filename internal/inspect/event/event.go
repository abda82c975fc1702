// Package event gives the steps of a recorded run their types back: starts and exits of programs, faults, goroutine switches,
// requests to object stores and file operations. It draws no conclusions; packages runlog, story and report do.
//
// A trace holds payloads as text for people. A [Recorder] stores their typed form beside it, and [Read] joins the two, so no
// diagnosis depends on the wording. Traces without a typed form are decoded from their text, in text.go and nowhere else.
package event

import (
	"fmt"

	"github.com/seedbed-sim/seedbed/internal/contract/fileop"
	"github.com/seedbed-sim/seedbed/internal/inspect/unwind"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// Event is a recorded step with its typed data. Crashes, boots and pauses need only the step's Kind, and output is in its Logs.
// Strings may hold any characters: clean them before printing.
type Event struct {
	trace.Step
	Data
	// Files has the operation of each of Logs, by index. It is nil for output, and zero where the trace has omitted operations.
	Files []*fileop.Event
}

// Data is the typed form of a payload. At most one field is set. The JSON names belong to the trace format.
type Data struct {
	Start   *Start         `json:"start,omitempty"`
	Exit    *Exit          `json:"exit,omitempty"`
	Died    *unwind.Died   `json:"died,omitempty"`
	Fault   *Fault         `json:"fault,omitempty"` // set for every step of sim.KindFault
	Switch  *Switch        `json:"switch,omitempty"`
	Request *ObjectRequest `json:"request,omitempty"`
	Proxy   *Proxy         `json:"proxy,omitempty"`
}

// Start is the start of a real program.
type Start struct {
	Program string `json:"program"`
}

// Exit is the end of a real program whose machine stays up.
type Exit struct {
	Code   int    `json:"code"`             // after a signal, 128 plus its number
	Reason string `json:"reason,omitempty"` // for people; may be a line that the program has printed
	Hang   bool   `json:"hang,omitempty"`   // it was killed in an endless computation
}

func (e Exit) String() string {
	if e.Reason == "" {
		return fmt.Sprintf("the program exits with code %d", e.Code)
	}
	return fmt.Sprintf("the program exits with code %d: %s", e.Code, e.Reason)
}

// IsKill reports whether SIGKILL ended the program, so that it could not finish its work.
func (e Exit) IsKill() bool {
	const signalBase, sigkill = 128, 9
	return e.Code == signalBase+sigkill
}

// Fault is the injection or the healing of a fault.
type Fault struct {
	Kind    string       `json:"kind"`              // the name of its type: "ClockJump"
	Label   string       `json:"label"`             // for people, and equal for an injection and its healing: "Slow{n1 +1ms}"
	Nodes   []sim.NodeID `json:"nodes,omitempty"`   // its targets; empty if it is aimed at a role, at all nodes or at a service
	All     bool         `json:"all,omitempty"`     // it is aimed at all nodes
	Armed   bool         `json:"armed,omitempty"`   // it waits for a sync or an effect of its target
	Trigger string       `json:"trigger,omitempty"` // for people, if it was aimed at an event: "right after Voted on n1"
	Healed  bool         `json:"healed,omitempty"`  // the step heals it
	Moot    bool         `json:"moot,omitempty"`    // the step had no effect
	Outcome bool         `json:"outcome,omitempty"` // the step reports how an operator's action has ended
}

// The values of Fault.Kind that have steps of the same name.
const (
	Crash = "Crash"
	Pause = "Pause"
)

// Telling returns how stories present the fault.
func (f *Fault) Telling() nemesis.Telling { return nemesis.TellingOf(f.Kind) }

// MayHit reports whether a fault of single nodes can concern a node. Any node may have had a role.
func (f *Fault) MayHit(id sim.NodeID) bool { return len(f.Nodes) == 0 || f.Nodes[0] == id }

// Switch is a goroutine switch that the plan asks for.
type Switch struct {
	Label string `json:"label"`
}

// ObjectRequest is a request that an object store has served.
type ObjectRequest struct {
	Label   string     `json:"label"`
	Object  string     `json:"object"` // equal for a request and its retry
	Client  sim.NodeID `json:"client"`
	Faulted bool       `json:"faulted,omitempty"` // a fault has changed its effect or its response
}

// Proxy is a fact of the proxy in front of a service's real servers. One group of its fields is set.
type Proxy struct {
	Servers []sim.NodeID `json:"servers,omitempty"` // the proxy has started, in front of these

	Client sim.NodeID `json:"client,omitempty"` // a fault has struck this node's latest commit
	Effect string     `json:"effect,omitempty"` // a clause, for people

	Failover bool `json:"failover,omitempty"` // a server's role has changed, as the step's text says

	Row []string `json:"row,omitempty"` // a check has seen these values in the store
}
