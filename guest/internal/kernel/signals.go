package kernel

import (
	"slices"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/sim"
)

// signalTimer brings a signal to a machine, with its number as the key. startTimer has the supervisor start a stopped program.
const (
	signalTimer = "signal"
	startTimer  = "start"
	notifyTimer = "notify" // as signalTimer, but the supervisor does not wait for startTimer
)

// Signal sends a signal to the process of a node, and marks the machine as stopping.
func Signal(env sim.Env, number int) {
	env.SetTimer(sim.Timer{Name: signalTimer, Key: uint64(number)}, 0)
}

// Notify sends a signal, unless the number is 0, and wakes a machine in IdleUntilNotified.
func Notify(env sim.Env, number int) {
	env.SetTimer(sim.Timer{Name: notifyTimer, Key: uint64(number)}, 0)
}

// Start ends the stopping of a node's machine.
func Start(env sim.Env) { env.SetTimer(sim.Timer{Name: startTimer}, 0) }

const (
	signalCount = 65
	sigKill     = 9
	sigStop     = 19

	actionDefault = 0 // SIG_DFL
	actionIgnore  = 1 // SIG_IGN; any greater value is a handler
)

// fatalSignals end a Go program that has not asked for them. Its runtime discards all others, such as SIGUSR1 and SIGPIPE.
var fatalSignals = []int{
	1, 2, 3, 4, 5, 6, 7, 8, // SIGHUP to SIGFPE
	sigKill, 11, 15, 16, 31, // and SIGSEGV, SIGTERM, SIGSTKFLT, SIGSYS
}

// signalState is a process's. No handler interrupts the program: it reads the signals that it handles from a signalfd.
type signalState struct {
	actions [signalCount]uint64
	pending []int // oldest first; each had a handler when it was sent
}

func (p *Process) queueSignal(number int) {
	switch s := &p.signals; {
	case number <= 0 || number >= signalCount:
	case p.exec.Tasks != nil && number != sigKill:
		p.exec.Tasks.Signal(number)
	case s.actions[number] > actionIgnore:
		s.pending = append(s.pending, number)
	case s.actions[number] == actionDefault && p.program.fatal == 0 && slices.Contains(fatalSignals, number):
		p.program.fatal = number
	}
}

func (p *Process) maybeDie() {
	if number := p.program.fatal; number != 0 {
		panic(&Exit{Code: 128 + number, Signal: number})
	}
}

var signalCalls = handlers{
	"kill":           func(c *call) (int64, error) { return c.signalProcess(c.int32(0), c.int32(1)) },
	"tkill":          func(c *call) (int64, error) { return c.signalProcess(c.int32(0), c.int32(1)) },
	"tgkill":         func(c *call) (int64, error) { return c.signalProcess(c.int32(0), c.int32(2)) },
	"rt_sigaction":   setSignalAction,
	"rt_sigprocmask": returnZero,
	"signalfd4":      openSignals,
}

func (c *call) signalProcess(pid, number int32) (int64, error) {
	switch {
	case number < 0 || number >= signalCount:
		return 0, linux.EINVAL
	case pid == 1: // the supervisor ignores it
		return 0, nil
	case pid != 0 && int(max(pid, -pid)) != c.pid:
		return 0, linux.ESRCH
	case number == sigStop:
		return c.unsupported("SIGSTOP", linux.EPERM)
	}
	c.queueSignal(int(number))
	c.maybeDie()
	return 0, nil
}

func setSignalAction(c *call) (int64, error) {
	number, newAddress, oldAddress, maskSize := c.int32(0), c.args[1], c.args[2], c.args[3]
	isFixed := number == sigKill || number == sigStop
	if number <= 0 || number >= signalCount || newAddress != 0 && isFixed || maskSize != linux.SigsetSize {
		return 0, linux.EINVAL
	}
	old := linux.Sigaction{Handler: c.signals.actions[number]}
	if newAddress != 0 {
		action, _ := linux.Decode[linux.Sigaction](c.bytesAt(newAddress, linux.SigactionSize))
		c.signals.actions[number] = action.Handler
	}
	if oldAddress != 0 {
		linux.Encode(c.bytesAt(oldAddress, linux.SigactionSize), old)
	}
	return 0, nil
}

// signalFile is a signalfd. It delivers every signal that has a handler, whatever its mask.
type signalFile struct {
	description
	signals *signalState
}

func openSignals(c *call) (int64, error) {
	maskSize, flags := c.args[2], uint32(c.args[3])
	if maskSize != linux.SigsetSize || flags&^(linux.O_NONBLOCK|linux.O_CLOEXEC) != 0 {
		return 0, linux.EINVAL
	}
	return c.install(&signalFile{description{flags: flags & linux.O_NONBLOCK}, &c.signals}, flags&linux.O_CLOEXEC != 0)
}

func (f *signalFile) read(b []byte) (int, error) {
	const size = linux.SignalfdSiginfoSize
	switch {
	case len(b) < size:
		return 0, linux.EINVAL
	case len(f.signals.pending) == 0:
		return 0, linux.EAGAIN
	}
	linux.Encode(b, linux.SignalfdSiginfo{Signal: uint32(f.signals.pending[0])})
	f.signals.pending = f.signals.pending[1:]
	return size, nil
}

func (f *signalFile) poll() linux.Events {
	if len(f.signals.pending) > 0 {
		return linux.POLLIN
	}
	return 0
}
