package tcp

import (
	"container/heap"
	"time"
)

// alarms are the connections that must be woken, the next one first. Of two that are due at the same time it is
// the older one.
type alarms []*Conn

// set has a connection woken at a time.
func (a *alarms) set(c *Conn, at time.Duration) {
	switch was := c.alarm; {
	case at == was:
	case at == never:
		heap.Remove(a, c.place-1)
		c.alarm = never
	case was == never:
		c.alarm = at
		heap.Push(a, c)
	default:
		c.alarm = at
		heap.Fix(a, c.place-1)
	}
}

// Len is part of heap.Interface.
func (a alarms) Len() int { return len(a) }

// Less is part of heap.Interface.
func (a alarms) Less(i, j int) bool {
	return a[i].alarm < a[j].alarm || a[i].alarm == a[j].alarm && a[i].order < a[j].order
}

// Swap is part of heap.Interface.
func (a alarms) Swap(i, j int) {
	a[i], a[j] = a[j], a[i]
	a[i].place, a[j].place = i+1, j+1
}

// Push is part of heap.Interface.
func (a *alarms) Push(c any) {
	*a = append(*a, c.(*Conn))
	c.(*Conn).place = len(*a)
}

// Pop is part of heap.Interface.
func (a *alarms) Pop() any {
	last := len(*a) - 1
	c := (*a)[last]
	(*a)[last] = nil
	*a = (*a)[:last]
	return c
}
