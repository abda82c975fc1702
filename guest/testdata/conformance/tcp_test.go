package conformance

import (
	"bytes"
	"io"
	"net"
	"syscall"
	"testing"
	"time"
)

const soReusePort = 15

func newTCP(t *testing.T) *sock { return newSock(t, syscall.AF_INET, syscall.SOCK_STREAM) }

func newTCPPair(t *testing.T) (client, server *sock) {
	l := newTCP(t).bind(loopbackAt(1, 0)).listen()
	return newTCP(t).connect(l.name()), l.accept()
}

func TestTCPUnconnectedSocket(t *testing.T) {
	s := newTCP(t)
	s.wantReceiveError(syscall.ENOTCONN)
	wantResult(t, s.trySend("x"), syscall.EPIPE)
	wantValue(t, s.events(), sockOut|sockHup)
	_, err := syscall.Getpeername(s.fd)
	wantResult(t, err, syscall.ENOTCONN)
	_, _, err = syscall.Accept(s.fd)
	wantResult(t, err, syscall.EINVAL)
	wantValue(t, s.port(), 0)
	wantResult(t, syscall.Bind(s.bind(loopbackAt(1, 0)).fd, loopbackAt(1, 0)), syscall.EINVAL)
	wantResult(t, syscall.Shutdown(s.fd, syscall.SHUT_WR), syscall.ENOTCONN)
}

func TestTCPBoundAddressesCount(t *testing.T) {
	second := newTCP(t).bind(loopbackAt(2, 0)).listen()
	port := second.port()
	wantResult(t, syscall.Connect(newTCP(t).fd, loopbackAt(3, port)), syscall.ECONNREFUSED)
	third := newTCP(t).bind(loopbackAt(3, port)).listen()
	newTCP(t).bind(loopbackAt(9, 0)).connect(third.name())
	peer, err := syscall.Getpeername(third.accept().fd)
	wantResult(t, err, nil)
	wantValue(t, peer.(*syscall.SockaddrInet4).Addr, [4]byte{127, 0, 0, 9})
	wantValue(t, second.events(), 0)
	wantResult(t, syscall.Bind(newTCP(t).fd, &syscall.SockaddrInet4{Port: port}), syscall.EADDRINUSE)
}

func TestTCPPortSharing(t *testing.T) {
	reusing := func(option int) *sock { return newTCP(t).set(syscall.SOL_SOCKET, option, 1) }
	first := reusing(syscall.SO_REUSEADDR).bind(loopbackAt(1, 0))
	second := reusing(syscall.SO_REUSEADDR).bind(first.name())
	first.listen()
	wantResult(t, syscall.Listen(second.fd, 1), syscall.EADDRINUSE)
	wantResult(t, syscall.Bind(reusing(syscall.SO_REUSEADDR).fd, first.name()), syscall.EADDRINUSE)

	first = reusing(soReusePort).bind(loopbackAt(1, 0)).listen()
	second = reusing(soReusePort).bind(first.name()).listen()
	for range 40 {
		newTCP(t).connect(first.name())
	}
	letPacketsArrive()
	wantValue(t, [2]int{first.events(), second.events()}, [2]int{sockIn, sockIn})
}

func TestTCPTimeWaitHoldsThePort(t *testing.T) {
	l := newTCP(t).set(syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1).bind(loopbackAt(1, 0)).listen()
	address := l.name()
	client := newTCP(t).connect(address)
	l.accept().close()
	client.wantText(1, 0, "")
	client.close()
	l.close()
	letPacketsArrive()
	wantResult(t, syscall.Bind(newTCP(t).fd, address), syscall.EADDRINUSE)
	newTCP(t).set(syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1).bind(address).listen()
}

func TestTCPMappedAddresses(t *testing.T) {
	mapped := &syscall.SockaddrInet6{Addr: [16]byte{10: 0xff, 11: 0xff, 12: 127, 15: 1}}
	fd, err := syscall.Socket(syscall.AF_INET6, syscall.SOCK_STREAM, 0)
	if err != nil {
		t.Skip("this machine has no IPv6")
	}
	l := adoptSock(t, fd, nil).set(syscall.IPPROTO_IPV6, syscall.IPV6_V6ONLY, 0).bind(mapped).listen()
	newTCP(t).connect(loopbackAt(1, l.port()))
	wantValue(t, l.accept().name().(*syscall.SockaddrInet6).Addr, mapped.Addr)
	wantResult(t, syscall.SetsockoptInt(l.fd, syscall.IPPROTO_IPV6, syscall.IPV6_V6ONLY, 1), syscall.EINVAL)

	only6 := newSock(t, syscall.AF_INET6, syscall.SOCK_STREAM).set(syscall.IPPROTO_IPV6, syscall.IPV6_V6ONLY, 1)
	wantResult(t, syscall.Bind(only6.fd, mapped), syscall.EINVAL)
	wantResult(t, syscall.Connect(only6.fd, l.name()), syscall.ENETUNREACH)
}

func TestTCPNonblockingConnect(t *testing.T) {
	l := newTCP(t).bind(loopbackAt(1, 0))
	s := newSock(t, syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_NONBLOCK)
	wantResult(t, syscall.Connect(s.fd, l.name()), syscall.EINPROGRESS)
	letPacketsArrive()
	wantValue(t, s.events(), sockIn|sockOut|sockErr|sockHup|sockRdHup)
	wantValue(t, s.get(syscall.SOL_SOCKET, syscall.SO_ERROR), int(syscall.ECONNREFUSED))
	wantValue(t, s.get(syscall.SOL_SOCKET, syscall.SO_ERROR), 0)

	s = newSock(t, syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_NONBLOCK)
	wantResult(t, syscall.Connect(s.fd, l.listen().name()), syscall.EINPROGRESS)
	letPacketsArrive()
	wantValue(t, s.events(), sockOut)
	wantResult(t, syscall.Connect(s.fd, l.name()), nil)
	wantResult(t, syscall.Connect(s.fd, l.name()), syscall.EISCONN)
}

func TestTCPFullBacklogDelaysConnections(t *testing.T) {
	l := newTCP(t).bind(loopbackAt(1, 0))
	wantResult(t, syscall.Listen(l.fd, 1), nil)
	newTCP(t).connect(l.name())
	newTCP(t).connect(l.name())
	letPacketsArrive()
	late := newSock(t, syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_NONBLOCK)
	wantResult(t, syscall.Connect(late.fd, l.name()), syscall.EINPROGRESS)
	letPacketsArrive()
	wantResult(t, syscall.Connect(late.fd, l.name()), syscall.EALREADY)
	for range 3 {
		l.accept()
	}
	wantValue(t, late.events(), sockOut)
}

func TestTCPReceiveFlags(t *testing.T) {
	a, b := newTCPPair(t)
	b.wantReceiveError(syscall.EAGAIN)
	a.send("abc")
	b.wantText(2, syscall.MSG_PEEK, "ab")
	wantValue(t, b.unread(), 3)
	done := make(chan error)
	go func() {
		letPacketsArrive()
		done <- a.trySend("def")
	}()
	b.wantText(5, syscall.MSG_WAITALL, "abcde")
	wantResult(t, <-done, nil)
	a.close()
	b.wantText(5, syscall.MSG_WAITALL, "f")
}

func TestTCPResetIsReportedOnce(t *testing.T) {
	a, b := newTCPPair(t)
	b.send("last")
	wantResult(t, syscall.SetsockoptLinger(b.fd, syscall.SOL_SOCKET, syscall.SO_LINGER, &syscall.Linger{Onoff: 1}), nil)
	b.close()
	letPacketsArrive()
	a.wantText(9, 0, "last")
	a.wantReceiveError(syscall.ECONNRESET)
	a.wantText(1, 0, "")
	wantResult(t, a.trySend("x"), syscall.EPIPE)
	wantResult(t, syscall.Shutdown(a.fd, syscall.SHUT_WR), syscall.ENOTCONN)
}

func TestTCPWriteToClosedPeer(t *testing.T) {
	a, b := newTCPPair(t)
	b.close()
	letPacketsArrive()
	wantValue(t, a.events(), sockIn|sockOut|sockRdHup)
	a.send("x")
	letPacketsArrive()
	a.wantText(1, 0, "")
	wantValue(t, a.get(syscall.SOL_SOCKET, syscall.SO_ERROR), int(syscall.EPIPE))
	wantResult(t, a.trySend("x"), syscall.EPIPE)
}

func TestTCPShutdownForReadingKeepsData(t *testing.T) {
	a, b := newTCPPair(t)
	wantResult(t, syscall.Shutdown(a.fd, syscall.SHUT_RD), nil)
	a.wantText(1, 0, "")
	b.send("late")
	letPacketsArrive()
	a.wantText(9, 0, "late")
	wantResult(t, syscall.Shutdown(a.fd, syscall.SHUT_WR), nil)
	b.send("too late")
	letPacketsArrive()
	a.wantReceiveError(syscall.ECONNRESET)
}

func TestTCPLingerDelaysClose(t *testing.T) {
	a, _ := newTCPPair(t)
	for block := string(make([]byte, 1<<16)); a.trySend(block) == nil; {
	}
	wantResult(t, syscall.SetsockoptLinger(a.fd, syscall.SOL_SOCKET, syscall.SO_LINGER, &syscall.Linger{Onoff: 1, Linger: 1}), nil)
	start := time.Now()
	a.close()
	wantValue(t, time.Since(start) > 900*time.Millisecond, true)
}

func TestTCPProxyAndBlockingWrite(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	wantResult(t, err, nil)
	defer l.Close()
	connect := func() (*sock, net.Conn) {
		s := newTCP(t).connect(loopbackAt(1, l.Addr().(*net.TCPAddr).Port))
		c, err := l.Accept()
		wantResult(t, err, nil)
		return s, c
	}
	source, in := connect()
	sink, out := connect()
	sent := bytes.Repeat([]byte("0123456"), 1<<20)
	go func() {
		for rest := sent; len(rest) > 0; { // a signal may cut a write short
			n, err := syscall.Write(source.fd, rest)
			if err != nil {
				break
			}
			rest = rest[n:]
		}
		syscall.Shutdown(source.fd, syscall.SHUT_WR)
	}()
	go func() {
		io.Copy(out, in) // by splice
		out.Close()
		in.Close()
	}()
	var got []byte
	for b := make([]byte, 1<<16); ; {
		n, err := syscall.Read(sink.fd, b)
		if wantResult(t, err, nil); n == 0 {
			break
		}
		got = append(got, b[:n]...)
	}
	wantValue(t, bytes.Equal(got, sent), true)
}

func TestTCPInfoHasTheState(t *testing.T) {
	const established, finWait2, closeWait = 1, 5, 8
	state := func(s *sock) int { return s.get(syscall.IPPROTO_TCP, syscall.TCP_INFO) & 0xff }
	a, b := newTCPPair(t)
	wantValue(t, state(a), established)
	wantResult(t, syscall.Shutdown(a.fd, syscall.SHUT_WR), nil)
	time.Sleep(300 * time.Millisecond) // the acknowledgement may be delayed
	wantValue(t, [2]int{state(a), state(b)}, [2]int{finWait2, closeWait})
}
