package kernel

import (
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/vfs"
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
	if p.stall = 0; p.clock-p.program.started >= startup {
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
		m.stopping, m.signalled = true, true
		m.main.queueSignal(sigKill)
	}
}
