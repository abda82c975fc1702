package unwind

import (
	"cmp"
	"fmt"
	"strings"
)

// mostLinks bounds the walk along a list in a program's memory.
const mostLinks = 1 << 16

// describeWait fills in what a waiting goroutine waits for.
func (p *Process) describeWait(g uint64, frames []physicalFrame, out *Goroutine) {
	m, l := memory(p.Memory), &p.Table.layout
	out.State = "waiting"
	if reason := m.read8(g + l.waitReason); reason > 0 && reason < uint64(len(p.Table.waitReasons)) {
		out.State = p.Table.waitReasons[reason]
	}
	switch {
	case out.State == "IO wait" && p.Describe != nil:
		const descriptorField = 16 // poll.FD.Sysfd, after its mutex; a netFD begins with a poll.FD
		if at := cmp.Or(p.findArguments(frames, "internal/poll.(*FD)."), p.findArguments(frames, "net.(*netFD).connect")); at != 0 {
			out.Object = p.Describe(int32(m.read32(m.read64(at) + descriptorField)))
		}
	case strings.HasPrefix(out.State, "chan send"), strings.HasPrefix(out.State, "select"):
		waiter := m.read64(g + l.waiting)
		for n := 0; waiter != 0 && n < mostLinks && !out.Sends; n++ {
			if channel := m.read64(waiter + l.channel); p.findQueueHead(waiter) == m.read64(channel+l.senders) {
				out.Sends, out.Object = true, "an unbuffered channel"
				if capacity := m.read64(channel + l.capacity); capacity > 0 {
					out.Object = fmt.Sprintf("a full channel (%d of %d)", m.read64(channel+l.buffered), capacity)
				}
			}
			waiter = m.read64(waiter + l.nextCase)
		}
	}
}

// findQueueHead returns the first waiter in the queue that a waiter is in.
func (p *Process) findQueueHead(waiter uint64) uint64 {
	for range mostLinks {
		previous := memory(p.Memory).read64(waiter + p.Table.layout.previous)
		if previous == 0 {
			break
		}
		waiter = previous
	}
	return waiter
}
