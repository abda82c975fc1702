//go:build linux && amd64

package native

import (
	"golang.org/x/sys/unix"

	"github.com/seedbed-sim/seedbed/guest/internal/kernel"
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/native/backtrace"
)

// Threads describes all threads, oldest first. It does not change the run.
func (s *System) Threads() (states []ThreadState) {
	defer s.runner.Unpin()
	for _, t := range s.threads {
		states = append(states, t.describe())
	}
	return states
}

func (t *thread) describe() ThreadState {
	p := t.process
	state := ThreadState{PID: p.pid, TID: t.tid, Command: p.kernel.Name(), Stopped: p.stopped}
	state.Stack = backtrace.Unwind(t.registers, &spaceReader{space: p.space, modules: map[*backing]*backtrace.Module{}})
	if t.name != "" {
		state.Command += "/" + t.name
	}
	if t.blocked == nil {
		return state
	}
	state.Call = linux.CallName(t.number)
	state.Since = t.blockedAt
	switch t.number {
	case unix.SYS_READ, unix.SYS_READV, unix.SYS_RECVFROM, unix.SYS_RECVMSG, unix.SYS_WRITE, unix.SYS_WRITEV, unix.SYS_PWRITE64,
		unix.SYS_SENDTO, unix.SYS_SENDMSG, unix.SYS_ACCEPT, unix.SYS_ACCEPT4, unix.SYS_CONNECT, unix.SYS_FSYNC, unix.SYS_FDATASYNC,
		unix.SYS_FLOCK, unix.SYS_FCNTL:
		state.Subject = p.kernel.DescribeDescriptor(int32(t.args[0]))
	}
	return state
}

// spaceReader implements backtrace.Process.
type spaceReader struct {
	space   *space
	modules map[*backing]*backtrace.Module
}

func (r *spaceReader) Read(address uint64, b []byte) bool { return r.space.host.Read(address, b) }

func (r *spaceReader) FindModule(address uint64) (*backtrace.Module, uint64) {
	a := r.space.areaAt(address)
	if a == nil || a.backing.file == nil || a.protection&unix.PROT_EXEC == 0 {
		return nil, 0
	}
	if r.modules[a.backing] == nil {
		r.modules[a.backing] = a.backing.analyze().module()
	}
	return r.modules[a.backing], a.offset + address - a.start
}

// Status implements kernel.Tasks.
func (p *process) Status() kernel.Status {
	status := kernel.Status{State: 'S', Parent: p.parentPID(), Group: p.group, Session: p.session, Running: p.pid}
	for _, t := range p.threads {
		status.Threads = append(status.Threads, t.tid)
		if t.blocked == nil {
			status.State = 'R'
		}
		if t == p.system.current {
			status.Running = t.tid
		}
	}
	if p.stopped {
		status.State = 'T'
	}
	for signal := unix.Signal(1); signal <= maxSignal; signal++ {
		if handler := p.actions[signal].Handler; handler == ignoreAction {
			status.IgnoredSignals |= uint64(setOf(signal))
		} else if handler != defaultAction {
			status.CaughtSignals |= uint64(setOf(signal))
		}
	}
	return status
}

// Caller returns the process of the thread that runs or ran last, or nil if that thread has ended.
func (s *System) Caller() *kernel.Process {
	if s.current == nil || s.current.ended {
		return nil
	}
	return s.current.process.kernel
}

// DescribeCaller describes that thread, if Caller is not nil.
func (s *System) DescribeCaller() ThreadState { return s.current.describe() }

// ReadCallerMemory fills b from the memory of that thread, if Caller is not nil.
func (s *System) ReadCallerMemory(address uint64, b []byte) bool {
	return s.current.process.space.host.Read(address, b)
}
