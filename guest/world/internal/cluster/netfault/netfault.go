// Package netfault registers the faults that act on TCP connections, names and addresses. Unlike the network faults of package
// nemesis they leave the links alone, and so mean nothing to models.
package netfault

import (
	"fmt"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/inet"
	"github.com/seedbed-sim/seedbed/guest/internal/kernel/dns"
	"github.com/seedbed-sim/seedbed/guest/internal/tcp"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// The names of the kinds.
const (
	SegmentsKind = "small_segments"
	ResetKind    = "connection_reset"
	DropKind     = "connection_drop"
	DNSKind      = "dns_failure"
	AddressKind  = "new_address"
)

// Hooks connect the faults to the cluster of a run.
type Hooks struct {
	// MayBreak reports whether a kind may break a connection between its target and a peer.
	MayBreak func(kind string, target, peer sim.NodeID) bool
	// Broken is called for each connection that a kind breaks.
	Broken func(kind string)
	// Moved is called when a node has got a new address, before it boots.
	Moved func()
	// RunOnNode is World.Do, as soon as the node is neither busy nor paused.
	RunOnNode func(w *sim.World, id sim.NodeID, do func(sim.Env))
}

// Prepare readies a world without machines for a plan. Only a plan that needs it resolves names through the name server: that takes
// more steps than /etc/hosts. The faults of a branch do not count, since they must not change the run before it.
func Prepare(w *sim.World, p nemesis.Plan, h Hooks) {
	*sim.Shared[Hooks](w) = h
	sim.Shared[dns.Zone](w).ReplacesHosts = IsPlanned(p.Faults, DNSKind, AddressKind)
}

// IsPlanned reports whether there is a fault of one of the kinds.
func IsPlanned(faults []nemesis.Event, kinds ...string) bool {
	return slices.ContainsFunc(faults, func(e nemesis.Event) bool { return slices.Contains(kinds, nemesis.KindName(e.Fault)) })
}

func init() {
	nemesis.Register(nemesis.Kind[SmallSegments]{
		Name: SegmentsKind, Usual: lasting(2*time.Second, 10*time.Second), OwnStream: true, StrikesDown: true,
		Fields: func(f *SmallSegments, c *nemesis.Codec) {
			c.Target(&f.Target)
			c.Number("bytes", &f.Bytes, 1, tcp.MaxSegment)
		},
		Draw:   (*SmallSegments).draw,
		Strike: SmallSegments.inject,
	})
	nemesis.Register(nemesis.Kind[DNSFailure]{
		Name: DNSKind, Usual: lasting(500*time.Millisecond, 8*time.Second), OwnStream: true, StrikesDown: true,
		Fields: func(f *DNSFailure, c *nemesis.Codec) {
			c.Target(&f.Target)
			c.Flag("timeout", &f.Timeout)
		},
		Draw: func(f *DNSFailure, d *nemesis.Drawing, _ nemesis.FaultKind) {
			f.Target = drawOneOrAll(d)
			f.Timeout = d.Below(2) == 0
		},
		Strike: DNSFailure.inject,
	})
	nemesis.Register(nemesis.Kind[NewAddress]{
		Name: AddressKind, Usual: lasting(200*time.Millisecond, 4*time.Second), OwnStream: true, Story: nemesis.TellDamage,
		Fields:  func(f *NewAddress, c *nemesis.Codec) { c.Target(&f.Target) },
		Draw:    func(f *NewAddress, d *nemesis.Drawing, _ nemesis.FaultKind) { f.Target = d.Target() },
		Strike:  NewAddress.inject,
		Crashes: func(NewAddress) bool { return true },
	})
}

func lasting(least, most time.Duration) nemesis.FaultKind {
	return nemesis.FaultKind{Window: nemesis.Range[time.Duration]{Min: least, Max: most}}
}

func drawOneOrAll(d *nemesis.Drawing) nemesis.Target {
	if d.Below(2) == 0 {
		return nemesis.Target{All: true}
	}
	return nemesis.Target{Node: d.Node()}
}

// SmallSegments delivers the writes from and to a node in parts, so that their readers get short reads.
type SmallSegments struct {
	nemesis.Target
	Bytes int64
}

func (f SmallSegments) String() string {
	return fmt.Sprintf("SmallSegments{%s %d bytes}", f.Target, f.Bytes)
}

func (f *SmallSegments) draw(d *nemesis.Drawing, _ nemesis.FaultKind) {
	const tinyMagnitudes = 8 // up to 256 bytes; the smallest split even a length prefix
	f.Target = drawOneOrAll(d)
	switch d.Below(8) {
	case 0, 1, 2:
		f.Bytes = tcp.EthernetSegment
	case 3:
		f.Bytes = tcp.MinimumSegment
	default:
		f.Bytes = int64(1 + d.Below(2<<d.Below(tinyMagnitudes)))
	}
}

func (f SmallSegments) inject(on *nemesis.Scene, id sim.NodeID, _ time.Duration) (heal func()) {
	on.Struck(f)
	return on.Healing(f, sim.Shared[tcp.Middlebox](on.World).LimitSegments(id, int(f.Bytes)))
}

// DNSFailure fails a node's lookups of all names but its own.
type DNSFailure struct {
	nemesis.Target
	Timeout bool // queries get no response, instead of SERVFAIL
}

func (f DNSFailure) String() string {
	if f.Timeout {
		return fmt.Sprintf("DNSFailure{%s timeout}", f.Target)
	}
	return fmt.Sprintf("DNSFailure{%s}", f.Target)
}

const withoutDNS = "has its names in /etc/hosts"

func (f DNSFailure) inject(on *nemesis.Scene, id sim.NodeID, _ time.Duration) (heal func()) {
	zone := sim.Shared[dns.Zone](on.World)
	if !zone.ReplacesHosts {
		on.Moot(f, id, withoutDNS)
		return nil
	}
	on.Struck(f)
	return on.Healing(f, zone.BeginOutage(id, f.Timeout))
}

// NewAddress crashes a node, which boots with its name, its disk and another address, as a rescheduled pod does.
type NewAddress struct{ nemesis.Target }

func (f NewAddress) String() string { return fmt.Sprintf("NewAddress{%s}", f.Target) }

func (f NewAddress) inject(on *nemesis.Scene, id sim.NodeID, until time.Duration) (heal func()) {
	w := on.World
	if !sim.Shared[dns.Zone](w).ReplacesHosts {
		on.Moot(f, id, withoutDNS)
		return nil
	}
	on.Struck(f)
	boot := on.Part(nemesis.Crash{Target: nemesis.Target{Node: id}}, id, until)
	sim.Shared[inet.Addresses](w).Move(id)
	sim.Shared[tcp.Middlebox](w).ForgetNode(id) // no machine is left at the old address to reset them
	sim.Shared[Hooks](w).Moved()
	return on.Healing(f, boot)
}
