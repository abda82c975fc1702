package sim

// held is the packets that wait at the ends of links until the network releases
// them. Each is in three lists, so that a release of one node's links looks at no
// other node's packets: there may be a release for each node of a large world.
type held struct {
	packets pages[heldPacket]
	all     int32   // the first of all, 0 for none
	from    []int32 // and of each sender's
	to      []int32 // and of each receiver's
}

type heldPacket struct {
	item
	to    NodeID
	links [3]heldLink // in all, from and to
}

// heldLink is a packet's place in one list: its neighbours, 0 at the ends.
type heldLink struct{ before, after int32 }

// heads returns the first of the three lists that a packet is in.
func (h *held) heads(from, to NodeID) [3]*int32 {
	for int(from) >= len(h.from) {
		h.from = append(h.from, 0)
	}
	for int(to) >= len(h.to) {
		h.to = append(h.to, 0)
	}
	return [3]*int32{&h.all, &h.from[from], &h.to[to]}
}

func (h *held) add(it *item, to NodeID) {
	i := h.packets.alloc()
	p := h.packets.at(i)
	p.item, p.to = *it, to
	for k, head := range h.heads(it.from, to) {
		p.links[k] = heldLink{after: *head}
		if *head != 0 {
			h.packets.at(*head).links[k].before = i
		}
		*head = i
	}
}

func (h *held) remove(i int32) {
	p := h.packets.at(i)
	for k, head := range h.heads(p.from, p.to) {
		l := p.links[k]
		if l.before != 0 {
			h.packets.at(l.before).links[k].after = l.after
		} else {
			*head = l.after
		}
		if l.after != 0 {
			h.packets.at(l.after).links[k].before = l.before
		}
	}
	h.packets.release(i)
}

// Release makes the held packets of some links arrive again, now.
func (w *World) Release(on func(from, to NodeID) bool) { w.releaseHeld(w.held.all, 0, on) }

// ReleaseOf is Release for links that all have this node at one of their ends: it
// asks for no others. A node that is not there has none.
func (w *World) ReleaseOf(id NodeID, on func(from, to NodeID) bool) {
	if id <= Nobody || int(id) >= len(w.nodes) {
		return
	}
	heads := w.held.heads(id, id)
	w.releaseHeld(*heads[1], 1, on)
	w.releaseHeld(*heads[2], 2, on)
}

// releaseHeld goes through one of the lists, from its first packet on. In which order
// packets arrive is the queue's to say.
func (w *World) releaseHeld(i int32, list int, on func(from, to NodeID) bool) {
	for i != 0 {
		p := w.held.packets.at(i)
		next := p.links[list].after
		if on(p.from, p.to) {
			it := p.item
			it.at = w.now
			w.held.remove(i)
			w.queue.push(it)
		}
		i = next
	}
}
