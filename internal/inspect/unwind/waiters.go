package unwind

import (
	"slices"
	"strings"
)

// Some states of waiting goroutines.
const (
	MutexLock   = "sync.Mutex.Lock" // also a writer that waits for another writer of an RWMutex
	WriteLock   = "sync.RWMutex.Lock"
	ReadLock    = "sync.RWMutex.RLock"
	CondWait    = "sync.Cond.Wait"
	EmptySelect = "select (no cases)"
)

// semaphoreOffsets locate the semaphore of each kind of wait in its lock.
var semaphoreOffsets = map[string]uint64{MutexLock: 4, WriteLock: 8, ReadLock: 12}

// idleCollectors are the states of goroutines whose stacks have only stale pointers to the program's objects.
var idleCollectors = []string{"GC worker (idle)", "GC sweep wait", "GC scavenge wait"}

// Waiter is a goroutine that only an operation on a channel or on an object of package sync can wake.
type Waiter struct {
	ID      uint64
	Address uint64 // for ReadGoroutine
	State   string
	Lock    uint64 // the address of the Mutex or RWMutex that it waits for, or 0

	objects []uint64 // any of which could wake it
	sudogs  []uint64 // its entries in their queues
}

// ListWaiters returns the waiters that are not the runtime's own.
func (p *Process) ListWaiters(list List) (waiters []Waiter) {
	for _, g := range p.walkList(list) {
		if w, ok := p.readWaiter(g); ok && !p.isSystem(g) {
			waiters = append(waiters, w)
		}
	}
	return waiters
}

func (p *Process) readWaiter(g uint64) (w Waiter, ok bool) {
	m, l := memory(p.Memory), &p.Table.layout
	w = Waiter{ID: m.read64(g + l.id), Address: g, State: p.readWaitReason(g)}
	var objectField uint64
	switch w.State {
	case EmptySelect, "chan send (nil chan)", "chan receive (nil chan)":
		return w, true
	case "select", "chan send", "chan receive":
		objectField = l.channel
	case MutexLock, WriteLock, ReadLock, CondWait, "sync.WaitGroup.Wait":
		objectField = l.element
	default:
		return w, false
	}
	isChannel := objectField == l.channel
	for sudog := m.read64(g + l.waiting); sudog != 0 && len(w.sudogs) < mostLinks; sudog = m.read64(sudog + l.nextCase) {
		w.sudogs = append(w.sudogs, sudog)
		w.objects = append(w.objects, m.read64(sudog+objectField))
		if !isChannel { // the link leads to other goroutines
			break
		}
	}
	if len(w.objects) == 0 {
		return w, w.State == "select" // all of whose channels are nil
	}
	if offset, isLock := semaphoreOffsets[w.State]; isLock {
		w.Lock = w.objects[0] - offset
	}
	return w, true
}

// readWaitReason returns "" unless the goroutine waits for a known reason.
func (p *Process) readWaitReason(g uint64) string {
	status, reason := p.readStatus(g), memory(p.Memory).read8(g+p.Table.layout.waitReason)
	if status != statusWaiting && status != statusLeaked || reason >= uint64(len(p.Table.waitReasons)) {
		return ""
	}
	return p.Table.waitReasons[reason]
}

// isSystem reports whether the runtime has started the goroutine for its own work.
func (p *Process) isSystem(g uint64) bool {
	r := p.Table.ReadRegisters(p.Memory, g)
	creator := p.Table.lookUp(r.Creator).frames
	return r.ID != 1 && len(creator) > 0 && strings.HasPrefix(creator[0].Function, "runtime.")
}

// IsCollecting reports whether the collector sweeps, or finalizers or cleanups run. Their queues are roots that FindUnreachable
// cannot see.
func (p *Process) IsCollecting(list List) bool {
	for _, g := range p.walkList(list) {
		if !p.isAlive(g) || !p.isSystem(g) {
			continue
		}
		creator := p.Table.lookUp(p.Table.ReadRegisters(p.Memory, g).Creator).frames[0].Function
		runsCallbacks := creator == "runtime.createfing" || strings.Contains(creator, "cleanupQueue")
		reason := p.readWaitReason(g)
		if p.readStatus(g) != statusWaiting || runsCallbacks && reason != "finalizer wait" && reason != "cleanup wait" {
			return true
		}
	}
	return false
}

// FindUnreachable returns the waiters that can never wake, by the rule of Go's goroutine leak profile: their objects are reachable
// neither from a global nor from a goroutine that may run. Those in stuck, by ID, are already known never to wake.
//
// No goroutine may be running, since it could have pointers in registers, and IsCollecting must be false.
func (p *Process) FindUnreachable(list List, waiters []Waiter, stuck map[uint64]bool) []Waiter {
	if len(waiters) == 0 {
		return nil
	}
	k := p.newMarker(waiters[0].Address)
	if k == nil {
		return nil
	}
	// The runtime's own lists reach every goroutine and sudog. Marking them first keeps them from being scanned on that account.
	withheld := make(map[uint64][]extent, len(waiters))
	for _, w := range waiters {
		roots := []extent{k.mark(w.Address), p.findUsedStack(w.Address)}
		for _, sudog := range w.sudogs {
			roots = append(roots, k.mark(sudog))
		}
		withheld[w.Address] = roots
	}
	for _, g := range p.walkList(list) {
		record := k.mark(g)
		if p.isAlive(g) && withheld[g] == nil && !slices.Contains(idleCollectors, p.readWaitReason(g)) {
			k.addRoots(record, p.findUsedStack(g))
		}
	}
	k.addRoots(p.Table.variables[:]...)
	k.addSpecials()
	waiters = slices.Clone(waiters)
	for scanned := 0; len(waiters) > 0 && len(k.pending) > 0; {
		scanned += len(k.pending)
		k.scanLevel()
		if scanned < len(waiters) && len(k.pending) > 0 { // or a long list would cost a pass over the waiters per element
			continue
		}
		scanned = 0
		waiters = slices.DeleteFunc(waiters, func(w Waiter) bool {
			mayWake := !stuck[w.ID] && slices.ContainsFunc(w.objects, k.isReachable)
			if mayWake {
				k.addRoots(withheld[w.Address]...)
			}
			return mayWake
		})
	}
	return waiters
}

func (p *Process) findUsedStack(g uint64) extent {
	m, l := memory(p.Memory), &p.Table.layout
	return extent{max(m.read64(g+l.sched), m.read64(g+l.stack)), m.read64(g + l.stack + stackTop)}
}

// FindHighestID returns the ID of the goroutine that was created last, even if it has ended.
func (p *Process) FindHighestID(list List) (id uint64) {
	for _, g := range p.walkList(list) {
		id = max(id, memory(p.Memory).read64(g+p.Table.layout.id))
	}
	return id
}

// ReadTestLabel returns the name of the test that a goroutine descends from, which package guest/build keeps behind its profiler
// labels. The result is arbitrary if the program has set labels of its own.
func (p *Process) ReadTestLabel(g uint64) string {
	const nameOffset, maxLength = 64, 4096
	m := memory(p.Memory)
	name := m.read64(g+p.Table.layout.labels) + nameOffset
	return m.readString(m.read64(name), min(m.read64(name+8), maxLength))
}
