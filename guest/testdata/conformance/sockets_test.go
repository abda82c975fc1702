package conformance

import (
	"errors"
	"syscall"
	"testing"
	"time"
	"unsafe"
)

// sock is a blocking socket that is closed when its test ends.
type sock struct {
	t  *testing.T
	fd int
}

func adoptSock(t *testing.T, fd int, err error) *sock {
	t.Helper()
	wantResult(t, err, nil)
	s := &sock{t, fd}
	t.Cleanup(s.close)
	return s
}

func newSock(t *testing.T, family, kind int) *sock {
	t.Helper()
	fd, err := syscall.Socket(family, kind, 0)
	return adoptSock(t, fd, err)
}

func wantResult(t *testing.T, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Fatalf("got error %v, want %v", got, want)
	}
}

func wantValue[T comparable](t *testing.T, got, want T) {
	t.Helper()
	if got != want {
		t.Fatalf("got %v, want %v", got, want)
	}
}

// letPacketsArrive allows for a real kernel that delivers loopback packets on another CPU.
func letPacketsArrive() { time.Sleep(20 * time.Millisecond) }

func loopbackAt(last byte, port int) *syscall.SockaddrInet4 {
	return &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, last}, Port: port}
}

func (s *sock) close() {
	if s.fd >= 0 {
		syscall.Close(s.fd)
		s.fd = -1
	}
}

func (s *sock) bind(a syscall.Sockaddr) *sock {
	s.t.Helper()
	wantResult(s.t, syscall.Bind(s.fd, a), nil)
	return s
}

func (s *sock) listen() *sock {
	s.t.Helper()
	wantResult(s.t, syscall.Listen(s.fd, 64), nil)
	return s
}

func (s *sock) connect(a syscall.Sockaddr) *sock {
	s.t.Helper()
	wantResult(s.t, syscall.Connect(s.fd, a), nil)
	return s
}

func (s *sock) accept() *sock {
	s.t.Helper()
	fd, _, err := syscall.Accept(s.fd)
	return adoptSock(s.t, fd, err)
}

func (s *sock) name() syscall.Sockaddr {
	s.t.Helper()
	a, err := syscall.Getsockname(s.fd)
	wantResult(s.t, err, nil)
	return a
}

func (s *sock) port() int {
	if a, ok := s.name().(*syscall.SockaddrInet6); ok {
		return a.Port
	}
	return s.name().(*syscall.SockaddrInet4).Port
}

func (s *sock) set(level, name, value int) *sock {
	s.t.Helper()
	wantResult(s.t, syscall.SetsockoptInt(s.fd, level, name, value), nil)
	return s
}

func (s *sock) get(level, name int) int {
	s.t.Helper()
	v, err := syscall.GetsockoptInt(s.fd, level, name)
	wantResult(s.t, err, nil)
	return v
}

func (s *sock) trySend(text string) error {
	_, err := syscall.SendmsgN(s.fd, []byte(text), nil, nil, syscall.MSG_NOSIGNAL|syscall.MSG_DONTWAIT)
	return err
}

func (s *sock) send(text string) {
	s.t.Helper()
	wantResult(s.t, s.trySend(text), nil)
}

// wantText receives into a buffer of a size.
func (s *sock) wantText(size, flags int, want string) {
	s.t.Helper()
	b := make([]byte, size)
	n, _, err := syscall.Recvfrom(s.fd, b, flags)
	wantResult(s.t, err, nil)
	wantValue(s.t, string(b[:n]), want)
}

func (s *sock) wantReceiveError(want error) {
	s.t.Helper()
	_, _, err := syscall.Recvfrom(s.fd, make([]byte, 1), syscall.MSG_DONTWAIT)
	wantResult(s.t, err, want)
}

func (s *sock) unread() int {
	var n int32
	syscall.Syscall(syscall.SYS_IOCTL, uintptr(s.fd), syscall.TIOCINQ, uintptr(unsafe.Pointer(&n)))
	return int(n)
}

const sockIn, sockOut, sockErr, sockHup, sockRdHup = 0x1, 0x4, 0x8, 0x10, 0x2000

func (s *sock) events() int {
	entry := struct {
		fd              int32
		events, revents int16
	}{fd: int32(s.fd), events: sockIn | sockOut | sockRdHup}
	var now syscall.Timespec
	syscall.Syscall6(syscall.SYS_PPOLL, uintptr(unsafe.Pointer(&entry)), 1, uintptr(unsafe.Pointer(&now)), 0, 0, 0)
	return int(entry.revents)
}

func TestSocketRejectsBadArguments(t *testing.T) {
	for _, c := range []struct {
		family, kind, protocol int
		want                   error
	}{
		{syscall.AF_INET, syscall.SOCK_STREAM, syscall.IPPROTO_UDP, syscall.EPROTONOSUPPORT},
		{syscall.AF_INET, syscall.SOCK_RDM, 0, syscall.ESOCKTNOSUPPORT},
		{syscall.AF_INET, 99, 0, syscall.EINVAL},
		{syscall.AF_UNIX, syscall.SOCK_STREAM, 6, syscall.EPROTONOSUPPORT},
	} {
		_, err := syscall.Socket(c.family, c.kind, c.protocol)
		wantResult(t, err, c.want)
	}
	_, err := syscall.Socketpair(syscall.AF_INET, syscall.SOCK_STREAM, 0)
	wantResult(t, err, syscall.EOPNOTSUPP)
	var pipe [2]int
	wantResult(t, syscall.Pipe(pipe[:]), nil)
	defer syscall.Close(pipe[0])
	defer syscall.Close(pipe[1])
	wantResult(t, syscall.Listen(pipe[0], 1), syscall.ENOTSOCK)
	wantResult(t, syscall.Listen(-1, 1), syscall.EBADF)
}

func TestSocketOptionsReadBack(t *testing.T) {
	s := newSock(t, syscall.AF_INET, syscall.SOCK_STREAM)
	wantValue(t, s.get(syscall.SOL_SOCKET, syscall.SO_TYPE), syscall.SOCK_STREAM)
	wantValue(t, s.get(syscall.SOL_SOCKET, syscall.SO_DOMAIN), syscall.AF_INET)
	wantValue(t, s.get(syscall.SOL_SOCKET, syscall.SO_PROTOCOL), syscall.IPPROTO_TCP)
	wantValue(t, s.get(syscall.SOL_SOCKET, syscall.SO_KEEPALIVE), 0)
	for _, c := range []struct{ level, name, set, want int }{
		{syscall.SOL_SOCKET, syscall.SO_KEEPALIVE, 7, 1},
		{syscall.SOL_SOCKET, syscall.SO_SNDBUF, 10_000, 20_000},
		{syscall.SOL_SOCKET, syscall.SO_RCVBUF, 10_000, 20_000},
		{syscall.SOL_SOCKET, syscall.SO_SNDBUF, 1, 4608},
		{syscall.IPPROTO_TCP, syscall.TCP_KEEPIDLE, 33, 33},
		{syscall.IPPROTO_TCP, syscall.TCP_NODELAY, 1, 1},
		{syscall.IPPROTO_IP, syscall.IP_TTL, 9, 9},
	} {
		wantValue(t, s.set(c.level, c.name, c.set).get(c.level, c.name), c.want)
	}
	wantResult(t, syscall.SetsockoptInt(s.fd, syscall.IPPROTO_TCP, syscall.TCP_KEEPCNT, 0), syscall.EINVAL)
	wantResult(t, syscall.SetsockoptInt(s.fd, syscall.SOL_SOCKET, syscall.SO_TYPE, 1), syscall.ENOPROTOOPT)
	wantResult(t, syscall.SetsockoptInt(s.fd, syscall.IPPROTO_IPV6, syscall.IPV6_V6ONLY, 1), syscall.ENOPROTOOPT)
	datagrams, local := newSock(t, syscall.AF_INET, syscall.SOCK_DGRAM), newSock(t, syscall.AF_UNIX, syscall.SOCK_STREAM)
	wantResult(t, syscall.SetsockoptInt(datagrams.fd, syscall.IPPROTO_TCP, syscall.TCP_NODELAY, 1), syscall.ENOPROTOOPT)
	wantResult(t, syscall.SetsockoptInt(local.fd, syscall.IPPROTO_TCP, syscall.TCP_NODELAY, 1), syscall.EOPNOTSUPP)
}

func TestSocketReceiveTimeout(t *testing.T) {
	a, _ := newTCPPair(t)
	wantResult(t, syscall.SetsockoptTimeval(a.fd, syscall.SOL_SOCKET, syscall.SO_RCVTIMEO, &syscall.Timeval{Usec: 40_000}), nil)
	start := time.Now()
	_, err := syscall.Read(a.fd, make([]byte, 1))
	wantResult(t, err, syscall.EAGAIN)
	wantValue(t, time.Since(start) >= 30*time.Millisecond, true)
}
