package kernel

import (
	"fmt"
	"time"

	"github.com/seedbed-sim/seedbed/sim"
)

// STUB: the hooks that the core needs of the network.

type network struct{}

func newNetwork(*Machine) *network { return &network{} }

// due is the time of Elapsed at which tick has work; false if there is none.
func (*network) due() (time.Duration, bool) { return 0, false }
func (*network) tick()                      {}

// receive takes a message from a node, and returns false if it is no packet.
func (*network) receive(sim.NodeID, sim.Message) bool { return false }

// ListeningPorts are the TCP ports at which the process listens.
func (*Process) ListeningPorts() []uint16 { return nil }

// Address is the IPv4 address of a node.
func Address(id sim.NodeID) string {
	if id == sim.Nobody {
		return "0.0.0.0"
	}
	return fmt.Sprintf("10.%d.%d.%d", id>>16&255, id>>8&255, id&255)
}

var socketCalls = handlers{}
