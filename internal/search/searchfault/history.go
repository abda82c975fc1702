package searchfault

import (
	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/sim"
)

// history identifies a state by the partial order of events that led to it, so it needs no access to the memory of
// nodes or checkers, much of which is in closures and coroutines. A node is a deterministic function of its inputs and
// their times. A checker is one of the sequence of facts and operations, so moves that emit any keep their total order.
type history struct {
	nodes        []uint64 // by id: a hash of the node's inputs
	lastMove     uint64
	observations uint64 // facts, invocations and returns so far
	observed     uint64 // a hash of the moves that had any, in order
}

func fold(hash uint64, words ...uint64) uint64 {
	for _, word := range words {
		hash = sim.Mix(sim.Mix(hash+1) ^ word)
	}
	return hash
}

func (h *history) node(id sim.NodeID) *uint64 {
	return collect.Slot(&h.nodes, int(id))
}

func (h *history) noteInput(id sim.NodeID, at clock.Time, input uint64) {
	n := h.node(id)
	*n = fold(*n, uint64(id), uint64(at), input)
	h.lastMove = *n
}

// noteEffect tells crashes at different points of one handler apart.
func (h *history) noteEffect(id sim.NodeID) { *h.node(id)++ }

func (h *history) noteWait() { h.lastMove = 0 }

func (h *history) noteObservations(w *sim.World) {
	if n := w.Count(sim.KindFact) + w.Count(sim.KindInvoke) + w.Count(sim.KindReturn); n != h.observations {
		h.observations, h.observed = n, fold(h.observed, uint64(w.Now()), h.lastMove)
	}
}

func (h *history) identifyPacket(from sim.NodeID, number uint64) uint64 {
	return fold(*h.node(from), uint64(from), number)
}

// fingerprint is equal for states that have the same futures, at the same costs.
func (s *scheduler) fingerprint() uint64 {
	hash := fold(s.past.observed, uint64(s.on.World.Now()), uint64(s.moves))
	hash = fold(hash, s.past.nodes...)
	var late uint64 // they may arrive in any order
	for i := range s.inFlight {
		if m := &s.inFlight[i]; m.late {
			late += m.id
		} else {
			hash = fold(hash, m.id)
		}
	}
	return fold(hash, late)
}
