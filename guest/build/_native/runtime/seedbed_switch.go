package runtime

import (
	"internal/abi"
	"internal/goarch"
	"internal/runtime/syscall/linux"
	"internal/stringslite"
	"unsafe"
)

// This file reports switch points to seedbed, and carries out its decisions; package guest/internal/gosched is the other side. The
// race detector does not see the runtime, so a switch adds no happens-before edge.
//
// The state needs no lock: simulated threads switch only at system calls and clock readings. Outside the simulation the gate stays 0.

// The protocol, which package gosched documents.
const (
	seedbedCallNumber = 0x5eed
	seedbedTickWork   = 8192
)

const (
	seedbedOpAttach = iota
	seedbedOpFlush
	seedbedOpTick
	seedbedOpResume
	seedbedOpResumeStarved
	seedbedOpBeginTest
	seedbedOpBefore
	seedbedOpAfter
	seedbedOpStart
	seedbedOpWake
	seedbedOpTimer
)

const (
	seedbedGateTicks = 1 << iota
	seedbedGateRuntime
	seedbedGateSync
	seedbedGateCalls
	seedbedGateReleases
	seedbedGateIO
	seedbedGateNoPools
)

const (
	seedbedEnqueued = iota
	seedbedDequeued
	seedbedEnded
)

var seedbed struct {
	gate       uint8
	timerFired bool // a timer's function is running
	work       int  // hooks since the latest tick
	// parked counts the goroutines that are runnable, but in no queue. Only seedbed knows them.
	parked          int
	starvationCheck int64 // the time of the next one

	eventCount uintptr
	events     [256]uintptr

	classes [1024]struct {
		pc    uintptr
		class seedbedClass
	}
}

// seedbedHistoryLeft counts down the calls and map operations of a time slice. The race detector drops a report if the earlier access
// has left its goroutine's history, so other goroutines must run before that.
var seedbedHistoryLeft int64 = 1 << 62

const (
	seedbedHistorySlice = 8192
	seedbedStackPreempt = stackPreempt - 1<<64 // as a signed immediate
)

// seedbedGoroutine is a field of g.
type seedbedGoroutine struct {
	wakeOp uint8 // why it is runnable; 0 after a preemption
	atCall bool  // seedbedEnterFunction has made its stack check fail
}

func seedbedAttach() {
	seedbedRequest(seedbedOpAttach, nil, 0, 0, uintptr(unsafe.Pointer(&seedbed.events)))
	if seedbed.gate != 0 {
		netpollGenericInit() // an idle runtime waits there for the end of a hold
		seedbedHistoryLeft = seedbedHistorySlice
	}
}

//go:nosplit
func seedbedRequest(op uintptr, gp *g, pc, callee, object uintptr) uintptr {
	var id uintptr
	if gp != nil {
		id = uintptr(gp.goid)
	}
	op |= seedbed.eventCount << 8
	seedbed.eventCount = 0
	reply, _, errno := linux.Syscall6(seedbedCallNumber, op, uintptr(unsafe.Pointer(gp)), id, pc, callee, object)
	if errno != 0 {
		reply = 0
	}
	seedbed.gate = uint8(reply)
	return reply >> 8
}

// seedbedCountWork lets virtual time pass in a loop without system calls, and reports whether a gate is open.
//
//go:nosplit
func seedbedCountWork(gate uint8) bool {
	gp := getg()
	if seedbed.gate == 0 || gp != gp.m.curg || gp.m.p == 0 || !canPreemptM(gp.m) {
		return false
	}
	seedbed.work++
	if seedbed.work >= seedbedTickWork {
		seedbed.work = 0
		seedbedRequest(seedbedOpTick, nil, 0, 0, 0)
		if seedbed.parked > 0 { // the loop may be waiting for one of them
			gp.preempt = true
			gp.stackguard0 = stackPreempt
		}
	}
	return seedbed.gate&gate != 0
}

//go:linkname seedbedBeginTest
func seedbedBeginTest() { seedbedRequest(seedbedOpBeginTest, nil, 0, 0, 0) }

//go:linkname seedbedBypassesPools
func seedbedBypassesPools() bool { return seedbed.gate&seedbedGateNoPools != 0 }

//go:linkname seedbedBefore
//go:noinline
func seedbedBefore(object any) {
	if seedbedCountWork(seedbedGateSync) {
		seedbedReachOperation(seedbedOpBefore, uintptr(efaceOf(&object).data), false)
	}
}

//go:linkname seedbedAfter
//go:noinline
func seedbedAfter(object any) {
	if seedbed.gate&seedbedGateReleases != 0 && seedbedCountWork(seedbedGateReleases) {
		seedbedReachOperation(seedbedOpAfter, uintptr(efaceOf(&object).data), false)
	}
}

//go:linkname seedbedAfterIO
//go:noinline
func seedbedAfterIO() {
	if seedbedCountWork(seedbedGateIO) {
		seedbedReachOperation(seedbedOpAfter, 0, true)
	}
}

// seedbedReadCallers follows frame pointers. It must not grow the stack, to which fp may point.
//
//go:nosplit
func seedbedReadCallers(gp *g, fp uintptr, pcs []uintptr) {
	for i := 0; i < len(pcs) && gp.stack.lo <= fp && fp+goarch.PtrSize < gp.stack.hi; i++ {
		pcs[i] = *(*uintptr)(unsafe.Pointer(fp + goarch.PtrSize))
		fp = *(*uintptr)(unsafe.Pointer(fp))
	}
}

// seedbedReachOperation is called by a hook, which the operation has called.
//
//go:noinline
func seedbedReachOperation(op, object uintptr, inLibraryToo bool) {
	gp := getg()
	var pcs [6]uintptr
	seedbedReadCallers(gp, getfp(), pcs[:])
	operation := pcs[1]
	for _, pc := range pcs[2:] {
		class := seedbedClassify(pc)
		if class == seedbedWrapper {
			continue
		}
		if class == seedbedUser || inLibraryToo {
			// Nothing may preempt the goroutine between the decision and the switch.
			gp.m.locks++
			switches := seedbedRequest(op, gp, pc, operation, object) != 0
			gp.m.locks--
			if switches {
				mcall(seedbedPark)
			}
		}
		return
	}
}

// seedbedEnterFunction precedes the stack check of the main module's functions. They have no frame yet, so it leaves the switch point
// to newstack.
//
//go:linkname seedbedEnterFunction
//go:nosplit
func seedbedEnterFunction() {
	if seedbedCountWork(seedbedGateCalls) {
		gp := getg()
		gp.seedbed.atCall = true
		gp.stackguard0 = stackPreempt
	}
}

// seedbedReachCall returns only if the runtime itself wants to preempt the goroutine.
func seedbedReachCall(gp *g, caller uintptr) {
	if seedbedHistoryLeft <= 0 {
		gp.preempt = true
		seedbedRequest(seedbedOpTick, nil, 0, 0, 0)
	}
	if !gp.seedbed.atCall {
		return
	}
	gp.seedbed.atCall = false
	if seedbedClassify(gp.sched.pc) == seedbedUser {
		if seedbedClassify(caller) != seedbedUser {
			caller = gp.sched.pc
		}
		if seedbedRequest(seedbedOpBefore, gp, caller, gp.sched.pc, 0) != 0 {
			seedbedPark(gp)
		}
	}
	if !gp.preempt {
		gp.syncSafePoint = false
		gp.stackguard0 = gp.stack.lo + stackGuard
		gogo(&gp.sched)
	}
}

// seedbedPark preempts the running goroutine without queueing it. To the garbage collector and to testing/synctest it is runnable.
func seedbedPark(gp *g) {
	trace := traceAcquire()
	if trace.ok() {
		trace.GoPreempt()
	}
	casgstatus(gp, _Grunning, _Grunnable)
	if trace.ok() {
		traceRelease(trace)
	}
	dropg()
	seedbedAddParked(gp)
	schedule()
}

// seedbedAddParked hands a goroutine over: seedbed may resume it once it has seen this event.
func seedbedAddParked(gp *g) {
	seedbed.parked++
	seedbedAddEvent(gp, seedbedDequeued)
}

// seedbedParksOnWake is the switch point of a goroutine that is about to get the CPU.
func seedbedParksOnWake(gp *g) bool {
	seedbedHistoryLeft = max(seedbedHistoryLeft, seedbedHistorySlice)
	op := uintptr(gp.seedbed.wakeOp)
	gp.seedbed.wakeOp = 0
	if op == 0 || seedbed.gate&seedbedGateSync == 0 {
		return false
	}
	pc := seedbedFindWakeSite(gp, op)
	if pc == 0 || seedbedRequest(op, gp, pc, 0, 0) == 0 {
		return false
	}
	seedbedAddParked(gp)
	return true
}

// seedbedFindWakeSite returns 0 if the goroutine runs only the standard library.
func seedbedFindWakeSite(gp *g, op uintptr) uintptr {
	var pcs [24]uintptr
	switch {
	case op == seedbedOpStart:
		pcs[0] = gp.gopc
		pcs[1] = gp.startpc + 1
	case gp.sched.pc == gp.startpc: // time.AfterFunc, which also ends contexts
		return gp.startpc + 1
	default:
		seedbedReadCallers(gp, gp.sched.bp, pcs[:])
	}
	for _, pc := range pcs[:] {
		if seedbedClassify(pc) == seedbedUser {
			return pc
		}
	}
	return 0
}

//go:nosplit
func seedbedTrackStatus(gp *g, from, to uint32) {
	if seedbed.gate&seedbedGateRuntime != 0 && (from == _Grunnable || to == _Grunnable || from == _Grunning && to == _Gdead) {
		systemstack(func() { seedbedRecordStatus(gp, from, to) })
	}
}

func seedbedRecordStatus(gp *g, from, to uint32) {
	event := uintptr(seedbedEnqueued)
	gp.seedbed.wakeOp = 0
	switch {
	case to == _Gdead:
		event = seedbedEnded
	case from == _Grunnable:
		event = seedbedDequeued
	case from == _Grunning, from == _Gwaiting && gp.waitreason == waitReasonPreempted:
	case seedbed.timerFired:
		gp.seedbed.wakeOp = seedbedOpTimer
	case from == _Gdead:
		gp.seedbed.wakeOp = seedbedOpStart
	default:
		gp.seedbed.wakeOp = seedbedOpWake
	}
	seedbedAddEvent(gp, event)
}

func seedbedAddEvent(gp *g, event uintptr) {
	seedbed.events[seedbed.eventCount] = uintptr(unsafe.Pointer(gp)) | event
	seedbed.eventCount++
	if seedbed.eventCount == uintptr(len(seedbed.events)) {
		seedbedRequest(seedbedOpFlush, nil, 0, 0, 0)
	}
}

// seedbedResumeStarved returns a parked goroutine that must run before the queued ones, or nil.
func seedbedResumeStarved() *g {
	const interval = 250_000 // nanoseconds
	if seedbed.parked == 0 {
		return nil
	}
	now := nanotime()
	if now < seedbed.starvationCheck {
		return nil
	}
	seedbed.starvationCheck = now + interval
	return seedbedUnpark(seedbedRequest(seedbedOpResumeStarved, nil, 0, 0, 0))
}

// seedbedResume is called when the queues are empty. If all parked goroutines are held, it limits the runtime's wait instead.
func seedbedResume(pollUntil *int64) *g {
	if seedbed.parked == 0 {
		if seedbed.gate&seedbedGateRuntime != 0 {
			seedbed.gate |= seedbedGateSync // the wait refills the budget of switch points
		}
		return nil
	}
	reply := seedbedRequest(seedbedOpResume, nil, 0, 0, 0)
	if reply&1 == 0 {
		return seedbedUnpark(reply)
	}
	if until := nanotime() + int64(reply); *pollUntil == 0 || until < *pollUntil {
		*pollUntil = until
	}
	return nil
}

func seedbedUnpark(address uintptr) *g {
	if address != 0 {
		seedbed.parked--
	}
	return guintptr(address).ptr()
}

// seedbedClass says whose code a function is.
type seedbedClass uint8

const (
	seedbedLibrary seedbedClass = iota
	seedbedWrapper              // it only passes a call on
	seedbedUser
)

// seedbedClassify takes a return address, or 0.
func seedbedClassify(pc uintptr) seedbedClass {
	cached := &seedbed.classes[pc%uintptr(len(seedbed.classes))]
	if cached.pc != pc {
		cached.class = seedbedClassifyFunction(findfunc(pc - 1))
		cached.pc = pc
	}
	return cached.class
}

func seedbedClassifyFunction(f funcInfo) seedbedClass {
	if !f.valid() {
		return seedbedLibrary
	}
	file, _ := funcline1(f, f.entry(), false)
	name := funcname(f)
	if file == "<autogenerated>" || name == "runtime.deferreturn" || stringslite.HasPrefix(name, "sync.(*rlocker)") {
		return seedbedWrapper
	}
	if file == "context/context.go" && stringslite.Index(name, ".func") >= 0 { // a CancelFunc
		return seedbedWrapper
	}
	root, _, hasDirectory := stringslite.Cut(file, "/")
	if !hasDirectory || f.flag&abi.FuncFlagAsm != 0 {
		return seedbedLibrary
	}
	for _, standard := range seedbedStandardRoots {
		if root == standard {
			return seedbedLibrary
		}
	}
	return seedbedUser
}
