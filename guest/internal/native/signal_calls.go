//go:build linux && amd64

package native

import (
	"cmp"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/seedbed-sim/seedbed/guest/internal/kernel"
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/native/stub"
)

var signalCalls = handlers{
	unix.SYS_RT_SIGACTION:    (*thread).exchangeAction,
	unix.SYS_RT_SIGPROCMASK:  (*thread).exchangeMask,
	unix.SYS_RT_SIGRETURN:    (*thread).returnFromHandler,
	unix.SYS_SIGALTSTACK:     (*thread).exchangeSignalStack,
	unix.SYS_RT_SIGPENDING:   (*thread).getPendingSignals,
	unix.SYS_RT_SIGTIMEDWAIT: (*thread).waitForSignal,
	unix.SYS_PAUSE:           (*thread).pause,
	unix.SYS_SIGNALFD:        func(t *thread) (int64, error) { return t.openSignals(0) },
	unix.SYS_SIGNALFD4:       func(t *thread) (int64, error) { return t.openSignals(uint32(t.args[3])) },

	unix.SYS_KILL:              (*thread).kill,
	unix.SYS_TKILL:             (*thread).killThread,
	unix.SYS_TGKILL:            (*thread).killThreadOfProcess,
	unix.SYS_RT_SIGQUEUEINFO:   onProcess((*thread).queueSignal),
	unix.SYS_RT_TGSIGQUEUEINFO: (*thread).queueSignalForThread,

	unix.SYS_RT_SIGSUSPEND: withMask(0, (*thread).pause),
	unix.SYS_PPOLL:         withMask(3, (*thread).pollOrInterrupt),
	unix.SYS_EPOLL_PWAIT:   withMask(4, (*thread).callKernel),
	unix.SYS_EPOLL_PWAIT2:  withMask(4, (*thread).callKernel),
	unix.SYS_PSELECT6:      (*thread).selectWithMask,
}

func (t *thread) loadSignalSet(address uint64) signalSet {
	return load[signalSet](t, address) &^ unblockable
}

func (t *thread) exchangeAction() (int64, error) {
	signal, newAddress, oldAddress, setSize := unix.Signal(t.int(0)), t.args[1], t.args[2], t.args[3]
	if signal < 1 || signal > maxSignal || setSize != stub.SignalSetSize || newAddress != 0 && unblockable.has(signal) {
		return 0, unix.EINVAL
	}
	p := t.process
	old := p.actions[signal]
	if newAddress != 0 {
		p.actions[signal] = load[stub.SignalAction](t, newAddress)
		p.actions[signal].Mask &^= uint64(unblockable)
		if p.ignores(signal) {
			p.discardSignals(setOf(signal))
		}
	}
	storeUnlessNull(t, oldAddress, old)
	return 0, nil
}

func (t *thread) exchangeMask() (int64, error) {
	how, newAddress, oldAddress, setSize := t.int(0), t.args[1], t.args[2], t.args[3]
	old := t.mask
	switch {
	case setSize != stub.SignalSetSize:
		return 0, unix.EINVAL
	case newAddress == 0:
	case how == unix.SIG_BLOCK:
		t.mask |= t.loadSignalSet(newAddress)
	case how == unix.SIG_UNBLOCK:
		t.mask &^= t.loadSignalSet(newAddress)
	case how == unix.SIG_SETMASK:
		t.mask = t.loadSignalSet(newAddress)
	default:
		return 0, unix.EINVAL
	}
	storeUnlessNull(t, oldAddress, old)
	return 0, nil
}

func (t *thread) getPendingSignals() (int64, error) {
	address, setSize := t.args[0], t.args[1]
	if setSize != stub.SignalSetSize {
		return 0, unix.EINVAL
	}
	store(t, address, t.pendingSignals()&t.mask)
	return 0, nil
}

// withMask makes a handler of a call that has a temporary mask in argument i, and its size in the next.
func withMask(i int, h handler) handler {
	return func(t *thread) (int64, error) { return t.runWithMask(t.args[i], t.args[i+1], h) }
}

// pollOrInterrupt lets ppoll admit a pending signal even with a timeout of 0.
func (t *thread) pollOrInterrupt() (int64, error) {
	result, err := t.callKernel()
	if t.blocked == nil && result == 0 && t.process.actions[t.nextSignal()].Handler > ignoreAction {
		return 0, unix.EINTR
	}
	return result, err
}

func (t *thread) selectWithMask() (int64, error) {
	type maskArgument struct{ address, size uint64 }
	var mask maskArgument
	if address := t.args[5]; address != 0 {
		mask = load[maskArgument](t, address)
	}
	return t.runWithMask(mask.address, mask.size, (*thread).callKernel)
}

func (t *thread) runWithMask(address, setSize uint64, h handler) (int64, error) {
	if address != 0 {
		if setSize != stub.SignalSetSize {
			return 0, unix.EINVAL
		}
		t.savedMask = new(t.mask)
		t.mask = t.loadSignalSet(address)
	}
	return h(t)
}

func (t *thread) pause() (int64, error) {
	return t.await(kernel.Never, wait{ready: func() bool { return false }})
}

func (t *thread) waitForSignal() (int64, error) {
	set, infoAddress, timeoutAddress, setSize := t.loadSignalSet(t.args[0]), t.args[1], t.args[2], t.args[3]
	deadline, err := t.loadDeadline(timeoutAddress, t.system.machine.Monotonic())
	if err != nil || setSize != stub.SignalSetSize {
		return 0, unix.EINVAL
	}
	return t.await(deadline, wait{ready: func() bool { return t.pendingSignals()&set != 0 }, finish: func(*thread) (int64, error) {
		signal := (t.pendingSignals() & set).first()
		if signal == 0 {
			return 0, unix.EAGAIN
		}
		storeUnlessNull(t, infoAddress, t.takeSignal(signal))
		return int64(signal), nil
	}})
}

// signalAs sends a signal with the checks of kill(2). target may be nil.
func (p *process) signalAs(sender *process, info stub.SignalInfo, target *thread) error {
	if info.Signal < 0 || info.Signal > maxSignal {
		return unix.EINVAL
	}
	from, to := sender.kernel.Credentials(), p.kernel.Credentials()
	owners := []uint32{to.UID, to.SavedUID}
	continues := unix.Signal(info.Signal) == unix.SIGCONT && sender.session == p.session
	if from.EffectiveUID != 0 && !slices.Contains(owners, from.UID) && !slices.Contains(owners, from.EffectiveUID) && !continues {
		return unix.EPERM
	}
	p.sendSignal(info, target)
	return nil
}

// kill succeeds if any of the selected processes may be signalled.
func (t *thread) kill() (int64, error) {
	pid, signal := t.int(0), unix.Signal(t.int(1))
	sender := t.process
	selects := func(p *process) bool { return p.group == cmp.Or(-pid, sender.group) }
	switch {
	case pid == initPID: // it ignores all signals
		return 0, nil
	case pid > 0:
		selects = func(p *process) bool { return p.pid == pid }
	case pid == -1:
		selects = func(p *process) bool { return p != sender }
	}
	result := error(unix.ESRCH)
	for _, p := range slices.Clone(t.system.processes) {
		if !selects(p) {
			continue
		}
		err := p.signalAs(sender, sender.newSignal(signal, sentByKill), nil)
		if result != nil {
			result = err
		}
	}
	return 0, result
}

func (t *thread) killThread() (int64, error) {
	tid, signal := t.int(0), unix.Signal(t.int(1))
	target := t.system.findThread(tid)
	if target == nil {
		return 0, unix.ESRCH
	}
	return 0, target.process.signalAs(t.process, t.process.newSignal(signal, sentByThreadKill), target)
}

func (t *thread) killThreadOfProcess() (int64, error) {
	pid, tid, signal := t.int(0), t.int(1), unix.Signal(t.int(2))
	return 0, t.signalThread(pid, tid, t.process.newSignal(signal, sentByThreadKill))
}

func (t *thread) signalThread(pid, tid int, info stub.SignalInfo) error {
	if pid <= 0 || tid <= 0 {
		return unix.EINVAL
	}
	target := t.system.findThread(tid)
	if target == nil || target.process.pid != pid {
		return unix.ESRCH
	}
	return target.process.signalAs(t.process, info, target)
}

func (t *thread) queueSignal(target *process) (int64, error) {
	info := load[stub.SignalInfo](t, t.args[2])
	info.Signal = int32(t.args[1])
	switch {
	case info.Code >= sentByKill && target != t.process: // it would impersonate the kernel
		return 0, unix.EPERM
	case len(target.pending.queued) >= maxQueuedSignals:
		return 0, unix.EAGAIN
	}
	return 0, target.signalAs(t.process, info, nil)
}

func (t *thread) queueSignalForThread() (int64, error) {
	pid, tid := t.int(0), t.int(1)
	info := load[stub.SignalInfo](t, t.args[3])
	info.Signal = int32(t.args[2])
	if info.Code >= sentByKill && tid != t.tid {
		return 0, unix.EPERM
	}
	return 0, t.signalThread(pid, tid, info)
}

// signalSource is a signalfd. As on Linux, it shows the signals of the thread that uses it, and not of its creator.
type signalSource struct {
	system *System
	set    signalSet
}

func (t *thread) openSignals(flags uint32) (int64, error) {
	descriptor, set, setSize := int32(t.args[0]), t.loadSignalSet(t.args[1]), t.args[2]
	if setSize != stub.SignalSetSize || flags&^(unix.SFD_CLOEXEC|unix.SFD_NONBLOCK) != 0 {
		return 0, unix.EINVAL
	}
	if descriptor == -1 {
		return t.process.kernel.InstallSource(&signalSource{t.system, set}, flags)
	}
	source, ok := t.process.kernel.FindSource(descriptor).(*signalSource)
	if !ok {
		return 0, unix.EINVAL
	}
	source.set = set
	return int64(descriptor), nil
}

func (s *signalSource) IsReadable() bool { return s.system.current.pendingSignals()&s.set != 0 }

func (s *signalSource) Read(b []byte) (n int, err error) {
	var record unix.SignalfdSiginfo
	encoded := stub.BytesOf(&record)
	if len(b) < len(encoded) {
		return 0, linux.EINVAL
	}
	if !s.IsReadable() {
		return 0, linux.EAGAIN
	}
	reader := s.system.current
	for s.IsReadable() && len(b)-n >= len(encoded) {
		info := reader.takeSignal((reader.pendingSignals() & s.set).first())
		record = unix.SignalfdSiginfo{Signo: uint32(info.Signal), Code: info.Code, Pid: info.PID, Uid: info.UID}
		if info.Code == sentByTimer {
			record = unix.SignalfdSiginfo{Signo: record.Signo, Code: info.Code, Tid: info.PID, Overrun: info.UID}
		}
		if info.Code > sentByKill {
			record.Status = int32(info.Value)
		} else {
			record.Int, record.Ptr = int32(info.Value), info.Value
		}
		n += copy(b[n:], encoded)
	}
	return n, nil
}
