package kernel

import (
	"math"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/vfs"
	"github.com/seedbed-sim/seedbed/internal/contract/volume"
)

func lockFile(c *call) (int64, error) {
	f, err := c.openFile(0, linux.EINVAL)
	if err != nil {
		return 0, err
	}
	lock := vfs.Lock{Owner: &f.Handle, Flock: true, Extent: vfs.WholeFile}
	unlock := lock
	switch c.int32(1) &^ linux.LOCK_NB {
	case linux.LOCK_SH:
		lock.Kind = vfs.Shared
	case linux.LOCK_EX:
		lock.Kind = vfs.Exclusive
	case linux.LOCK_UN:
	default:
		return 0, linux.EINVAL
	}
	f.SetLock(unlock) // a conversion is not atomic: the old lock is gone even if the new one is refused
	return c.takeLock(f, lock, c.int32(1)&linux.LOCK_NB == 0)
}

func (c *call) takeLock(f *openFile, lock vfs.Lock, waits bool) (int64, error) {
	switch {
	case f.SetLock(lock):
		return 0, nil
	case !waits:
		return 0, linux.EAGAIN
	}
	isFree := func() bool {
		_, conflicts := f.FindConflict(lock)
		return !conflicts
	}
	return c.await(restartable, isFree, c.hold(f, func(c *call) (int64, error) {
		// A record lock ends when its process closes the file. If that has happened meanwhile, nothing would release it.
		if lock.Owner == nil && c.lookUp(c.int32(0)) != file(f) {
			return 0, linux.EBADF
		}
		f.SetLock(lock)
		return 0, nil
	}))
}

// fcntl handles record locks. Those of POSIX belong to the process, and the others to the open file description.
func (f *openFile) fcntl(c *call) (int64, error) {
	var owner *vfs.Handle
	command := c.int32(1)
	switch {
	case f.flags&linux.O_PATH != 0:
		return 0, linux.EBADF
	case command >= linux.F_OFD_GETLK && command <= linux.F_OFD_SETLKW:
		owner, command = &f.Handle, command-linux.F_OFD_GETLK+linux.F_GETLK
	case command < linux.F_GETLK || command > linux.F_SETLKW:
		return 0, linux.EINVAL
	}
	request := linux.DecodeFlock(c.bytes(2, linux.FlockSize))
	lock, err := f.decodeLock(request, owner)
	if owner == nil {
		lock.PID = c.pid
	}
	switch {
	case err != nil:
		return 0, err
	case command == linux.F_GETLK:
		return 0, c.reportConflict(f, lock, request)
	case lock.Kind == vfs.Shared && !f.mayRead(), lock.Kind == vfs.Exclusive && !f.mayWrite():
		return 0, linux.EBADF
	}
	return c.takeLock(f, lock, command == linux.F_SETLKW)
}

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

func (c *call) reportConflict(f *openFile, lock vfs.Lock, answer linux.Flock) error {
	if lock.Kind == vfs.Unlocked {
		return linux.EINVAL
	}
	answer.Type = linux.F_UNLCK
	if held, conflicts := f.FindConflict(lock); conflicts {
		answer = linux.Flock{Type: linux.F_RDLCK, Start: held.Off, PID: -1}
		if held.Kind == vfs.Exclusive {
			answer.Type = linux.F_WRLCK
		}
		if held.End != math.MaxInt64 {
			answer.Length = held.End - held.Off
		}
		if held.Owner == nil {
			answer.PID = int32(held.PID)
		}
	}
	answer.Encode(c.bytes(2, linux.FlockSize))
	return nil
}
