// Package gosched applies a schedule to the goroutines of a native Go program. It answers the requests that guest/build/_native adds to
// the runtime, and leaves the decisions to package preemptexec, as on WebAssembly.
//
// A request is a system call. Its arguments are an operation, with the number of buffered events above the low byte; a goroutine's
// address and ID; the return addresses into the caller and into the operation; and the object. The reply has the gate, which enables
// hooks, in its low byte, and the operation's result above that.
package gosched

import (
	"encoding/binary"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/kernel"
	"github.com/seedbed-sim/seedbed/guest/internal/preemptexec"
	"github.com/seedbed-sim/seedbed/internal/contract/preemptplan"
)

const (
	opAttach        = iota // main.main is next; the object is the buffer of events
	opFlush                // that buffer is full
	opTick                 // the program has passed another 8,192 hooks
	opResume               // returns a goroutine, or an odd number of nanoseconds to wait
	opResumeStarved        // returns a goroutine, or 0
	opBeginTest

	// Switch points return 1 for a switch.
	opBefore
	opAfter
	opStart
	opWake
	opTimer
)

const (
	gateTicks   = 1 << iota
	gateRuntime // events
	gateSync
	gateCalls
	gateReleases
	gateIO      // with the race detector: a switch point follows each read
	gateNoPools // with the race detector: sync.Pool keeps nothing
)

// An event is the address of a goroutine, plus one of these.
const (
	eventEnqueued = iota
	eventDequeued
	eventEnded

	eventMask  = 7
	eventBytes = 8
	maxEvents  = 256
)

// Virtual CPU time, on the slowest machine.
const (
	requestCost = 100 * time.Nanosecond
	tickCost    = 80 * time.Microsecond
)

// A request costs the host as much as a thousand atomic operations, so after a burst there is one switch point per interval. They
// come in stretches, since most bugs need two that are close together.
const (
	pointBurst    = 500
	pointStretch  = 32
	pointInterval = 100 * time.Microsecond
)

// Location is a switch point in the executable.
type Location struct {
	Cause      string // preemptplan.Start, Wake or Timer; empty for a call
	PC, Callee uint64 // return addresses
	After      bool   // the call has had its effect
}

// Process is one executable's runtime, from its first request to its end.
type Process struct {
	Kernel *kernel.Process
	// Node is nil if the process has no schedule.
	Node       *preemptexec.Node
	ReadMemory func(address uint64, b []byte) bool
	FindSite   func(Location) *preemptexec.Site // may return nil

	policy   *preemptexec.Scheduler // nil without a Node, and before opAttach
	baseGate uint64
	events   uint64 // the address of the buffer
	buffer   [maxEvents * eventBytes]byte
	sites    map[Location]*preemptexec.Site
	handles  map[uint64]preemptexec.Handle
	// addresses is indexed by handles. The runtime reuses its goroutines, and never frees them.
	addresses []uint64

	budgetFull time.Duration // the time at which a whole burst is available again
	exhausted  bool
}

// Serve answers a request. computed means that the thread has been busy for long, so that others are due.
func (p *Process) Serve(args [6]uint64) (reply uint64, computed bool) {
	op, eventCount := uint8(args[0]), args[0]>>8
	p.Kernel.Compute(requestCost)
	switch op {
	case opAttach:
		p.attach(args[5])
	case opTick:
		p.Kernel.Compute(tickCost)
	case opBeginTest:
		p.budgetFull = 0
	}
	if p.policy == nil {
		return p.baseGate, op == opTick
	}
	p.readEvents(min(eventCount, maxEvents))
	var result uint64
	switch {
	case op == opResume:
		result = p.addresses[p.policy.Resume()]
		if result == 0 {
			result = uint64(p.policy.LimitWait(time.Hour)) | 1
		}
	case op == opResumeStarved:
		result = p.addresses[p.policy.ResumeStarved()]
	case op >= opBefore && p.reachPoint(op, args):
		result = 1
	}
	return result<<8 | p.updateGate(), op == opTick
}

func (p *Process) attach(events uint64) {
	p.baseGate = gateTicks
	if p.Kernel.Rand().Uint64()%2 == 0 { // the other half can find a use after Put
		p.baseGate |= gateNoPools
	}
	if p.Node == nil {
		return
	}
	p.baseGate |= gateRuntime
	p.policy = p.Node.StartProcess(p.Kernel)
	p.events = events
	p.sites = map[Location]*preemptexec.Site{}
	p.handles = map[uint64]preemptexec.Handle{}
	p.addresses = []uint64{0}
}

func (p *Process) updateGate() uint64 {
	left := pointBurst - (p.budgetFull-p.Kernel.Monotonic())/pointInterval
	p.exhausted = left <= 0 || p.exhausted && left < pointStretch
	if p.exhausted {
		return p.baseGate
	}
	gate := p.baseGate | gateSync | gateIO
	if p.Node.Schedule.Calls {
		gate |= gateCalls
	}
	if p.Node.Schedule.Releases {
		gate |= gateReleases
	}
	return gate
}

func (p *Process) readEvents(count uint64) {
	buffer := p.buffer[:count*eventBytes]
	if !p.ReadMemory(p.events, buffer) {
		return
	}
	for ; len(buffer) > 0; buffer = buffer[eventBytes:] {
		event := binary.LittleEndian.Uint64(buffer)
		g := p.findHandle(event &^ eventMask)
		switch event & eventMask {
		case eventEnqueued:
			p.policy.Enqueue(g, "") // the runtime keeps the cause
		case eventDequeued:
			p.policy.Dequeue(g)
			p.policy.Park(g)
		case eventEnded:
			p.policy.Forget(g)
		}
	}
}

func (p *Process) findHandle(address uint64) preemptexec.Handle {
	if p.handles[address] == 0 {
		p.handles[address] = preemptexec.Handle(len(p.addresses))
		p.addresses = append(p.addresses, address)
	}
	return p.handles[address]
}

var causes = map[uint8]string{opStart: preemptplan.Start, opWake: preemptplan.Wake, opTimer: preemptplan.Timer}

// reachPoint reports whether the goroutine is to be preempted.
func (p *Process) reachPoint(op uint8, args [6]uint64) bool {
	g, id, object := p.findHandle(args[1]), int64(args[2]), uint32(args[5])
	location := Location{Cause: causes[op], PC: args[3], Callee: args[4], After: op == opAfter}
	now := p.Kernel.Monotonic()
	p.budgetFull = min(max(p.budgetFull, now)+pointInterval, now+pointBurst*pointInterval)
	site, known := p.sites[location]
	if !known {
		site = p.FindSite(location)
		p.sites[location] = site
	}
	p.policy.Dequeue(g) // it is not its own rival
	return site != nil && Reach(p.Kernel, p.Node.Schedule, p.policy, preemptexec.Point{Handle: g, ID: id, Site: site, Object: object})
}

// Reach reports whether a fault or the schedule preempts a goroutine at a point, and records that in the run.
func Reach(k *kernel.Process, schedule *preemptplan.Schedule, policy *preemptexec.Scheduler, point preemptexec.Point) bool {
	if event := policy.ClassifyLock(point); event != "" {
		if stall := k.ReportStallPoint(event, point.Site.Function); stall > 0 {
			k.Emit(preemptplan.NewFact(policy.Stall(point, stall)))
			return true
		}
	}
	made := policy.Reach(point)
	if made != nil && len(schedule.Switches) > 0 { // a strategy's switches would flood the trace
		k.Emit(preemptplan.NewFact(*made))
	}
	return made != nil
}
