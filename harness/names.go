package harness

import (
	"fmt"
	"maps"

	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// nodeName returns the name that a node has in any run of a plan; see [Run.Name].
func (s *Scenario) nodeName(p nemesis.Plan, id sim.NodeID) string {
	if name, ok := s.ownNames(p)[id]; ok {
		return name
	}
	if i := int(id) - p.Nodes; i > 0 && i <= p.Clients {
		return fmt.Sprintf("c%d", i)
	}
	return id.String()
}

// ownNames returns the scenario's Names for a plan, or nil.
func (s *Scenario) ownNames(p nemesis.Plan) map[sim.NodeID]string {
	if s.Names == nil {
		return nil
	}
	return s.Names(p)
}

// NodeNames returns the names of all nodes that are not called n1, n2, …: the clients, and those in s.Names.
func (s *Scenario) NodeNames(p nemesis.Plan) map[sim.NodeID]string {
	all := clientNames(p)
	maps.Copy(all, s.ownNames(p))
	return all
}

// Rename applies the scenario's Names to the text of a plan or of its faults, which know nodes by number only.
func (s *Scenario) Rename(p nemesis.Plan, text string) string {
	h := trace.Header{Names: s.ownNames(p)}
	return h.Renamed(text)
}
