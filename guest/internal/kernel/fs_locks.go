package kernel

import (
	"math"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/vfs"
	"github.com/seedbed-sim/seedbed/internal/contract/volume"
)

// lockFile implements flock, whose lock belongs to the open file description, and so is shared by its duplicates and with children.
func lockFile(c *call) (int64, error) {
	operation := c.int32(1)
	f, err := c.openFile(0, linux.EINVAL)
	if err != nil {
		return 0, err
	}
	lock := vfs.Lock{Owner: &f.Handle, Flock: true, Extent: vfs.WholeFile}
	unlock := lock
	switch operation &^ linux.LOCK_NB {
	case linux.LOCK_SH:
		lock.Kind = vfs.Shared
	case linux.LOCK_EX:
		lock.Kind = vfs.Exclusive
	case linux.LOCK_UN:
	default:
		return 0, linux.EINVAL
	}
	f.SetLock(unlock) // a conversion is not atomic: the old lock is gone even if the new one is refused
	return c.takeLock(f, lock, operation&linux.LOCK_NB == 0)
}

// takeLock sets a lock on the file of the call's descriptor. As on Linux, waiters have no order: each tries again when it resumes.
func (c *call) takeLock(f *openFile, lock vfs.Lock, waits bool) (int64, error) {
	number := c.int32(0)
	switch {
	case f.SetLock(lock):
		return 0, nil
	case !waits:
		return 0, linux.EAGAIN
	case lock.Owner == nil && c.wouldDeadlock(f.Node, lock):
		return 0, linux.EDEADLK
	}
	c.awaitedLock = &lockRequest{node: f.Node, lock: lock}
	isFree := func() bool {
		_, conflicts := f.FindConflict(lock)
		return !conflicts
	}
	return c.await(restartable, isFree, c.hold(f, func(c *call) (int64, error) {
		// A record lock ends when its process closes the file. If that has happened meanwhile, nothing would release it.
		if lock.Owner == nil && c.lookUp(number) != file(f) {
			return 0, linux.EBADF
		}
		return c.takeLock(f, lock, waits)
	}))
}

// lockRequest is a lock for which a call waits.
type lockRequest struct {
	node *vfs.Node
	lock vfs.Lock
}

// wouldDeadlock reports whether the holder of a record lock waits, directly or through others, for the process that wants it. Like
// Linux, it follows one request of each process, and takes a process to be waiting if any of its threads is.
func (m *Machine) wouldDeadlock(n *vfs.Node, wanted vfs.Lock) bool {
	request := &lockRequest{node: n, lock: wanted}
	for range m.processes { // a longer chain has entered a cycle of others
		held, conflicts := request.node.FindConflict(request.lock)
		if !conflicts || held.Owner != nil {
			return false
		}
		if held.PID == wanted.PID {
			return true
		}
		request = m.findLockRequest(held.PID)
		if request == nil {
			return false
		}
	}
	return false
}

// findLockRequest returns the record lock for which a process has waited longest, or nil.
func (m *Machine) findLockRequest(pid int) *lockRequest {
	for _, p := range m.processes {
		for _, t := range p.blocked {
			if request := t.call.awaitedLock; request != nil && request.lock.PID == pid {
				return request
			}
		}
	}
	return nil
}

// fcntl handles locks and seals. POSIX's record locks belong to the process, and the others to the open file description.
func (f *openFile) fcntl(c *call) (int64, error) {
	command, argument := c.int32(1), c.args[2]
	if f.flags&linux.O_PATH != 0 {
		return 0, linux.EBADF
	}
	switch command {
	case linux.F_GETLK, linux.F_SETLK, linux.F_SETLKW:
		return c.controlRecordLock(f, nil, command, argument)
	case linux.F_OFD_GETLK, linux.F_OFD_SETLK, linux.F_OFD_SETLKW:
		return c.controlRecordLock(f, &f.Handle, command-linux.F_OFD_GETLK+linux.F_GETLK, argument)
	case linux.F_GET_SEALS:
		return f.getSeals()
	case linux.F_ADD_SEALS:
		return 0, f.addSeals(uint32(argument))
	case linux.F_GETLEASE:
		return linux.F_UNLCK, nil
	case linux.F_SETLEASE:
		return c.unsupported("F_SETLEASE", linux.EINVAL)
	case linux.F_NOTIFY:
		return c.unsupported("F_NOTIFY", linux.EINVAL)
	}
	return 0, linux.EINVAL
}

// controlRecordLock performs F_GETLK, F_SETLK or F_SETLKW for an open file description or, if owner is nil, for the process.
func (c *call) controlRecordLock(f *openFile, owner *vfs.Handle, command int32, address uint64) (int64, error) {
	b := c.bytesAt(address, linux.FlockSize)
	request := linux.DecodeFlock(b)
	lock, err := f.decodeLock(request, owner)
	if owner == nil {
		lock.PID = c.pid
	}
	switch {
	case err != nil:
		return 0, err
	case command == linux.F_GETLK && lock.Kind == vfs.Unlocked:
		return 0, linux.EINVAL
	case command == linux.F_GETLK:
		f.describeConflict(lock, request).Encode(b)
		return 0, nil
	case lock.Kind == vfs.Shared && !f.mayRead(), lock.Kind == vfs.Exclusive && !f.mayWrite():
		return 0, linux.EBADF
	}
	return c.takeLock(f, lock, command == linux.F_SETLKW)
}

// decodeLock checks a request. A negative length counts backward from the start, and 0 reaches beyond any end of the file.
func (f *openFile) decodeLock(request linux.Flock, owner *vfs.Handle) (vfs.Lock, error) {
	if uint16(request.Type) > linux.F_UNLCK || uint16(request.Whence) > linux.SEEK_END || owner != nil && request.PID != 0 {
		return vfs.Lock{}, linux.EINVAL
	}
	kind := [...]vfs.LockKind{linux.F_RDLCK: vfs.Shared, linux.F_WRLCK: vfs.Exclusive, linux.F_UNLCK: vfs.Unlocked}[request.Type]
	start := request.Start + [...]int64{linux.SEEK_CUR: f.position, linux.SEEK_END: f.Size()}[request.Whence]
	e := volume.Extent{Off: start, End: math.MaxInt64}
	switch {
	case start < 0 || request.Length < -start:
		return vfs.Lock{}, linux.EINVAL
	case request.Length < 0:
		e = volume.Extent{Off: start + request.Length, End: start}
	case request.Length-1 > math.MaxInt64-start:
		return vfs.Lock{}, linux.EOVERFLOW
	case request.Length > 0:
		e.End = start + min(request.Length, math.MaxInt64-start)
	}
	return vfs.Lock{Kind: kind, Owner: owner, Extent: e}, nil
}

// describeConflict returns the answer of F_GETLK to a request for a lock.
func (f *openFile) describeConflict(lock vfs.Lock, request linux.Flock) linux.Flock {
	held, conflicts := f.FindConflict(lock)
	if !conflicts {
		request.Type = linux.F_UNLCK
		return request
	}
	answer := linux.Flock{Type: linux.F_RDLCK, Start: held.Off, PID: -1}
	if held.Kind == vfs.Exclusive {
		answer.Type = linux.F_WRLCK
	}
	if held.End != math.MaxInt64 {
		answer.Length = held.End - held.Off
	}
	if held.Owner == nil {
		answer.PID = int32(held.PID)
	}
	return answer
}
