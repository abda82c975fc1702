package kernel

import "github.com/seedbed-sim/seedbed/sim"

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
				c.stopping, c.signalled = true, true
				c.queueSignal(sigKill)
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
