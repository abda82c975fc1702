package native

import (
	"encoding/binary"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

const (
	setSize               = 8
	hasRestorer, onStack  = 0x4000000, 0x8000000
	restart, resetHandler = 0x10000000, 0x80000000
	defaultAction, ignore = 0, 1
	realtimeSignal        = unix.Signal(40)
)

type action struct{ handler, flags, restorer, mask uintptr }

type signalInfo struct {
	signal, _, code, _, pid, overruns, status int32
	_                                         [100]byte
}

func setAction(signal unix.Signal, a action) step {
	return call(unix.SYS_RT_SIGACTION, uintptr(signal), input(a), 0, setSize)
}

// countSignals returns a step that installs a handler, and the number of its calls.
func countSignals(signal unix.Signal, flags uintptr) (step, *atomic.Int32) {
	const loadAX, incrementAndReturn, sigreturn = "\x48\xb8", "\xff\x00\xc3", "\xb8\x0f\x00\x00\x00\x0f\x05"
	count := share(atomic.Int32{})
	code := append(mapAnonymous(page, readWrite|unix.PROT_EXEC, unix.MAP_PRIVATE)[:0], sigreturn+loadAX...)
	code = append(binary.LittleEndian.AppendUint64(code, uint64(address(count))), incrementAndReturn...)
	return setAction(signal, action{handler: address(&code[len(sigreturn)]), flags: flags | hasRestorer | onStack, restorer: address(&code[0])}), count
}

func setOf(signals ...unix.Signal) (set uint64) {
	for _, signal := range signals {
		set |= 1 << (signal - 1)
	}
	return set
}

func setMask(signals ...unix.Signal) step {
	return call(unix.SYS_RT_SIGPROCMASK, unix.SIG_SETMASK, input(setOf(signals...)), 0, setSize)
}

func takeSignal(signal unix.Signal, info *signalInfo) step {
	return call(unix.SYS_RT_SIGTIMEDWAIT, input(setOf(signal)), address(info), 0, setSize).returns(int(signal))
}

func TestHandlersInterruptOrRestartCalls(t *testing.T) {
	r, _ := newPipe(t)
	locked := newFile(t, 0)
	require.Zero(t, lockByte(locked, unix.F_SETLK, 0).perform())
	for _, c := range []struct {
		name     string
		step     step
		restarts bool
	}{
		{"read", readByte(r), true},
		{"lock", lockByte(locked, unix.F_SETLKW, 0), true},
		{"futex", futex(share[uint32](0), futexWait, 0), true},
		{"timed futex", futex(share[uint32](0), futexWait, 0, timeout(time.Hour)), false},
		{"pause", pause, false},
		{"nanosleep", call(unix.SYS_NANOSLEEP, timeout(time.Hour)), false},
		{"poll", call(unix.SYS_PPOLL), false},
		{"select", call(unix.SYS_SELECT), false},
		{"sigtimedwait", takeSignal(unix.SIGUSR2, nil), false},
		{"semop", changeSemaphores(newSemaphores(t), semaphoreOperation{change: -1}), false},
	} {
		t.Run(c.name, func(t *testing.T) {
			for _, flags := range []uintptr{0, restart} {
				install, count := countSignals(unix.SIGUSR1, flags)
				child := fork(t, install, c.step.fails(unix.EINTR)).blockedIn(1).signal(unix.SIGUSR1)
				await(t, func() bool { return count.Load() == 1 })
				if c.restarts && flags == restart {
					child.blockedIn(1)
				} else {
					child.finish()
				}
			}
		})
	}
}

func TestInterruptedCallsReportTheirProgress(t *testing.T) {
	_, w := newPipe(t)
	capacity := must(unix.FcntlInt(w, unix.F_GETPIPE_SZ, 0))
	data := mapAnonymous(2*capacity, readWrite, unix.MAP_PRIVATE)
	install, _ := countSignals(unix.SIGUSR1, restart)
	left := share(unix.Timespec{})
	fork(t, install,
		call(unix.SYS_WRITE, w, address(&data[0]), uintptr(len(data))).returns(capacity),
		call(unix.SYS_NANOSLEEP, timeout(time.Hour), address(left)).fails(unix.EINTR),
	).blockedIn(1).signal(unix.SIGUSR1).blockedIn(2).signal(unix.SIGUSR1).finish()
	assert.InDelta(t, 3600, left.Sec, 100)
}

func TestOnlyRealtimeSignalsQueue(t *testing.T) {
	for signal, want := range map[unix.Signal]int32{unix.SIGUSR1: 1, realtimeSignal: 3} {
		r, w := newPipe(t)
		install, count := countSignals(signal, 0)
		pending := share[uint64](0)
		c := fork(t, install, setMask(signal), readByte(r), call(unix.SYS_RT_SIGPENDING, address(pending), setSize), setMask())
		c.blockedIn(2).signal(signal).signal(signal).signal(signal)
		writeByte(w).perform()
		c.finish()
		assert.Equal(t, setOf(signal), *pending)
		assert.Equal(t, want, count.Load())
	}
}

func TestTemporaryMasksAreRestored(t *testing.T) {
	none := input(setOf())
	poller := must(unix.EpollCreate1(unix.EPOLL_CLOEXEC))
	defer unix.Close(poller)
	for _, wait := range []step{
		call(unix.SYS_RT_SIGSUSPEND, none, setSize),
		call(unix.SYS_PPOLL, 0, 0, 0, none, setSize),
		call(unix.SYS_PPOLL, 0, 0, timeout(0), none, setSize),
		call(unix.SYS_PSELECT6, 0, 0, 0, 0, 0, input([2]uintptr{none, setSize})),
		call(unix.SYS_EPOLL_PWAIT, uintptr(poller), input(0), 1, 1e6, none, setSize),
	} {
		r, w := newPipe(t)
		install, count := countSignals(unix.SIGUSR1, 0)
		mask := share[uint64](0)
		c := fork(t, install, setMask(unix.SIGUSR1), readByte(r), wait.fails(unix.EINTR), call(unix.SYS_RT_SIGPROCMASK, 0, 0, address(mask), setSize))
		c.blockedIn(2).signal(unix.SIGUSR1)
		writeByte(w).perform()
		c.finish()
		assert.Equal(t, setOf(unix.SIGUSR1), *mask)
		assert.EqualValues(t, 1, count.Load())
	}
}

func TestOneShotHandler(t *testing.T) {
	install, _ := countSignals(unix.SIGUSR1, resetHandler)
	c := fork(t, install, pause.fails(unix.EINTR), pause).blockedIn(1).signal(unix.SIGUSR1).blockedIn(2).signal(unix.SIGUSR1)
	assert.Equal(t, unix.SIGUSR1, c.wait(0).Signal())
}

func TestBrokenPipe(t *testing.T) {
	var ends [2]int
	require.NoError(t, unix.Pipe(ends[:]))
	unix.Close(ends[0])
	defer unix.Close(ends[1])
	write := writeByte(uintptr(ends[1])).fails(unix.EPIPE)
	fork(t, setAction(unix.SIGPIPE, action{handler: ignore}), write).finish()
	assert.Equal(t, unix.SIGPIPE, fork(t, setAction(unix.SIGPIPE, action{}), write).wait(0).Signal())
}

func TestSignalDescriptorShowsTheReadersSignals(t *testing.T) {
	fd := call(unix.SYS_SIGNALFD4, ^uintptr(0), input(setOf(unix.SIGUSR2)), setSize).perform()
	defer unix.Close(fd)
	info := share(unix.SignalfdSiginfo{})
	fork(t, setMask(unix.SIGUSR2), call(unix.SYS_READ, uintptr(fd), address(info), page).returns(128)).blockedIn(1).signal(unix.SIGUSR2).finish()
	assert.Equal(t, unix.SignalfdSiginfo{Signo: uint32(unix.SIGUSR2), Pid: uint32(unix.Getpid()), Uid: uint32(unix.Getuid())}, *info)
}

func TestIntervalTimerRepeats(t *testing.T) {
	period := unix.Timeval{Usec: 5000}
	tick := takeSignal(unix.SIGALRM, nil)
	began := time.Now()
	fork(t, setMask(unix.SIGALRM), call(unix.SYS_SETITIMER, unix.ITIMER_REAL, input(unix.Itimerval{Interval: period, Value: period})),
		tick, tick, tick, call(unix.SYS_SETITIMER, unix.ITIMER_REAL, input(unix.Itimerval{})), call(unix.SYS_ALARM, 0)).finish()
	assert.GreaterOrEqual(t, time.Since(began), 15*time.Millisecond)
}

func TestPOSIXTimerCountsOverruns(t *testing.T) {
	const firstTimer, sentByTimer = 0, -2
	period := unix.Timespec{Nsec: 1e6}
	info := share(signalInfo{})
	fork(t, setMask(unix.SIGALRM),
		call(unix.SYS_TIMER_CREATE, unix.CLOCK_MONOTONIC, 0, input(0)),
		call(unix.SYS_TIMER_SETTIME, firstTimer, 0, input(unix.ItimerSpec{Interval: period, Value: period})),
		call(unix.SYS_NANOSLEEP, timeout(20*time.Millisecond)),
		takeSignal(unix.SIGALRM, info),
		call(unix.SYS_TIMER_DELETE, firstTimer),
		call(unix.SYS_TIMER_DELETE, firstTimer).fails(unix.EINVAL),
	).finish()
	assert.EqualValues(t, sentByTimer, info.code)
	assert.GreaterOrEqual(t, info.overruns, int32(18))
}
