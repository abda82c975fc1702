package linux

import "time"

// Clocks, and the flags of timers.
const (
	CLOCK_REALTIME           = 0
	CLOCK_MONOTONIC          = 1
	CLOCK_PROCESS_CPUTIME_ID = 2
	CLOCK_THREAD_CPUTIME_ID  = 3
	CLOCK_MONOTONIC_RAW      = 4
	CLOCK_REALTIME_COARSE    = 5
	CLOCK_MONOTONIC_COARSE   = 6
	CLOCK_BOOTTIME           = 7
	CLOCK_TAI                = 11

	TIMER_ABSTIME           = 1
	TFD_TIMER_CANCEL_ON_SET = 2
)

// DecodeCPUClock returns the process or thread whose CPU time a clock measures, where 0 is the caller. ok is false for other clocks.
func DecodeCPUClock(clock int32) (id int32, isThread, ok bool) {
	const kindMask, ofDescriptor, perThread, idShift = 3, 3, 4, 3
	if clock == CLOCK_PROCESS_CPUTIME_ID || clock == CLOCK_THREAD_CPUTIME_ID {
		return 0, clock == CLOCK_THREAD_CPUTIME_ID, true
	}
	return ^(clock >> idShift), clock&perThread != 0, clock < 0 && clock&kindMask != ofDescriptor
}

// Options of prctl.
const (
	PR_GET_DUMPABLE     = 3
	PR_SET_DUMPABLE     = 4
	PR_GET_KEEPCAPS     = 7
	PR_SET_KEEPCAPS     = 8
	PR_SET_NAME         = 15
	PR_GET_NAME         = 16
	PR_GET_SECCOMP      = 21
	PR_SET_TIMERSLACK   = 29
	PR_GET_TIMERSLACK   = 30
	PR_SET_NO_NEW_PRIVS = 38
	PR_GET_NO_NEW_PRIVS = 39
	PR_SET_THP_DISABLE  = 41
	PR_GET_THP_DISABLE  = 42
	PR_SET_VMA          = 0x53564d41
	PR_SET_PTRACER      = 0x59616d61

	TASK_COMM_LEN = 16
)

// Scheduling policies, and the targets of setpriority and getrusage.
const (
	SCHED_OTHER         = 0
	SCHED_FIFO          = 1
	SCHED_RR            = 2
	SCHED_BATCH         = 3
	SCHED_IDLE          = 5
	SCHED_DEADLINE      = 6
	SCHED_RESET_ON_FORK = 0x40000000

	PRIO_PROCESS = 0
	PRIO_USER    = 2

	RUSAGE_CHILDREN = -1
	RUSAGE_SELF     = 0
	RUSAGE_THREAD   = 1
)

// Flags of getrandom, and commands of membarrier.
const (
	GRND_NONBLOCK = 1
	GRND_RANDOM   = 2
	GRND_INSECURE = 4

	MEMBARRIER_CMD_QUERY                                = 0
	MEMBARRIER_CMD_GLOBAL                               = 1
	MEMBARRIER_CMD_GLOBAL_EXPEDITED                     = 2
	MEMBARRIER_CMD_REGISTER_GLOBAL_EXPEDITED            = 4
	MEMBARRIER_CMD_PRIVATE_EXPEDITED                    = 8
	MEMBARRIER_CMD_REGISTER_PRIVATE_EXPEDITED           = 16
	MEMBARRIER_CMD_PRIVATE_EXPEDITED_SYNC_CORE          = 32
	MEMBARRIER_CMD_REGISTER_PRIVATE_EXPEDITED_SYNC_CORE = 64
)

// Sizes of structures, in bytes.
const (
	RlimitSize          = 16
	RusageSize          = 144
	SigactionSize       = 32
	SignalfdSiginfoSize = 128
	SigsetSize          = 8
	SysinfoSize         = 112
	TimezoneSize        = 8
	TmsSize             = 32
	UtsnameSize         = 390
)

// Timeval is struct timeval.
type Timeval struct{ Seconds, Microseconds int64 }

// NewTimeval rounds a duration down.
func NewTimeval(d time.Duration) Timeval {
	return Timeval{int64(d / time.Second), (d % time.Second).Microseconds()}
}

// Rlimit is struct rlimit.
type Rlimit struct{ Soft, Hard uint64 }

// Rusage is struct rusage.
type Rusage struct {
	UserTime, SystemTime Timeval
	MaxResidentKiB       uint64
	_                    [13]uint64 // counters of faults, blocks and context switches
}

// Tms is struct tms, in clock ticks.
type Tms struct{ User, System, ChildrenUser, ChildrenSystem int64 }

// Sysinfo is struct sysinfo.
type Sysinfo struct {
	UptimeSeconds                           int64
	Loads                                   [3]uint64
	TotalRAM, FreeRAM, SharedRAM, BufferRAM uint64
	TotalSwap, FreeSwap                     uint64
	Processes                               uint16
	_                                       [6]byte
	TotalHigh, FreeHigh                     uint64
	UnitBytes                               uint32
	_                                       [4]byte
}

// Utsname is struct utsname.
type Utsname struct{ System, Node, Release, Version, Machine, Domain string }

// Encode writes u to the first UtsnameSize bytes of b, and truncates long fields.
func (u *Utsname) Encode(b []byte) {
	const fieldSize = 65
	clear(b[:UtsnameSize])
	for i, field := range [...]string{u.System, u.Node, u.Release, u.Version, u.Machine, u.Domain} {
		copy(b[i*fieldSize:][:fieldSize-1], field)
	}
}

// Sigaction is the kernel's struct sigaction.
type Sigaction struct{ Handler, Flags, Restorer, Mask uint64 }

// SignalfdSiginfo is struct signalfd_siginfo.
type SignalfdSiginfo struct {
	Signal uint32
	_      [124]byte
}
