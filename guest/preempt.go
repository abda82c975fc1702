package guest

import (
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/gosched"
	"github.com/seedbed-sim/seedbed/guest/internal/kernel"
	"github.com/seedbed-sim/seedbed/guest/internal/preemptexec"
	"github.com/seedbed-sim/seedbed/guest/internal/testwatch"
	"github.com/seedbed-sim/seedbed/guest/internal/wasm"
	"github.com/seedbed-sim/seedbed/internal/contract/preemptplan"
)

// preemptor connects the hooks of a process to its preemptexec.Scheduler.
//
// A goroutine is preempted as by a failed stack check, at the entry of a function. When the runtime is about to run it
// again, the host takes it away, and later hands it back as if it were stolen from another processor. To the garbage
// collector and to testing/synctest it is runnable all the while.
type preemptor struct {
	*process
	policy *preemptexec.Scheduler
	table  *hookTable
	sites  *siteCache

	schedule *preemptplan.Schedule
	locks    preemptexec.Locks

	sp         uint32  // in the current hook: the address of the return address, which arguments and results follow
	timerFired bool    // the next goroutine to become runnable was woken by a timer
	reenters   bool    // the next hook is the second of one call; see wasm.Observe
	pointsLeft *uint64 // in the window
	windowEnd  time.Duration
}

// A hook costs far more than an atomic operation, so hot loops run without switch points for most of each window.
const (
	pointWindow     = time.Millisecond
	pointsPerWindow = 20_000
)

// Go's registers, besides stackGlobal.
const (
	contextGlobal   = 1
	goroutineGlobal = 2
)

// startPreemption enables the hooks if the node has a schedule, or if its tests are watched.
func (g *process) startPreemption() {
	node := g.options.Preemption
	if node == nil && g.tests != nil {
		node = preemptexec.NewPassiveNode()
	}
	if node == nil {
		return
	}
	if g.instance.sites == nil {
		g.instance.sites = newSiteCache(g.program.image.symbols)
	}
	g.preemptor = &preemptor{
		process: g, policy: node.StartProcess(g.kernel), schedule: node.Schedule,
		table: &g.program.image.hookTable, sites: g.instance.sites, pointsLeft: g.instance.executor.pointCounter(),
	}
	g.preemptor.updateGate()
	if g.tests != nil {
		g.tests.Attach(g.suspend, &g.preemptor.locks)
	}
}

func (p *preemptor) updateGate() {
	if now := p.kernel.Monotonic() - p.skipped; now >= p.windowEnd {
		p.windowEnd, *p.pointsLeft = now+pointWindow, pointsPerWindow
	}
	gate := gateRuntime
	if p.tests != nil {
		gate |= gateTests
	}
	if p.policy.HasParked() || p.isSettling() {
		gate |= gateParked
	}
	if *p.pointsLeft > 0 {
		if gate |= gateSync; p.schedule.Calls {
			gate |= gateCalls
		}
		if p.schedule.Releases {
			gate |= gateReleases
		}
	}
	p.setGate(gate)
}

func (p *preemptor) handleHook(function int) uint64 {
	if p.reenters {
		p.reenters = false
		return wasm.Proceed
	}
	p.sp = uint32(p.instance.globals[stackGlobal].Get())
	switch p.table.roles[function] {
	case roleTimer:
		p.timerFired = p.runningGoroutine() == 0
		if p.tests != nil {
			p.tests.Polling.HandleTimer()
		}
	case roleExit: // Exit(code int)
		return p.maybeSettle(int(uint8(p.readWord(1))))
	case roleStatus: // casgstatus(gp *g, from, to uint32)
		p.trackStatus(preemptexec.Handle(p.readWord(1)), uint32(p.readWord(2)), uint32(p.readWord(2)>>32))
	case roleExecute: // execute(gp *g, inheritTime bool)
		p.maybeEndTests()
		defer p.updateGate()
		return p.maybePark(preemptexec.Handle(p.readWord(1)))
	case roleFindWork: // findRunnable() (gp *g, inheritTime, tryWakeP bool)
		if starved := p.policy.ResumeStarved(); starved != 0 {
			return p.returnWords(uint64(starved), 0)
		}
	case roleIdle: // stealWork(now int64) (gp *g, inheritTime bool, now, pollUntil int64, newWork bool)
		// Any pollUntil keeps the runtime from reporting a deadlock while goroutines are held.
		now, pollUntil := p.readWord(1), uint64(p.monotonic()+time.Hour)
		return p.returnWords(now, uint64(p.policy.Resume()), 0, now, pollUntil, 0)
	case rolePoll: // netpoll(delay int64)
		p.maybeEndTests() // a ticker that nobody reads can keep the scheduler busy by itself
		p.memory.write64(p.sp+8, uint64(p.limitWait(time.Duration(p.readWord(1)))))
	case roleSlowUnlock:
		return p.maybeObserve(function)
	default:
		return p.maybePreempt(function)
	}
	return wasm.Proceed
}

func (p *preemptor) trackStatus(g preemptexec.Handle, from, to uint32) {
	const runnable, dead = 1, 6
	switch {
	case to == runnable && p.timerFired:
		p.timerFired = false
		p.policy.Enqueue(g, preemptplan.Timer)
	case to == runnable && from == dead:
		p.policy.Enqueue(g, preemptplan.Start)
	case to == runnable:
		p.policy.Enqueue(g, preemptplan.Wake)
	case from == runnable: // coroutines do not pass through execute
		p.policy.Dequeue(g)
	case to == dead:
		p.policy.Forget(g)
	}
}

// maybePreempt handles the switch point at the entry of a function.
func (p *preemptor) maybePreempt(function int) uint64 {
	*p.pointsLeft--
	if *p.pointsLeft == 0 {
		defer p.locks.Forget()
		p.updateGate()
	}
	caller, entry, hook := p.readWord(0), entryOf(function), &p.program.image.module.Hooks[function]
	if !p.table.isUserPC(caller) {
		return wasm.Proceed
	}
	if p.memory.read64(p.sp-8) == entry { // the runtime restarts the function, after a switch or on a larger stack
		p.memory.write64(p.sp-8, 0)
		return p.maybeObserve(function)
	}
	g := p.runningGoroutine()
	if uint64(g) != p.instance.globals[goroutineGlobal].Get() { // on the system stack
		return wasm.Proceed
	}
	site, object := p.sites.findCall(caller, entry), uint32(p.readWord(1))
	if site != nil && site.UsesLock() {
		id := p.sites.symbols.ReadID(p.memory, uint64(g))
		p.locks.Track(preemptexec.Point{ID: int64(id), Site: site, Object: object}, p.table.roles[function] == roleAtomic)
	}
	if site != nil && p.tests != nil {
		p.tests.Polling.Observe(site)
	}
	if !p.reachPoint(preemptexec.Handle(g), site, object) {
		return p.maybeObserve(function)
	}
	if p.table.roles[function] == roleAtomic { // the stub has no map of its pointer arguments, but its target has
		entry = entryOf(hook.Callee - len(p.program.image.module.Imports))
	}
	if !hook.IsClosure { // the garbage collector would follow a stale pointer
		p.instance.globals[contextGlobal].Set(0)
	}
	return p.failStackCheck(g, entry)
}

// maybeObserve lets a hooked function run, and asks for its return if that is a switch point.
func (p *preemptor) maybeObserve(function int) uint64 {
	if !p.schedule.Releases || *p.pointsLeft == 0 || !p.program.image.module.Hooks[function].CanObserve {
		return wasm.Proceed
	}
	caller := p.readWord(0)
	if !p.table.isUserPC(caller) {
		return wasm.Proceed
	}
	if site := p.sites.findCall(caller, entryOf(function)); site == nil || site.Return == nil {
		return wasm.Proceed
	}
	p.reenters = true
	return wasm.Observe
}

// maybePreemptAfter handles the switch point after a releasing operation. The goroutine stops as if the same instruction had
// called an empty function too, so the caller's stack map is valid, and the operation's results stay in its frame.
func (p *preemptor) maybePreemptAfter(function int) uint64 {
	p.sp = uint32(p.instance.globals[stackGlobal].Get()) - 8 // the return address was popped, but is still there
	g, site := p.runningGoroutine(), p.sites.findCall(p.readWord(0), entryOf(function))
	onSystemStack := uint64(g) != p.instance.globals[goroutineGlobal].Get()
	if onSystemStack || site == nil || !p.reachPoint(preemptexec.Handle(g), site.Return, 0) {
		return wasm.Returned
	}
	p.instance.globals[contextGlobal].Set(0)
	return p.failStackCheck(g, p.table.entries[roleEmpty])
}

// failStackCheck sends the running goroutine to the scheduler. It continues at the entry of a function.
func (p *preemptor) failStackCheck(g uint32, entry uint64) uint64 {
	p.memory.write64(g+stackGuardOffset, stackPreempt)
	p.memory.write64(p.sp-8, entry)
	return p.jumpTo(p.table.entries[roleMorestack], p.sp-8)
}

// maybePark handles the switch point at which a goroutine gets the CPU. If it must not run, the scheduler starts over.
func (p *preemptor) maybePark(g preemptexec.Handle) uint64 {
	p.timerFired = false
	caller, schedule := p.readWord(0), p.table.entries[roleSchedule]
	if functionAt(caller) != functionAt(schedule) {
		return wasm.Proceed
	}
	if cause := p.policy.Dequeue(g); cause != "" {
		p.reachPoint(g, p.findWakeSite(p.sites.symbols.ReadRegisters(p.memory, uint64(g)), cause), 0)
	}
	if !p.policy.Park(g) {
		return wasm.Proceed
	}
	return p.jumpTo(schedule, p.sp+p.sites.findFrameSize(caller))
}

// reachPoint reports whether the goroutine is to be preempted. site may be nil.
func (p *preemptor) reachPoint(g preemptexec.Handle, site *preemptexec.Site, object uint32) bool {
	if site == nil {
		return false
	}
	id := p.sites.symbols.ReadID(p.memory, uint64(g))
	point := preemptexec.Point{Handle: g, ID: int64(id), Site: site, Object: object}
	return gosched.Reach(p.kernel, p.schedule, p.policy, point)
}

// WatchTests implements testwatch.Target.
func (n *node) WatchTests(w *testwatch.Watcher) { n.tests = w }

// maybeSettle ends only the goroutine that exits, if the others are to settle.
func (p *preemptor) maybeSettle(code int) uint64 {
	if p.tests == nil {
		return wasm.Proceed
	}
	p.reportAssertOpens()
	p.output.flush()
	if !p.tests.HandleExit(code, p.turns, p.monotonic()) {
		return wasm.Proceed
	}
	p.updateGate()
	p.instance.globals[contextGlobal].Set(0)
	return p.jumpTo(p.table.entries[roleGoexit], p.sp)
}

func (p *preemptor) isSettling() bool { return p.tests != nil && p.tests.Exited }

// limitWait shortens the wait of an idle runtime. A negative wait has no end.
func (p *preemptor) limitWait(wait time.Duration) time.Duration {
	if p.policy.HasParked() {
		wait = p.policy.LimitWait(wait)
	}
	if wait == 0 || !p.isSettling() {
		return wait
	}
	wait, end := p.tests.LimitWait(wait, p.monotonic())
	if end {
		p.endTests()
	}
	return wait
}

func (p *preemptor) maybeEndTests() {
	if p.tests != nil && p.runningGoroutine() == 0 && p.tests.HandleSwitch(p.turns) {
		p.endTests()
	}
}

func (p *preemptor) endTests() { panic(&kernel.Exit{Code: p.tests.ExitCode}) }

// StallAtEvent suspends the goroutine that is about to lock or to fsync, if it is called from Options.Event.
func (n *node) StallAtEvent(d time.Duration) {
	if n.machine != nil {
		n.machine.StallAtEvent(d)
	}
}

func (p *preemptor) runningGoroutine() uint32 {
	return p.memory.read32(p.memory.read32(p.shared + runningOffset))
}

func (p *preemptor) readWord(i uint32) uint64 { return p.memory.read64(p.sp + 8*i) }

// returnWords skips the hooked function, and leaves these words in place of its arguments and results.
func (p *preemptor) returnWords(words ...uint64) uint64 {
	for i, word := range words {
		p.memory.write64(p.sp+8*uint32(i+1), word)
	}
	return p.jumpTo(p.readWord(0), p.sp+8)
}

func (p *preemptor) jumpTo(pc uint64, sp uint32) uint64 {
	p.memory.write64(sp-8, pc)
	p.instance.globals[stackGlobal].Set(uint64(sp))
	return wasm.Jumped
}
