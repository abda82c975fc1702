//go:build linux && amd64

package native

import (
	"cmp"
	"fmt"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/seedbed-sim/seedbed/guest/internal/kernel"
	"github.com/seedbed-sim/seedbed/guest/internal/native/stub"
)

// process is a group of threads, with its place among the other processes and its signal handlers.
type process struct {
	system  *System
	program *Program
	kernel  *kernel.Process // closed if it is a zombie
	space   *space          // nil if it is a zombie
	threads []*thread       // oldest first; empty only if it is a zombie

	pid, group, session int
	parent              *process // nil for init, which reaps at once; never a zombie
	isSubreaper         bool
	hasExecuted         bool // since its fork
	suspendsParent      bool // vfork waits for its exec or exit

	actions                 [maxSignal + 1]stub.SignalAction
	pending                 signalQueue
	exitSignal, deathSignal unix.Signal // for the parent at its end, and for itself at the parent's; 0 for none
	nextTimerID             int

	stopped, zombie bool
	// status is its latest change of state. If unreported is set, no wait has consumed it.
	status     unix.WaitStatus
	unreported bool
}

const initPID = 1

var processCalls = handlers{
	unix.SYS_CLONE:      func(t *thread) (int64, error) { return t.clone(uint32(t.args[0]), t.args[1]) },
	unix.SYS_FORK:       func(t *thread) (int64, error) { return t.clone(uint32(unix.SIGCHLD), 0) },
	unix.SYS_VFORK:      func(t *thread) (int64, error) { return t.clone(unix.CLONE_VM|unix.CLONE_VFORK|uint32(unix.SIGCHLD), 0) },
	unix.SYS_EXIT:       (*thread).exitThread,
	unix.SYS_EXIT_GROUP: (*thread).exitProcess,
	unix.SYS_GETTID:     func(t *thread) (int64, error) { return int64(t.tid), nil },
	unix.SYS_GETPPID:    func(t *thread) (int64, error) { return int64(t.process.parentPID()), nil },
	unix.SYS_ARCH_PRCTL: (*thread).controlSegmentBases,
	unix.SYS_PRCTL:      (*thread).controlProcess,
	unix.SYS_SET_TID_ADDRESS: func(t *thread) (int64, error) {
		t.clearedTID = t.args[0]
		return int64(t.tid), nil
	},
}

func (p *process) parentPID() int {
	if p.parent == nil {
		return initPID
	}
	return p.parent.pid
}

const (
	exitSignalBits = 0xff
	threadFlags    = unix.CLONE_THREAD | unix.CLONE_SIGHAND | unix.CLONE_FILES | unix.CLONE_FS
	cloneFlags     = threadFlags | exitSignalBits | unix.CLONE_VM | unix.CLONE_VFORK | unix.CLONE_PARENT | unix.CLONE_SETTLS |
		unix.CLONE_PARENT_SETTID | unix.CLONE_CHILD_SETTID | unix.CLONE_CHILD_CLEARTID |
		unix.CLONE_SYSVSEM | unix.CLONE_DETACHED | unix.CLONE_UNTRACED | unix.CLONE_IO // these four have no effect here
)

// clone creates a thread or a process. The call's other arguments are used only under flags that fork and vfork do not set.
func (t *thread) clone(flags uint32, stack uint64) (int64, error) {
	parentTID, childTID, threadPointer := t.args[2], t.args[3], t.args[4]
	has := func(flag uint32) bool { return flags&flag != 0 }
	switch {
	case has(unix.CLONE_THREAD) && !has(unix.CLONE_SIGHAND), has(unix.CLONE_SIGHAND) && !has(unix.CLONE_VM), flags&exitSignalBits > maxSignal:
		return 0, unix.EINVAL
	case has(unix.CLONE_SETTLS) && threadPointer >= stub.HighestAddress:
		return 0, unix.EPERM
	case flags&^cloneFlags != 0, has(threadFlags) && flags&(threadFlags|unix.CLONE_VFORK) != threadFlags:
		return t.unsupported(fmt.Sprintf("flags %#x", flags), unix.EINVAL)
	case len(t.system.threads) >= MaxThreads:
		panic(&LimitError{Resource: "threads", Limit: MaxThreads})
	}
	var child *thread
	if has(unix.CLONE_THREAD) {
		child = t.process.addThread(t.system.machine.AllocateID())
		child.name = t.name
	} else {
		forked := t.process.fork(flags)
		child = forked.addThread(forked.pid)
		child.signalStack = t.signalStack
		t.chargeUpTo(maxForkCost)
	}
	child.mask = t.mask
	child.savedFloats = slices.Clone(t.floatState())
	child.registers = t.registers
	child.registers.AX = 0
	child.registers.SP = cmp.Or(stack, t.registers.SP)
	if has(unix.CLONE_SETTLS) {
		child.registers.FSBase = threadPointer
	}
	tid := stub.BytesOf(new(int32(child.tid))) // Linux ignores faults when it stores this
	if has(unix.CLONE_PARENT_SETTID) {
		t.process.space.host.Write(parentTID, tid)
	}
	if has(unix.CLONE_CHILD_SETTID) {
		child.process.space.host.Write(childTID, tid)
	}
	if has(unix.CLONE_CHILD_CLEARTID) {
		child.clearedTID = childTID
	}
	return t.await(kernel.Never, wait{
		uninterruptible: true, // a handler would run on the stack that the child is using
		ready:           func() bool { return !has(unix.CLONE_VFORK) || !child.process.suspendsParent },
		finish:          func(*thread) (int64, error) { return int64(child.tid), nil },
	})
}

// fork creates a process without threads.
func (p *process) fork(flags uint32) *process {
	s := p.system
	live := len(s.ProcessIDs())
	if live >= MaxProcesses {
		panic(&LimitError{Resource: "processes", Limit: MaxProcesses})
	}
	if len(s.processes)-live >= maxZombies {
		panic(&LimitError{Resource: "processes", Limit: maxZombies})
	}
	child := &process{
		system: s, program: p.program, space: p.space, parent: p, group: p.group, session: p.session, actions: p.actions,
		exitSignal: unix.Signal(flags & exitSignalBits), suspendsParent: flags&unix.CLONE_VFORK != 0,
	}
	if flags&unix.CLONE_PARENT != 0 {
		child.parent = p.parent
	}
	if flags&unix.CLONE_VM != 0 {
		p.space.users++
	} else {
		child.space = p.space.fork()
	}
	child.kernel = p.kernel.Fork(&loans{process: child})
	child.kernel.SetTasks(child)
	child.pid = child.kernel.PID()
	s.processes = append(s.processes, child)
	return child
}

func (t *thread) exitThread() (int64, error) {
	if len(t.process.threads) == 1 {
		return t.exitProcess()
	}
	t.end()
	return 0, nil
}

func (t *thread) exitProcess() (int64, error) {
	code := uint8(t.args[0])
	t.process.exit(unix.WaitStatus(code) << 8)
	return 0, nil
}

func (p *process) leaveSpace() {
	p.space.release()
	p.space = nil
	p.suspendsParent = false
}

// exit makes the process a zombie, unless it is one.
func (p *process) exit(status unix.WaitStatus) {
	if p.zombie {
		return
	}
	if exiting := p.program.command.Exiting; exiting != nil && p == p.program.root {
		exiting()
	}
	p.zombie = true
	// In Linux's order: threads release their futexes while the memory exists, stores reach their files before locks drop, and the
	// parent hears of the end only once ports and locks are free.
	for len(p.threads) > 0 {
		p.threads[0].end()
	}
	p.leaveSpace()
	p.undoSemaphores()
	p.kernel.Close()
	p.system.timers = slices.DeleteFunc(p.system.timers, func(t *timer) bool { return t.process == p })
	p.orphanChildren()
	p.reportToParent(status)
	if p == p.program.root {
		p.program.finish(p.program.explainExit(status))
	}
}

// orphanChildren passes the children on to the nearest subreaper, or to init.
func (p *process) orphanChildren() {
	reaper := p.parent
	for reaper != nil && !reaper.isSubreaper {
		reaper = reaper.parent
	}
	for _, child := range slices.Clone(p.system.processes) {
		if child.parent != p {
			continue
		}
		child.parent = reaper
		child.exitSignal = unix.SIGCHLD
		if child.zombie {
			child.reportToParent(child.status)
		}
		child.sendSignal(p.newSignal(child.deathSignal, sentByKill), nil)
	}
}

func (t *thread) controlSegmentBases() (int64, error) {
	const setGS, setFS, getFS, getGS = 0x1001, 0x1002, 0x1003, 0x1004
	operation, address := t.int(0), t.args[1]
	base := &t.registers.FSBase
	if operation == setGS || operation == getGS {
		base = &t.registers.GSBase
	}
	switch {
	case operation == getFS || operation == getGS:
		store(t, address, *base)
	case operation != setFS && operation != setGS:
		return 0, unix.EINVAL
	case address >= stub.HighestAddress:
		return 0, unix.EPERM
	default:
		*base = address
	}
	return 0, nil
}

// controlProcess handles the options of prctl that concern threads and children.
func (t *thread) controlProcess() (int64, error) {
	const maxNameBytes = 15
	option, argument := t.int(0), t.args[1]
	p := t.process
	switch {
	case option == unix.PR_SET_PDEATHSIG && argument > maxSignal:
		return 0, unix.EINVAL
	case option == unix.PR_SET_PDEATHSIG:
		p.deathSignal = unix.Signal(argument)
	case option == unix.PR_GET_PDEATHSIG:
		store(t, argument, int32(p.deathSignal))
	case option == unix.PR_SET_CHILD_SUBREAPER:
		p.isSubreaper = argument != 0
	case option == unix.PR_GET_CHILD_SUBREAPER && p.isSubreaper:
		store(t, argument, int32(1))
	case option == unix.PR_GET_CHILD_SUBREAPER:
		store(t, argument, int32(0))
	case option == unix.PR_SET_NAME && t.tid != p.pid:
		t.name, _ = t.loadString(argument, maxNameBytes)
	case option == unix.PR_GET_NAME && t.name != "":
		var name [maxNameBytes + 1]byte
		copy(name[:], t.name)
		store(t, argument, name)
	default:
		return t.probeProcessOption()
	}
	return 0, nil
}
