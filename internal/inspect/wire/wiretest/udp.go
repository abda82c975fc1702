package wiretest

import (
	"time"

	"github.com/seedbed-sim/seedbed/guest/udp"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/sim"
)

const network = 10 << 24

// directory gives node k the address 10.0.0.k.
type directory struct{ self sim.NodeID }

func (directory) Find(host uint32) (sim.NodeID, error) { return sim.NodeID(host - network), nil }

func (d directory) Source(uint32) uint32 { return network + uint32(d.self) }

// AddDatagrams is a Prepare that adds n3 and n4. Over IPv4 and then IPv6, n3 sends 5 bytes to the closed port 7946 of n4.
func AddDatagrams(w *sim.World, _ *netsim.Network) {
	node := func(id sim.NodeID) sim.Node {
		return sim.Spawn(func(p *sim.Proc) {
			stack := udp.New(p, directory{id})
			for _, six := range []bool{false, true} {
				if socket, err := stack.Open(udp.Addr{Six: six}, false); err == nil && id == 3 {
					to := udp.Addr{Host: network + 4, Port: 7946, Six: six}
					socket.Connect(to)
					_ = socket.Send(to, []byte("hello")) // the tests notice if it fails
				}
			}
			for m, ok := p.Recv(time.Second); ok; m, ok = p.Recv(time.Second) {
				stack.Receive(m.From, m.Msg)
			}
		})
	}
	w.Add(node)
	w.Add(node)
}
