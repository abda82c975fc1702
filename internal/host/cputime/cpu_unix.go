//go:build unix

package cputime

import (
	"syscall"
	"time"
)

// Read returns the CPU time that this process has used.
func Read() time.Duration {
	var r syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &r)
	return time.Duration(r.Utime.Nano() + r.Stime.Nano())
}

// ReadWithChildren adds the time of the child processes that have ended. Those of native programs end when their world is closed.
func ReadWithChildren() time.Duration {
	var r syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_CHILDREN, &r)
	return Read() + time.Duration(r.Utime.Nano()+r.Stime.Nano())
}
