package linux

// Address families, socket types and protocols.
const (
	AF_UNSPEC  = 0
	AF_UNIX    = 1
	AF_INET    = 2
	AF_INET6   = 10
	AF_NETLINK = 16

	SOCK_STREAM    = 1
	SOCK_DGRAM     = 2
	SOCK_RAW       = 3
	SOCK_SEQPACKET = 5
	SOCK_MAX       = 11

	IPPROTO_IP   = 0
	IPPROTO_ICMP = 1
	IPPROTO_TCP  = 6
	IPPROTO_UDP  = 17
	IPPROTO_IPV6 = 41

	NETLINK_ROUTE = 0

	SOMAXCONN = 4096
)

// Directions of shutdown.
const (
	SHUT_RD   = 0
	SHUT_WR   = 1
	SHUT_RDWR = 2
)

// Flags of the calls that send and receive.
const (
	MSG_OOB          = 0x1
	MSG_PEEK         = 0x2
	MSG_CTRUNC       = 0x8
	MSG_TRUNC        = 0x20
	MSG_DONTWAIT     = 0x40
	MSG_WAITALL      = 0x100
	MSG_ERRQUEUE     = 0x2000
	MSG_MORE         = 0x8000
	MSG_WAITFORONE   = 0x10000
	MSG_FASTOPEN     = 0x20000000
	MSG_CMSG_CLOEXEC = 0x40000000

	SPLICE_F_NONBLOCK = 0x2
	SPLICE_F_ALL      = 0xf
)

// Options and control messages of the level SOL_SOCKET.
const (
	SOL_SOCKET = 1

	SO_DEBUG        = 1
	SO_REUSEADDR    = 2
	SO_TYPE         = 3
	SO_ERROR        = 4
	SO_DONTROUTE    = 5
	SO_BROADCAST    = 6
	SO_SNDBUF       = 7
	SO_RCVBUF       = 8
	SO_KEEPALIVE    = 9
	SO_OOBINLINE    = 10
	SO_PRIORITY     = 12
	SO_LINGER       = 13
	SO_REUSEPORT    = 15
	SO_PASSCRED     = 16
	SO_PEERCRED     = 17
	SO_RCVLOWAT     = 18
	SO_SNDLOWAT     = 19
	SO_RCVTIMEO     = 20
	SO_SNDTIMEO     = 21
	SO_BINDTODEVICE = 25
	SO_ACCEPTCONN   = 30
	SO_SNDBUFFORCE  = 32
	SO_RCVBUFFORCE  = 33
	SO_MARK         = 36
	SO_PROTOCOL     = 38
	SO_DOMAIN       = 39

	SCM_RIGHTS      = 1
	SCM_CREDENTIALS = 2
)

// Options of the levels IPPROTO_IP and IPPROTO_IPV6.
const (
	IP_TOS                  = 1
	IP_TTL                  = 2
	IP_PKTINFO              = 8
	IP_MTU_DISCOVER         = 10
	IP_RECVERR              = 11
	IP_RECVTTL              = 12
	IP_RECVTOS              = 13
	IP_FREEBIND             = 15
	IP_BIND_ADDRESS_NO_PORT = 24
	IP_MULTICAST_IF         = 32
	IP_MULTICAST_TTL        = 33
	IP_MULTICAST_LOOP       = 34
	IP_ADD_MEMBERSHIP       = 35
	IP_DROP_MEMBERSHIP      = 36
	MCAST_JOIN_GROUP        = 42
	MCAST_LEAVE_GROUP       = 45

	IPV6_UNICAST_HOPS   = 16
	IPV6_MULTICAST_IF   = 17
	IPV6_MULTICAST_HOPS = 18
	IPV6_MULTICAST_LOOP = 19
	IPV6_JOIN_GROUP     = 20
	IPV6_LEAVE_GROUP    = 21
	IPV6_MTU_DISCOVER   = 23
	IPV6_RECVERR        = 25
	IPV6_V6ONLY         = 26
	IPV6_RECVPKTINFO    = 49
	IPV6_PKTINFO        = 50
	IPV6_RECVHOPLIMIT   = 51
	IPV6_DONTFRAG       = 62
	IPV6_RECVTCLASS     = 66
	IPV6_TCLASS         = 67
)

// Options of the level IPPROTO_TCP.
const (
	TCP_NODELAY          = 1
	TCP_MAXSEG           = 2
	TCP_CORK             = 3
	TCP_KEEPIDLE         = 4
	TCP_KEEPINTVL        = 5
	TCP_KEEPCNT          = 6
	TCP_SYNCNT           = 7
	TCP_LINGER2          = 8
	TCP_DEFER_ACCEPT     = 9
	TCP_WINDOW_CLAMP     = 10
	TCP_INFO             = 11
	TCP_QUICKACK         = 12
	TCP_CONGESTION       = 13
	TCP_USER_TIMEOUT     = 18
	TCP_FASTOPEN         = 23
	TCP_NOTSENT_LOWAT    = 25
	TCP_FASTOPEN_CONNECT = 30
)

// States of a TCP socket, in struct tcp_info.
const (
	TCP_ESTABLISHED = 1
	TCP_SYN_SENT    = 2
	TCP_FIN_WAIT1   = 4
	TCP_FIN_WAIT2   = 5
	TCP_CLOSE       = 7
	TCP_CLOSE_WAIT  = 8
	TCP_LAST_ACK    = 9
	TCP_LISTEN      = 10
	TCP_CLOSING     = 11
)

// Requests of ioctl on sockets.
const (
	SIOCOUTQ       = 0x5411
	SIOCGIFNAME    = 0x8910
	SIOCGIFCONF    = 0x8912
	SIOCGIFFLAGS   = 0x8913
	SIOCGIFADDR    = 0x8915
	SIOCGIFBRDADDR = 0x8919
	SIOCGIFNETMASK = 0x891b
	SIOCGIFMTU     = 0x8921
	SIOCGIFHWADDR  = 0x8927
	SIOCGIFINDEX   = 0x8933
)

// Netlink's messages, flags and attributes, and the flags of interfaces.
const (
	NLMSG_ERROR  = 2
	NLMSG_DONE   = 3
	RTM_NEWLINK  = 16
	RTM_GETLINK  = 18
	RTM_NEWADDR  = 20
	RTM_GETADDR  = 22
	RTM_NEWROUTE = 24
	RTM_GETROUTE = 26

	NLM_F_MULTI = 0x2
	NLM_F_DUMP  = 0x300

	IFLA_ADDRESS   = 1
	IFLA_IFNAME    = 3
	IFLA_MTU       = 4
	IFLA_OPERSTATE = 16
	IFA_ADDRESS    = 1
	IFA_LOCAL      = 2
	IFA_LABEL      = 3
	RTA_DST        = 1
	RTA_OIF        = 4
	RTA_GATEWAY    = 5
	RTA_PREFSRC    = 7

	ARPHRD_ETHER      = 1
	ARPHRD_LOOPBACK   = 772
	IF_OPER_UP        = 6
	IFA_F_PERMANENT   = 0x80
	RT_SCOPE_UNIVERSE = 0
	RT_SCOPE_LINK     = 253
	RT_SCOPE_HOST     = 254
	RT_TABLE_MAIN     = 254
	RTPROT_BOOT       = 3
	RTN_UNICAST       = 1

	IFF_UP        = 0x1
	IFF_BROADCAST = 0x2
	IFF_LOOPBACK  = 0x8
	IFF_RUNNING   = 0x40
	IFF_MULTICAST = 0x1000
	IFF_LOWER_UP  = 0x10000
)

// Sizes of structures, in bytes.
const (
	SockaddrInSize      = 16
	SockaddrIn6Size     = 28
	SockaddrUnSize      = 110
	SockaddrStorageSize = 128
	MsghdrSize          = 56
	MmsghdrSize         = 64
	CmsghdrSize         = 16
	NlmsghdrSize        = 16
	IfreqSize           = 40
	IfconfSize          = 16
	UcredSize           = 12
	FamilySize          = 2 // at the start of every struct sockaddr
)
