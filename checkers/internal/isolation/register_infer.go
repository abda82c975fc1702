package isolation

import (
	"cmp"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers/internal/listtext"
	"github.com/seedbed-sim/seedbed/sim"
)

// versionRead is what a transaction read in a register before it wrote there.
type versionRead struct {
	txn   int32
	write int32 // which wrote that; none: it was there at first
	own   int32 // the last write of the transaction itself; none: it does not write there
}

// overlooks is the kind of the edge to whoever wrote a later version.
func (r *versionRead) overlooks() edgeKind {
	if r.own != none {
		return edgeFirst
	}
	return edgeRW
}

// readRegisters sorts out what each transaction reads and writes. The appends of a history are writes here. It returns the reads
// by key.
func (h *txnHistory) readRegisters() [][]versionRead {
	key := h.keysByName()
	for i := range h.txns {
		for _, m := range h.decodeSteps(h.txns[i].op) {
			k := key(m.Key)
			if m.Writes {
				h.append(int32(i), k, h.number(m.Text))
			}
		}
	}
	h.group()
	h.stamp = make([]int32, max(len(h.appends), len(h.txns)))
	reads := make([][]versionRead, len(h.keys))
	type register struct {
		write int32 // what it held when it was last looked at
		wrote bool
		read  int // its place in reads; none: it was not read before it was written
	}
	for i := range h.txns {
		op := h.txns[i].op
		if op.Outcome != sim.OK || op.Output == nil {
			continue
		}
		t, met := int32(i), make(map[int32]*register)
		for _, m := range h.decodeSteps(op) {
			k := key(m.Key)
			if m.Writes {
				write := h.appended(&h.keys[k], h.number(m.Text))
				r := met[k]
				if r == nil {
					r = &register{read: none}
					met[k] = r
				}
				r.write, r.wrote = write, true
				if r.read != none {
					reads[k][r.read].own = write
				}
			} else {
				write, ok := h.versionOf(t, k, m)
				if !ok {
					continue
				}
				r := met[k]
				switch {
				case write != none && h.appends[write].txn == t && (r == nil || !r.wrote):
					h.reportUnexpectedRead(Internal, "%s read its own write before making it: in %[3]s, %[4]v", t, k, none, write)
				case r == nil:
					met[k] = &register{write: write, read: len(reads[k])}
					reads[k] = append(reads[k], versionRead{t, write, none})
				case r.write == write:
				case r.wrote:
					h.reportUnexpectedRead(Internal, "%s wrote %v to %s, and then read it as %v", t, k, r.write, write)
				default:
					h.reportUnexpectedRead(GSingle, "%s read %v in %s, and then %v, without a write of its own", t, k, r.write, write)
					h.committed(write)
				}
			}
		}
	}
	return reads
}

// versionOf finds the write that a read goes back to. It is false if that is an anomaly by itself.
func (h *txnHistory) versionOf(t, key int32, m Step) (write int32, ok bool) {
	if !m.HasText {
		return none, true
	}
	k := &h.keys[key]
	write = h.appended(k, h.number(m.Text))
	if write == none {
		h.find(Garbage, 1, func() (string, []int32) {
			return h.tell("%s read %s as %s, which was never written", h.name(t), k.name, listtext.Element(m.Text)), []int32{t}
		}, k)
		return none, false
	}
	a := &h.appends[write]
	switch {
	case a.txn == t:
	case h.txns[a.txn].op.Outcome == sim.Fail:
		h.find(G1a, 1, func() (string, []int32) {
			return h.tell("%s read %v in %s, which %s wrote, and %s failed", h.name(t), a.element, k.name, h.name(a.txn), h.name(a.txn)), []int32{a.txn, t}
		}, k)
		return none, false
	case a.next != none:
		h.find(G1b, 1, func() (string, []int32) {
			return h.tell("%s read %v in %s, which %s wrote before it wrote %v", h.name(t), a.element, k.name, h.name(a.txn), h.appends[a.next].element), []int32{a.txn, t}
		}, k)
	}
	return write, true
}

// reportUnexpectedRead is a read of another value than the one before it in the same transaction.
func (h *txnHistory) reportUnexpectedRead(kind AnomalyKind, format string, t, key, before, write int32) {
	k := &h.keys[key]
	value := func(write int32) any {
		if write == none {
			return "nothing"
		}
		return h.appends[write].element
	}
	h.find(kind, 1, func() (string, []int32) {
		txns := []int32{t}
		for _, w := range []int32{before, write} {
			if w != none {
				txns = append(txns, h.appends[w].txn)
			}
		}
		return h.tell(format, h.name(t), value(before), k.name, value(write)), txns
	}, k)
}

func (h *txnHistory) committed(write int32) {
	if write != none {
		h.txns[h.appends[write].txn].committed = true
	}
}

// commitRead finds the transactions of unknown outcome that took effect, as somebody has read what they wrote.
func (h *txnHistory) commitRead(reads [][]versionRead) {
	for k := range reads {
		for _, r := range reads[k] {
			h.committed(r.write)
		}
	}
}

// lastWrites are the last writes that each committed transaction has for a key.
func (h *txnHistory) lastWrites(key int32) (writes []int32) {
	for _, id := range h.keys[key].appends {
		if a := &h.appends[id]; h.txns[a.txn].committed && a.next == none {
			writes = append(writes, id)
		}
	}
	return writes
}

// relateVersions finds who comes before whom because of one key.
func (h *txnHistory) relateVersions(key int32, reads []versionRead, timed bool) {
	writers := h.lastWrites(key)
	slices.SortStableFunc(reads, func(a, b versionRead) int { return cmp.Compare(a.write, b.write) })
	seen := make(map[int32][]versionRead) // by the write
	for len(reads) > 0 {
		n, version := 1, reads[0].write
		for n < len(reads) && reads[n].write == version {
			n++
		}
		same := reads[:n] // those who read this version
		reads = reads[n:]
		var over []int32 // what was written over it
		if version == none {
			over = writers
		} else {
			for _, r := range same {
				if from := h.appends[version].txn; from != r.txn {
					h.addEdge(from, r.txn, edgeWR, version)
				}
				if r.own != none {
					if from := h.appends[version].txn; from != r.txn {
						h.addEdge(from, r.txn, edgeWW, r.own)
					}
					over = append(over, r.own)
				}
			}
		}
		h.orderReadersBeforeWriters(same, over)
		if version != none && h.appends[version].next == none {
			seen[version] = same
		}
	}
	if !timed {
		return
	}
	versions := make([]heldVersion, 0, len(writers))
	for _, id := range writers {
		v := heldVersion{write: id, reads: seen[id], by: forever}
		see := func(op *sim.Op) {
			if v.still = max(v.still, op.Call); op.Outcome == sim.OK {
				v.by = min(v.by, op.Return)
			}
		}
		see(h.txns[h.appends[id].txn].op)
		for _, r := range v.reads {
			see(h.txns[r.txn].op)
		}
		versions = append(versions, v)
	}
	h.orderVersionsByTime(versions)
}

// orderReadersBeforeWriters puts those who read a version before those who wrote a later one.
func (h *txnHistory) orderReadersBeforeWriters(reads []versionRead, over []int32) {
	var readers, both, mine, others []int32
	h.round++
	for _, r := range reads {
		if r.own == none {
			readers = append(readers, r.txn)
		} else {
			both, mine = append(both, r.txn), append(mine, r.own)
			h.stamp[r.txn] = h.round
		}
	}
	h.addBipartiteEdges(readers, over, edgeRW)
	for _, id := range over {
		if h.stamp[h.appends[id].txn] != h.round {
			others = append(others, id)
		}
	}
	h.addBipartiteEdges(both, others, edgeFirst)
	if len(mine) > 1 { // any two of these will do
		a, b := &h.appends[mine[0]], &h.appends[mine[1]]
		k := &h.keys[a.key]
		h.find(LostUpdate, 2, func() (string, []int32) {
			return h.tell("%s and %s both read %s before either wrote to it, and then wrote %v and %v", h.name(a.txn), h.name(b.txn), k.name,
				a.element, b.element), []int32{a.txn, b.txn}
		}, k)
	}
}

// heldVersion is what a register held, and when: it did by the end of whoever saw it first, and still did when whoever saw it last
// began.
type heldVersion struct {
	write int32
	reads []versionRead
	by    uint64
	still uint64
}

// orderVersionsByTime orders versions by the clock: one that was there by some time came before one that was still there later.
func (h *txnHistory) orderVersionsByTime(versions []heldVersion) {
	slices.SortFunc(versions, func(a, b heldVersion) int {
		return cmp.Or(cmp.Compare(a.still, b.still), cmp.Compare(a.write, b.write))
	})
	for i := range versions {
		v := &versions[i]
		from, _ := slices.BinarySearchFunc(versions, v.by, func(w heldVersion, by uint64) int {
			if w.still <= by {
				return -1
			}
			return 1
		})
		// Those that come after a later one need no edge from here.
		end := uint64(forever)
		for j := from; j < len(versions) && versions[j].still <= end; j++ {
			if j != i {
				end = min(end, versions[j].by)
				h.orderBeforeVersion(v, versions[j].write)
			}
		}
	}
}

// orderBeforeVersion puts the writer and the readers of a version before the one who wrote a later one.
func (h *txnHistory) orderBeforeVersion(v *heldVersion, write int32) {
	to := h.appends[write].txn
	if from := h.appends[v.write].txn; from != to {
		h.timed = append(h.timed, txnEdge{from: from, to: to, why: write, kind: edgeWW, basis: clockOrder})
	}
	for _, r := range v.reads {
		if r.txn == to {
			continue
		}
		h.edges = append(h.edges, txnEdge{from: r.txn, to: to, why: write, kind: r.overlooks(), basis: clockOrder})
	}
}

// registerSentence says why a transaction comes before the next one.
func (s *txnSearch) registerSentence(l txnEdge, from, to string) string {
	k, value := s.key(l), s.appends[l.why].element
	switch {
	case l.basis != plainData && l.kind == edgeWW:
		return s.tell("%s held the value that %s wrote before it held %v, which %s wrote", k.name, from, value, to)
	case l.basis != plainData:
		return s.tell("%s read %s before it held %v, which %s wrote", from, k.name, value, to)
	}
	switch l.kind {
	case edgeWW:
		return s.tell("%s wrote to %s, and %s read that and wrote %v over it", from, k.name, to, value)
	case edgeWR:
		return s.tell("%s wrote %v to %s, which %s read", from, value, k.name, to)
	case edgeFirst:
		return s.tell("%s read %s without %v, which %s wrote, and wrote to it as well", from, k.name, value, to)
	default:
		return s.tell("%s read %s without %v, which %s wrote", from, k.name, value, to)
	}
}
