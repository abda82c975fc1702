package nemesis

import (
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/sim"
)

// Target is the one node that a fault strikes: by its id, or by a role that a scenario names, such as "leader": whoever
// has it when the fault is due. A role of "next leader" waits: the fault strikes at the moment, in its window, at which
// somebody gets the role, in the middle of the handler that brought it about; what it does lasts as long as the window,
// from then on. So rare windows are met.
type Target struct {
	Node sim.NodeID
	Role string // instead of Node
	All  bool   // instead of both: each node of the cluster
}

// nextPrefix begins the roles that wait.
const nextPrefix = "next "

func (t Target) String() string {
	switch {
	case t.All:
		return "all"
	case t.Role != "":
		return t.Role
	}
	return t.Node.String()
}

// waits reports whether it is somebody at the moment of a fact, rather than at a time.
func (t Target) waits() bool { return t.Role == Emitter || strings.HasPrefix(t.Role, nextPrefix) }

// whom makes faults that embed a Target aimed.
func (t Target) whom() Target { return t }

// Role is the role that a fault strikes, whether it waits for it or not; empty if it strikes by other means.
func Role(f Fault) string {
	if f, ok := f.(aimed); ok {
		return strings.TrimPrefix(f.whom().Role, nextPrefix)
	}
	return ""
}

// aimed is a fault that strikes one node.
type aimed interface{ whom() Target }

// among reports whether a node is one of a core, which is in order. Large plans have a fault for each node outside of it.
func among(core []sim.NodeID, id sim.NodeID) bool {
	_, found := slices.BinarySearch(core, id)
	return found
}

// inOrder is the core of a plan that may never have been checked.
func inOrder(core []sim.NodeID) []sim.NodeID {
	if slices.IsSorted(core) {
		return core
	}
	return slices.Sorted(slices.Values(core))
}

// harms says why a fault of the target cannot spare a core.
func (t Target) harms(core []sim.NodeID) (why string) {
	switch {
	case t.All:
		return "it affects the core"
	case t.Role != "":
		return "a node in the core may have the role"
	case among(core, t.Node):
		return t.Node.String() + " is in the core"
	}
	return ""
}

// Target draws whom an aimed fault strikes: a node, or a role where the space has some.
func (d *Drawing) Target() Target {
	if role := d.role(); role != "" {
		return Target{Role: role}
	}
	return Target{Node: d.Node()}
}

// role draws a role in half of the cases, where the space has roles; and of the rest some by a fact. It is empty otherwise.
func (d *Drawing) role() string {
	switch {
	case d.only != sim.Nobody:
	case len(d.focus) > 0 && d.Below(4) < victimShare:
		return d.focus[d.Below(len(d.focus))]
	case len(d.facts) > 0 && d.Below(6) == 0:
		d.on = Trigger{Fact: d.facts[d.Below(len(d.facts))]}
		return Emitter
	case len(d.roles) > 0 && d.Below(2) == 0:
		return d.roles[d.Below(len(d.roles))]
	}
	return ""
}

// Roles says who has which role in a run. The scenario's watchers set it, faults ask it. The zero value has nobody.
type Roles struct {
	holders map[string]sim.NodeID
	waiting []waiting // in order of their faults
}

type waiting struct {
	role   string
	strike func(sim.NodeID) bool // false: too late
}

// Set says that a node has a role from now on; Nobody, that no node has. The first fault that waits for the role strikes:
// so several that wait strike those who get it one after the other.
func (r *Roles) Set(role string, id sim.NodeID) {
	if r.holders == nil {
		r.holders = make(map[string]sim.NodeID)
	}
	r.holders[role] = id
	if id == sim.Nobody {
		return
	}
	for i, w := range r.waiting {
		if w.role == role {
			r.waiting = slices.Delete(r.waiting, i, i+1)
			if w.strike(id) {
				return
			}
			r.Set(role, id) // that one waited too long
			return
		}
	}
}

func (r *Roles) wait(role string, strike func(sim.NodeID) bool) {
	r.waiting = append(r.waiting, waiting{role, strike})
}
