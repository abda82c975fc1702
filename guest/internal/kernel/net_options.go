package kernel

import (
	"bytes"
	"encoding/binary"
	"math"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/kernel/netdev"
	"github.com/seedbed-sim/seedbed/guest/internal/kernel/sockopt"
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
)

func (s *socketState) isSet(o sockopt.Option) bool { return s.options[o] != 0 }

// Sizes of socket buffers: net.core.rmem_default and rmem_max, which equal those for writing, and the least that can be set.
const (
	defaultSocketBuffer = 208 << 10
	minSendBuffer       = 4608
	minRecvBuffer       = 2304
)

func (s *socketState) bufferSize(o sockopt.Option) int {
	if s.isSet(o) {
		return int(s.options[o])
	}
	return defaultSocketBuffer
}

// checkLevel returns an error if the socket's protocol has no sockopt.Options of a level.
func (s *socketState) checkLevel(level int32, setting bool) error {
	isInternet := s.family == linux.AF_INET || s.family == linux.AF_INET6
	switch {
	case level == linux.SOL_SOCKET, level == linux.IPPROTO_IP && isInternet, level == linux.IPPROTO_IPV6 && s.family == linux.AF_INET6:
		return nil
	case isInternet && int(level) == s.protocol:
		return nil
	case s.family == linux.AF_UNIX, s.family == linux.AF_INET && !setting:
		return linux.ENOTSUP
	}
	return linux.ENOPROTOOPT
}

func setSocketOption(c *call, s socket) (int64, error) {
	key := sockopt.Key{Level: c.int32(1), Name: c.int32(2)}
	address, length := c.args[3], c.int32(4)
	if length < 0 {
		return 0, linux.EINVAL
	}
	if err := s.common().checkLevel(key.Level, true); err != nil {
		return 0, err
	}
	known, err := setOption(s, key, c.bytesAt(address, uint64(length)))
	if !known {
		return c.unsupported(key.String(), linux.ENOPROTOOPT)
	}
	s.applyOptions()
	return 0, err
}

// setOption handles the options that are read-only, have a structure or depend on the socket's state. It leaves plain
// numbers to package sockopt.
func setOption(s socket, key sockopt.Key, value []byte) (known bool, err error) {
	state := s.common()
	switch key {
	case sockopt.Socket(linux.SO_TYPE), sockopt.Socket(linux.SO_ERROR), sockopt.Socket(linux.SO_ACCEPTCONN),
		sockopt.Socket(linux.SO_SNDLOWAT), sockopt.Socket(linux.SO_PROTOCOL), sockopt.Socket(linux.SO_DOMAIN),
		sockopt.Socket(linux.SO_PEERCRED), sockopt.TCP(linux.TCP_INFO):
		return true, linux.ENOPROTOOPT
	case sockopt.Socket(linux.SO_SNDBUF), sockopt.Socket(linux.SO_SNDBUFFORCE):
		return true, state.setBuffer(sockopt.SendBuffer, value, minSendBuffer, key.Name == linux.SO_SNDBUFFORCE)
	case sockopt.Socket(linux.SO_RCVBUF), sockopt.Socket(linux.SO_RCVBUFFORCE):
		return true, state.setBuffer(sockopt.RecvBuffer, value, minRecvBuffer, key.Name == linux.SO_RCVBUFFORCE)
	case sockopt.Socket(linux.SO_LINGER):
		return true, state.setLinger(value)
	case sockopt.Socket(linux.SO_RCVTIMEO):
		return true, decodeTimeout(&state.readTimeout, value)
	case sockopt.Socket(linux.SO_SNDTIMEO):
		return true, decodeTimeout(&state.writeTimeout, value)
	case sockopt.Socket(linux.SO_BINDTODEVICE):
		return true, state.setDevice(value)
	case sockopt.TCP(linux.TCP_CONGESTION):
		return true, nil
	case sockopt.IP(linux.IP_MULTICAST_IF):
		return true, state.setMulticastInterface(value)
	case sockopt.IP(linux.IP_ADD_MEMBERSHIP), sockopt.IP(linux.IP_DROP_MEMBERSHIP),
		sockopt.IP(linux.MCAST_JOIN_GROUP), sockopt.IP(linux.MCAST_LEAVE_GROUP),
		sockopt.IPv6(linux.IPV6_JOIN_GROUP), sockopt.IPv6(linux.IPV6_LEAVE_GROUP),
		sockopt.IPv6(linux.MCAST_JOIN_GROUP), sockopt.IPv6(linux.MCAST_LEAVE_GROUP):
		if datagrams, ok := s.(*udpSocket); ok {
			return true, datagrams.changeMembership(key, value)
		}
		return true, linux.EINVAL
	case sockopt.IPv6(linux.IPV6_V6ONLY):
		if local, _ := decodeAddr(state.family, s.localName(nil)); local.Port != 0 {
			return true, linux.EINVAL
		}
	}
	return state.options.Set(key, value)
}

// setBuffer doubles the size, as Linux does to allow for its bookkeeping.
func (s *socketState) setBuffer(o sockopt.Option, value []byte, minSize int32, forced bool) error {
	maxRequest := uint32(defaultSocketBuffer)
	switch {
	case len(value) < 4:
		return linux.EINVAL
	case forced && !s.net.machine.current.credentials.isPrivileged():
		return linux.EPERM
	case forced:
		maxRequest = math.MaxInt32 / 2
	}
	request := min(binary.LittleEndian.Uint32(value), maxRequest)
	s.options[o] = max(2*int32(request), minSize)
	return nil
}

func (s *socketState) setLinger(value []byte) error {
	linger, ok := linux.Decode[linux.Linger](value)
	if !ok {
		return linux.EINVAL
	}
	s.options[sockopt.Linger] = int32(min(linger.On, 1))
	if linger.On != 0 {
		s.options[sockopt.LingerSeconds] = int32(min(linger.Seconds, math.MaxInt32))
	}
	return nil
}

func decodeTimeout(timeout *time.Duration, value []byte) error {
	const maxSeconds = 1 << 31
	t, ok := linux.Decode[linux.Timeval](value)
	switch {
	case !ok:
		return linux.EINVAL
	case t.Microseconds < 0 || t.Microseconds >= 1e6:
		return linux.EDOM
	case t.Seconds < 0:
		*timeout = 1 // it has expired before the call waits
	default:
		*timeout = time.Duration(min(t.Seconds, maxSeconds))*time.Second + time.Duration(t.Microseconds)*time.Microsecond
	}
	return nil
}

func (s *socketState) setDevice(value []byte) error {
	name, _, _ := bytes.Cut(value, []byte{0})
	if len(name) > 0 && !netdev.Exists(s.net.host.IPv4(), string(name)) {
		return linux.ENODEV
	}
	s.device = string(name)
	return nil
}

// setMulticastInterface takes a struct in_addr, ip_mreq or ip_mreqn.
func (s *socketState) setMulticastInterface(value []byte) error {
	if request, ok := linux.Decode[linux.IPMreq](value); ok {
		value = request.Interface[:]
	}
	if len(value) < 4 {
		return linux.EINVAL
	}
	s.options[sockopt.MulticastInterface4] = int32(binary.LittleEndian.Uint32(value))
	return nil
}

// getSocketOption is getsockopt. Unlike getsockname, it reports the length after truncation.
func getSocketOption(c *call, s socket) (int64, error) {
	key := sockopt.Key{Level: c.int32(1), Name: c.int32(2)}
	address, lengthAddress := c.args[3], c.args[4]
	if err := s.common().checkLevel(key.Level, false); err != nil {
		return 0, err
	}
	if s.poll()&linux.POLLERR == 0 { // otherwise SO_ERROR changes the events
		c.forgetUse(s)
	}
	length := c.bytesAt(lengthAddress, 4)
	room := int32(binary.LittleEndian.Uint32(length))
	if room < 0 {
		return 0, linux.EINVAL
	}
	value, known := encodeOption(s, key)
	if !known {
		return c.unsupported(key.String(), linux.ENOPROTOOPT)
	}
	n := copy(c.bytesAt(address, uint64(min(int(room), len(value)))), value)
	binary.LittleEndian.PutUint32(length, uint32(n))
	return 0, nil
}

// encodeOption returns the whole value of an option, which the caller truncates.
func encodeOption(s socket, key sockopt.Key) (value []byte, known bool) {
	state := s.common()
	switch key {
	case sockopt.Socket(linux.SO_LINGER):
		linger := linux.Linger{On: uint32(state.options[sockopt.Linger]), Seconds: uint32(state.options[sockopt.LingerSeconds])}
		return linux.Append(nil, linger), true
	case sockopt.Socket(linux.SO_RCVTIMEO):
		return linux.Append(nil, linux.NewTimeval(state.readTimeout)), true
	case sockopt.Socket(linux.SO_SNDTIMEO):
		return linux.Append(nil, linux.NewTimeval(state.writeTimeout)), true
	case sockopt.Socket(linux.SO_PEERCRED):
		if local, ok := s.(*unixSocket); ok {
			return linux.Append(nil, local.peerCredentials), true
		}
		return linux.Append(nil, noCredentials), true
	case sockopt.Socket(linux.SO_BINDTODEVICE):
		if state.device == "" {
			return nil, true
		}
		return append([]byte(state.device), 0), true
	case sockopt.TCP(linux.TCP_CONGESTION):
		const nameSize = 16
		value = make([]byte, nameSize)
		copy(value, "cubic")
		return value, true
	case sockopt.TCP(linux.TCP_INFO):
		return linux.Append(nil, s.(*tcpSocket).describeState()), true
	}
	v, known := readIntOption(s, key)
	return binary.LittleEndian.AppendUint32(nil, uint32(v)), known
}

// readIntOption returns an option whose value is an int. Reading SO_ERROR clears it.
func readIntOption(s socket, key sockopt.Key) (value int, known bool) {
	state := s.common()
	switch key {
	case sockopt.Socket(linux.SO_TYPE):
		return state.kind, true
	case sockopt.Socket(linux.SO_DOMAIN):
		return state.family, true
	case sockopt.Socket(linux.SO_PROTOCOL):
		return state.protocol, true
	case sockopt.Socket(linux.SO_ERROR):
		return int(errnoOf(s.takeError())), true
	case sockopt.Socket(linux.SO_SNDLOWAT):
		return 1, true
	case sockopt.Socket(linux.SO_ACCEPTCONN):
		if s.isListening() {
			return 1, true
		}
		return 0, true
	case sockopt.Socket(linux.SO_SNDBUF):
		return reportBufferSize(s, sockopt.SendBuffer), true
	case sockopt.Socket(linux.SO_RCVBUF):
		return reportBufferSize(s, sockopt.RecvBuffer), true
	case sockopt.IP(linux.IP_MULTICAST_IF):
		return int(state.options[sockopt.MulticastInterface4]), true
	}
	return state.options.Get(key)
}

// reportBufferSize gives TCP's automatic buffers the sizes that they start with on Linux.
func reportBufferSize(s socket, o sockopt.Option) int {
	const tcpSendBuffer, tcpRecvBuffer = 16 << 10, 128 << 10
	stream, isTCP := s.(*tcpSocket)
	switch {
	case !isTCP || stream.isSet(o):
		return s.common().bufferSize(o)
	case o == sockopt.RecvBuffer:
		return tcpRecvBuffer
	case stream.conn == nil:
		return tcpSendBuffer
	}
	return stream.conn.Info().SendBuffer
}
