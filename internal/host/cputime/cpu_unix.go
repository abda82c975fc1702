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
