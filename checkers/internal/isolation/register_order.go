package isolation

import (
	"slices"

	"github.com/seedbed-sim/seedbed/checkers/internal/bitset"
)

// basis is what an edge between transactions on registers rests on, besides who read what. A cycle with such an edge is
// excluded from the level on at which that holds.
type basis uint8

const (
	plainData      basis = iota // nothing
	wholeSnapshots              // who sees one write of a transaction sees them all: snapshot isolation
	serialOrder                 // all transactions are in one order: serializable
	clockOrder                  // and that is the one of real time
)

// mostOrdered bounds the transactions, and their helpers, whose order is looked into: the work grows with their square.
const mostOrdered = 1 << 12

// orderVersions finds versions of registers that came one after the other because of what transactions have seen. If one that reads what
// A wrote has seen B, which wrote there too, then B wrote first. If A came before B, then who reads what A wrote comes before B.
// This says more and more, until nothing is new (Biswas and Enea 2019, "On the Complexity of Checking Transactional
// Consistency").
func (h *txnHistory) orderVersions(reads [][]versionRead, b basis) {
	kinds := edgeWW | edgeWR | edgeFirst
	if b >= serialOrder {
		kinds |= edgeRW
	}
	if b == clockOrder {
		kinds |= edgeOrder
	}
	for h.nodes() <= mostOrdered {
		after := h.transitiveClosure(kinds)
		if after == nil || !h.orderOnce(reads, after, b) {
			return
		}
	}
}

// transitiveClosure tells by node which transactions come after it. It is nil if some come after themselves, which is an anomaly already.
func (h *txnHistory) transitiveClosure(kinds edgeKind) []bitset.Set {
	var chosen []int32
	for i := range h.edges {
		if h.edges[i].isOf(kinds) {
			chosen = append(chosen, int32(i))
		}
	}
	g := newTxnGraph(h.nodes(), len(chosen), func(i int) (from, to, edge int32) {
		e := &h.edges[chosen[i]]
		return e.from, e.to, chosen[i]
	})
	if g.components() {
		return nil
	}
	nodes := make([]int32, h.nodes()) // an edge leads to one that comes sooner here
	for v, c := range g.comp {
		nodes[c] = int32(v)
	}
	words := (len(h.txns) + 63) / 64
	all := make([]uint64, words*len(nodes))
	after := make([]bitset.Set, len(nodes))
	for _, v := range nodes {
		after[v] = all[:words:words]
		all = all[words:]
		for j := g.start[v]; j < g.start[v+1]; j++ {
			w := g.to[j]
			for i, bits := range after[w] {
				after[v][i] |= bits
			}
			if int(w) < len(h.txns) {
				after[v].Add(w)
			}
		}
	}
	return after
}

// orderOnce adds what follows from an order. It is false if nothing does.
func (h *txnHistory) orderOnce(reads [][]versionRead, after []bitset.Set, b basis) (more bool) {
	sources := make(map[int32][]int32) // by transaction: whose writes it has read
	if b == wholeSnapshots {
		for k := range reads {
			for _, r := range reads[k] {
				if r.write != none {
					sources[r.txn] = append(sources[r.txn], h.appends[r.write].txn)
				}
			}
		}
	}
	seen := func(writer, reader int32) bool {
		if b != wholeSnapshots {
			return after[writer].Has(reader)
		}
		return slices.ContainsFunc(sources[reader], func(s int32) bool { return s == writer || after[writer].Has(s) })
	}
	add := func(from, to, write int32, kind edgeKind, reader int32) {
		e := txnEdge{from: from, to: to, why: write, kind: kind, basis: b}
		if _, known := h.because[e]; !known {
			h.edges, h.because[e], more = append(h.edges, e), reader, true
		}
	}
	for k := range reads {
		writers := h.lastWrites(int32(k))
		for _, r := range reads[k] {
			if r.write == none || h.appends[r.write].next != none {
				continue
			}
			wrote := h.appends[r.write].txn
			for _, id := range writers {
				switch other := h.appends[id].txn; {
				case other == wrote || other == r.txn:
				case seen(other, r.txn):
					if !after[other].Has(wrote) {
						add(other, wrote, r.write, edgeWW, r.txn)
					}
				case after[wrote].Has(other) && !after[r.txn].Has(other):
					add(r.txn, other, id, r.overlooks(), r.txn)
				}
			}
		}
	}
	return more
}
