package conformance

import (
	"encoding/binary"
	"os"
	"syscall"
	"testing"
	"time"
	"unsafe"
)

func newPoller(t *testing.T) int {
	poller, err := syscall.EpollCreate1(0)
	wantErrno(t, "epoll_create1", err, 0)
	t.Cleanup(func() { syscall.Close(poller) })
	return poller
}

func addWatch(poller, fd int, events uint32) error {
	return syscall.EpollCtl(poller, syscall.EPOLL_CTL_ADD, fd, &syscall.EpollEvent{Events: events})
}

func TestEpollRefusesACycle(t *testing.T) {
	a, b, c := newPoller(t), newPoller(t), newPoller(t)
	wantErrno(t, "a watches b", addWatch(a, b, syscall.EPOLLIN), 0)
	wantErrno(t, "b watches c", addWatch(b, c, syscall.EPOLLIN), 0)
	wantErrno(t, "c watches a", addWatch(c, a, syscall.EPOLLIN), syscall.ELOOP)
}

func TestReadingNothingIsNoEdge(t *testing.T) {
	const edge = 1 << 31
	for name, read := range map[string]func(fd int){
		"read":     func(fd int) { syscall.Read(fd, make([]byte, 1)) },
		"recvfrom": func(fd int) { syscall.Recvfrom(fd, make([]byte, 1), 0) },
	} {
		t.Run(name, func(t *testing.T) {
			client, server := newTCPPair(t)
			poller := newPoller(t)
			wantErrno(t, "fcntl", syscall.SetNonblock(server.fd, true), 0)
			wantErrno(t, "add", addWatch(poller, server.fd, syscall.EPOLLIN|syscall.EPOLLOUT|edge), 0)
			countEvents := func() (count int) {
				for ; count < 10; count++ {
					if n, _ := syscall.EpollWait(poller, make([]syscall.EpollEvent, 1), 0); n <= 0 {
						break
					}
					read(server.fd)
				}
				return count
			}
			wantValue(t, countEvents(), 1)
			client.close()
			letPacketsArrive()
			wantValue(t, countEvents(), 1)
		})
	}
}

func TestTimerDescriptor(t *testing.T) {
	const monotonic, absolute, period = 1, 1, 5 * time.Millisecond
	fd, _, errno := syscall.Syscall(syscall.SYS_TIMERFD_CREATE, monotonic, syscall.O_NONBLOCK, 0)
	wantErrno(t, "create", errno, 0)
	timer := os.NewFile(fd, "timer")
	defer timer.Close()
	set := func(flags uintptr, interval, first time.Duration) (oldInterval time.Duration) {
		setting := [2]syscall.Timespec{syscall.NsecToTimespec(int64(interval)), syscall.NsecToTimespec(int64(first))}
		var old [2]syscall.Timespec
		_, _, errno := syscall.Syscall6(syscall.SYS_TIMERFD_SETTIME, fd, flags, uintptr(unsafe.Pointer(&setting)), uintptr(unsafe.Pointer(&old)), 0, 0)
		wantErrno(t, "settime", errno, 0)
		return time.Duration(old[0].Nano())
	}
	readCount := func() (count uint64) {
		wantErrno(t, "read", binary.Read(timer, binary.LittleEndian, &count), 0)
		return count
	}

	began := time.Now()
	set(0, period, period)
	if count, waited := readCount(), time.Since(began); count == 0 || waited < period {
		t.Errorf("%d expiries after %v", count, waited)
	}
	time.Sleep(3 * period)
	if count := readCount(); count < 3 {
		t.Errorf("%d expiries in three periods", count)
	}
	wantValue(t, set(absolute, 0, 1), period)
	wantValue(t, readCount(), 1)
	wantErrno(t, "read after the last expiry", errorOf(syscall.Read(int(fd), make([]byte, 8))), syscall.EAGAIN)
}

func TestSendfileObeysTheSendTimeout(t *testing.T) {
	a, _ := newUnixPair(t, syscall.SOCK_STREAM)
	wantErrno(t, "timeout", syscall.SetsockoptTimeval(a.fd, syscall.SOL_SOCKET, syscall.SO_SNDTIMEO, &syscall.Timeval{Usec: 5000}), 0)
	f, err := os.Create(t.TempDir() + "/hole")
	wantErrno(t, "create", err, 0)
	defer f.Close()
	wantErrno(t, "truncate", f.Truncate(64<<20), 0)
	for n := 1; n > 0 || err == syscall.EINTR; {
		n, err = syscall.Sendfile(a.fd, int(f.Fd()), nil, 1<<20)
	}
	wantErrno(t, "sendfile", err, syscall.EAGAIN)
}
