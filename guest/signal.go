package guest

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/guest/wasi"
	"github.com/seedbed-sim/seedbed/sim"
)

// signalTimer brings a signal to a machine: its number is the key. startTimer has the supervisor start a stopped program again.
const (
	signalTimer = "signal"
	startTimer  = "start"
)

// Signal sends a signal to the program of a node, such as 15 for SIGTERM: what a service manager does to stop it. Once it has
// ended, only Start starts it again. It is for World.Do.
func Signal(env sim.Env, number int) {
	env.SetTimer(sim.Timer{Name: signalTimer, Key: uint64(number)}, 0)
}

// Start has a program that was stopped by a signal start again. It is for World.Do.
func Start(env sim.Env) { env.SetTimer(sim.Timer{Name: startTimer}, 0) }

// What a program does with a signal.
const (
	byDefault = iota // it ends
	byItself
	ignored
)

// maybeDie ends a program that got a signal which it does not handle.
func (g *process) maybeDie() {
	if len(g.signals) == 0 {
		return
	}
	g.signals = slices.DeleteFunc(g.signals, func(number byte) bool {
		switch g.handled[uint32(number)] {
		case byDefault:
			panic(&killed{int(number)})
		case ignored:
			return true
		}
		return false
	})
}

// killed ends a program by a signal.
type killed struct{ signal int }

func (k *killed) Error() string { return fmt.Sprintf("signal %d", k.signal) }

// signals is where a program reads which signals it got.
type signals struct {
	always
	process *process
}

func (s signals) readable() bool { return len(s.process.signals) > 0 }

func (s signals) read(b []byte) (int, error) {
	if len(s.process.signals) == 0 {
		return 0, wasi.EAGAIN
	}
	n := copy(b, s.process.signals)
	s.process.signals = s.process.signals[n:]
	return n, nil
}
