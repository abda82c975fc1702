package unwind

import "fmt"

// layout has the offsets of fields in the runtime's structures. They change between releases of Go, so they are read from the
// program's own type descriptors.
type layout struct {
	// Of g.
	stack, sched, status, id, waitReason, stops, parent, creator, waiting, labels uint64
	// Of sudog, which is a goroutine in the queue of a channel.
	previous, nextCase, channel, element uint64
	// Of hchan.
	buffered, capacity, senders uint64
}

// Offsets that the runtime's assembly code depends on too.
const (
	stackTop = 8 // in g.stack
	schedPC  = 8 // in g.sched, after the stack pointer
	schedG   = 16
)

func findLayout(m memory) (l layout, err error) {
	var fields map[string]uint64
	offset := func(name string) uint64 {
		at, ok := fields[name]
		if !ok && err == nil {
			err = fmt.Errorf("the program's runtime has no field %s; its release of Go is not supported", name)
		}
		return at
	}
	fields = findFields(m, "parentGoid", "sched")
	l.stack, l.sched, l.status, l.id = offset("stack"), offset("sched"), offset("atomicstatus"), offset("goid")
	l.waitReason, l.stops, l.waiting = offset("waitreason"), offset("trackingSeq"), offset("waiting")
	l.parent, l.creator = offset("parentGoid"), offset("gopc")
	l.labels = offset("labels")
	fields = findFields(m, "waittail", "prev")
	l.previous, l.nextCase, l.channel = offset("prev"), offset("waitlink"), offset("c")
	l.element = offset("elem")
	fields = findFields(m, "dataqsiz", "sendq")
	l.buffered, l.capacity, l.senders = offset("qcount"), offset("dataqsiz"), offset("sendq")
	return l, err
}

// findFields returns the offsets of all fields of the structure that has an unexported field of this name. Libraries copy the
// runtime's structures, but then also their layout. In a large program some number may equal the name's address, so the structure must
// have the field sibling too.
func findFields(m memory, field, sibling string) map[string]uint64 {
	const size, offsetWord = 24, 16 // of abi.StructField: a name, a type, an offset
	fields := map[string]uint64{}
	for at := range m.findPointers(string([]byte{0, byte(len(field))}) + field) {
		for at >= size && m.read64(at+offsetWord) != 0 {
			at -= size
		}
		for last := uint64(0); at < uint64(len(m)); at += size {
			name, offset := m.read64(at), m.read64(at+offsetWord)
			if offset < last || name == 0 || name >= uint64(len(m)) {
				break
			}
			if text := m.readString(name+2, m.read8(name+1)); fields[text] == 0 {
				fields[text] = offset
			}
			last = offset
		}
		if fields[field] > 0 && fields[sibling] > 0 {
			return fields
		}
		clear(fields)
	}
	return nil
}

// findWaitReasons reads runtime.waitReasonStrings, whose first element is empty.
func findWaitReasons(m memory) []string {
	const second, longest = "GC assist marking", 64
	for at := range m.findPointers(second) {
		if m.read64(at+8) != uint64(len(second)) || m.read64(at-8) != 0 {
			continue
		}
		reasons := []string{""}
		for ; m.read64(at+8) > 0 && m.read64(at+8) < longest; at += 16 {
			reasons = append(reasons, m.readString(m.read64(at), m.read64(at+8)))
		}
		return reasons
	}
	return nil
}
