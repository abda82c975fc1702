// Package netdev describes a machine's network interfaces, addresses and routes in the formats of ioctl and netlink. They never
// change, and it carries no packets.
package netdev

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/seedbed-sim/seedbed/guest/internal/inet"
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
)

// The indexes of the two interfaces.
const (
	LoopbackIndex = 1
	EthernetIndex = 2 // of the network that all nodes share
)

// Both interfaces have this prefix.
const (
	prefixBits = 8
	netmask    = 1<<32 - 1<<(32-prefixBits)
)

type device struct {
	index, mtu, flags uint32
	name              string
	hardwareType      uint16
	hardware          []byte
	ip, broadcast     inet.IP // of IPv4
	scope             uint8
}

func listDevices(own inet.IP) []device {
	const up = linux.IFF_UP | linux.IFF_RUNNING | linux.IFF_LOWER_UP
	return []device{{
		index: LoopbackIndex, name: "lo", mtu: 65536, flags: up | linux.IFF_LOOPBACK,
		hardwareType: linux.ARPHRD_LOOPBACK, hardware: make([]byte, 6),
		ip: inet.Loopback4, broadcast: inet.Any4, scope: linux.RT_SCOPE_HOST,
	}, {
		index: EthernetIndex, name: "eth0", mtu: 1500, flags: up | linux.IFF_BROADCAST | linux.IFF_MULTICAST,
		hardwareType: linux.ARPHRD_ETHER, hardware: own.Append4([]byte{2, 0}), // locally administered
		ip: own, broadcast: inet.Broadcast, scope: linux.RT_SCOPE_UNIVERSE,
	}}
}

// Exists reports whether a node has an interface of this name.
func Exists(own inet.IP, name string) bool {
	return slices.ContainsFunc(listDevices(own), func(d device) bool { return d.name == name })
}

// properties return the value in a struct ifreq, by the request of ioctl.
var properties = map[uint32]func(device) []byte{
	linux.SIOCGIFNAME:    func(device) []byte { return nil },
	linux.SIOCGIFINDEX:   func(d device) []byte { return linux.Append(nil, d.index) },
	linux.SIOCGIFMTU:     func(d device) []byte { return linux.Append(nil, d.mtu) },
	linux.SIOCGIFFLAGS:   func(d device) []byte { return linux.Append(nil, uint16(d.flags)) },
	linux.SIOCGIFADDR:    func(d device) []byte { return encodeAddress(d.ip) },
	linux.SIOCGIFBRDADDR: func(d device) []byte { return encodeAddress(d.broadcast) },
	linux.SIOCGIFNETMASK: func(device) []byte { return encodeAddress(inet.IPv4(netmask)) },
	linux.SIOCGIFHWADDR:  func(d device) []byte { return append(linux.Append(nil, d.hardwareType), d.hardware...) },
}

func encodeAddress(ip inet.IP) []byte { return linux.SockaddrInet{IP: ip.Append4(nil)}.Append(nil) }

// CanDescribe reports whether Describe takes a request of ioctl.
func CanDescribe(request uint32) bool { return properties[request] != nil }

// Describe completes the struct ifreq in b.
func Describe(own inet.IP, request uint32, b []byte) error {
	r, _ := linux.Decode[linux.Ifreq](b)
	name, _, _ := bytes.Cut(r.Name[:], []byte{0})
	index := binary.LittleEndian.Uint32(r.Value[:])
	byIndex := request == linux.SIOCGIFNAME
	for _, d := range listDevices(own) {
		if byIndex && d.index == index || !byIndex && d.name == string(name) {
			linux.Encode(b, d.fillRequest(request, r))
			return nil
		}
	}
	return linux.ENODEV
}

func (d device) fillRequest(request uint32, r linux.Ifreq) linux.Ifreq {
	copy(r.Name[:], d.name+"\x00")
	copy(r.Value[:], properties[request](d))
	return r
}

// ListAddresses returns the array of struct ifreq for SIOCGIFCONF.
func ListAddresses(own inet.IP) (list []byte) {
	for _, d := range listDevices(own) {
		list = linux.Append(list, d.fillRequest(linux.SIOCGIFADDR, linux.Ifreq{}))
	}
	return list
}
