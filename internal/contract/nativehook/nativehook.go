// Package nativehook declares how a node tells a run about its native programs. System calls are not steps, and no trace has them.
package nativehook

import (
	"time"

	"github.com/seedbed-sim/seedbed/sim"
)

// Env is implemented by the sim.Env that the engine gives a node.
type Env interface {
	// MixIntoHash has the run's hash cover a value, without a step.
	MixIntoHash(value uint64)
	// Observer is nil if the run has none, or if the node's effects no longer count.
	Observer() sim.Observer
	RootSeed() uint64
}

// Call is a finished system call.
type Call struct {
	Node   sim.NodeID
	Thread int
	Name   string
	Result int64
	At     time.Duration // on the machine's monotonic clock
	Digest uint64        // of this and all earlier calls since the boot, with their data
}

// CallObserver is a sim.Observer that also receives system calls.
type CallObserver interface {
	// ObserveCall may call describeCaller until it returns. That is slow, since it unwinds a stack.
	ObserveCall(c Call, describeCaller func() string)
}

// Root has the files of the host that a node sees.
type Root interface {
	// Digest returns the SHA-256 of a regular file in hexadecimal, or fs.ErrNotExist.
	Digest(path string) (string, error)
}

// RootObserver is a sim.Observer that also learns on which files of the host a run depends.
type RootObserver interface {
	// ObserveRoot is called when a node that has a root boots, and returns the receiver of the paths that it then reads or maps.
	ObserveRoot(node sim.NodeID, root Root) (read func(path string))
}
