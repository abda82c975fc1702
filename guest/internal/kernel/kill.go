package kernel

import "github.com/seedbed-sim/seedbed/sim"

const killTimer = "kill before sync"

// KillBeforeSync has the current process of a node get SIGKILL when it next enters a call that syncs, unless Start comes first.
func KillBeforeSync(env sim.Env) { env.SetTimer(sim.Timer{Name: killTimer}, 0) }

func (m *Machine) setKillBeforeSync(armed bool) {
	if m.process != nil {
		m.process.signals.killBeforeSync = armed
	}
}

// withKillPoint returns the handler of a call as it is, unless the call syncs.
func withKillPoint(name string, h handler) handler {
	switch name {
	case "fsync", "fdatasync", "sync", "syncfs", "msync":
		return func(c *call) (int64, error) {
			if c.signals.killBeforeSync {
				c.stopping = true
				c.queueSignal(sigKill)
				c.maybeDie()
			}
			return h(c)
		}
	}
	return h
}
