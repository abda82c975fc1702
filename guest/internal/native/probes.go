//go:build linux && amd64

package native

import (
	"golang.org/x/sys/unix"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
)

// probeCalls fail as they do on many real machines. Libraries only try them and have a fallback, so they are not reported as unsupported.
var probeCalls = handlers{
	// Container runtimes or older kernels refuse these.
	unix.SYS_CLONE3:            failWith(unix.ENOSYS),
	unix.SYS_RSEQ:              failWith(unix.ENOSYS),
	unix.SYS_OPENAT2:           failWith(unix.ENOSYS),
	unix.SYS_PIDFD_SEND_SIGNAL: failWith(unix.ENOSYS),
	unix.SYS_PROCESS_MADVISE:   failWith(unix.ENOSYS),
	unix.SYS_CACHESTAT:         failWith(unix.ENOSYS),
	unix.SYS_MAP_SHADOW_STACK:  failWith(unix.ENOSYS),
	unix.SYS_MSEAL:             failWith(unix.ENOSYS),

	// The machine has neither NUMA nor protection keys.
	unix.SYS_GET_MEMPOLICY: failWith(unix.ENOSYS),
	unix.SYS_SET_MEMPOLICY: failWith(unix.ENOSYS),
	unix.SYS_MBIND:         failWith(unix.ENOSYS),
	unix.SYS_PKEY_ALLOC:    failWith(unix.ENOSPC),
}

func failWith(errno unix.Errno) handler { return func(*thread) (int64, error) { return 0, errno } }

// probeProcessOption answers the options of prctl that libcap and language runtimes read at startup, and passes the others on.
func (t *thread) probeProcessOption() (int64, error) {
	const lastCapability = linux.CAP_LAST_CAP
	option, argument := t.int(0), t.args[1]
	readsAmbientSet := option == unix.PR_CAP_AMBIENT && argument == unix.PR_CAP_AMBIENT_IS_SET
	switch {
	case option == unix.PR_CAPBSET_READ && argument > lastCapability, readsAmbientSet && t.args[2] > lastCapability:
		return 0, unix.EINVAL
	case option == unix.PR_CAPBSET_READ:
		return 1, nil
	case option == unix.PR_GET_SECUREBITS, readsAmbientSet:
		return 0, nil
	case option > unix.PR_SCHED_CORE: // optional, or newer than the kernel that the machine claims
		return 0, unix.EINVAL
	}
	return t.callKernel()
}
