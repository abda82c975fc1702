package isolation

import (
	"cmp"
	"slices"

	"github.com/seedbed-sim/seedbed/sim"
)

// relateByKey finds who comes before whom because of one key.
func (h *txnHistory) relateByKey(key int32) {
	k := &h.keys[key]
	order := make([]int32, 0, k.settled) // of committed appends
	upTo := make([]int32, k.settled+1)   // by place: how many of these are before it
	for i, id := range k.order[:k.settled] {
		if h.txns[h.appends[id].txn].committed {
			order = append(order, id)
		}
		upTo[i+1] = int32(len(order))
	}
	writer := func(i int32) int32 { return h.appends[order[i]].txn }
	end := int32(len(order))
	for i := int32(1); i < end; i++ {
		if writer(i-1) != writer(i) {
			h.addEdge(writer(i-1), writer(i), edgeWW, order[i])
			continue
		}
		if a, b := &h.appends[order[i-1]], &h.appends[order[i]]; a.seq > b.seq {
			h.find(Internal, len(k.longest), func() (string, []int32) {
				return h.tell("%s appended %v to %s before %v, but %s read it after it", h.name(a.txn), b.element, k.name,
					a.element, h.name(k.by)), []int32{a.txn, k.by}
			}, k)
		}
	}

	var whole []int32 // who read all that is settled
	for _, id := range k.reads {
		r := &h.reads[id]
		disputed := len(r.list) > k.settled
		next := upTo[min(len(r.list), k.settled)]
		if next > 0 && writer(next-1) != r.txn {
			h.addEdge(writer(next-1), r.txn, edgeWR, order[next-1])
			if !disputed && h.isIntermediateRead(k, r, &h.appends[order[next-1]]) {
				continue
			}
		}
		switch {
		case disputed:
		case next == end:
			whole = append(whole, r.txn)
		case writer(next) != r.txn: // its own next one comes before others by ww
			h.addEdge(r.txn, writer(next), edgeRW, order[next])
			h.findLostUpdate(k, r, order[next])
		}
	}
	h.relateUnread(k, order, whole)
}

// isIntermediateRead tells whether a list was read with this append, but without the next one of the same transaction. That is
// no rw: it would name again what is wrong already.
func (h *txnHistory) isIntermediateRead(k *listKey, r *listRead, a *listAppend) bool {
	if a.next == none {
		return false
	}
	b := &h.appends[a.next]
	if b.at != none && int(b.at) < len(r.list) {
		return false
	}
	h.find(G1b, len(r.list), func() (string, []int32) {
		return h.tell("%s read %s with %v but without %v, both of which %s appended", h.name(r.txn), k.name, a.element,
			b.element, h.name(a.txn)), []int32{a.txn, r.txn}
	}, k)
	return true
}

// findLostUpdate looks for a lost update: a transaction read a list without this element, and appended to it after it (P4 of
// Berenson et al., "A Critique of ANSI SQL Isolation Levels", SIGMOD 1995).
func (h *txnHistory) findLostUpdate(k *listKey, r *listRead, missed int32) {
	if r.first == none || r.own > 0 {
		return
	}
	own, other := &h.appends[r.first], &h.appends[missed]
	if own.at != none && own.at < other.at {
		return
	}
	h.find(LostUpdate, 2, func() (string, []int32) {
		return h.tell("%s read %s without %v, which %s appended, and then appended %v after it", h.name(r.txn), k.name,
			other.element, h.name(other.txn), own.element), []int32{r.txn, other.txn}
	}, k)
}

// relateUnread puts the committed appends that are not in a key's settled order after all that are.
func (h *txnHistory) relateUnread(k *listKey, order, whole []int32) {
	var unread []int32 // one append of each transaction
	h.round++
	for _, id := range k.appends {
		if a := &h.appends[id]; a.at == none && h.txns[a.txn].committed && h.stamp[a.txn] != h.round {
			h.stamp[a.txn] = h.round
			unread = append(unread, id)
		}
	}
	if len(unread) == 0 {
		return
	}
	if len(order) > 0 {
		last := h.appends[order[len(order)-1]].txn
		for _, id := range unread {
			if t := h.appends[id].txn; t != last {
				h.addEdge(last, t, edgeWW, id)
			}
		}
	}
	// Each of those who read all comes before each of those who append: a node between them saves most of the edges, but it
	// must not lead from a transaction to itself. So those who do both have another one, which leads to all who do not.
	writing := h.round
	h.round++
	var readers, both []int32
	for _, t := range whole {
		switch h.stamp[t] {
		case h.round: // again
		case writing:
			both = append(both, t)
			h.stamp[t] = h.round
		default:
			readers = append(readers, t)
			h.stamp[t] = h.round
		}
	}
	h.addBipartiteEdges(readers, unread, edgeRW)
	if len(both) == 0 {
		return
	}
	var mine, others []int32
	for _, id := range unread {
		if t := h.appends[id].txn; h.stamp[t] == writing {
			others = append(others, id)
		} else {
			mine = append(mine, id)
		}
	}
	h.addBipartiteEdges(both, others, edgeFirst)
	if len(mine) > 1 { // any two of these will do
		a, b := &h.appends[mine[0]], &h.appends[mine[1]]
		h.find(LostUpdate, 2, func() (string, []int32) {
			return h.tell("%s read %s without %v, which %s appended, and %s read it without %s's %v", h.name(a.txn), k.name,
				b.element, h.name(b.txn), h.name(b.txn), h.name(a.txn), a.element), []int32{a.txn, b.txn}
		}, k)
	}
}

// addBipartiteEdges has an edge from each of these transactions to that of each of these appends; no transaction is in both.
func (h *txnHistory) addBipartiteEdges(readers, unread []int32, kind edgeKind) {
	if len(readers) < 2 || len(unread) < 2 {
		for _, t := range readers {
			for _, id := range unread {
				h.addEdge(t, h.appends[id].txn, kind, id)
			}
		}
		return
	}
	between := h.addHelperNode()
	for _, t := range readers {
		h.addEdge(t, between, kind, none)
	}
	for _, id := range unread {
		h.addEdge(between, h.appends[id].txn, edgeOn, id)
	}
}

// addOrderEdges puts transactions after those that ended before they began: all of them, or those of one client.
func (h *txnHistory) addOrderEdges(order TxnOrder) {
	h.order = order
	byClient := make([]int32, 0, len(h.txns))
	for t := range h.txns {
		if h.txns[t].committed {
			byClient = append(byClient, int32(t))
		}
	}
	if order == RealTime {
		h.chainByTime(byClient)
		return
	}
	client := func(t int32) sim.NodeID { return h.txns[t].op.Client }
	slices.SortStableFunc(byClient, func(a, b int32) int { return cmp.Compare(client(a), client(b)) })
	for len(byClient) > 0 {
		n := 1
		for n < len(byClient) && client(byClient[n]) == client(byClient[0]) {
			n++
		}
		h.chainByTime(byClient[:n])
		byClient = byClient[n:]
	}
}

// chainByTime orders transactions, which are sorted by invocation, by a chain of instants: one leads from the instant before it
// began to the one after it ended. So the edges are as many as the transactions, and not as their pairs.
func (h *txnHistory) chainByTime(begin []int32) {
	var ended []int32 // in order of completion; an unknown outcome may have taken effect at any time
	for _, t := range begin {
		if h.txns[t].op.Outcome == sim.OK {
			ended = append(ended, t)
		}
	}
	slices.SortStableFunc(ended, func(a, b int32) int { return cmp.Compare(h.txns[a].op.Return, h.txns[b].op.Return) })
	instant := int32(none)
	for _, t := range begin {
		n := 0
		for n < len(ended) && h.txns[ended[n]].op.Return < h.txns[t].op.Call {
			n++
		}
		if n > 0 {
			before := instant
			instant = h.addHelperNode()
			if before != none {
				h.addEdge(before, instant, edgeOn, none)
			}
			for _, e := range ended[:n] {
				h.addEdge(e, instant, edgeOrder, none)
			}
			ended = ended[n:]
		}
		if instant != none {
			h.addEdge(instant, t, edgeOn, none)
		}
	}
}

func (h *txnHistory) addEdge(from, to int32, kind edgeKind, why int32) {
	h.edges = append(h.edges, txnEdge{from: from, to: to, why: why, kind: kind})
}

func (h *txnHistory) addHelperNode() int32 {
	h.helpers++
	return int32(len(h.txns)) + h.helpers - 1
}
