//go:build linux && amd64

package native

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/seedbed-sim/seedbed/guest/internal/kernel"
	"github.com/seedbed-sim/seedbed/guest/internal/native/stub"
)

// No other thread runs during a call, so reading a futex and then writing it or waiting for it is atomic.

var futexCalls = handlers{
	unix.SYS_FUTEX:           (*thread).futex,
	unix.SYS_SET_ROBUST_LIST: (*thread).setRobustList,
	unix.SYS_GET_ROBUST_LIST: (*thread).getRobustList,
}

// Operations and their flags.
const (
	futexWait           = 0
	futexWake           = 1
	futexRequeue        = 3
	futexCompareRequeue = 4
	futexWakeOp         = 5
	futexLockPI         = 6
	futexUnlockPI       = 7
	futexTryLockPI      = 8
	futexWaitBitset     = 9
	futexWakeBitset     = 10
	futexLockPI2        = 13

	futexPrivate  = 128
	futexRealtime = 256

	anyWaiter = math.MaxUint32
)

// Parts of a robust or priority-inheriting futex.
const (
	hasWaiters = 1 << 31
	ownerDied  = 1 << 30
	ownerBits  = ownerDied - 1
)

// futexKey identifies a word in either an address space or shared memory.
type futexKey struct {
	space  *space
	memory *stub.Shared
	offset uint64
}

// futexWaiter is in System.futexWaiters until it is woken or gives up.
type futexWaiter struct {
	key    futexKey
	bitset uint32
	woken  bool
	// locker is the ID of a thread that waits to own the futex, and otherwise 0.
	locker uint32
}

func (s *space) sharedFutexKey(address uint64) futexKey {
	if a := s.areaAt(address); a != nil && a.shared {
		return futexKey{memory: a.backing.memory, offset: a.offset + address - a.start}
	}
	return futexKey{space: s, offset: address}
}

// futexKey returns the key of an address in the current call.
func (t *thread) futexKey(address uint64) futexKey {
	if t.int(1)&futexPrivate != 0 {
		return futexKey{space: t.process.space, offset: address}
	}
	return t.process.space.sharedFutexKey(address)
}

func (t *thread) futex() (int64, error) {
	address, flags, count, bitset := t.args[0], t.int(1), t.int(2), uint32(t.args[5])
	operation := flags &^ (futexPrivate | futexRealtime)
	if address%4 != 0 || bitset == 0 && (operation == futexWaitBitset || operation == futexWakeBitset) {
		return 0, unix.EINVAL
	}
	s := t.system
	var origin time.Duration // of an absolute timeout
	if flags&futexRealtime != 0 || operation == futexLockPI {
		origin = s.realtimeOrigin()
	}
	switch operation {
	case futexWait:
		return t.waitForFutex(anyWaiter, s.machine.Monotonic())
	case futexWaitBitset:
		return t.waitForFutex(bitset, origin)
	case futexWake:
		return s.wakeFutex(t.futexKey(address), max(count, 1), anyWaiter), nil
	case futexWakeBitset:
		return s.wakeFutex(t.futexKey(address), max(count, 1), bitset), nil
	case futexRequeue, futexCompareRequeue:
		return t.requeueFutex(operation == futexCompareRequeue)
	case futexWakeOp:
		return t.modifyAndWakeFutex()
	case futexLockPI, futexLockPI2, futexTryLockPI:
		return t.lockFutex(operation != futexTryLockPI, origin)
	case futexUnlockPI:
		if load[uint32](t, address)&ownerBits != uint32(t.tid) {
			return 0, unix.EPERM
		}
		store(t, address, s.passFutexOn(t.futexKey(address)))
		return 0, nil
	}
	return t.unsupported(fmt.Sprint("operation ", operation), unix.ENOSYS)
}

func (t *thread) waitForFutex(bitset uint32, origin time.Duration) (int64, error) {
	address, expected := t.args[0], uint32(t.args[2])
	if load[uint32](t, address) != expected {
		return 0, unix.EAGAIN
	}
	return t.awaitWake(&futexWaiter{key: t.futexKey(address), bitset: bitset}, origin)
}

// awaitWake blocks until a waiter is woken, or the call's timeout has passed since origin.
func (t *thread) awaitWake(w *futexWaiter, origin time.Duration) (int64, error) {
	deadline, err := t.loadDeadline(t.args[3], origin)
	if err != nil {
		return 0, err
	}
	s := t.system
	s.futexWaiters = append(s.futexWaiters, w)
	leave := func() { s.futexWaiters = without(s.futexWaiters, w) }
	return t.await(deadline, wait{
		restartable:     deadline == kernel.Never,
		alwaysRestarted: w.locker != 0, // glibc takes any return for the lock
		ready:           func() bool { return w.woken },
		cancel:          leave,
		finish: func(*thread) (int64, error) {
			if w.woken {
				return 0, nil
			}
			leave()
			return 0, unix.ETIMEDOUT
		},
	})
}

// wakeFutex wakes the oldest waiters, and returns their number.
func (s *System) wakeFutex(key futexKey, limit int, bitset uint32) (woken int64) {
	for _, w := range s.futexWaiters {
		if w.key == key && w.bitset&bitset != 0 && woken < int64(limit) {
			w.woken = true
			woken++
		}
	}
	s.futexWaiters = slices.DeleteFunc(s.futexWaiters, func(w *futexWaiter) bool { return w.woken })
	return woken
}

func (t *thread) requeueFutex(compares bool) (int64, error) {
	address, wakeLimit, moveLimit, target, expected := t.args[0], t.int(2), t.int(3), t.args[4], uint32(t.args[5])
	if wakeLimit < 0 || moveLimit < 0 || target%4 != 0 {
		return 0, unix.EINVAL
	}
	if compares && load[uint32](t, address) != expected {
		return 0, unix.EAGAIN
	}
	key := t.futexKey(address)
	woken := t.system.wakeFutex(key, wakeLimit, anyWaiter)
	moved := 0
	for _, w := range t.system.futexWaiters {
		if w.key == key && moved < moveLimit {
			w.key = t.futexKey(target)
			moved++
		}
	}
	return woken + int64(moved), nil
}

// modifyAndWakeFutex is FUTEX_WAKE_OP; futex(2) has the encoding of its operation and comparison.
func (t *thread) modifyAndWakeFutex() (int64, error) {
	first, firstLimit, secondLimit, second, encoded := t.args[0], t.int(2), t.int(3), t.args[4], int32(t.args[5])
	operation, comparison := int(encoded>>28&7), int(encoded>>24&15)
	operand, reference := encoded<<8>>20, encoded<<20>>20
	if encoded < 0 {
		operand = 1 << (operand & 31)
	}
	old := load[int32](t, second)
	results := [...]int32{operand, old + operand, old | operand, old &^ operand, old ^ operand}
	holds := [...]bool{old == reference, old != reference, old < reference, old <= reference, old > reference, old >= reference}
	if operation >= len(results) || comparison >= len(holds) {
		return 0, unix.ENOSYS
	}
	store(t, second, results[operation])
	woken := t.system.wakeFutex(t.futexKey(first), max(firstLimit, 1), anyWaiter)
	if holds[comparison] {
		woken += t.system.wakeFutex(t.futexKey(second), max(secondLimit, 1), anyWaiter)
	}
	return woken, nil
}

// lockFutex takes a priority-inheriting futex. All threads have the same priority, so it is only a lock with an owner.
func (t *thread) lockFutex(waits bool, origin time.Duration) (int64, error) {
	address := t.args[0]
	word := load[uint32](t, address)
	switch owner := int(word & ownerBits); {
	case owner == 0:
		store(t, address, word|uint32(t.tid))
		return 0, nil
	case owner == t.tid:
		return 0, unix.EDEADLK
	case t.system.findThread(owner) == nil:
		return 0, unix.ESRCH
	case !waits:
		return 0, unix.EAGAIN
	}
	store(t, address, word|hasWaiters)
	return t.awaitWake(&futexWaiter{key: t.futexKey(address), locker: uint32(t.tid)}, origin)
}

// passFutexOn wakes the oldest thread that waits to own a futex, and returns the futex's new value.
func (s *System) passFutexOn(key futexKey) uint32 {
	for _, w := range s.futexWaiters {
		if w.key == key && w.locker != 0 {
			w.woken = true
			s.futexWaiters = without(s.futexWaiters, w)
			return w.locker | hasWaiters
		}
	}
	return 0
}

// robustListHead is a struct robust_list_head.
type robustListHead struct{ first, futexOffset, pending uint64 }

func (t *thread) setRobustList() (int64, error) {
	address, size := t.args[0], t.args[1]
	if size != uint64(unsafe.Sizeof(robustListHead{})) {
		return 0, unix.EINVAL
	}
	t.robustList = address
	return 0, nil
}

// getRobustList is how musl finds out whether robust mutexes work.
func (t *thread) getRobustList() (int64, error) {
	tid, headAddress, sizeAddress := t.int(0), t.args[1], t.args[2]
	target := t.system.findThread(cmp.Or(tid, t.tid))
	if target == nil {
		return 0, unix.ESRCH
	}
	store(t, sizeAddress, unsafe.Sizeof(robustListHead{}))
	store(t, headAddress, target.robustList)
	return 0, nil
}

// releaseRobustFutexes tells the next owners of the thread's robust mutexes that it has died. A damaged list ends the walk.
func (t *thread) releaseRobustFutexes() {
	const maxEntries, inheritsPriority = 2048, 1
	host := t.process.space.host
	var head robustListHead
	if !host.Read(t.robustList, stub.BytesOf(&head)) {
		return
	}
	next := head.first
	for range maxEntries {
		entry := next &^ inheritsPriority
		if entry == t.robustList || !host.Read(entry, stub.BytesOf(&next)) {
			break
		}
		t.abandonFutex(entry + head.futexOffset)
	}
	if head.pending != 0 {
		t.abandonFutex(head.pending&^inheritsPriority + head.futexOffset)
	}
}

func (t *thread) abandonFutex(address uint64) {
	space := t.process.space
	key := space.sharedFutexKey(address)
	var word uint32
	if space.host.Read(address, stub.BytesOf(&word)) && word&ownerBits == uint32(t.tid) {
		word = word&hasWaiters | ownerDied | t.system.passFutexOn(key)
		space.host.Write(address, stub.BytesOf(&word))
	}
	if word&ownerBits == 0 { // also if the thread has died between unlocking and waking
		t.system.wakeFutex(key, 1, anyWaiter)
	}
}
