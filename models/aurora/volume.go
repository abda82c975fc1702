package aurora

import (
	"errors"
	"fmt"
	"time"

	"github.com/seedbed-sim/seedbed/sim"
)

// Volume is what all nodes know of a volume from the start.
type Volume struct {
	Zones     [][]sim.NodeID // the storage nodes of each zone
	Groups    int            // the protection groups that share the keys
	Instances []sim.NodeID
	Metadata  sim.NodeID
	Archive   sim.NodeID

	WriteQuorum, ReadQuorum int // of the six nodes of a group
	// Each Beat, the writer sends again what is missing, and each Gossip, a node asks a peer. Whoever is silent for Silence counts as gone.
	Beat, Gossip, Silence time.Duration
	// Limit is how far the LSNs of a writer may be ahead of what is durable: 2017, section 4.2.1. So a recovery knows how far the writer
	// before it can have come.
	Limit LSN
	// Unfenced has storage nodes take what writers of earlier epochs send, which is wrong on purpose.
	Unfenced bool
}

// A group has copies nodes, perZone in each zone: 2017, section 2.1.
const (
	copies  = 6
	perZone = 2
)

// NewVolume returns a volume with the quorums of the papers.
func NewVolume(zones [][]sim.NodeID, groups int) Volume {
	return Volume{
		Zones: zones, Groups: groups, WriteQuorum: 4, ReadQuorum: 3, Limit: 100,
		Beat: 100 * time.Millisecond, Gossip: 200 * time.Millisecond, Silence: time.Second,
	}
}

// Check tells why a volume does not survive what it should: the loss of a zone for writes, and of one more node for reads.
func (v *Volume) Check() error {
	w, r := v.WriteQuorum, v.ReadQuorum
	switch {
	case len(v.Zones) != copies/perZone:
		return fmt.Errorf("aurora: there are %d zones, and a group is in %d", len(v.Zones), copies/perZone)
	case v.Groups < 1:
		return errors.New("aurora: a volume without a protection group keeps nothing")
	case v.Limit < 2:
		return fmt.Errorf("aurora: a limit of %d leaves no room for a mini-transaction, which has 2 records", v.Limit)
	case w < 1 || w > copies || r < 1 || r > copies:
		return fmt.Errorf("aurora: quorums of %d and %d, where a group has %d nodes", w, r, copies)
	case w+r <= copies:
		return fmt.Errorf("aurora: %d nodes that are read may have nothing of what %d of %d have written", r, w, copies)
	case 2*w <= copies:
		return fmt.Errorf("aurora: two writes to %d of %d nodes may have no node in common", w, copies)
	case w > copies-perZone:
		return fmt.Errorf("aurora: without a zone, %d nodes are left, and a write takes %d", copies-perZone, w)
	case r > copies-perZone-1:
		return fmt.Errorf("aurora: without a zone and one more node, %d nodes are left, and a recovery takes %d", copies-perZone-1, r)
	}
	seen := make(map[sim.NodeID]bool)
	for i, zone := range v.Zones {
		if len(zone) < perZone {
			return fmt.Errorf("aurora: zone %d has %d storage nodes, and a group needs %d there", i+1, len(zone), perZone)
		}
		for _, id := range zone {
			if seen[id] {
				return fmt.Errorf("aurora: %v is in two zones", id)
			}
			seen[id] = true
		}
	}
	return nil
}

// founders are the first nodes of a group. Groups begin at different nodes, so that each zone has spare ones for some of them.
func (v *Volume) founders(group int) []sim.NodeID {
	var set []sim.NodeID
	for _, zone := range v.Zones {
		for i := range perZone {
			set = append(set, zone[(group+i)%len(zone)])
		}
	}
	return set
}

// storage is all storage nodes.
func (v *Volume) storage() []sim.NodeID {
	var all []sim.NodeID
	for _, zone := range v.Zones {
		all = append(all, zone...)
	}
	return all
}

// groupOf is the protection group that has a key.
func (v *Volume) groupOf(key string) int {
	sum := 0
	for _, c := range []byte(key) {
		sum += int(c)
	}
	return sum % v.Groups
}
