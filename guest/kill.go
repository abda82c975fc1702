package guest

import (
	"github.com/seedbed-sim/seedbed/guest/internal/kernel"
	"github.com/seedbed-sim/seedbed/sim"
)

// KillBeforeSync is Signal with SIGKILL, delivered when the program makes its nth call from now on of fsync or the like: its latest
// writes are then in the page cache only. Start cancels it. It is for World.Do.
func KillBeforeSync(env sim.Env, n int) { kernel.KillBeforeSync(env, n) }

// KillAtEvent kills the program before its next system call, if it is called from Options.Event.
func (n *node) KillAtEvent() {
	if n.machine != nil {
		n.machine.KillAtEvent()
	}
}
