//go:build linux && amd64

package native

import (
	"math/bits"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/seedbed-sim/seedbed/guest/internal/native/stub"
)

const (
	maxSignal           = 64
	firstRealtimeSignal = 32
	maxQueuedSignals    = 4096 // of one thread or process

	// Handlers that are no addresses.
	defaultAction = 0
	ignoreAction  = 1

	// Codes of a stub.SignalInfo.
	sentByKill       = 0
	sentByTimer      = -2
	sentByThreadKill = -6
	sentByKernel     = 0x80
)

// signalSet is the kernel's sigset_t.
type signalSet uint64

func setOf(signals ...unix.Signal) (set signalSet) {
	for _, signal := range signals {
		set |= 1 << (signal - 1)
	}
	return set
}

func (s signalSet) has(signal unix.Signal) bool { return signal > 0 && s&setOf(signal) != 0 }

// first returns the lowest signal, or 0 if the set is empty.
func (s signalSet) first() unix.Signal {
	if s == 0 {
		return 0
	}
	return unix.Signal(bits.TrailingZeros64(uint64(s)) + 1)
}

var (
	unblockable      = setOf(unix.SIGKILL, unix.SIGSTOP)
	ignoredByDefault = setOf(unix.SIGCHLD, unix.SIGCONT, unix.SIGURG, unix.SIGWINCH)
	stopSignals      = setOf(unix.SIGSTOP, unix.SIGTSTP, unix.SIGTTIN, unix.SIGTTOU)
	crashSignals     = setOf(unix.SIGSEGV, unix.SIGBUS, unix.SIGILL, unix.SIGFPE, unix.SIGTRAP, unix.SIGABRT, unix.SIGSYS)
)

// signalQueue has the pending signals of a thread or a process.
type signalQueue struct {
	set    signalSet         // exactly the signals in queued
	queued []stub.SignalInfo // oldest first; only real-time signals and those of timers occur twice
}

func (q *signalQueue) add(info stub.SignalInfo) {
	signal := unix.Signal(info.Signal)
	queues := signal >= firstRealtimeSignal || info.Code == sentByTimer
	if !q.set.has(signal) || queues && len(q.queued) < maxQueuedSignals {
		q.set |= setOf(signal)
		q.queued = append(q.queued, info)
	}
}

// take removes the oldest instance of a pending signal.
func (q *signalQueue) take(signal unix.Signal) stub.SignalInfo {
	matches := func(info stub.SignalInfo) bool { return unix.Signal(info.Signal) == signal }
	i := slices.IndexFunc(q.queued, matches)
	info := q.queued[i]
	q.queued = slices.Delete(q.queued, i, i+1)
	if !slices.ContainsFunc(q.queued, matches) {
		q.set &^= setOf(signal)
	}
	return info
}

func (q *signalQueue) discard(set signalSet) {
	q.set &^= set
	q.queued = slices.DeleteFunc(q.queued, func(info stub.SignalInfo) bool { return set.has(unix.Signal(info.Signal)) })
}

func (p *process) discardSignals(set signalSet) {
	p.pending.discard(set)
	for _, t := range p.threads {
		t.pending.discard(set)
	}
}

func (p *process) ignores(signal unix.Signal) bool {
	handler := p.actions[signal].Handler
	return handler == ignoreAction || handler == defaultAction && ignoredByDefault.has(signal)
}

// resetHandlers keeps only which signals are ignored, as exec does.
func (p *process) resetHandlers() {
	for signal, action := range p.actions {
		p.actions[signal] = stub.SignalAction{}
		if action.Handler == ignoreAction {
			p.actions[signal].Handler = ignoreAction
		}
	}
}

// newSignal returns a signal with p as its sender.
func (p *process) newSignal(signal unix.Signal, code int32) stub.SignalInfo {
	return stub.SignalInfo{Signal: int32(signal), Code: code, PID: uint32(p.pid), UID: p.kernel.Credentials().UID}
}

// Signal implements kernel.Tasks.
func (p *process) Signal(number int) {
	p.sendSignal(stub.SignalInfo{Signal: int32(number), Code: sentByKill, PID: initPID}, nil)
}

// sendSignal sends a signal to one thread of the process, or to any if target is nil. Signal 0 does nothing.
func (p *process) sendSignal(info stub.SignalInfo, target *thread) {
	signal := unix.Signal(info.Signal)
	switch {
	case signal == 0 || p.zombie:
		return
	case signal == unix.SIGKILL:
		p.exit(unix.WaitStatus(signal))
		return
	case stopSignals.has(signal):
		p.discardSignals(setOf(unix.SIGCONT))
	case signal == unix.SIGCONT: // it continues the process even if it is blocked or ignored
		p.discardSignals(stopSignals)
		if p.stopped {
			p.stopped = false
			p.reportToParent(continuedStatus)
		}
	}
	queue, mask := &p.pending, p.threads[0].mask
	if target != nil {
		queue, mask = &target.pending, target.mask
	}
	// A blocked signal is kept even if it is ignored: sigwait may take it, or its action may change.
	if mask.has(signal) || !p.ignores(signal) {
		queue.add(info)
	}
}

// nextSignal returns a signal that the thread is to receive now, or 0. A signal for the process goes to the oldest thread that does
// not block it, since Linux prefers the main thread and programs depend on that. A default action is taken by the first thread
// to run, since it ends or stops them all at once.
func (t *thread) nextSignal() unix.Signal {
	if own := t.pending.set &^ t.mask; own != 0 {
		return own.first()
	}
	shared := t.process.pending.set &^ t.mask
	for rest := shared &^ ignoredByDefault; rest != 0; rest &^= setOf(rest.first()) {
		if t.process.actions[rest.first()].Handler == defaultAction {
			return rest.first()
		}
	}
	for _, older := range t.process.threads {
		if older == t || shared == 0 {
			break
		}
		shared &= older.mask
	}
	return shared.first()
}

// pendingSignals returns the signals that the thread could take, blocked or not.
func (t *thread) pendingSignals() signalSet { return t.pending.set | t.process.pending.set }

func (t *thread) takeSignal(signal unix.Signal) stub.SignalInfo {
	queue := &t.process.pending
	if t.pending.set.has(signal) {
		queue = &t.pending
	}
	info := queue.take(signal)
	if info.Code == sentByTimer {
		if tm := t.process.findTimer(int(info.PID)); tm != nil {
			info.UID = uint32(tm.overruns)
		}
	}
	return info
}

// deliverSignals acts on the signals that are due. Only a handler ends a blocked call.
func (t *thread) deliverSignals() {
	p := t.process
	for !t.ended && !p.stopped && (t.blocked == nil || t.blocked.IsInterruptible()) {
		signal := t.nextSignal()
		if signal == 0 {
			return
		}
		info := t.takeSignal(signal)
		switch action := p.actions[signal]; {
		case p.ignores(signal):
		case action.Handler != defaultAction:
			if t.blocked != nil {
				t.interruptCall(action)
			}
			t.enterHandler(info, stub.Context{})
		case !stopSignals.has(signal):
			t.dieOf(signal)
		case signal == unix.SIGSTOP || !p.isGroupOrphaned():
			p.stopped = true
			p.reportToParent(unix.WaitStatus(signal)<<8 | stoppedStatus)
		}
	}
}

// deliverFault delivers the signal that the latest instruction has caused. It cannot be blocked or ignored.
func (t *thread) deliverFault() {
	const pageFault, pagePresent = 14, 1
	info, host := t.process.space.host.Fault()
	signal := unix.Signal(info.Signal)
	if signal == unix.SIGSYS {
		t.system.machine.ReportUnsupported("32-bit system calls")
		result := -int64(unix.ENOSYS)
		t.registers.AX = uint64(result)
		return
	}
	if t.mask.has(signal) || t.process.actions[signal].Handler <= ignoreAction {
		t.dieOf(signal)
		return
	}
	context := stub.Context{TrapNumber: host.TrapNumber}
	if host.TrapNumber == pageFault {
		context.FaultAddress = info.FaultAddress()
		context.ErrorCode = host.ErrorCode &^ pagePresent // that bit depends on the host's paging
	}
	t.enterHandler(info, context)
}

// dieOf ends the thread's process by the default action of a signal.
func (t *thread) dieOf(signal unix.Signal) {
	g := t.process.program
	endsWithLimitError := g.starved && t.process == g.root
	if crashed := g.command.Crashed; crashed != nil && crashSignals.has(signal) && !endsWithLimitError {
		crashed(Crash{Signal: int(signal), SignalName: unix.SignalName(signal), Thread: t.describe(), InCrashHandler: crashSignals.has(t.lastHandled)})
	}
	t.process.exit(unix.WaitStatus(signal))
}
