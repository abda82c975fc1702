package conformance

import (
	"net"
	"slices"
	"syscall"
	"testing"
	"unsafe"
)

func newUDP(t *testing.T) *sock { return newSock(t, syscall.AF_INET, syscall.SOCK_DGRAM) }

func TestUDPSendErrors(t *testing.T) {
	s, to := newUDP(t), newUDP(t).bind(loopbackAt(1, 0)).name()
	wantResult(t, s.trySend("x"), syscall.EDESTADDRREQ)
	wantResult(t, syscall.Sendto(s.fd, nil, 0, loopbackAt(1, 0)), syscall.EINVAL)
	wantResult(t, syscall.Sendto(s.fd, make([]byte, 65508), 0, to), syscall.EMSGSIZE)
	wantResult(t, syscall.Sendto(s.fd, make([]byte, 65507), 0, to), nil)
	wantResult(t, syscall.Listen(s.fd, 1), syscall.EOPNOTSUPP)
}

func TestUDPTruncation(t *testing.T) {
	b := newUDP(t).bind(loopbackAt(1, 0))
	a := newUDP(t).connect(b.name())
	a.send("abcde")
	a.send("f")
	n, _, err := syscall.Recvfrom(b.fd, nil, syscall.MSG_PEEK|syscall.MSG_TRUNC)
	wantResult(t, err, nil)
	wantValue(t, [2]int{n, b.unread()}, [2]int{5, 5})
	n, _, flags, from, err := syscall.Recvmsg(b.fd, make([]byte, 2), nil, 0)
	wantResult(t, err, nil)
	wantValue(t, [3]int{n, flags, from.(*syscall.SockaddrInet4).Port}, [3]int{2, syscall.MSG_TRUNC, a.port()})
	b.wantText(9, 0, "f")
}

func TestUDPConnectedSocket(t *testing.T) {
	peer, stranger := newUDP(t).bind(loopbackAt(1, 0)), newUDP(t)
	s := newUDP(t).connect(peer.name())
	wantResult(t, syscall.Sendto(stranger.fd, []byte("stranger"), 0, s.name()), nil)
	wantResult(t, syscall.Sendto(peer.fd, []byte("peer"), 0, s.name()), nil)
	s.wantText(9, 0, "peer")
	peer.close()
	s.send("x")
	letPacketsArrive()
	wantValue(t, s.events(), sockOut|sockErr)
	s.wantReceiveError(syscall.ECONNREFUSED)
	s.wantReceiveError(syscall.EAGAIN)
}

func TestUDPReceiveBufferDropsDatagrams(t *testing.T) {
	b := newUDP(t).set(syscall.SOL_SOCKET, syscall.SO_RCVBUF, 10_000).bind(loopbackAt(1, 0))
	a := newUDP(t).connect(b.name())
	for range 100 {
		a.send(string(make([]byte, 1000)))
	}
	letPacketsArrive()
	kept := 0
	for ; b.unread() > 0; kept++ {
		b.wantText(1, 0, "\x00")
	}
	wantValue(t, 5 <= kept && kept <= 20, true)
}

func TestUDPPacketInfo(t *testing.T) {
	b := newUDP(t).set(syscall.IPPROTO_IP, syscall.IP_PKTINFO, 1).bind(loopbackAt(7, 0))
	a := newUDP(t).connect(b.name())
	a.send("x")
	control := make([]byte, 64)
	_, n, _, _, err := syscall.Recvmsg(b.fd, make([]byte, 1), control, 0)
	wantResult(t, err, nil)
	messages, err := syscall.ParseSocketControlMessage(control[:n])
	wantResult(t, err, nil)
	info := (*syscall.Inet4Pktinfo)(unsafe.Pointer(&messages[0].Data[0]))
	wantValue(t, info.Addr, [4]byte{127, 0, 0, 7})

	info.Spec_dst = [4]byte{127, 0, 0, 8}
	c := newUDP(t).bind(loopbackAt(1, 0))
	wantResult(t, syscall.Sendmsg(b.fd, []byte("y"), control[:n], c.name(), 0), nil)
	_, from, err := syscall.Recvfrom(c.fd, make([]byte, 1), 0)
	wantResult(t, err, nil)
	wantValue(t, from.(*syscall.SockaddrInet4).Addr, [4]byte{127, 0, 0, 8})
}

func TestUDPReceivesABatch(t *testing.T) {
	b := newUDP(t).bind(loopbackAt(1, 0))
	a := newUDP(t).connect(b.name())
	a.send("a")
	a.send("bc")
	letPacketsArrive()
	var (
		data    [3][4]byte
		vectors [3]syscall.Iovec
		headers [3]struct {
			syscall.Msghdr
			length uint32
		}
	)
	for i := range headers {
		vectors[i] = syscall.Iovec{Base: &data[i][0], Len: 4}
		headers[i].Iov, headers[i].Iovlen = &vectors[i], 1
	}
	n, _, _ := syscall.Syscall6(syscall.SYS_RECVMMSG, uintptr(b.fd), uintptr(unsafe.Pointer(&headers)), 3, syscall.MSG_WAITFORONE, 0, 0)
	wantValue(t, n, 2)
	wantValue(t, string(data[0][:headers[0].length])+" "+string(data[1][:headers[1].length]), "a bc")
}

func TestLoopbackInterface(t *testing.T) {
	lo, err := net.InterfaceByName("lo")
	wantResult(t, err, nil)
	wantValue(t, lo.Flags&(net.FlagUp|net.FlagLoopback), net.FlagUp|net.FlagLoopback)
	addresses, err := lo.Addrs()
	wantResult(t, err, nil)
	wantValue(t, slices.ContainsFunc(addresses, func(a net.Addr) bool { return a.String() == "127.0.0.1/8" }), true)
}
