package nemesis

import (
	"fmt"
	"time"

	"github.com/seedbed-sim/seedbed/sim"
)

// outages are what faults that come at a time, one after the other in order of time, have made of nodes.
type outages struct {
	nodes []outage // by NodeID
}

type outage struct {
	out        bool          // for ever
	from, back time.Duration // of the last crash that had the node down at once
}

func (p *Plan) outages() *outages { return &outages{nodes: make([]outage, p.Nodes+1)} }

// findContradiction takes the next fault, or says why one before it contradicts it. A fault needs nodes to be up, or to come back,
// that are out for ever by then; or it is a crash of nodes that are down by another one, at its time or as long as it waits.
// A crash at a sync, between effects, or after a wait has no one down for sure. All else that overlaps adds up, or is moot
// by what the run comes to.
func (o *outages) findContradiction(e Event) (why string) {
	for _, id := range needsUp(e.Fault) {
		if o.nodes[id].out {
			return fmt.Sprintf("by then %s is permanently down", id)
		}
	}
	k := kindOf(e.Fault)
	if k.Boots != nil && k.instant() {
		for _, id := range k.Boots(e.Fault) {
			o.nodes[id].back = 0
		}
	}
	if k.Crashes != nil {
		if why := o.findCrashContradiction(e, k.Crashes(e.Fault)); why != "" {
			return why
		}
	}
	if id := permanentlyDownNode(e); id != sim.Nobody && !e.waits() {
		o.nodes[id].out = true
	}
	return ""
}

// findCrashContradiction is findContradiction for crashes.
func (o *outages) findCrashContradiction(e Event, atOnce bool) (why string) {
	whom := e.Fault.(aimed).whom()
	first, last := whom.Node, whom.Node
	switch {
	case whom.All:
		first, last = 1, sim.NodeID(len(o.nodes)-1)
	case first == sim.Nobody:
		return "" // of a role
	}
	latest := e.At
	if e.waits() {
		latest = e.Until - 1
	}
	if e.On.Event != "" { // it may wait beyond its window
		latest = Forever - 1
	}
	up := 0
	for id := first; id <= last; id++ {
		n := &o.nodes[id]
		if latest < n.back {
			why = fmt.Sprintf("%s is down then, from %v to %v", id, n.from, n.back)
			continue
		}
		up++
		if atOnce && !e.waits() {
			n.from, n.back = e.At, e.Until
		}
	}
	if up > 0 {
		return ""
	}
	return why
}

// needsUp are the nodes, named by their ids, that a fault finds up or boots.
func needsUp(f Fault) []sim.NodeID {
	k := kindOf(f)
	if k.Boots != nil {
		return k.Boots(f)
	}
	if f, ok := f.(aimed); ok && !k.StrikesDown && f.whom().Node != sim.Nobody {
		return []sim.NodeID{f.whom().Node}
	}
	return nil
}

// permanentlyDownNode is the node that a fault takes out for ever; Nobody if it does not.
func permanentlyDownNode(e Event) sim.NodeID {
	if e.Until == Forever && kindOf(e.Fault).stops() {
		return e.Fault.(aimed).whom().Node
	}
	return sim.Nobody
}
