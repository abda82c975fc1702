package tcp

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/seedbed-sim/seedbed/sim"
)

// Middlebox is the equipment between the stacks of a world, such as NATs and load balancers: see sim.Shared. It does nothing
// until a fault uses it, and never sees loopback connections.
type Middlebox struct {
	stacks    map[sim.NodeID]*Stack // the latest of each node, which may have crashed
	forgotten map[Flow]bool
	limits    []*segmentLimit
	watchers  []*func(Flow)
}

// Flow identifies a connection between two nodes.
type Flow struct {
	Client, Server         sim.NodeID
	ClientPort, ServerPort uint16
	number                 uint64
}

func (f Flow) String() string {
	return fmt.Sprintf("%s:%d to %s:%d", f.Client, f.ClientPort, f.Server, f.ServerPort)
}

// PeerOf returns the other end, or sim.Nobody if the node is neither.
func (f Flow) PeerOf(id sim.NodeID) sim.NodeID {
	switch id {
	case f.Client:
		return f.Server
	case f.Server:
		return f.Client
	}
	return sim.Nobody
}

func (f Flow) keyAt(id sim.NodeID) key { return key{f.PeerOf(id), id == f.Client, f.number} }

func (c *Conn) flow() Flow {
	if c.key.dialled {
		return Flow{c.stack.id, c.key.peer, c.local.Port, c.remote.Port, c.key.number}
	}
	return Flow{c.key.peer, c.stack.id, c.remote.Port, c.local.Port, c.key.number}
}

func (m *packet) flow(from, to sim.NodeID) Flow {
	if m.dialler {
		return Flow{from, to, m.from, m.port, m.number}
	}
	return Flow{to, from, m.from, m.port, m.number}
}

func (b *Middlebox) attach(s *Stack) {
	if b.stacks == nil {
		b.stacks = map[sim.NodeID]*Stack{}
		b.forgotten = map[Flow]bool{}
	}
	b.stacks[s.id] = s
}

// ListFlows returns the connections of a node that both ends have open, oldest first.
func (b *Middlebox) ListFlows(id sim.NodeID) (flows []Flow) {
	s := b.stacks[id]
	if s == nil {
		return nil
	}
	byAge := func(x, y *Conn) int { return cmp.Compare(x.order, y.order) }
	//seedbed:ok map-order no two connections of a stack have the same order
	for _, c := range slices.SortedFunc(maps.Values(s.conns), byAge) {
		if f := c.flow(); !c.isLoopback() && b.isOpenAt(f, f.Client) && b.isOpenAt(f, f.Server) {
			flows = append(flows, f)
		}
	}
	return flows
}

func (b *Middlebox) isOpenAt(f Flow, id sim.NodeID) bool {
	s := b.stacks[id]
	if s == nil || b.forgotten[f] {
		return false
	}
	c := s.conns[f.keyAt(id)]
	return c != nil && c.state == open && !c.closed
}

// Forget drops all packets of a connection from now on, including those in flight. Neither end is told.
func (b *Middlebox) Forget(f Flow) { b.forgotten[f] = true }

// ForgetNode forgets all connections that other nodes have with this one.
func (b *Middlebox) ForgetNode(id sim.NodeID) {
	for _, s := range b.stacks { //seedbed:ok map-order it only adds to a set
		for _, c := range s.conns { //seedbed:ok map-order likewise
			if c.key.peer == id {
				b.Forget(c.flow())
			}
		}
	}
}

// Watch calls see before each segment with data reaches an open connection. If see forgets the connection, the segment is lost.
// It must not call stop.
func (b *Middlebox) Watch(see func(Flow)) (stop func()) { return addRemovable(&b.watchers, &see) }

// forwards reports whether a packet reaches its receiver.
func (b *Middlebox) forwards(from, to sim.NodeID, m *packet) bool {
	f := m.flow(from, to)
	for _, see := range b.watchers {
		if len(m.data) > 0 && b.isOpenAt(f, to) {
			(*see)(f)
		}
	}
	return !b.forgotten[f]
}

// forgedReset is an RST that a middlebox has sent in the name of the peer.
type forgedReset struct{ flow Flow }

func (r *forgedReset) String() string {
	return fmt.Sprintf("tcp %d reset by the network", r.flow.ServerPort)
}

// ForgeReset has one end of a connection receive an RST. It is for World.Do. The node sends it to itself, since a fault of
// the link to its peer would turn the reset into a silent drop.
func (f Flow) ForgeReset(env sim.Env) {
	const copies = 5 // even this link has the plan's background loss, of up to 1%
	for range copies {
		env.Send(env.ID(), &forgedReset{f})
	}
}

type segmentLimit struct {
	node sim.NodeID
	size int
}

// LimitSegments splits the writes from and to a node into segments of a size.
func (b *Middlebox) LimitSegments(id sim.NodeID, size int) (stop func()) {
	return addRemovable(&b.limits, &segmentLimit{id, size})
}

func (b *Middlebox) findSegmentSize(from, to sim.NodeID) int {
	size := MaxSegment
	for _, l := range b.limits {
		if from != to && (l.node == from || l.node == to) {
			size = min(size, l.size)
		}
	}
	return size
}

func addRemovable[T any](list *[]*T, item *T) (remove func()) {
	*list = append(*list, item)
	return func() {
		*list = slices.DeleteFunc(*list, func(other *T) bool { return other == item })
	}
}
