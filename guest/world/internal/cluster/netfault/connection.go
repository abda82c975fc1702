package netfault

import (
	"fmt"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/tcp"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// selector chooses one connection of a node. It counts instead of naming ports, which change whenever a plan is shrunk. A node
// without a connection loses the first that carries data within the fault's window.
type selector struct {
	nemesis.Target
	// Connection counts the open connections from 1 for the oldest, and wraps around. 0 is the oldest too.
	Connection int
	// Segment, unless 0, waits for so many segments with data from or to the node. The last is lost with its connection, so that
	// a request or its response is interrupted.
	Segment int
}

type (
	// ConnectionReset has both ends of one connection receive an RST, as from a proxy or firewall.
	ConnectionReset selector
	// ConnectionDrop loses all further packets of one connection, as a NAT does that has forgotten it.
	ConnectionDrop selector
)

func (f ConnectionReset) String() string { return selector(f).format("ConnectionReset") }
func (f ConnectionDrop) String() string  { return selector(f).format("ConnectionDrop") }

func (s selector) format(name string) string {
	switch {
	case s.Segment > 0:
		return fmt.Sprintf("%s{%s at segment %d}", name, s.Target, s.Segment)
	case s.Connection > 0:
		return fmt.Sprintf("%s{%s connection %d}", name, s.Target, s.Connection)
	}
	return fmt.Sprintf("%s{%s}", name, s.Target)
}

func init() {
	registerBreak[ConnectionReset](ResetKind)
	registerBreak[ConnectionDrop](DropKind)
}

type connectionFault interface {
	nemesis.Fault
	ConnectionReset | ConnectionDrop
}

func registerBreak[F connectionFault](kind string) {
	nemesis.Register(nemesis.Kind[F]{
		Name: kind, Usual: lasting(time.Second, 5*time.Second), OwnStream: true, StrikesDown: true,
		Fields: func(f *F, c *nemesis.Codec) { *f = F(selector(*f).codeFields(c)) },
		Draw:   func(f *F, d *nemesis.Drawing, _ nemesis.FaultKind) { *f = F(drawSelector(d)) },
		Strike: func(f F, on *nemesis.Scene, id sim.NodeID, _ time.Duration) (heal func()) {
			b := breaker{world: on.World, box: sim.Shared[tcp.Middlebox](on.World), hooks: sim.Shared[Hooks](on.World), kind: kind, target: id}
			if b.hooks.MayBreak == nil {
				on.Moot(f, id, "runs no program")
				return nil
			}
			on.Struck(f)
			return b.breakSelected(selector(f)) // without a step, since the connection stays broken
		},
	})
}

func (s selector) codeFields(c *nemesis.Codec) selector {
	const maxOrdinal = 1_000_000
	c.Target(&s.Target)
	c.Ordinal("connection", &s.Connection, maxOrdinal)
	c.Ordinal("segment", &s.Segment, maxOrdinal)
	if s.Connection > 0 && s.Segment > 0 {
		c.Refuse("segment", "cannot be combined with connection; keep one of the two")
	}
	return s
}

func drawSelector(d *nemesis.Drawing) selector {
	const drawnConnections, drawnSegments = 24, 8
	if d.Below(2) == 0 {
		return selector{Target: d.Target(), Connection: 1 + d.Below(drawnConnections)}
	}
	return selector{Target: d.Target(), Segment: 1 + d.Below(drawnSegments)}
}

// breaker is one injection of a ConnectionReset or ConnectionDrop.
type breaker struct {
	world  *sim.World
	box    *tcp.Middlebox
	hooks  *Hooks
	kind   string
	target sim.NodeID
}

// breakSelected returns nil if it need not wait for a segment.
func (b breaker) breakSelected(s selector) (stopWaiting func()) {
	flows := slices.DeleteFunc(b.box.ListFlows(b.target), b.isSpared)
	if s.Segment == 0 && len(flows) > 0 {
		b.breakFlow(flows[max(s.Connection-1, 0)%len(flows)])
		return nil
	}
	left := max(s.Segment, 1)
	return b.box.Watch(func(f tcp.Flow) {
		if left == 0 || b.isSpared(f) {
			return
		}
		left--
		if left == 0 {
			b.breakFlow(f)
		}
	})
}

func (b breaker) isSpared(f tcp.Flow) bool {
	peer := f.PeerOf(b.target)
	return peer == sim.Nobody || !b.world.Up(f.Client) || !b.world.Up(f.Server) || !b.hooks.MayBreak(b.kind, b.target, peer)
}

// breakFlow may be called inside a node's handler, so it leaves its steps to an event.
func (b breaker) breakFlow(f tcp.Flow) {
	b.box.Forget(f)
	b.world.At(b.world.Now(), func() {
		b.world.Fault(ConnectionLost{Flow: f, Reset: b.kind == ResetKind})
		b.hooks.Broken(b.kind)
		if b.kind == ResetKind {
			b.hooks.RunOnNode(b.world, f.Client, f.ForgeReset)
			b.hooks.RunOnNode(b.world, f.Server, f.ForgeReset)
		}
	})
}

// ConnectionLost is the step that names the connection which a fault has chosen.
type ConnectionLost struct {
	Flow  tcp.Flow
	Reset bool
}

func (l ConnectionLost) String() string {
	if l.Reset {
		return fmt.Sprintf("ConnectionLost{%s, both ends get a reset}", l.Flow)
	}
	return fmt.Sprintf("ConnectionLost{%s, neither end is told}", l.Flow)
}
