//go:build linux && amd64

package stub

import (
	"errors"
	"fmt"
	"math"
	"os"
	"runtime"
	"slices"
	"sync"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/native/cpu"
)

// zygote is the empty process of which all new ones are forks. It lives as long as seedbed.
var zygote struct {
	sync.Mutex // guards process; the other fields do not change after Probe
	process    *Process

	// Offsets in the control memory. They are the same at every trap, since the handler always starts at the top of its stack.
	infoOffset, contextOffset, floatOffset uint64
	floatState                             FloatState // that of a new process
	trapsCPUID                             bool
}

// Probe starts the first process, and returns the reason if this host cannot. It must succeed before any other use of the package.
func Probe() error { return startZygoteOnce() }

var startZygoteOnce = sync.OnceValue(func() error {
	result := make(chan error)
	go func() {
		// The death signal comes when the parent thread ends, not its process. So this thread must never end.
		runtime.LockOSThread()
		result <- startZygote()
		select {}
	}()
	return <-result
})

func startZygote() error {
	if err := checkCPU(); err != nil {
		return err
	}
	var runner Runner
	defer runner.Unpin()
	p := newProcess(&runner)
	defer p.memory.closeFile()
	if err := p.execute(); err != nil {
		return fmt.Errorf("a program in memory cannot be executed through /proc (%w)", err)
	}
	p.awaitTurn()
	// Neither matters for a run. A stub that preempts seedbed on waking costs two context switches, and the OOM killer should leave
	// seedbed to report the loss of a stub.
	_ = unix.SchedSetAttr(p.pid, &unix.SchedAttr{Policy: unix.SCHED_BATCH}, 0)
	_ = os.WriteFile(fmt.Sprintf("/proc/%d/oom_score_adj", p.pid), []byte("1000"), 0)
	if err := p.confine(); err != nil {
		p.Kill()
		return err
	}
	zygote.process = p
	zygote.infoOffset = p.control.info - controlAddress
	zygote.contextOffset = p.control.context - controlAddress
	zygote.floatOffset = p.context().FloatState - controlAddress
	zygote.floatState = slices.Clone(trimFloatState(p.memory.bytes[zygote.floatOffset:]))
	return nil
}

func checkCPU() error {
	const hardwareCapabilities2, fsgsbase = 26, 1 << 1
	vector, _ := unix.Auxv()
	if !slices.ContainsFunc(vector, func(entry [2]uintptr) bool { return entry[0] == hardwareCapabilities2 && entry[1]&fsgsbase != 0 }) {
		return errors.New("the kernel does not enable FSGSBASE, as Linux does since 5.9")
	}
	return cpu.CheckHost()
}

// execute starts the stub's executable.
func (p *Process) execute() error {
	fd, err := unix.MemfdCreate("seedbed-stub", unix.MFD_CLOEXEC|unix.MFD_EXEC)
	if errors.Is(err, unix.EINVAL) { // before Linux 6.3
		fd, err = unix.MemfdCreate("seedbed-stub", unix.MFD_CLOEXEC)
	}
	if err != nil {
		return err
	}
	defer func() { _ = unix.Close(fd) }()
	if _, err := unix.Write(fd, buildExecutable()); err != nil {
		return err
	}
	// In a group of its own it does not get the terminal's Ctrl-C, after which seedbed still finishes its runs.
	attributes := &syscall.ProcAttr{Dir: "/", Files: []uintptr{openedFile: uintptr(p.memory.fd)}, Sys: &syscall.SysProcAttr{Setpgid: true}}
	p.pid, err = syscall.ForkExec(pathOfDescriptor(fd), []string{"seedbed-stub"}, attributes)
	return err
}

// confine empties the address space, enters the handler and installs the filter. It tries everything else that a host may forbid.
func (p *Process) confine() error {
	p.queue(unix.SYS_CLOSE_RANGE, 0, math.MaxUint32)
	_ = p.passTurn(false) // an old container runtime refuses it, and the guest cannot reach inherited descriptors anyway
	p.queue(unix.SYS_ARCH_PRCTL, archSetCPUID, 1)
	zygote.trapsCPUID = p.passTurn(false) == nil

	p.queue(unix.SYS_OPEN, p.storePath(p.memory.path()), unix.O_RDWR)
	p.queue(unix.SYS_CLOSE, openedFile)
	p.Unmap(LowestAddress, HighestAddress-LowestAddress) // the host's stack and vDSO
	p.queue(unix.SYS_PRCTL, unix.PR_SET_THP_DISABLE, 1)  // short-lived processes would only clear huge pages
	p.queue(unix.SYS_PRCTL, unix.PR_SET_NAME, p.storePath("seedbed-stub"))
	p.queueHandlers()
	if err := p.passTurn(false); err != nil {
		return err
	}
	_ = unix.Kill(p.pid, tickSignal) // pending until the next call unblocks it
	p.queue(unix.SYS_RT_SIGPROCMASK, unix.SIG_SETMASK, p.store(BytesOf(new(uint64))), 0, SignalSetSize)
	_ = p.passTurn(false) // the call never returns

	filter := buildFilter()
	var instructions []byte
	for i := range filter {
		instructions = append(instructions, BytesOf(&filter[i])...)
	}
	program := struct{ length, address uint64 }{uint64(len(filter)), p.store(instructions)}
	p.queue(unix.SYS_PRCTL, unix.PR_SET_NO_NEW_PRIVS, 1)
	p.queue(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, unix.SECCOMP_FILTER_FLAG_SPEC_ALLOW, p.store(BytesOf(&program)))
	if err := p.passTurn(false); err != nil {
		return err
	}
	if errno := p.copyMemory(unix.SYS_PROCESS_VM_READV, codeAddress, make([]byte, 1)); errno != 0 {
		return fmt.Errorf("the host refuses process_vm_readv (%w)", errno)
	}
	return nil
}

// queueHandlers blocks all signals, and installs the handler for those that guest code can cause.
func (p *Process) queueHandlers() {
	all := uint64(math.MaxUint64)
	p.queue(unix.SYS_RT_SIGPROCMASK, unix.SIG_SETMASK, p.store(BytesOf(&all)), 0, SignalSetSize)
	stack := SignalStack{Base: controlAddress + uint64(unsafe.Offsetof(p.control.stack)), Size: uint64(len(p.control.stack))}
	p.queue(unix.SYS_SIGALTSTACK, p.store(BytesOf(&stack)))
	action := p.store(BytesOf(&SignalAction{Handler: codeAddress + handlerOffset, Flags: WithInfo | OnStack | HasRestorer, Mask: all}))
	for _, signal := range []unix.Signal{unix.SIGSYS, unix.SIGSEGV, unix.SIGBUS, unix.SIGILL, unix.SIGFPE, unix.SIGTRAP, tickSignal} {
		p.queue(unix.SYS_RT_SIGACTION, uint64(signal), action, 0, SignalSetSize)
	}
}

// buildFilter returns a seccomp filter that traps everything but a few calls from the stub's own page.
func buildFilter() (filter []unix.SockFilter) {
	const number, architecture, addressLow, addressHigh = 0, 4, 8, 12 // offsets in struct seccomp_data
	const ifEqual = unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K
	trap := unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_TRAP}
	allow := unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW}
	load := func(offset uint32) {
		filter = append(filter, unix.SockFilter{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, K: offset})
	}
	require := func(value uint32) { filter = append(filter, unix.SockFilter{Code: ifEqual, K: value, Jt: 1}, trap) }

	load(addressHigh)
	require(0)
	load(addressLow)
	filter = append(filter, unix.SockFilter{Code: unix.BPF_ALU | unix.BPF_AND | unix.BPF_K, K: ^uint32(linux.PageSize - 1)})
	require(codeAddress)
	load(architecture)
	require(unix.AUDIT_ARCH_X86_64)
	load(number)
	for _, call := range []uint32{
		unix.SYS_SCHED_YIELD, unix.SYS_RT_SIGRETURN, unix.SYS_FUTEX,
		unix.SYS_MMAP, unix.SYS_MUNMAP, unix.SYS_MPROTECT, unix.SYS_MREMAP, unix.SYS_MADVISE,
		unix.SYS_OPEN, unix.SYS_CLOSE, unix.SYS_CLONE, unix.SYS_PRCTL, unix.SYS_ARCH_PRCTL, unix.SYS_GETPPID, unix.SYS_EXIT_GROUP,
	} {
		filter = append(filter, unix.SockFilter{Code: ifEqual, K: call, Jf: 1}, allow)
	}
	return append(filter, trap)
}
