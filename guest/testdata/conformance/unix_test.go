package conformance

import (
	"fmt"
	"os"
	"syscall"
	"testing"
)

func newUnixPair(t *testing.T, kind int) (a, b *sock) {
	fds, err := syscall.Socketpair(syscall.AF_UNIX, kind, 0)
	return adoptSock(t, fds[0], err), adoptSock(t, fds[1], err)
}

func abstractName(t *testing.T) *syscall.SockaddrUnix {
	return &syscall.SockaddrUnix{Name: fmt.Sprintf("@%s.%d", t.Name(), os.Getpid())}
}

func TestUnixSocketPath(t *testing.T) {
	t.Chdir(t.TempDir())
	path := &syscall.SockaddrUnix{Name: "s"}
	dial := func(kind int) error { return syscall.Connect(newSock(t, syscall.AF_UNIX, kind).fd, path) }
	wantResult(t, dial(syscall.SOCK_STREAM), syscall.ENOENT)
	l := newSock(t, syscall.AF_UNIX, syscall.SOCK_STREAM).bind(path)
	wantResult(t, dial(syscall.SOCK_STREAM), syscall.ECONNREFUSED)
	l.listen()
	wantResult(t, dial(syscall.SOCK_DGRAM), syscall.EPROTOTYPE)
	wantResult(t, dial(syscall.SOCK_STREAM), nil)
	wantValue(t, l.accept().name().(*syscall.SockaddrUnix).Name, "s")
	l.close()
	wantResult(t, dial(syscall.SOCK_STREAM), syscall.ECONNREFUSED)
	wantResult(t, syscall.Bind(newSock(t, syscall.AF_UNIX, syscall.SOCK_STREAM).fd, path), syscall.EADDRINUSE)
}

func TestUnixAbstractNameVanishes(t *testing.T) {
	first := newSock(t, syscall.AF_UNIX, syscall.SOCK_STREAM).bind(abstractName(t)).listen()
	second := newSock(t, syscall.AF_UNIX, syscall.SOCK_STREAM)
	wantResult(t, syscall.Bind(second.fd, abstractName(t)), syscall.EADDRINUSE)
	waiting := newSock(t, syscall.AF_UNIX, syscall.SOCK_STREAM).connect(abstractName(t))
	first.close()
	waiting.wantReceiveError(syscall.ECONNRESET)
	second.bind(abstractName(t))
}

func TestUnixDatagrams(t *testing.T) {
	b := newSock(t, syscall.AF_UNIX, syscall.SOCK_DGRAM).bind(abstractName(t))
	a := newSock(t, syscall.AF_UNIX, syscall.SOCK_DGRAM).bind(&syscall.SockaddrUnix{})
	wantResult(t, a.trySend("x"), syscall.ENOTCONN)
	a.connect(b.name()).send("x")
	_, from, err := syscall.Recvfrom(b.fd, make([]byte, 1), 0)
	wantResult(t, err, nil)
	wantValue(t, from.(*syscall.SockaddrUnix).Name, a.name().(*syscall.SockaddrUnix).Name)
	wantValue(t, len(from.(*syscall.SockaddrUnix).Name), len("@12345"))
	for err = nil; err == nil; {
		err = a.trySend("x")
	}
	wantResult(t, err, syscall.EAGAIN)
	wantValue(t, a.events(), 0)
	b.close()
	wantResult(t, a.trySend("x"), syscall.ECONNREFUSED)
}

func TestUnixMessageBoundaries(t *testing.T) {
	for kind, want := range map[int]string{syscall.SOCK_STREAM: "abc", syscall.SOCK_SEQPACKET: "ab", syscall.SOCK_DGRAM: "ab"} {
		a, b := newUnixPair(t, kind)
		a.send("ab")
		a.send("c")
		b.wantText(9, syscall.MSG_PEEK, want)
		b.wantText(9, 0, want)
	}
}

func TestUnixClosedPeer(t *testing.T) {
	a, b := newUnixPair(t, syscall.SOCK_STREAM)
	a.send("unread")
	b.send("last")
	b.close()
	wantResult(t, a.trySend("x"), syscall.EPIPE)
	a.wantText(9, 0, "last")
	a.wantReceiveError(syscall.ECONNRESET)
	a.wantText(9, 0, "")
}

func TestUnixPassesDescriptors(t *testing.T) {
	a, b := newUnixPair(t, syscall.SOCK_STREAM)
	passed, other := newUnixPair(t, syscall.SOCK_STREAM)
	for range 2 {
		wantResult(t, syscall.Sendmsg(a.fd, []byte("x"), syscall.UnixRights(passed.fd), nil, 0), nil)
	}
	passed.close()
	control := make([]byte, 64)
	n, length, _, _, err := syscall.Recvmsg(b.fd, make([]byte, 9), control, 0)
	wantResult(t, err, nil)
	wantValue(t, n, 1)
	messages, err := syscall.ParseSocketControlMessage(control[:length])
	wantResult(t, err, nil)
	fds, err := syscall.ParseUnixRights(&messages[0])
	received := adoptSock(t, fds[0], err)
	received.send("hello")
	other.wantText(9, 0, "hello")
	received.close()

	other.wantReceiveError(syscall.EAGAIN) // the second copy is still in flight
	_, _, flags, _, err := syscall.Recvmsg(b.fd, make([]byte, 9), nil, 0)
	wantResult(t, err, nil)
	wantValue(t, flags, syscall.MSG_CTRUNC)
	other.wantText(9, 0, "")
}

func TestUnixPeerCredentials(t *testing.T) {
	a, _ := newUnixPair(t, syscall.SOCK_STREAM)
	got, err := syscall.GetsockoptUcred(a.fd, syscall.SOL_SOCKET, syscall.SO_PEERCRED)
	wantResult(t, err, nil)
	wantValue(t, *got, syscall.Ucred{Pid: int32(os.Getpid()), Uid: uint32(os.Geteuid()), Gid: uint32(os.Getegid())})
}
