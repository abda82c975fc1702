package linux

import "encoding/binary"

// DecodeFamily returns the family of a struct sockaddr, or -1 if it is too short to have one.
func DecodeFamily(name []byte) int {
	if len(name) < FamilySize {
		return -1
	}
	return int(binary.LittleEndian.Uint16(name))
}

// SockaddrInet is struct sockaddr_in or sockaddr_in6, without flow label and scope.
type SockaddrInet struct {
	Port uint16
	IP   []byte // of 4 or 16 bytes, which determines the family
}

// MinSockaddrSize returns the shortest name that a socket of AF_INET or AF_INET6 accepts. The latter's scope is optional.
func MinSockaddrSize(family int) int {
	if family == AF_INET6 {
		return SockaddrIn6Size - 4
	}
	return SockaddrInSize
}

// DecodeSockaddrInet returns false if the name is too short, or of another family. The IP address is a part of name.
func DecodeSockaddrInet(name []byte) (a SockaddrInet, ok bool) {
	switch family := DecodeFamily(name); {
	case len(name) < MinSockaddrSize(family):
	case family == AF_INET:
		return SockaddrInet{Port: binary.BigEndian.Uint16(name[2:]), IP: name[4:8]}, true
	case family == AF_INET6:
		return SockaddrInet{Port: binary.BigEndian.Uint16(name[2:]), IP: name[8:24]}, true
	}
	return a, false
}

// Append appends the structure to b.
func (a SockaddrInet) Append(b []byte) []byte {
	var name [SockaddrIn6Size]byte
	binary.BigEndian.PutUint16(name[2:], a.Port)
	if len(a.IP) == 4 {
		name[0] = AF_INET
		copy(name[4:], a.IP)
		return append(b, name[:SockaddrInSize]...)
	}
	name[0] = AF_INET6
	copy(name[8:], a.IP)
	return append(b, name[:]...)
}

// Msghdr is struct msghdr.
type Msghdr struct {
	Name                   uint64
	NameLength             int32
	Vectors, VectorCount   uint64
	Control, ControlLength uint64
	Flags                  uint32 // only a result
}

// DecodeMsghdr reads the first MsghdrSize bytes of b.
func DecodeMsghdr(b []byte) Msghdr {
	return Msghdr{
		Name:          binary.LittleEndian.Uint64(b),
		NameLength:    int32(binary.LittleEndian.Uint32(b[8:])),
		Vectors:       binary.LittleEndian.Uint64(b[16:]),
		VectorCount:   binary.LittleEndian.Uint64(b[24:]),
		Control:       binary.LittleEndian.Uint64(b[32:]),
		ControlLength: binary.LittleEndian.Uint64(b[40:]),
	}
}

// EncodeResults writes the fields that recvmsg changes.
func (h *Msghdr) EncodeResults(b []byte) {
	binary.LittleEndian.PutUint32(b[8:], uint32(h.NameLength))
	binary.LittleEndian.PutUint64(b[40:], h.ControlLength)
	binary.LittleEndian.PutUint32(b[48:], h.Flags)
}

// EncodeMessageLength sets msg_len in the struct mmsghdr in b.
func EncodeMessageLength(b []byte, length uint32) {
	binary.LittleEndian.PutUint32(b[MsghdrSize:], length)
}

// AppendControl appends a struct cmsghdr with its data and padding.
func AppendControl(b []byte, level, kind uint32, data []byte) []byte {
	b = binary.LittleEndian.AppendUint64(b, uint64(CmsghdrSize+len(data)))
	b = binary.LittleEndian.AppendUint32(b, level)
	b = binary.LittleEndian.AppendUint32(b, kind)
	b = append(b, data...)
	return append(b, make([]byte, -len(data)&7)...)
}

// ForEachControl visits control messages until one is malformed, or visit fails.
func ForEachControl(b []byte, visit func(level, kind uint32, data []byte) error) error {
	for len(b) >= CmsghdrSize {
		length := binary.LittleEndian.Uint64(b)
		level := binary.LittleEndian.Uint32(b[8:])
		kind := binary.LittleEndian.Uint32(b[12:])
		if length < CmsghdrSize || length > uint64(len(b)) {
			return EINVAL
		}
		if err := visit(level, kind, b[CmsghdrSize:length]); err != nil {
			return err
		}
		b = b[min((length+7)&^7, uint64(len(b))):]
	}
	return nil
}

// Pktinfo is struct in_pktinfo, or struct in6_pktinfo if Local has 16 bytes.
type Pktinfo struct {
	Interface   uint32
	Local       []byte
	Destination []byte // only for IPv4; it differs from Local for a broadcast or multicast
}

// DecodePktinfo returns false for any other control message, or a short one. The addresses are parts of data.
func DecodePktinfo(level, kind uint32, data []byte) (p Pktinfo, ok bool) {
	switch {
	case level == IPPROTO_IP && kind == IP_PKTINFO && len(data) >= 12:
		return Pktinfo{Interface: binary.LittleEndian.Uint32(data), Local: data[4:8], Destination: data[8:12]}, true
	case level == IPPROTO_IPV6 && kind == IPV6_PKTINFO && len(data) >= 20:
		return Pktinfo{Local: data[:16], Interface: binary.LittleEndian.Uint32(data[16:])}, true
	}
	return p, false
}

// AppendControl appends p as a control message.
func (p Pktinfo) AppendControl(b []byte) []byte {
	var data [20]byte
	if len(p.Local) == 16 {
		copy(data[:], p.Local)
		binary.LittleEndian.PutUint32(data[16:], p.Interface)
		return AppendControl(b, IPPROTO_IPV6, IPV6_PKTINFO, data[:])
	}
	binary.LittleEndian.PutUint32(data[:], p.Interface)
	copy(data[4:], p.Local)
	copy(data[8:], p.Destination)
	return AppendControl(b, IPPROTO_IP, IP_PKTINFO, data[:12])
}

// Ucred is struct ucred.
type Ucred struct {
	PID      int32
	UID, GID uint32
}

// Linger is struct linger.
type Linger struct{ On, Seconds uint32 }

// IPMreq is struct ip_mreq, with which struct ip_mreqn begins.
type IPMreq struct{ Group, Interface [4]byte }

// IPv6Mreq is struct ipv6_mreq.
type IPv6Mreq struct {
	Group     [16]byte
	Interface uint32
}

// GroupReq is struct group_req.
type GroupReq struct {
	Interface, _ uint32
	Group        [SockaddrStorageSize]byte
}

// TCPInfo is struct tcp_info. Times are in microseconds.
type TCPInfo struct {
	State, _, Retransmits     uint8
	_                         [5]uint8
	RTO, _                    uint32
	SendMSS, ReceiveMSS       uint32
	Unacked, Sacked           uint32 // segments; for a listener, the length and the limit of its queue
	_                         [9]uint32
	RTT, RTTVar, _            uint32
	CongestionWindow          uint32
	_                         [4]uint32
	TotalRetransmits          uint32
	_                         [2]uint64
	BytesAcked, BytesReceived uint64
	_                         [96]byte
}

// Ifreq is struct ifreq.
type Ifreq struct {
	Name  [16]byte
	Value [24]byte // a union
}

// Ifconf is struct ifconf.
type Ifconf struct {
	Length, _ int32
	Buffer    uint64
}

// SockaddrNl is struct sockaddr_nl.
type SockaddrNl struct {
	Family, _    uint16
	Port, Groups uint32
}

// Nlmsghdr is struct nlmsghdr.
type Nlmsghdr struct {
	Length         uint32
	Type, Flags    uint16
	Sequence, Port uint32
}

// Rtattr is struct rtattr.
type Rtattr struct{ Length, Type uint16 }

// Ifinfomsg is struct ifinfomsg.
type Ifinfomsg struct {
	Family, _            uint8
	Type                 uint16
	Index, Flags, Change uint32
}

// Ifaddrmsg is struct ifaddrmsg.
type Ifaddrmsg struct {
	Family, PrefixBits, Flags, Scope uint8
	Index                            uint32
}

// Rtmsg is struct rtmsg.
type Rtmsg struct {
	Family, DestinationBits, SourceBits, TOS uint8
	Table, Protocol, Scope, Type             uint8
	Flags                                    uint32
}
