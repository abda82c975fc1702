package linux

import "encoding/binary"

// Sizes of structures, in bytes.
const (
	StatfsSize           = 120
	StatxSize            = 256
	FlockSize            = 32
	UtimbufSize          = 16
	FileTimesSize        = 32
	CapabilityHeaderSize = 8
	CapabilityDataSize   = 12
)

// Statfs is struct statfs. Blocks are pages, and none is reserved for root.
type Statfs struct {
	Type, Blocks, FreeBlocks, Files, FreeFiles, ID uint64
}

// Encode writes s to the first StatfsSize bytes of b.
func (s *Statfs) Encode(b []byte) {
	le := binary.LittleEndian
	clear(b[:StatfsSize])
	le.PutUint64(b[0:], s.Type)
	le.PutUint64(b[8:], PageSize) // f_bsize
	le.PutUint64(b[16:], s.Blocks)
	le.PutUint64(b[24:], s.FreeBlocks)
	le.PutUint64(b[32:], s.FreeBlocks) // f_bavail
	le.PutUint64(b[40:], s.Files)
	le.PutUint64(b[48:], s.FreeFiles)
	le.PutUint64(b[56:], s.ID)
	le.PutUint64(b[64:], NAME_MAX)
	le.PutUint64(b[72:], PageSize) // f_frsize
	le.PutUint64(b[80:], ST_VALID|ST_RELATIME)
}

// EncodeStatx writes s as a struct statx to the first StatxSize bytes of b. born is the time of the file's creation.
func (s *Stat) EncodeStatx(b []byte, born int64) {
	le := binary.LittleEndian
	clear(b[:StatxSize])
	le.PutUint32(b[0:], STATX_BASIC_STATS|STATX_BTIME)
	le.PutUint32(b[4:], PageSize) // stx_blksize
	le.PutUint32(b[16:], uint32(s.Nlink))
	le.PutUint32(b[20:], s.UID)
	le.PutUint32(b[24:], s.GID)
	le.PutUint16(b[28:], uint16(s.Mode))
	le.PutUint64(b[32:], s.Ino)
	le.PutUint64(b[40:], uint64(s.Size))
	le.PutUint64(b[48:], uint64(s.Blocks))
	EncodeTimespec(b[64:], s.Atime)
	EncodeTimespec(b[80:], born)
	EncodeTimespec(b[96:], s.Ctime)
	EncodeTimespec(b[112:], s.Mtime)
	le.PutUint32(b[128:], deviceMajor(s.Rdev))
	le.PutUint32(b[132:], deviceMinor(s.Rdev))
	le.PutUint32(b[136:], deviceMajor(s.Dev))
	le.PutUint32(b[140:], deviceMinor(s.Dev))
}

func deviceMajor(device uint64) uint32 { return uint32(device >> 8 & 0xfff) }
func deviceMinor(device uint64) uint32 { return uint32(device&0xff | device>>12&0xfff00) }

// Flock is struct flock.
type Flock struct {
	Type, Whence  int16
	Start, Length int64
	PID           int32
}

// DecodeFlock reads the first FlockSize bytes of b.
func DecodeFlock(b []byte) Flock {
	le := binary.LittleEndian
	return Flock{
		Type:   int16(le.Uint16(b[0:])),
		Whence: int16(le.Uint16(b[2:])),
		Start:  int64(le.Uint64(b[8:])),
		Length: int64(le.Uint64(b[16:])),
		PID:    int32(le.Uint32(b[24:])),
	}
}

// Encode writes l to the first FlockSize bytes of b.
func (l Flock) Encode(b []byte) {
	le := binary.LittleEndian
	le.PutUint16(b[0:], uint16(l.Type))
	le.PutUint16(b[2:], uint16(l.Whence))
	le.PutUint64(b[8:], uint64(l.Start))
	le.PutUint64(b[16:], uint64(l.Length))
	le.PutUint32(b[24:], uint32(l.PID))
}

// FileTime is an unchecked struct timespec or struct timeval.
type FileTime struct{ Seconds, Fraction int64 }

// FileTimes is the argument of utime, utimes and utimensat.
type FileTimes struct{ Accessed, Modified FileTime }

// DecodeFileTimes reads the first FileTimesSize bytes of b.
func DecodeFileTimes(b []byte) FileTimes {
	le := binary.LittleEndian
	return FileTimes{
		Accessed: FileTime{Seconds: int64(le.Uint64(b[0:])), Fraction: int64(le.Uint64(b[8:]))},
		Modified: FileTime{Seconds: int64(le.Uint64(b[16:])), Fraction: int64(le.Uint64(b[24:]))},
	}
}

// DecodeUtimbuf reads the first UtimbufSize bytes of b.
func DecodeUtimbuf(b []byte) FileTimes {
	le := binary.LittleEndian
	return FileTimes{Accessed: FileTime{Seconds: int64(le.Uint64(b[0:]))}, Modified: FileTime{Seconds: int64(le.Uint64(b[8:]))}}
}

// Dirent is an entry of a directory.
type Dirent struct {
	Inode uint64
	Next  int64  // the position after the entry
	Mode  uint32 // only its type is encoded
	Name  string
}

// direntHeaderSize covers the fields that both layouts share: d_ino, d_off and d_reclen.
const direntHeaderSize = 18

// Size is the length of the entry in both layouts.
func (d Dirent) Size() int {
	const typeAndTerminator, alignment = 2, 8
	return (direntHeaderSize + len(d.Name) + typeAndTerminator + alignment - 1) &^ (alignment - 1)
}

// Encode64 writes a struct linux_dirent64, which has the type before the name, to the first Size bytes of b.
func (d Dirent) Encode64(b []byte) { d.encode(b, direntHeaderSize, direntHeaderSize+1) }

// Encode writes a struct linux_dirent, which has the type in its last byte.
func (d Dirent) Encode(b []byte) { d.encode(b, d.Size()-1, direntHeaderSize) }

func (d Dirent) encode(b []byte, typeOffset, nameOffset int) {
	le := binary.LittleEndian
	clear(b[:d.Size()])
	le.PutUint64(b[0:], d.Inode)
	le.PutUint64(b[8:], uint64(d.Next))
	le.PutUint16(b[16:], uint16(d.Size()))
	b[typeOffset] = byte(d.Mode & S_IFMT >> 12)
	copy(b[nameOffset:], d.Name)
}

// InotifyEvent is struct inotify_event.
type InotifyEvent struct {
	Watch        int32
	Mask, Cookie uint32
	Name         string // empty if the event concerns the watched file itself
}

const inotifyHeaderSize = 16

// Size is the length of the event. A name is terminated, and padded to a multiple of the header.
func (e InotifyEvent) Size() int {
	if e.Name == "" {
		return inotifyHeaderSize
	}
	return inotifyHeaderSize + (len(e.Name)+inotifyHeaderSize)&^(inotifyHeaderSize-1)
}

// Encode writes e to the first Size bytes of b.
func (e InotifyEvent) Encode(b []byte) {
	le := binary.LittleEndian
	clear(b[:e.Size()])
	le.PutUint32(b[0:], uint32(e.Watch))
	le.PutUint32(b[4:], e.Mask)
	le.PutUint32(b[8:], e.Cookie)
	le.PutUint32(b[12:], uint32(e.Size()-inotifyHeaderSize))
	copy(b[inotifyHeaderSize:], e.Name)
}

// CapabilityHeader is struct __user_cap_header_struct.
type CapabilityHeader struct {
	Version uint32
	PID     int32
}

// DecodeCapabilityHeader reads the first CapabilityHeaderSize bytes of b.
func DecodeCapabilityHeader(b []byte) CapabilityHeader {
	return CapabilityHeader{Version: binary.LittleEndian.Uint32(b[0:]), PID: int32(binary.LittleEndian.Uint32(b[4:]))}
}

// Encode writes h to the first CapabilityHeaderSize bytes of b.
func (h CapabilityHeader) Encode(b []byte) {
	binary.LittleEndian.PutUint32(b[0:], h.Version)
	binary.LittleEndian.PutUint32(b[4:], uint32(h.PID))
}

// Capabilities is an array of struct __user_cap_data_struct, each of which has 32 bits of every set.
type Capabilities struct{ Effective, Permitted, Inheritable uint64 }

// DecodeCapabilities reads one or two elements of CapabilityDataSize bytes.
func DecodeCapabilities(b []byte) (c Capabilities) {
	for shift := 0; len(b) > 0; shift += 32 {
		c.Effective |= uint64(binary.LittleEndian.Uint32(b[0:])) << shift
		c.Permitted |= uint64(binary.LittleEndian.Uint32(b[4:])) << shift
		c.Inheritable |= uint64(binary.LittleEndian.Uint32(b[8:])) << shift
		b = b[CapabilityDataSize:]
	}
	return c
}

// Encode fills one or two elements of CapabilityDataSize bytes.
func (c Capabilities) Encode(b []byte) {
	for shift := 0; len(b) > 0; shift += 32 {
		binary.LittleEndian.PutUint32(b[0:], uint32(c.Effective>>shift))
		binary.LittleEndian.PutUint32(b[4:], uint32(c.Permitted>>shift))
		binary.LittleEndian.PutUint32(b[8:], uint32(c.Inheritable>>shift))
		b = b[CapabilityDataSize:]
	}
}
