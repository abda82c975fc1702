package kernel

import (
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/vfs"
	"github.com/seedbed-sim/seedbed/sim"
)

// FsyncEvent is a call of fsync or fdatasync, before its sync begins.
const FsyncEvent = "fsync"

// ReportEvent tells Config.Event of something that the process has done.
func (m *Machine) ReportEvent(kind, subject string) {
	if m.config.Event == nil || m.main == nil || m.main.program.fatal != 0 || m.Over() {
		return
	}
	m.inEvent = true
	m.config.Event(kind, subject)
	m.inEvent = false
}

// reportFileEvent is ReportEvent for a file on the disk; nil stands for all.
func (m *Machine) reportFileEvent(kind string, n *vfs.Node) {
	switch {
	case m.config.Event == nil:
	case n == nil:
		m.ReportEvent(kind, "")
	case n.Mount.Kind == vfs.Disk:
		m.ReportEvent(kind, n.Path())
	}
}

// ReportStallPoint is ReportEvent for something that a thread is about to do. It returns how long the thread must wait first.
func (p *Process) ReportStallPoint(kind, subject string) time.Duration {
	// Startup is mostly sequential. Stalls with crashes would hit it again and again, and the program would never do its work.
	const startup = 250 * time.Millisecond
	p.stall = 0
	if p.clock-p.program.started >= startup {
		p.ReportEvent(kind, subject)
	}
	return p.stall
}

// StallAtEvent sets the result of the current call of ReportStallPoint.
func (m *Machine) StallAtEvent(d time.Duration) { m.stall = max(m.stall, d) }

// KillAtEvent has the process die before its next system call, if Config.Event is being called. Signal would let it run until it
// blocks.
func (m *Machine) KillAtEvent() {
	if m.inEvent {
		m.main.killFromOutside()
	}
}

// killFromOutside dooms the program, and has the supervisor wait for Start.
func (p *Process) killFromOutside() {
	p.stopping = true
	p.signalled = true
	p.queueSignal(sigKill)
}

const killTimer = "kill before sync"

// KillBeforeSync has the current process of a node get SIGKILL when it enters its nth call from now on that syncs, unless Start
// comes first.
func KillBeforeSync(env sim.Env, n int) { env.SetTimer(sim.Timer{Name: killTimer, Key: uint64(n)}, 0) }

func (m *Machine) setKillBeforeSync(n uint64) {
	if m.main != nil {
		m.main.program.killBeforeSync = n
	}
}

// withKillPoint returns the handler of a call as it is, unless the call syncs.
func withKillPoint(name string, h handler) handler {
	switch name {
	case "fsync", "fdatasync", "sync", "syncfs", "msync":
		return func(c *call) (int64, error) {
			switch c.program.killBeforeSync {
			case 0:
			case 1:
				c.killFromOutside()
				c.maybeDie()
			default:
				c.program.killBeforeSync--
			}
			return h(c)
		}
	}
	return h
}

// WasSignalled reports whether the latest process was sent a signal from outside, even if Start has come before its end.
func (m *Machine) WasSignalled() bool { return m.signalled }

// FinishSyncs runs the machine until the syncs of a dead process have completed. On Linux they delay its exit.
func (m *Machine) FinishSyncs() {
	for len(m.fs.syncs) > 0 {
		m.waitForEvent(Never)
	}
}

// HasFailedSync reports whether a sync has failed since the boot, so that the page cache may differ from the disk for good.
func (m *Machine) HasFailedSync() bool { return m.failedSync }
