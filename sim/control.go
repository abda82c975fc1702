package sim

import (
	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/internal/contract/searchhook"
)

// Control is the interface of seedbed's exhaustive searches, and of no use to models and tests.
//
// Deprecated: For seedbed's own use. Search schedules with the explore command.
func (w *World) Control() searchhook.World[NodeID] {
	if w.control == nil {
		w.control = &controller{w: w}
	}
	return w.control
}

// controller implements searchhook.World.
type controller struct {
	w        *World
	visitors []func(NodeID, searchhook.Effect)
	take     func(searchhook.Packet[NodeID]) // nil: packets travel as the network says
	events   uint64
	// queuesSyncs has a sync that takes no time complete after its handler, as any other does. Checks rely on that when
	// they read a node's memory at a fact that follows a sync.
	queuesSyncs bool
}

// lastOrigin is the origin of the items that follow all others of their instant: see queue.rank.
const lastOrigin NodeID = -1

func (c *controller) OnPoint(visit func(NodeID, searchhook.Effect)) {
	c.visitors = append(c.visitors, visit)
}

// crashesBefore passes a crash point, and reports whether the node crashed there.
func (w *World) crashesBefore(n *incarnation, e searchhook.Effect) bool {
	return w.control != nil && w.control.visitPoint(n, e)
}

func (c *controller) visitPoint(n *incarnation, e searchhook.Effect) (crashed bool) {
	for _, visit := range c.visitors {
		if visit(n.id, e); n.guard&guardDown != 0 {
			return true
		}
	}
	return false
}

func (c *controller) Departed(id NodeID) uint64 {
	if n := c.w.incarnation(id); n.lasting != nil {
		return n.departed
	}
	return 0
}

func (c *controller) Capture(take func(searchhook.Packet[NodeID])) {
	if c.take = take; take == nil {
		return
	}
	c.queuesSyncs = true
	q := &c.w.queue
	var pending []item
	for it := q.pop(clock.Never); it != nil; it = q.pop(clock.Never) {
		pending = append(pending, *it)
	}
	q.current = int64(c.w.now) >> slotBits // an empty wheel can be turned back
	for _, it := range pending {
		if it.ref > 0 && q.pool.at(it.ref).to != Nobody {
			c.routePacket(it)
		} else {
			q.push(it)
		}
	}
}

func (c *controller) IsCapturing() bool { return c.take != nil }

// routePacket queues a packet, unless packets are being captured.
func (c *controller) routePacket(it item) {
	w, q := c.w, &c.w.queue
	if c.take == nil {
		q.push(it)
		return
	}
	e := *q.pool.at(it.ref)
	q.pool.release(it.ref)
	c.take(searchhook.Packet[NodeID]{
		From: it.from, To: e.to, Number: it.seq(), Message: e.msg,
		Deliver: func() { c.pushEntry(w.now, it.order, it.from, e) },
		Drop:    func() { w.drop(it.from, e.to, it.seq(), e.lamport, e.source, e.msg) },
	})
}

func (c *controller) AfterInstant(t clock.Time, f func()) {
	c.events++
	c.pushEntry(t, c.events<<copyBits, lastOrigin, entry{msg: f})
}

func (c *controller) pushEntry(t clock.Time, order uint64, from NodeID, e entry) {
	q := &c.w.queue
	i := q.pool.alloc()
	*q.pool.at(i) = e
	q.push(item{t, order, i, from})
}

func (c *controller) NextInstant() clock.Time { return c.w.queue.next() }
