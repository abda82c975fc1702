//go:build linux && amd64

package native

import (
	"fmt"
	"math"
	"slices"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

var semaphoreCalls = handlers{
	unix.SYS_SEMGET:     (*thread).getSemaphores,
	unix.SYS_SEMCTL:     (*thread).controlSemaphores,
	unix.SYS_SEMOP:      func(t *thread) (int64, error) { return t.changeSemaphores(0) },
	unix.SYS_SEMTIMEDOP: func(t *thread) (int64, error) { return t.changeSemaphores(t.args[3]) },
}

const (
	maxSemaphoreSets       = 1024
	maxSemaphoresInSet     = 1024
	maxSemaphoreOperations = 500
	maxSemaphoreValue      = math.MaxInt16

	undoAtExit = 0x1000 // SEM_UNDO
)

// Commands of semctl.
const (
	getLastPID = 11 + iota
	getValue
	getAllValues
	countDecrementers
	countZeroWaiters
	setValue
	setAllValues
)

// semaphoreSet is an array of System V semaphores.
type semaphoreSet struct {
	id         int32
	status     semaphoreStatus
	semaphores []semaphore
	waiting    []*semaphoreRequest // oldest first; none of them can be applied
}

// semaphoreStatus is a struct semid64_ds.
type semaphoreStatus struct {
	owner                       unix.SysvIpcPerm
	operatedAt, _, createdAt, _ int64
	count, _, _                 uint64
}

type semaphore struct {
	value, lastPID int
	undo           map[*process]int // is added to the value when the process ends
}

// semaphoreOperation is a struct sembuf. A change of 0 waits for the value 0.
type semaphoreOperation struct {
	index         uint16
	change, flags int16
}

// semaphoreRequest is one semop, whose operations take effect together or not at all.
type semaphoreRequest struct {
	process    *process
	operations []semaphoreOperation
	blocker    semaphoreOperation // while it waits
	done       bool
	err        error
}

func (s *System) findSemaphores(matches func(*semaphoreSet) bool) *semaphoreSet {
	if i := slices.IndexFunc(s.semaphoreSets, matches); i >= 0 {
		return s.semaphoreSets[i]
	}
	return nil
}

func (s *System) unixSeconds() int64 { return s.machine.Realtime() / int64(time.Second) }

func (t *thread) getSemaphores() (int64, error) {
	const exclusive = unix.IPC_CREAT | unix.IPC_EXCL
	key, count, flags := int32(t.args[0]), t.int(1), t.int(2)
	s := t.system
	set := s.findSemaphores(func(set *semaphoreSet) bool { return key != unix.IPC_PRIVATE && set.status.owner.Key == key })
	switch {
	case set != nil && flags&exclusive == exclusive:
		return 0, unix.EEXIST
	case count < 0 || count > maxSemaphoresInSet || set != nil && count > len(set.semaphores):
		return 0, unix.EINVAL
	case set != nil:
		return int64(set.id), t.process.checkIPCAccess(&set.status.owner, uint32(flags))
	case key != unix.IPC_PRIVATE && flags&unix.IPC_CREAT == 0:
		return 0, unix.ENOENT
	case count == 0:
		return 0, unix.EINVAL
	case len(s.semaphoreSets) >= maxSemaphoreSets:
		return 0, unix.ENOSPC
	}
	s.lastIPCID++
	status := semaphoreStatus{owner: t.process.newIPCOwner(key, flags), createdAt: s.unixSeconds(), count: uint64(count)}
	s.semaphoreSets = append(s.semaphoreSets, &semaphoreSet{id: s.lastIPCID, status: status, semaphores: make([]semaphore, count)})
	return int64(s.lastIPCID), nil
}

// accessSemaphores returns the set of the first argument, if the caller has some permissions.
func (t *thread) accessSemaphores(permissions uint32) (*semaphoreSet, error) {
	id := int32(t.args[0])
	set := t.system.findSemaphores(func(set *semaphoreSet) bool { return set.id == id })
	if set == nil {
		return nil, unix.EINVAL
	}
	return set, t.process.checkIPCAccess(&set.status.owner, permissions)
}

func (t *thread) changeSemaphores(timeoutAddress uint64) (int64, error) {
	address, count := t.args[1], uint32(t.args[2])
	deadline, err := t.loadDeadline(timeoutAddress, t.system.machine.Monotonic())
	switch {
	case count > maxSemaphoreOperations:
		return 0, unix.E2BIG
	case count == 0 || err != nil:
		return 0, unix.EINVAL
	}
	r := &semaphoreRequest{process: t.process, operations: loadArray[semaphoreOperation](t, address, int(count))}
	permissions := uint32(unix.S_IROTH)
	if slices.ContainsFunc(r.operations, func(o semaphoreOperation) bool { return o.change != 0 }) {
		permissions = unix.S_IWOTH
	}
	set, err := t.accessSemaphores(permissions)
	if err != nil {
		return 0, err
	}
	if slices.ContainsFunc(r.operations, func(o semaphoreOperation) bool { return int(o.index) >= len(set.semaphores) }) {
		return 0, unix.EFBIG
	}
	set.waiting = append(set.waiting, r)
	set.serveRequests()
	leave := func() { set.waiting = without(set.waiting, r) }
	return t.await(deadline, wait{ready: func() bool { return r.done }, cancel: leave, finish: func(*thread) (int64, error) {
		if r.done {
			return 0, r.err
		}
		leave()
		return 0, unix.EAGAIN
	}})
}

func loadArray[T any](t *thread, address uint64, count int) []T {
	array := make([]T, count)
	for i := range array {
		array[i] = load[T](t, address+uint64(i)*uint64(unsafe.Sizeof(array[i])))
	}
	return array
}

// serveRequests must follow every change. As on Linux, the waker applies the operations, so no waiter misses a value that lasts briefly.
func (set *semaphoreSet) serveRequests() {
	for i := 0; i < len(set.waiting); i++ {
		r := set.waiting[i]
		r.done, r.err = set.tryRequest(r)
		if r.done {
			set.waiting = without(set.waiting, r)
			i = -1 // it may have released an earlier one
		}
	}
}

func (set *semaphoreSet) tryRequest(r *semaphoreRequest) (done bool, err error) {
	changes := map[uint16]int{}
	for _, o := range r.operations {
		changes[o.index] += int(o.change)
		switch value := set.semaphores[o.index].value + changes[o.index]; {
		case value > maxSemaphoreValue:
			return true, unix.ERANGE
		case value < 0 || o.change == 0 && value != 0:
			r.blocker = o
			return o.flags&unix.IPC_NOWAIT != 0, unix.EAGAIN
		}
	}
	for _, o := range r.operations {
		s := &set.semaphores[o.index]
		s.value += int(o.change)
		s.lastPID = r.process.pid
		if o.flags&undoAtExit != 0 {
			if s.undo == nil {
				s.undo = map[*process]int{}
			}
			s.undo[r.process] -= int(o.change)
		}
	}
	set.status.operatedAt = r.process.system.unixSeconds()
	return true, nil
}

func (p *process) undoSemaphores() {
	for _, set := range p.system.semaphoreSets {
		for i := range set.semaphores {
			s := &set.semaphores[i]
			s.value = min(max(s.value+s.undo[p], 0), maxSemaphoreValue)
			delete(s.undo, p)
		}
		set.serveRequests()
	}
}

func (t *thread) controlSemaphores() (int64, error) {
	const valueBytes = 2
	command, buffer := t.int(2), t.args[3]
	var permissions uint32
	switch command {
	case unix.IPC_SET, unix.IPC_RMID:
	case setValue, setAllValues:
		permissions = unix.S_IWOTH
	case unix.IPC_STAT, getLastPID, getValue, getAllValues, countDecrementers, countZeroWaiters:
		permissions = unix.S_IROTH
	default:
		return t.unsupported(fmt.Sprint("command ", command), unix.EINVAL)
	}
	set, err := t.accessSemaphores(permissions)
	if err != nil {
		return 0, err
	}
	switch command {
	case unix.IPC_SET, unix.IPC_RMID:
		return 0, t.changeIPCObject(&set.status.owner, command, buffer, func() { t.system.removeSemaphores(set) })
	case unix.IPC_STAT:
		store(t, buffer, set.status)
	case getAllValues:
		for i, s := range set.semaphores {
			store(t, buffer+uint64(i)*valueBytes, uint16(s.value))
		}
	case setAllValues:
		return 0, set.assignValues(t.process, 0, loadArray[uint16](t, buffer, len(set.semaphores))...)
	default:
		return t.controlOneSemaphore(set)
	}
	return 0, nil
}

func (t *thread) controlOneSemaphore(set *semaphoreSet) (result int64, err error) {
	index, command, value := t.int(1), t.int(2), uint32(t.args[3])
	switch {
	case index < 0 || index >= len(set.semaphores):
		return 0, unix.EINVAL
	case command == getValue:
		return int64(set.semaphores[index].value), nil
	case command == getLastPID:
		return int64(set.semaphores[index].lastPID), nil
	case command == setValue:
		return 0, set.assignValues(t.process, index, uint16(min(value, math.MaxUint16)))
	}
	for _, r := range set.waiting {
		if int(r.blocker.index) == index && (r.blocker.change == 0) == (command == countZeroWaiters) {
			result++
		}
	}
	return result, nil
}

// assignValues also clears the adjustments that processes would make at their end.
func (set *semaphoreSet) assignValues(p *process, first int, values ...uint16) error {
	if slices.Max(values) > maxSemaphoreValue {
		return unix.ERANGE
	}
	for i, value := range values {
		set.semaphores[first+i] = semaphore{value: int(value), lastPID: p.pid}
	}
	set.serveRequests()
	return nil
}

func (s *System) removeSemaphores(set *semaphoreSet) {
	for _, r := range set.waiting {
		r.done, r.err = true, unix.EIDRM
	}
	s.semaphoreSets = without(s.semaphoreSets, set)
}
