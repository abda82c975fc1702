package linux

import (
	"encoding/binary"
	"time"
)

// Flags of an open file.
const (
	O_RDONLY    = 0
	O_WRONLY    = 1
	O_RDWR      = 2
	O_ACCMODE   = 3
	O_CREAT     = 0x40
	O_EXCL      = 0x80
	O_NOCTTY    = 0x100
	O_TRUNC     = 0x200
	O_APPEND    = 0x400
	O_NONBLOCK  = 0x800
	O_DSYNC     = 0x1000
	O_ASYNC     = 0x2000
	O_DIRECT    = 0x4000
	O_LARGEFILE = 0x8000
	O_DIRECTORY = 0x10000
	O_NOFOLLOW  = 0x20000
	O_NOATIME   = 0x40000
	O_CLOEXEC   = 0x80000
	O_SYNC      = 0x101000
	O_PATH      = 0x200000
	O_TMPFILE   = 0x410000
)

// Commands of fcntl and ioctl that apply to any descriptor, or to pipes.
const (
	F_DUPFD         = 0
	F_GETFD         = 1
	F_SETFD         = 2
	F_GETFL         = 3
	F_SETFL         = 4
	F_SETOWN        = 8
	F_GETOWN        = 9
	F_DUPFD_CLOEXEC = 1030
	F_SETPIPE_SZ    = 1031
	F_GETPIPE_SZ    = 1032

	FD_CLOEXEC = 1

	FIONREAD = 0x541b
	FIONBIO  = 0x5421
	FIONCLEX = 0x5450
	FIOCLEX  = 0x5451
	FIOASYNC = 0x5452
)

// Events are the conditions of a descriptor, for poll and epoll.
type Events uint32

// All events, and the modes of epoll.
const (
	POLLIN         Events = 0x1
	POLLPRI        Events = 0x2
	POLLOUT        Events = 0x4
	POLLERR        Events = 0x8
	POLLHUP        Events = 0x10
	POLLNVAL       Events = 0x20
	POLLRDNORM     Events = 0x40
	POLLWRNORM     Events = 0x100
	POLLRDHUP      Events = 0x2000
	EPOLLEXCLUSIVE Events = 1 << 28
	EPOLLWAKEUP    Events = 1 << 29
	EPOLLONESHOT   Events = 1 << 30
	EPOLLET        Events = 1 << 31

	Readable = POLLIN | POLLHUP | POLLERR  // a read does not block
	Writable = POLLOUT | POLLHUP | POLLERR // a write does not block
)

// Types of files, in Stat.Mode.
const (
	S_IFMT   = 0o170000
	S_IFIFO  = 0o010000
	S_IFCHR  = 0o020000
	S_IFDIR  = 0o040000
	S_IFREG  = 0o100000
	S_IFLNK  = 0o120000
	S_IFSOCK = 0o140000
)

// PageSize is the size of a page of memory.
const PageSize = 4096

// Stat is struct stat. Times are nanoseconds since 1970.
type Stat struct {
	Dev, Ino, Nlink     uint64
	Mode, UID, GID      uint32
	Rdev                uint64
	Size, Blocks        int64
	Atime, Mtime, Ctime int64
}

// Sizes of structures, in bytes.
const (
	StatSize       = 144
	TimespecSize   = 16
	IovecSize      = 16
	PollfdSize     = 8
	EpollEventSize = 12
)

// Encode writes s to the first StatSize bytes of b.
func (s *Stat) Encode(b []byte) {
	clear(b[:StatSize])
	for i, field := range [...]uint64{
		s.Dev, s.Ino, s.Nlink, uint64(s.Mode) | uint64(s.UID)<<32, uint64(s.GID), s.Rdev, uint64(s.Size), PageSize, uint64(s.Blocks),
	} {
		binary.LittleEndian.PutUint64(b[8*i:], field)
	}
	for i, t := range [...]int64{s.Atime, s.Mtime, s.Ctime} {
		EncodeTimespec(b[72+TimespecSize*i:], t)
	}
}

// EncodeTimespec writes nanoseconds as a struct timespec.
func EncodeTimespec(b []byte, nanoseconds int64) {
	t := time.Unix(0, nanoseconds)
	binary.LittleEndian.PutUint64(b, uint64(t.Unix()))
	binary.LittleEndian.PutUint64(b[8:], uint64(t.Nanosecond()))
}

// EncodeTimeval writes a duration as a struct timeval.
func EncodeTimeval(b []byte, d time.Duration) {
	binary.LittleEndian.PutUint64(b, uint64(d/time.Second))
	binary.LittleEndian.PutUint64(b[8:], uint64(d%time.Second/time.Microsecond))
}

// NormalizeTimeval carries whole seconds out of the microseconds of a struct timeval, as select does.
func NormalizeTimeval(b []byte) {
	if microseconds := int64(binary.LittleEndian.Uint64(b[8:])); microseconds >= 1e6 {
		seconds := int64(binary.LittleEndian.Uint64(b))
		Encode(b, Timeval{Seconds: seconds + microseconds/1e6, Microseconds: microseconds % 1e6})
	}
}

// Operations of epoll_ctl, and flags of eventfd and close_range.
const (
	EPOLL_CTL_ADD = 1
	EPOLL_CTL_DEL = 2
	EPOLL_CTL_MOD = 3

	EFD_SEMAPHORE = 1

	CLOSE_RANGE_UNSHARE = 2
	CLOSE_RANGE_CLOEXEC = 4
)

// UIO_MAXIOV limits the buffers or messages of one call.
const UIO_MAXIOV = 1024

// Iovec is struct iovec.
type Iovec struct{ Base, Length uint64 }

// DecodeIovec reads the first IovecSize bytes of b.
func DecodeIovec(b []byte) Iovec {
	return Iovec{Base: binary.LittleEndian.Uint64(b), Length: binary.LittleEndian.Uint64(b[8:])}
}

// Pollfd is struct pollfd, without its result.
type Pollfd struct {
	Descriptor int32
	Events     Events
}

// DecodePollfd reads the first PollfdSize bytes of b.
func DecodePollfd(b []byte) Pollfd {
	return Pollfd{Descriptor: int32(binary.LittleEndian.Uint32(b)), Events: Events(binary.LittleEndian.Uint16(b[4:]))}
}

// EncodePollResult sets revents in the struct pollfd in b.
func EncodePollResult(b []byte, events Events) { binary.LittleEndian.PutUint16(b[6:], uint16(events)) }

// FDSet is an fd_set of any length.
type FDSet []byte

// Has reports whether a descriptor is in the set.
func (s FDSet) Has(number int32) bool { return s[number/8]&(1<<(number%8)) != 0 }

// Remove takes a descriptor out of the set.
func (s FDSet) Remove(number int32) { s[number/8] &^= 1 << (number % 8) }

// EpollEvent is struct epoll_event, which is packed.
type EpollEvent struct {
	Events Events
	Data   uint64
}

// DecodeEpollEvent reads the first EpollEventSize bytes of b.
func DecodeEpollEvent(b []byte) EpollEvent {
	return EpollEvent{Events: Events(binary.LittleEndian.Uint32(b)), Data: binary.LittleEndian.Uint64(b[4:])}
}

// Encode writes e to the first EpollEventSize bytes of b.
func (e EpollEvent) Encode(b []byte) {
	binary.LittleEndian.PutUint32(b, uint32(e.Events))
	binary.LittleEndian.PutUint64(b[4:], e.Data)
}
