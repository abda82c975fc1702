// Package sockopt stores the numeric options of a socket, with Linux's defaults and ranges. Their effects are package kernel's.
package sockopt

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"github.com/seedbed-sim/seedbed/guest/internal/kernel/netdev"
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
)

// Values are the options of one socket, indexed by Option.
type Values [int(firstInertOption) + len(inertOptions)]int32

// Option is the place of an option in Values.
type Option int

// The options that have an effect. The values of inertOptions follow them.
const (
	ReuseAddr Option = iota
	ReusePort
	Broadcast
	KeepAlive
	PassCred
	V6Only
	FreeBind
	BindNoPort
	PacketInfo4
	PacketInfo6
	MulticastLoop4
	MulticastLoop6
	KeepIdle
	KeepInterval
	KeepCount
	UserTimeout

	// These have no Key: the kernel decodes and stores them.

	SendBuffer // 0 until the program sets it
	RecvBuffer // likewise
	Linger
	LingerSeconds
	MulticastInterface4

	firstInertOption
)

// Key names an option in setsockopt and getsockopt.
type Key struct{ Level, Name int32 }

func (k Key) String() string { return fmt.Sprintf("level %d, option %d", k.Level, k.Name) }

// Socket, IP, IPv6 and TCP return the key of an option at their level.
func Socket(name int32) Key { return Key{linux.SOL_SOCKET, name} }
func IP(name int32) Key     { return Key{linux.IPPROTO_IP, name} }
func IPv6(name int32) Key   { return Key{linux.IPPROTO_IPV6, name} }
func TCP(name int32) Key    { return Key{linux.IPPROTO_TCP, name} }

// spec describes an option. Without a range it is a boolean. If min is -1, that value restores the initial one.
type spec struct {
	key               Key
	initial, min, max int32
}

var effectiveOptions = [...]spec{
	ReuseAddr:      {key: Socket(linux.SO_REUSEADDR)},
	ReusePort:      {key: Socket(linux.SO_REUSEPORT)},
	Broadcast:      {key: Socket(linux.SO_BROADCAST)},
	KeepAlive:      {key: Socket(linux.SO_KEEPALIVE)},
	PassCred:       {key: Socket(linux.SO_PASSCRED)},
	V6Only:         {key: IPv6(linux.IPV6_V6ONLY)},
	FreeBind:       {key: IP(linux.IP_FREEBIND)},
	BindNoPort:     {key: IP(linux.IP_BIND_ADDRESS_NO_PORT)},
	PacketInfo4:    {key: IP(linux.IP_PKTINFO)},
	PacketInfo6:    {key: IPv6(linux.IPV6_RECVPKTINFO)},
	MulticastLoop4: {key: IP(linux.IP_MULTICAST_LOOP), initial: 1},
	MulticastLoop6: {key: IPv6(linux.IPV6_MULTICAST_LOOP), initial: 1, max: 1},
	KeepIdle:       {key: TCP(linux.TCP_KEEPIDLE), initial: 7200, min: 1, max: math.MaxInt16},
	KeepInterval:   {key: TCP(linux.TCP_KEEPINTVL), initial: 75, min: 1, max: math.MaxInt16},
	KeepCount:      {key: TCP(linux.TCP_KEEPCNT), initial: 9, min: 1, max: math.MaxInt8},
	UserTimeout:    {key: TCP(linux.TCP_USER_TIMEOUT), max: math.MaxInt32},
}

// inertOptions can be set and read back, and change nothing. Most tune mechanisms that the simulated network does not have.
var inertOptions = [...]spec{
	{key: Socket(linux.SO_DEBUG)},
	{key: Socket(linux.SO_DONTROUTE)},
	{key: Socket(linux.SO_OOBINLINE)},
	{key: Socket(linux.SO_PRIORITY), min: math.MinInt32, max: math.MaxInt32},
	{key: Socket(linux.SO_RCVLOWAT), initial: 1, min: math.MinInt32, max: math.MaxInt32},
	{key: Socket(linux.SO_MARK), min: math.MinInt32, max: math.MaxInt32},
	{key: IP(linux.IP_TOS), min: math.MinInt32, max: math.MaxInt32},
	{key: IP(linux.IP_TTL), initial: 64, min: -1, max: 255},
	{key: IP(linux.IP_MTU_DISCOVER), initial: 1, max: 5},
	{key: IP(linux.IP_RECVTTL)},
	{key: IP(linux.IP_RECVTOS)},
	{key: IP(linux.IP_MULTICAST_TTL), initial: 1, min: -1, max: 255},
	{key: IPv6(linux.IPV6_UNICAST_HOPS), initial: 64, min: -1, max: 255},
	{key: IPv6(linux.IPV6_MULTICAST_IF), max: netdev.EthernetIndex},
	{key: IPv6(linux.IPV6_MULTICAST_HOPS), initial: 1, min: -1, max: 255},
	{key: IPv6(linux.IPV6_MTU_DISCOVER), initial: 1, max: 5},
	{key: IPv6(linux.IPV6_RECVHOPLIMIT)},
	{key: IPv6(linux.IPV6_DONTFRAG)},
	{key: IPv6(linux.IPV6_RECVTCLASS)},
	{key: IPv6(linux.IPV6_TCLASS), min: -1, max: 255},
	{key: TCP(linux.TCP_NODELAY)},
	{key: TCP(linux.TCP_MAXSEG), initial: 536, max: math.MaxInt16},
	{key: TCP(linux.TCP_CORK)},
	{key: TCP(linux.TCP_SYNCNT), initial: 6, min: 1, max: math.MaxInt8},
	{key: TCP(linux.TCP_LINGER2), initial: 60, min: math.MinInt32, max: math.MaxInt32},
	{key: TCP(linux.TCP_DEFER_ACCEPT), min: math.MinInt32, max: math.MaxInt32},
	{key: TCP(linux.TCP_WINDOW_CLAMP), min: math.MinInt32, max: math.MaxInt32},
	{key: TCP(linux.TCP_QUICKACK), initial: 1},
	{key: TCP(linux.TCP_FASTOPEN), max: math.MaxInt32},
	{key: TCP(linux.TCP_NOTSENT_LOWAT), min: math.MinInt32, max: math.MaxInt32},
	{key: TCP(linux.TCP_FASTOPEN_CONNECT), max: 1},

	// glibc's resolver gives up unless it can set these. It connects its sockets, so it needs no error queue.
	{key: IP(linux.IP_RECVERR)},
	{key: IPv6(linux.IPV6_RECVERR)},
}

var defaults = func() (values Values) {
	for i, s := range effectiveOptions {
		values[i] = s.initial
	}
	for i, s := range inertOptions {
		values[firstInertOption+Option(i)] = s.initial
	}
	return values
}()

// Defaults returns the options of a new socket.
func Defaults() Values { return defaults }

func findSpec(key Key) (Option, *spec) {
	hasKey := func(s spec) bool { return s.key == key }
	if i := slices.IndexFunc(effectiveOptions[:], hasKey); i >= 0 {
		return Option(i), &effectiveOptions[i]
	}
	if i := slices.IndexFunc(inertOptions[:], hasKey); i >= 0 {
		return firstInertOption + Option(i), &inertOptions[i]
	}
	return 0, nil
}

// Get returns the value of an option.
func (v *Values) Get(key Key) (value int, known bool) {
	option, s := findSpec(key)
	return int(v[option]), s != nil
}

// Set checks and stores the argument of setsockopt: an int, or at the level of IPv4 also a byte.
func (v *Values) Set(key Key, argument []byte) (known bool, err error) {
	option, s := findSpec(key)
	var value int32
	switch {
	case s == nil:
		return false, nil
	case len(argument) >= 4:
		value = int32(binary.LittleEndian.Uint32(argument))
	case len(argument) > 0 && key.Level == linux.IPPROTO_IP:
		value = int32(argument[0])
	default:
		return true, linux.EINVAL
	}
	switch {
	case s.max == 0 && value != 0:
		value = 1
	case value < s.min || value > s.max:
		return true, linux.EINVAL
	case value == -1 && s.min == -1:
		value = s.initial
	}
	v[option] = value
	return true, nil
}
