package aurora

import (
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/aurora"
	"github.com/seedbed-sim/seedbed/sim"
)

// stores holds each storage node to its earlier answers, also across crashes.
type stores struct {
	run     *harness.Run
	writers *writers
	nodes   map[sim.NodeID]*promises

	keeps, fences *checkers.Property
}

// promises are the answers of one storage node so far.
type promises struct {
	epoch    uint64         // the highest in which it has answered
	history  uint64         // the highest in which it has acknowledged an Append, and so adopted the history
	complete []aurora.LSN   // by group, in its last Ack
	records  [][]aurora.LSN // by group, all that it has acknowledged
}

func newStores(r *harness.Run, checks *checkers.Set, w *writers) *stores {
	s := &stores{
		run: r, writers: w, nodes: make(map[sim.NodeID]*promises),
		keeps:  checks.Always("a storage node keeps the records and truncations that it has acknowledged"),
		fences: checks.Always("a storage node answers no writer that it has locked out"),
	}
	for _, id := range slices.Concat(w.volume.Zones...) {
		s.nodes[id] = &promises{complete: make([]aurora.LSN, w.volume.Groups), records: make([][]aurora.LSN, w.volume.Groups)}
	}
	return s
}

func (s *stores) onSend(p *sim.Packet) {
	switch m := p.Msg.(type) {
	case *aurora.Ack:
		s.checkFence(p.From, m.Epoch)
		s.checkAck(p.From, m)
	case *aurora.Opened:
		s.checkFence(p.From, m.Epoch)
		s.checkOpened(p.From, m)
	}
}

// checkFence checks that a node may still answer the writer of an epoch.
func (s *stores) checkFence(id sim.NodeID, epoch uint64) {
	switch node := s.nodes[id]; {
	case epoch < node.epoch:
		s.fences.Violatef("%v answers the writer of epoch %d after the writer of epoch %d", id, epoch, node.epoch)
	case epoch > node.epoch:
		s.fences.HoldIf(node.epoch > 0)
		node.epoch = epoch
	}
}

// checkAck checks that a node has every record of the chain that it acknowledges.
func (s *stores) checkAck(id sim.NodeID, m *aurora.Ack) {
	node := s.nodes[id]
	node.history = m.Epoch
	if node.complete[m.Group] == m.Complete {
		return
	}
	node.complete[m.Group] = m.Complete
	has := s.run.World.Node(id).(*aurora.Storage).Records(m.Group)
	for at := m.Complete; at > 0 && !slices.Contains(node.records[m.Group], at); at = s.writers.records[at].Prev {
		if !s.contains(has, at) {
			s.keeps.Violatef("%v acknowledges group %d through record %d, but lacks record %d", id, m.Group, m.Complete, at)
			return
		}
		node.records[m.Group] = append(node.records[m.Group], at)
	}
	s.checkKept(id, m.Group, has)
}

func (s *stores) checkOpened(id sim.NodeID, m *aurora.Opened) {
	if adopted := s.nodes[id].history; m.History.Epoch < adopted {
		s.keeps.Violatef("%v reports the history of epoch %d after acknowledging that of epoch %d", id, m.History.Epoch, adopted)
	}
	for group, has := range m.Records {
		s.checkKept(id, group, has)
	}
}

// checkKept compares the records of a node's segment with all that it has acknowledged.
func (s *stores) checkKept(id sim.NodeID, group int, has []*aurora.Record) {
	acknowledged := s.nodes[id].records[group]
	for _, at := range acknowledged {
		if !s.contains(has, at) && !s.writers.isTruncated(at) {
			s.keeps.Violatef("%v has lost or changed record %v, which it has acknowledged", id, s.writers.records[at])
			return
		}
	}
	s.keeps.HoldIf(len(acknowledged) > 0)
}

// contains reports whether a segment has a record exactly as its writer sent it.
func (s *stores) contains(segment []*aurora.Record, at aurora.LSN) bool {
	i := slices.IndexFunc(segment, func(r *aurora.Record) bool { return r.LSN == at })
	return i >= 0 && s.writers.records[at] != nil && *segment[i] == *s.writers.records[at]
}
