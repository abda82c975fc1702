//go:build wasip1

package signal

import (
	"internal/poll"
	"sync"
	"syscall"
	"unsafe"
)

// No handler can interrupt WebAssembly, so signals are read from a signalfd.

// Actions of rt_sigaction.
const (
	byDefault = 0
	ignored   = 1
	handled   = 2
)

var (
	actions    [numSig]uintptr
	signals    *poll.FD
	delivering sync.Mutex
)

func setAction(sig int, action uintptr) {
	actions[sig] = action
	sigaction := [4]uintptr{action}
	syscall.RawSyscall6(syscall.SYS_RT_SIGACTION, uintptr(sig), uintptr(unsafe.Pointer(&sigaction)), 0, 8, 0, 0)
}

//seedbed:instead os/signal/signal_unix.go
func enableSignal(sig int) { setAction(sig, handled) }

//seedbed:instead os/signal/signal_unix.go
func disableSignal(sig int) { setAction(sig, byDefault) }

//seedbed:instead os/signal/signal_unix.go
func ignoreSignal(sig int) { setAction(sig, ignored) }

//seedbed:instead os/signal/signal_unix.go
func signalIgnored(sig int) bool { return actions[sig] == ignored }

// loop waits for signals as for a socket, so a program that has nothing else to do is idle.
//
//seedbed:instead os/signal/signal_unix.go
func loop() {
	mask := ^uint64(0)
	fd, _, errno := syscall.RawSyscall6(syscall.SYS_SIGNALFD4, ^uintptr(0), uintptr(unsafe.Pointer(&mask)), 8, syscall.O_NONBLOCK, 0, 0)
	if errno != 0 {
		panic("os/signal: " + errno.Error())
	}
	opened := &poll.FD{Sysfd: int(fd), IsStream: true}
	err := opened.Init("signals", true)
	for signals = opened; err == nil; {
		err = signals.RawRead(func(uintptr) bool { return deliver() })
	}
	panic("os/signal: " + err.Error())
}

// deliver passes on all pending signals, and reports whether there were any.
func deliver() (delivered bool) {
	delivering.Lock()
	defer delivering.Unlock()
	for {
		var info [128]byte
		if n, _ := syscall.Read(signals.Sysfd, info[:]); n != len(info) {
			return delivered
		}
		process(syscall.Signal(info[0]))
		delivered = true
	}
}

// signalWaitUntilIdle lets Stop return only after earlier signals have been passed on.
//
//seedbed:instead os/signal/signal.go
func signalWaitUntilIdle() {
	if signals != nil {
		deliver()
	}
}
