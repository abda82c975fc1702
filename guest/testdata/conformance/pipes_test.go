package conformance

import (
	"bytes"
	"io"
	"os"
	"runtime"
	"syscall"
	"testing"
	"time"
)

// rawPipe returns the descriptors of a pipe, which the test closes at its end.
func rawPipe(t *testing.T, flags int) (r, w int) {
	var ends [2]int
	wantErrno(t, "pipe2", syscall.Pipe2(ends[:], flags), 0)
	t.Cleanup(func() { syscall.Close(ends[0]); syscall.Close(ends[1]) })
	return ends[0], ends[1]
}

func TestPipeCarriesMoreThanItHolds(t *testing.T) {
	r, w, err := os.Pipe()
	wantErrno(t, "pipe", err, 0)
	defer r.Close()
	sent := bytes.Repeat([]byte("0123456789"), 50_000)
	go func() { w.Write(sent); w.Close() }()
	if got, err := io.ReadAll(r); err != nil || !bytes.Equal(got, sent) {
		t.Errorf("read %d of %d bytes: %v", len(got), len(sent), err)
	}
}

func TestPipeErrors(t *testing.T) {
	r, w := rawPipe(t, syscall.O_NONBLOCK)
	_, err := syscall.Read(r, make([]byte, 1))
	wantErrno(t, "read when empty", err, syscall.EAGAIN)
	_, err = syscall.Read(w, make([]byte, 1))
	wantErrno(t, "read from the writing end", err, syscall.EBADF)
	if n, err := syscall.Write(w, make([]byte, 1<<20)); n != 64<<10 {
		t.Errorf("it took %d bytes: %v", n, err)
	}
	_, err = syscall.Write(w, []byte("x"))
	wantErrno(t, "write when full", err, syscall.EAGAIN)
	wantErrno(t, "replacing the reading end", syscall.Dup3(w, r, 0), 0)
	_, err = syscall.Write(w, []byte("x"))
	wantErrno(t, "write without a reader", err, syscall.EPIPE)
}

// The buffer is on a stack that the collector would like to shrink.
func TestBlockedReadKeepsItsBuffer(t *testing.T) {
	r, w := rawPipe(t, 0)
	go func() {
		time.Sleep(5 * time.Millisecond)
		runtime.GC()
		runtime.GC()
		syscall.Write(w, []byte("late"))
	}()
	useLargeFrame(20)
	var b [8]byte
	if n, err := syscall.Read(r, b[:]); err != nil || string(b[:n]) != "late" {
		t.Errorf("read %q: %v", string(b[:]), err)
	}
}

func TestDuplicatesShareStatusFlags(t *testing.T) {
	r, _ := rawPipe(t, syscall.O_CLOEXEC)
	duplicate, err := syscall.Dup(r)
	wantErrno(t, "dup", err, 0)
	defer syscall.Close(duplicate)
	wantErrno(t, "fcntl", syscall.SetNonblock(duplicate, true), 0)
	status, _, _ := syscall.Syscall(syscall.SYS_FCNTL, uintptr(r), syscall.F_GETFL, 0)
	own, _, _ := syscall.Syscall(syscall.SYS_FCNTL, uintptr(duplicate), syscall.F_GETFD, 0)
	if status&syscall.O_NONBLOCK == 0 || own != 0 {
		t.Errorf("the original has the status %#x, and the duplicate the flags %#x", status, own)
	}
}

func TestEpollModes(t *testing.T) {
	const edge = 1 << 31
	for name, c := range map[string]struct {
		mode   uint32
		second int
	}{"level": {0, 1}, "edge": {edge, 0}, "one-shot": {syscall.EPOLLONESHOT, 0}} {
		t.Run(name, func(t *testing.T) {
			r, w := rawPipe(t, 0)
			poller, err := syscall.EpollCreate1(0)
			wantErrno(t, "epoll_create1", err, 0)
			defer syscall.Close(poller)
			watch := &syscall.EpollEvent{Events: syscall.EPOLLIN | c.mode, Fd: 77}
			wantErrno(t, "add", syscall.EpollCtl(poller, syscall.EPOLL_CTL_ADD, r, watch), 0)
			wantErrno(t, "add again", syscall.EpollCtl(poller, syscall.EPOLL_CTL_ADD, r, watch), syscall.EEXIST)
			time.AfterFunc(5*time.Millisecond, func() { syscall.Write(w, []byte("x")) })
			events := make([]syscall.EpollEvent, 2)
			wait := func(milliseconds int) int {
				for {
					if n, err := syscall.EpollWait(poller, events, milliseconds); err != syscall.EINTR {
						return n
					}
				}
			}
			if n := wait(-1); n != 1 || events[0].Fd != 77 {
				t.Fatalf("the first wait gave %d: %v", n, events)
			}
			if n := wait(5); n != c.second {
				t.Errorf("the second wait gave %d", n)
			}
		})
	}
}

func TestSelectKeepsOnlyReadyDescriptors(t *testing.T) {
	r, w := rawPipe(t, 0)
	var reads, writes syscall.FdSet
	reads.Bits[r/64], writes.Bits[w/64] = 1<<(r%64), 1<<(w%64)
	n, err := syscall.Select(max(r, w)+1, &reads, &writes, nil, &syscall.Timeval{Sec: 1})
	if n != 1 || reads.Bits[r/64] != 0 || writes.Bits[w/64] == 0 {
		t.Errorf("select gave %d: %v", n, err)
	}
}
