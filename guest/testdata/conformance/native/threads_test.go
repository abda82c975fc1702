package native

import (
	"fmt"
	"os"
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

const (
	futexWait, futexWake, futexRequeue, futexWakeOp = 0, 1, 4, 5
	futexLock, futexUnlock, futexTryLock            = 6, 7, 8
	futexWaitBitset, futexWakeBitset                = 9, 10
	futexPrivate, futexRealtime                     = 128, 256

	hasWaiters, ownerDied = 1 << 31, 1 << 30
	everybody             = 1000
)

func futex(word *uint32, args ...uintptr) step {
	return call(unix.SYS_FUTEX, append([]uintptr{address(word)}, args...)...)
}

func TestThreadsHaveTheirOwnIDsAndMasks(t *testing.T) {
	var tids [4]int
	var started, ended sync.WaitGroup
	started.Add(len(tids))
	for i := range tids {
		ended.Go(func() {
			runtime.LockOSThread() // the thread ends with the goroutine
			signal := realtimeSignal + unix.Signal(i)
			tids[i] = unix.Gettid()
			setMask(signal).perform()
			assert.NoError(t, unix.Tgkill(os.Getpid(), tids[i], signal))
			started.Done()
			started.Wait()
			assert.DirExists(t, fmt.Sprint("/proc/self/task/", tids[i]))
			pending := share[uint64](0)
			call(unix.SYS_RT_SIGPENDING, address(pending), setSize).perform()
			assert.Equal(t, setOf(signal), *pending)
		})
	}
	ended.Wait()
	for i, tid := range tids {
		assert.NotContains(t, tids[:i], tid)
		await(t, func() bool { return tid == os.Getpid() || unix.Tgkill(os.Getpid(), tid, 0) == unix.ESRCH })
	}
}

func TestFutexErrors(t *testing.T) {
	word := share[uint32](0)
	soon := time.Now().Add(5 * time.Millisecond)
	fork(t,
		futex(word, futexWait, 1).fails(unix.EAGAIN),
		futex(word, futexWait, 0, timeout(time.Millisecond)).fails(unix.ETIMEDOUT),
		futex(word, futexWaitBitset|futexRealtime, 0, timeout(time.Duration(soon.UnixNano())), 0, 1).fails(unix.ETIMEDOUT),
		futex(word, futexWait, 0, input(unix.Timespec{Nsec: 1e9})).fails(unix.EINVAL),
		futex(word, futexWaitBitset).fails(unix.EINVAL),
		futex(nil, futexWait).fails(unix.EFAULT),
		call(unix.SYS_FUTEX, address(word)+1, futexWake).fails(unix.EINVAL),
		futex(word, futexRequeue, 1, 1, input(0), 1).fails(unix.EAGAIN),
		futex(word, futexUnlock).fails(unix.EPERM),
	).finish()
	assert.False(t, time.Now().Before(soon))
}

func TestFutexWakesOnlyMatchingWaiters(t *testing.T) {
	word := share[uint32](0)
	c := fork(t, futex(word, futexWaitBitset, 0, 0, 0, 0b01)).blockedIn(0)
	assert.Zero(t, futex(word, futexWake|futexPrivate, everybody).perform())
	assert.Zero(t, futex(word, futexWakeBitset, everybody, 0, 0, 0b10).perform())
	require.Equal(t, 1, futex(word, futexWakeBitset, everybody, 0, 0, 0b11).perform())
	c.finish()
}

func TestFutexRequeue(t *testing.T) {
	const add5AndWakeIfZero = 1<<28 | 5<<12
	from, to := share[uint32](0), share[uint32](0)
	for range 4 {
		fork(t, futex(from, futexWait, 0)).blockedIn(0)
	}
	assert.Equal(t, 3, futex(from, futexRequeue, 1, 2, address(to), 0).perform())
	assert.Equal(t, 1, futex(from, futexWake, everybody).perform())
	assert.Equal(t, 2, futex(from, futexWakeOp, everybody, everybody, address(to), add5AndWakeIfZero).perform())
	assert.EqualValues(t, 5, *to)
}

func TestPriorityFutexIsPassedOn(t *testing.T) {
	word := share[uint32](0)
	r, w := newPipe(t)
	owner := fork(t, futex(word, futexLock), futex(word, futexLock).fails(unix.EDEADLK), readByte(r), futex(word, futexUnlock)).blockedIn(2)
	install, count := countSignals(unix.SIGUSR1, 0)
	next := fork(t, install, futex(word, futexTryLock).fails(unix.EAGAIN), futex(word, futexLock), pause).blockedIn(2)
	assert.EqualValues(t, owner.pid|hasWaiters, *word)
	next.signal(unix.SIGUSR1) // the handler runs, and the wait goes on
	await(t, func() bool { return count.Load() == 1 })
	next.blockedIn(2)
	writeByte(w).perform()
	next.blockedIn(3)
	assert.EqualValues(t, next.pid, *word&^hasWaiters)
}

func TestRobustFutexReportsADeadOwner(t *testing.T) {
	const headSize = 24
	type list struct {
		first, offset, pending, entry uintptr
		word                          uint32
	}
	l := share(list{})
	*l = list{first: address(&l.entry), offset: 8, entry: address(l)}
	head := share[uintptr](0)
	owner := fork(t, call(unix.SYS_SET_ROBUST_LIST, address(l), headSize), call(unix.SYS_GET_ROBUST_LIST, 0, address(head), input(0)), pause).blockedIn(2)
	assert.Equal(t, address(l), *head)
	l.word = uint32(owner.pid) | hasWaiters
	waiter := fork(t, futex(&l.word, futexWait, uintptr(l.word))).blockedIn(0)
	owner.kill()
	waiter.finish()
	assert.EqualValues(t, hasWaiters|ownerDied, l.word)
}
