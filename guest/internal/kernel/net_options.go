package kernel

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
)

// option is the place of an option's value in socketState.options.
type option int

// The options that have an effect. The values of inertOptions follow them.
const (
	optionReuseAddr option = iota
	optionReusePort
	optionBroadcast
	optionKeepAlive
	optionPassCred
	optionV6Only
	optionFreeBind
	optionBindNoPort
	optionPacketInfo4
	optionPacketInfo6
	optionMulticastLoop4
	optionMulticastLoop6
	optionKeepIdle
	optionKeepInterval
	optionKeepCount
	optionUserTimeout
	optionSendBuffer // 0 until the program sets it
	optionRecvBuffer // likewise
	optionLinger
	optionLingerSeconds
	optionMulticastInterface4

	firstInertOption
	optionCount = firstInertOption + option(len(inertOptions))
)

func (s *socketState) isSet(o option) bool { return s.options[o] != 0 }

type optionKey struct{ level, name int32 }

func (k optionKey) String() string { return fmt.Sprintf("level %d, option %d", k.level, k.name) }

// intOption describes an option whose value is an int. Without a range it is a boolean.
type intOption struct {
	optionKey
	initial, least, most int32
}

func socketLevel(name int32) optionKey { return optionKey{linux.SOL_SOCKET, name} }
func ipLevel(name int32) optionKey     { return optionKey{linux.IPPROTO_IP, name} }
func ipv6Level(name int32) optionKey   { return optionKey{linux.IPPROTO_IPV6, name} }
func tcpLevel(name int32) optionKey    { return optionKey{linux.IPPROTO_TCP, name} }

var effectiveOptions = [...]intOption{
	optionReuseAddr:      {socketLevel(linux.SO_REUSEADDR), 0, 0, 0},
	optionReusePort:      {socketLevel(linux.SO_REUSEPORT), 0, 0, 0},
	optionBroadcast:      {socketLevel(linux.SO_BROADCAST), 0, 0, 0},
	optionKeepAlive:      {socketLevel(linux.SO_KEEPALIVE), 0, 0, 0},
	optionPassCred:       {socketLevel(linux.SO_PASSCRED), 0, 0, 0},
	optionV6Only:         {ipv6Level(linux.IPV6_V6ONLY), 0, 0, 0},
	optionFreeBind:       {ipLevel(linux.IP_FREEBIND), 0, 0, 0},
	optionBindNoPort:     {ipLevel(linux.IP_BIND_ADDRESS_NO_PORT), 0, 0, 0},
	optionPacketInfo4:    {ipLevel(linux.IP_PKTINFO), 0, 0, 0},
	optionPacketInfo6:    {ipv6Level(linux.IPV6_RECVPKTINFO), 0, 0, 0},
	optionMulticastLoop4: {ipLevel(linux.IP_MULTICAST_LOOP), 1, 0, 0},
	optionMulticastLoop6: {ipv6Level(linux.IPV6_MULTICAST_LOOP), 1, 0, 1},
	optionKeepIdle:       {tcpLevel(linux.TCP_KEEPIDLE), 7200, 1, math.MaxInt16},
	optionKeepInterval:   {tcpLevel(linux.TCP_KEEPINTVL), 75, 1, math.MaxInt16},
	optionKeepCount:      {tcpLevel(linux.TCP_KEEPCNT), 9, 1, math.MaxInt8},
	optionUserTimeout:    {tcpLevel(linux.TCP_USER_TIMEOUT), 0, 0, math.MaxInt32},
}

// inertOptions can be set and read back, and change nothing. Most tune mechanisms that the simulated network does not have.
var inertOptions = [...]intOption{
	{socketLevel(linux.SO_DEBUG), 0, 0, 0},
	{socketLevel(linux.SO_DONTROUTE), 0, 0, 0},
	{socketLevel(linux.SO_OOBINLINE), 0, 0, 0},
	{socketLevel(linux.SO_PRIORITY), 0, math.MinInt32, math.MaxInt32},
	{socketLevel(linux.SO_RCVLOWAT), 1, math.MinInt32, math.MaxInt32},
	{socketLevel(linux.SO_MARK), 0, math.MinInt32, math.MaxInt32},
	{ipLevel(linux.IP_TOS), 0, math.MinInt32, math.MaxInt32},
	{ipLevel(linux.IP_TTL), 64, -1, 255},
	{ipLevel(linux.IP_MTU_DISCOVER), 1, 0, 5},
	{ipLevel(linux.IP_RECVTTL), 0, 0, 0},
	{ipLevel(linux.IP_RECVTOS), 0, 0, 0},
	{ipLevel(linux.IP_MULTICAST_TTL), 1, -1, 255},
	{ipv6Level(linux.IPV6_UNICAST_HOPS), 64, -1, 255},
	{ipv6Level(linux.IPV6_MULTICAST_IF), 0, 0, ethernetIndex},
	{ipv6Level(linux.IPV6_MULTICAST_HOPS), 1, -1, 255},
	{ipv6Level(linux.IPV6_MTU_DISCOVER), 1, 0, 5},
	{ipv6Level(linux.IPV6_RECVHOPLIMIT), 0, 0, 0},
	{ipv6Level(linux.IPV6_DONTFRAG), 0, 0, 0},
	{ipv6Level(linux.IPV6_RECVTCLASS), 0, 0, 0},
	{ipv6Level(linux.IPV6_TCLASS), 0, -1, 255},
	{tcpLevel(linux.TCP_NODELAY), 0, 0, 0},
	{tcpLevel(linux.TCP_MAXSEG), 536, 0, math.MaxInt16},
	{tcpLevel(linux.TCP_CORK), 0, 0, 0},
	{tcpLevel(linux.TCP_SYNCNT), 6, 1, math.MaxInt8},
	{tcpLevel(linux.TCP_LINGER2), 60, math.MinInt32, math.MaxInt32},
	{tcpLevel(linux.TCP_DEFER_ACCEPT), 0, math.MinInt32, math.MaxInt32},
	{tcpLevel(linux.TCP_WINDOW_CLAMP), 0, math.MinInt32, math.MaxInt32},
	{tcpLevel(linux.TCP_QUICKACK), 1, 0, 0},
	{tcpLevel(linux.TCP_FASTOPEN), 0, 0, math.MaxInt32},
	{tcpLevel(linux.TCP_NOTSENT_LOWAT), 0, math.MinInt32, math.MaxInt32},
	{tcpLevel(linux.TCP_FASTOPEN_CONNECT), 0, 0, 1},
}

var defaultOptions = func() (values [optionCount]int32) {
	for i, o := range effectiveOptions {
		values[i] = o.initial
	}
	for i, o := range inertOptions {
		values[firstInertOption+option(i)] = o.initial
	}
	return values
}()

func findIntOption(key optionKey) (option, *intOption) {
	hasKey := func(o intOption) bool { return o.optionKey == key }
	if i := slices.IndexFunc(effectiveOptions[:], hasKey); i >= 0 {
		return option(i), &effectiveOptions[i]
	}
	if i := slices.IndexFunc(inertOptions[:], hasKey); i >= 0 {
		return firstInertOption + option(i), &inertOptions[i]
	}
	return 0, nil
}

// Sizes of socket buffers: net.core.rmem_default and rmem_max, which equal those for writing, and the least that can be set.
const (
	defaultSocketBuffer = 208 << 10
	leastSendBuffer     = 4608
	leastRecvBuffer     = 2304
)

func (s *socketState) bufferSize(o option) int {
	if s.isSet(o) {
		return int(s.options[o])
	}
	return defaultSocketBuffer
}

// checkLevel returns an error if the socket's protocol has no options of a level.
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
	key := optionKey{c.int32(1), c.int32(2)}
	if c.int32(4) < 0 {
		return 0, linux.EINVAL
	}
	if err := s.common().checkLevel(key.level, true); err != nil {
		return 0, err
	}
	known, err := setOption(s, key, c.bytes(3, uint64(c.int32(4))))
	if !known {
		return c.unsupported(key.String(), linux.ENOPROTOOPT)
	}
	s.applyOptions()
	return 0, err
}

func setOption(s socket, key optionKey, value []byte) (known bool, err error) {
	state := s.common()
	switch key {
	case socketLevel(linux.SO_TYPE), socketLevel(linux.SO_ERROR), socketLevel(linux.SO_ACCEPTCONN), socketLevel(linux.SO_SNDLOWAT),
		socketLevel(linux.SO_PROTOCOL), socketLevel(linux.SO_DOMAIN), socketLevel(linux.SO_PEERCRED), tcpLevel(linux.TCP_INFO):
		return true, linux.ENOPROTOOPT
	case socketLevel(linux.SO_SNDBUF), socketLevel(linux.SO_SNDBUFFORCE):
		return true, state.setBuffer(optionSendBuffer, value, leastSendBuffer, key.name == linux.SO_SNDBUFFORCE)
	case socketLevel(linux.SO_RCVBUF), socketLevel(linux.SO_RCVBUFFORCE):
		return true, state.setBuffer(optionRecvBuffer, value, leastRecvBuffer, key.name == linux.SO_RCVBUFFORCE)
	case socketLevel(linux.SO_LINGER):
		return true, state.setLinger(value)
	case socketLevel(linux.SO_RCVTIMEO):
		return true, decodeTimeout(&state.readTimeout, value)
	case socketLevel(linux.SO_SNDTIMEO):
		return true, decodeTimeout(&state.writeTimeout, value)
	case socketLevel(linux.SO_BINDTODEVICE):
		return true, state.setDevice(value)
	case tcpLevel(linux.TCP_CONGESTION):
		return true, nil
	case ipLevel(linux.IP_MULTICAST_IF):
		return true, state.setMulticastInterface(value)
	case ipLevel(linux.IP_ADD_MEMBERSHIP), ipLevel(linux.IP_DROP_MEMBERSHIP), ipLevel(linux.MCAST_JOIN_GROUP), ipLevel(linux.MCAST_LEAVE_GROUP),
		ipv6Level(linux.IPV6_JOIN_GROUP), ipv6Level(linux.IPV6_LEAVE_GROUP), ipv6Level(linux.MCAST_JOIN_GROUP), ipv6Level(linux.MCAST_LEAVE_GROUP):
		if datagrams, ok := s.(*udpSocket); ok {
			return true, datagrams.changeMembership(key, value)
		}
		return true, linux.EINVAL
	case ipv6Level(linux.IPV6_V6ONLY):
		if local, _ := decodeAddr(state.family, s.localName(nil)); local.Port != 0 {
			return true, linux.EINVAL
		}
	}
	o, spec := findIntOption(key)
	if spec == nil {
		return false, nil
	}
	return true, state.setInt(o, spec, value)
}

func (s *socketState) setInt(o option, spec *intOption, value []byte) error {
	var v int32
	switch {
	case len(value) >= 4:
		v = int32(binary.LittleEndian.Uint32(value))
	case len(value) > 0 && spec.level == linux.IPPROTO_IP:
		v = int32(value[0])
	default:
		return linux.EINVAL
	}
	switch {
	case spec.most == 0 && v != 0:
		v = 1
	case v < spec.least || v > spec.most:
		return linux.EINVAL
	case v == -1 && spec.least == -1:
		v = spec.initial
	}
	s.options[o] = v
	return nil
}

// setBuffer doubles the size, as Linux does to allow for its bookkeeping.
func (s *socketState) setBuffer(o option, value []byte, least int32, forced bool) error {
	if len(value) < 4 {
		return linux.EINVAL
	}
	most := uint32(defaultSocketBuffer)
	if forced {
		most = math.MaxInt32 / 2
	}
	s.options[o] = max(2*int32(min(binary.LittleEndian.Uint32(value), most)), least)
	return nil
}

func (s *socketState) setLinger(value []byte) error {
	if len(value) < 8 {
		return linux.EINVAL
	}
	if s.options[optionLinger] = int32(min(binary.LittleEndian.Uint32(value), 1)); s.isSet(optionLinger) {
		s.options[optionLingerSeconds] = int32(min(binary.LittleEndian.Uint32(value[4:]), math.MaxInt32))
	}
	return nil
}

func decodeTimeout(timeout *time.Duration, timeval []byte) error {
	const longest = 1 << 31 // seconds
	if len(timeval) < 16 {
		return linux.EINVAL
	}
	seconds, microseconds := int64(binary.LittleEndian.Uint64(timeval)), binary.LittleEndian.Uint64(timeval[8:])
	switch {
	case microseconds >= 1e6:
		return linux.EDOM
	case seconds < 0:
		*timeout = 1 // it has expired before the call waits
	default:
		*timeout = time.Duration(min(seconds, longest))*time.Second + time.Duration(microseconds)*time.Microsecond
	}
	return nil
}

func (s *socketState) setDevice(value []byte) error {
	name, _, _ := bytes.Cut(value, []byte{0})
	if len(name) > 0 && !slices.ContainsFunc(s.net.interfaces(), func(i netInterface) bool { return i.name == string(name) }) {
		return linux.ENODEV
	}
	s.device = string(name)
	return nil
}

// setMulticastInterface takes a struct in_addr, ip_mreq or ip_mreqn.
func (s *socketState) setMulticastInterface(value []byte) error {
	if len(value) >= 8 {
		value = value[4:]
	}
	if len(value) < 4 {
		return linux.EINVAL
	}
	s.options[optionMulticastInterface4] = int32(binary.LittleEndian.Uint32(value))
	return nil
}

func getSocketOption(c *call, s socket) (int64, error) {
	key := optionKey{c.int32(1), c.int32(2)}
	if err := s.common().checkLevel(key.level, false); err != nil {
		return 0, err
	}
	room := int32(binary.LittleEndian.Uint32(c.bytes(4, 4)))
	if room < 0 {
		return 0, linux.EINVAL
	}
	value, known := encodeOption(s, key)
	if !known {
		return c.unsupported(key.String(), linux.ENOPROTOOPT)
	}
	c.putUint32(4, uint32(copy(c.bytes(3, uint64(min(int(room), len(value)))), value)))
	return 0, nil
}

func encodeOption(s socket, key optionKey) (value []byte, known bool) {
	state := s.common()
	switch key {
	case socketLevel(linux.SO_LINGER):
		return appendUint32s(nil, uint32(state.options[optionLinger]), uint32(state.options[optionLingerSeconds])), true
	case socketLevel(linux.SO_RCVTIMEO):
		return encodeTimeout(state.readTimeout), true
	case socketLevel(linux.SO_SNDTIMEO):
		return encodeTimeout(state.writeTimeout), true
	case socketLevel(linux.SO_PEERCRED):
		if local, ok := s.(*unixSocket); ok && (local.peer != nil || local.isListening()) {
			return state.net.encodeCredentials(), true
		}
		return appendUint32s(nil, 0, math.MaxUint32, math.MaxUint32), true
	case socketLevel(linux.SO_BINDTODEVICE):
		if state.device == "" {
			return nil, true
		}
		return append([]byte(state.device), 0), true
	case tcpLevel(linux.TCP_CONGESTION):
		return append([]byte("cubic"), make([]byte, 11)...), true
	case tcpLevel(linux.TCP_INFO):
		return s.(*tcpSocket).encodeInfo(), true
	}
	v, known := readIntOption(s, key)
	return appendUint32s(nil, uint32(v)), known
}

func encodeTimeout(d time.Duration) []byte {
	b := make([]byte, 16)
	linux.EncodeTimeval(b, d)
	return b
}

func readIntOption(s socket, key optionKey) (value int, known bool) {
	state := s.common()
	switch key {
	case socketLevel(linux.SO_TYPE):
		return state.kind, true
	case socketLevel(linux.SO_DOMAIN):
		return state.family, true
	case socketLevel(linux.SO_PROTOCOL):
		return state.protocol, true
	case socketLevel(linux.SO_ERROR):
		return int(errnoOf(s.takeError())), true
	case socketLevel(linux.SO_SNDLOWAT):
		return 1, true
	case socketLevel(linux.SO_ACCEPTCONN):
		if s.isListening() {
			return 1, true
		}
		return 0, true
	case socketLevel(linux.SO_SNDBUF):
		return reportBufferSize(s, optionSendBuffer), true
	case socketLevel(linux.SO_RCVBUF):
		return reportBufferSize(s, optionRecvBuffer), true
	case ipLevel(linux.IP_MULTICAST_IF):
		return int(state.options[optionMulticastInterface4]), true
	}
	o, spec := findIntOption(key)
	return int(state.options[o]), spec != nil
}

// reportBufferSize gives TCP's automatic buffers the sizes that they start with on Linux.
func reportBufferSize(s socket, o option) int {
	const tcpSendBuffer, tcpRecvBuffer = 16 << 10, 128 << 10
	stream, isTCP := s.(*tcpSocket)
	switch {
	case !isTCP || stream.isSet(o):
		return s.common().bufferSize(o)
	case o == optionRecvBuffer:
		return tcpRecvBuffer
	case stream.conn == nil:
		return tcpSendBuffer
	}
	return stream.conn.Info().SendBuffer
}
