package kernel

import "github.com/seedbed-sim/seedbed/guest/internal/vfs"

// ReportEvent tells Config.Event of something that the process has done.
func (m *Machine) ReportEvent(kind, subject string) {
	if m.config.Event == nil || m.process == nil || m.process.signals.fatal != 0 || m.Over() {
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

// KillAtEvent has the process die before its next system call, if Config.Event is being called. Signal would let it run until it
// blocks.
func (m *Machine) KillAtEvent() {
	if m.inEvent {
		m.stopping, m.signalled = true, true
		m.process.queueSignal(sigKill)
	}
}
