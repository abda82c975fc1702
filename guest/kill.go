package guest

import (
	"github.com/seedbed-sim/seedbed/guest/internal/kernel"
	"github.com/seedbed-sim/seedbed/sim"
)

// KillBeforeSync is Signal with SIGKILL, delivered when the program next calls fsync or the like: its latest writes are then in the page
// cache only. Start cancels it. It is for World.Do.
func KillBeforeSync(env sim.Env) { kernel.KillBeforeSync(env) }
