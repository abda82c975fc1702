//go:build linux

package conformance

import (
	"os"
	"syscall"
	"testing"
	"time"
)

const (
	getOpenFileLock     = 36
	setOpenFileLock     = 37
	waitForOpenFileLock = 38
)

func lockRange(fd, command int, kind int16, start, length int64) error {
	return syscall.FcntlFlock(uintptr(fd), command, &syscall.Flock_t{Type: kind, Start: start, Len: length})
}

// blocksUntil checks that lock returns only after unlock was called.
func (s scratch) blocksUntil(lock, unlock func() error) {
	s.Helper()
	locked := make(chan error, 1)
	go func() { locked <- lock() }()
	time.Sleep(20 * time.Millisecond)
	s.equal(len(locked), 0)
	s.ok(unlock(), <-locked)
}

func TestFlockBlocksOneGoroutine(t *testing.T) {
	s := enterScratch(t)
	a, err := syscall.Open("f", syscall.O_CREAT, 0o644)
	s.ok(err, syscall.Flock(a, syscall.LOCK_EX))
	duplicate, err := syscall.Dup(a)
	s.ok(err, syscall.Close(a))
	b := s.open("f", syscall.O_RDWR)
	s.fails(syscall.Flock(b, syscall.LOCK_SH|syscall.LOCK_NB), syscall.EAGAIN)
	s.ok(lockRange(b, setOpenFileLock, syscall.F_WRLCK, 0, 0)) // the two kinds do not interact
	s.blocksUntil(func() error { return syscall.Flock(b, syscall.LOCK_SH) }, func() error { return syscall.Close(duplicate) })
}

func TestRecordLocksSplitAndMerge(t *testing.T) {
	s := enterScratch(t)
	a, b := s.open("f", syscall.O_CREAT|syscall.O_RDWR), s.open("f", syscall.O_RDWR)
	conflict := func(start, length int64) []int64 {
		l := syscall.Flock_t{Type: syscall.F_WRLCK, Start: start, Len: length}
		s.ok(syscall.FcntlFlock(uintptr(b), getOpenFileLock, &l))
		return []int64{int64(l.Type), l.Start, l.Len, int64(l.Pid)}
	}
	s.ok(lockRange(a, setOpenFileLock, syscall.F_WRLCK, 0, 10), lockRange(a, setOpenFileLock, syscall.F_WRLCK, 10, 0))
	s.equal(conflict(3, 1), []int{syscall.F_WRLCK, 0, 0, -1})
	s.ok(lockRange(a, setOpenFileLock, syscall.F_UNLCK, 4, 2), lockRange(a, setOpenFileLock, syscall.F_RDLCK, 10, -4))
	s.equal(conflict(3, 1), []int{syscall.F_WRLCK, 0, 4, -1})
	s.equal(conflict(4, 2), []int{syscall.F_UNLCK, 4, 2, 0})
	s.equal(conflict(7, 1), []int{syscall.F_RDLCK, 6, 4, -1})
	s.ok(lockRange(b, setOpenFileLock, syscall.F_RDLCK, 4, 6))
	s.fails(lockRange(b, setOpenFileLock, syscall.F_RDLCK, 4, 7), syscall.EAGAIN)
	s.fails(lockRange(s.open("f", syscall.O_RDONLY), syscall.F_SETLK, syscall.F_WRLCK, 0, 0), syscall.EBADF)
	s.blocksUntil(func() error { return lockRange(b, waitForOpenFileLock, syscall.F_WRLCK, 0, 0) },
		func() error { return lockRange(a, setOpenFileLock, syscall.F_UNLCK, 0, 0) })
}

func TestProcessLosesItsLocksAtAnyClose(t *testing.T) {
	s := enterScratch(t)
	a, b := s.open("f", syscall.O_CREAT|syscall.O_RDWR), s.open("f", syscall.O_RDWR)
	s.ok(lockRange(a, syscall.F_SETLK, syscall.F_WRLCK, 0, 0), lockRange(b, syscall.F_SETLK, syscall.F_WRLCK, 0, 0))
	s.fails(lockRange(b, setOpenFileLock, syscall.F_RDLCK, 0, 0), syscall.EAGAIN)
	s.ok(errorOf(os.ReadFile("f")), lockRange(b, setOpenFileLock, syscall.F_RDLCK, 0, 0))
}
