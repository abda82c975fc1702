//go:build unix

package commands

import (
	"syscall"
	"time"
)

// readCPUTime returns the CPU time that this process has used.
func readCPUTime() time.Duration {
	var r syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &r)
	return time.Duration(r.Utime.Nano() + r.Stime.Nano())
}
