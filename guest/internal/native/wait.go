//go:build linux && amd64

package native

import (
	"cmp"

	"golang.org/x/sys/unix"

	"github.com/seedbed-sim/seedbed/guest/internal/kernel"
	"github.com/seedbed-sim/seedbed/guest/internal/native/stub"
)

var waitCalls = handlers{
	unix.SYS_WAIT4:  (*thread).waitForStatus,
	unix.SYS_WAITID: (*thread).waitForInfo,
}

const (
	stoppedStatus   = 0x7f // with the signal in the next byte
	continuedStatus = 0xffff

	commonWaitOptions = unix.WNOHANG | unix.WSTOPPED | unix.WCONTINUED | unix.WALL | unix.WCLONE | unix.WNOTHREAD
)

// reportToParent announces that the process has ended, stopped or continued.
func (p *process) reportToParent(status unix.WaitStatus) {
	p.status = status
	p.unreported = true
	if p.parent == nil {
		p.reapIfZombie()
		return
	}
	info := p.describeStatus()
	action := p.parent.actions[unix.SIGCHLD]
	if p.zombie {
		info.Signal = int32(p.exitSignal)
	}
	if action.Handler == ignoreAction || action.Flags&stub.NoChildWait != 0 {
		p.reapIfZombie()
	}
	if p.zombie || action.Flags&stub.NoChildStop == 0 {
		p.parent.sendSignal(info, nil)
	}
}

func (p *process) reapIfZombie() {
	if p.zombie {
		p.system.processes = without(p.system.processes, p)
	}
}

// describeStatus returns the SIGCHLD for the latest change of state.
func (p *process) describeStatus() stub.SignalInfo {
	const exited, killed, stopped, continued = 1, 2, 5, 6 // CLD_*
	describe := func(code int32, value int) stub.SignalInfo {
		info := p.newSignal(unix.SIGCHLD, code)
		info.Value = uint64(value)
		return info
	}
	switch {
	case p.status.Continued():
		return describe(continued, int(unix.SIGCONT))
	case p.status.Stopped():
		return describe(stopped, int(p.status.StopSignal()))
	case p.status.Signaled():
		return describe(killed, int(p.status.Signal()))
	}
	return describe(exited, p.status.ExitStatus())
}

// childQuery selects children and their changes of state.
type childQuery struct {
	pid, group int // 0 for any
	options    uint32
}

// find returns a child with a change to report, or nil. It returns ECHILD if there can never be one.
func (q childQuery) find(parent *process) (*process, error) {
	err := error(unix.ECHILD)
	for _, p := range parent.system.processes {
		isClone := p.exitSignal != unix.SIGCHLD
		rightKind := q.options&unix.WALL != 0 || isClone == (q.options&unix.WCLONE != 0)
		if p.parent != parent || !rightKind || q.pid != 0 && p.pid != q.pid || q.group != 0 && p.group != q.group {
			continue
		}
		change := uint32(unix.WCONTINUED)
		if p.zombie {
			change = unix.WEXITED
		} else if p.stopped {
			change = unix.WSTOPPED
		}
		if p.unreported && q.options&change != 0 {
			return p, nil
		}
		if !p.zombie {
			err = nil
		}
	}
	return nil, err
}

// awaitChild blocks until the query has an answer, consumes it, and lets report give the result. With WNOHANG, the child may be nil.
func (t *thread) awaitChild(q childQuery, usageAddress uint64, report func(child *process) int64) (int64, error) {
	ready := func() bool {
		child, err := q.find(t.process)
		return child != nil || err != nil || q.options&unix.WNOHANG != 0
	}
	return t.await(kernel.Never, wait{restartable: true, ready: ready, finish: func(*thread) (int64, error) {
		child, err := q.find(t.process)
		if child == nil {
			return report(nil), err
		}
		cpuTime := child.kernel.CPUTime() + child.kernel.ChildTime()
		if q.options&unix.WNOWAIT == 0 {
			child.unreported = false
			child.reapIfZombie()
			if child.zombie {
				t.process.kernel.AddChildTime(child.kernel)
			}
		}
		storeUnlessNull(t, usageAddress, unix.Rusage{Utime: unix.NsecToTimeval(int64(cpuTime))})
		return report(child), nil
	}})
}

func (t *thread) waitForStatus() (int64, error) {
	pid, statusAddress, options, usageAddress := t.int(0), t.args[1], uint32(t.args[2]), t.args[3]
	if options&^commonWaitOptions != 0 {
		return 0, unix.EINVAL
	}
	q := childQuery{options: options | unix.WEXITED}
	if pid > 0 {
		q.pid = pid
	} else if pid != -1 {
		q.group = cmp.Or(-pid, t.process.group)
	}
	return t.awaitChild(q, usageAddress, func(child *process) int64 {
		if child == nil {
			return 0
		}
		storeUnlessNull(t, statusAddress, child.status)
		return int64(child.pid)
	})
}

func (t *thread) waitForInfo() (int64, error) {
	kind, id, infoAddress, options, usageAddress := t.int(0), t.int(1), t.args[2], uint32(t.args[3]), t.args[4]
	q := childQuery{options: options}
	switch {
	case options&^(commonWaitOptions|unix.WEXITED|unix.WNOWAIT) != 0, options&(unix.WEXITED|unix.WSTOPPED|unix.WCONTINUED) == 0:
		return 0, unix.EINVAL
	case kind == unix.P_PID && id > 0:
		q.pid = id
	case kind == unix.P_PGID && id >= 0:
		q.group = cmp.Or(id, t.process.group)
	case kind != unix.P_ALL:
		return 0, unix.EINVAL
	}
	return t.awaitChild(q, usageAddress, func(child *process) int64 {
		var info stub.SignalInfo
		if child != nil {
			info = child.describeStatus()
		}
		storeUnlessNull(t, infoAddress, info)
		return 0
	})
}
