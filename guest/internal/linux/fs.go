package linux

import "encoding/binary"

// Bits of a file's mode other than its type and permissions, and the type of block devices.
const (
	S_ISUID = 0o4000
	S_ISGID = 0o2000
	S_ISVTX = 0o1000
	S_IFBLK = 0o060000
)

// Arguments of the calls that take a directory and a path.
const (
	AT_FDCWD            = -100
	AT_SYMLINK_NOFOLLOW = 0x100
	AT_REMOVEDIR        = 0x200
	AT_EACCESS          = 0x200
	AT_SYMLINK_FOLLOW   = 0x400
	AT_NO_AUTOMOUNT     = 0x800
	AT_EMPTY_PATH       = 0x1000
	AT_STATX_SYNC_TYPE  = 0x6000

	RENAME_NOREPLACE = 1
	RENAME_EXCHANGE  = 2

	X_OK = 1

	UTIME_NOW  = 1<<30 - 1
	UTIME_OMIT = 1<<30 - 2

	XATTR_CREATE  = 1
	XATTR_REPLACE = 2
)

// Arguments of lseek, fallocate, preadv2 and pwritev2.
const (
	SEEK_SET  = 0
	SEEK_CUR  = 1
	SEEK_END  = 2
	SEEK_DATA = 3
	SEEK_HOLE = 4

	FALLOC_FL_KEEP_SIZE  = 0x1
	FALLOC_FL_PUNCH_HOLE = 0x2
	FALLOC_FL_ZERO_RANGE = 0x10

	RWF_DSYNC  = 0x2
	RWF_SYNC   = 0x4
	RWF_APPEND = 0x10
)

// Arguments of flock, and of fcntl for locks.
const (
	LOCK_SH = 1
	LOCK_EX = 2
	LOCK_NB = 4
	LOCK_UN = 8

	F_GETLK      = 5
	F_SETLK      = 6
	F_SETLKW     = 7
	F_OFD_GETLK  = 36
	F_OFD_SETLK  = 37
	F_OFD_SETLKW = 38

	F_RDLCK = 0
	F_WRLCK = 1
	F_UNLCK = 2
)

// Arguments of the calls for memory maps.
const (
	PROT_READ  = 1
	PROT_WRITE = 2
	PROT_EXEC  = 4

	MAP_SHARED          = 0x1
	MAP_PRIVATE         = 0x2
	MAP_TYPE            = 0xf
	MAP_FIXED           = 0x10
	MAP_ANONYMOUS       = 0x20
	MAP_FIXED_NOREPLACE = 0x100000

	MREMAP_MAYMOVE = 1

	MS_ASYNC      = 1
	MS_INVALIDATE = 2
	MS_SYNC       = 4

	MADV_DONTNEED = 4
	MADV_COLLAPSE = 25
)

// Events and flags of inotify.
const (
	IN_ACCESS        = 0x1
	IN_MODIFY        = 0x2
	IN_ATTRIB        = 0x4
	IN_CLOSE_WRITE   = 0x8
	IN_CLOSE_NOWRITE = 0x10
	IN_OPEN          = 0x20
	IN_MOVED_FROM    = 0x40
	IN_MOVED_TO      = 0x80
	IN_CREATE        = 0x100
	IN_DELETE        = 0x200
	IN_DELETE_SELF   = 0x400
	IN_MOVE_SELF     = 0x800
	IN_ALL_EVENTS    = 0xfff
	IN_Q_OVERFLOW    = 0x4000
	IN_IGNORED       = 0x8000
	IN_ONLYDIR       = 0x1000000
	IN_DONT_FOLLOW   = 0x2000000
	IN_EXCL_UNLINK   = 0x4000000
	IN_MASK_CREATE   = 0x10000000
	IN_MASK_ADD      = 0x20000000
	IN_ISDIR         = 0x40000000
	IN_ONESHOT       = 0x80000000
)

// Types of file systems, in struct statfs.
const (
	EXT4_SUPER_MAGIC = 0xef53
	TMPFS_MAGIC      = 0x01021994
	PROC_SUPER_MAGIC = 0x9fa0
	PIPEFS_MAGIC     = 0x50495045
)

// Sizes of structures, in bytes.
const (
	StatfsSize = 120
	StatxSize  = 256
	FlockSize  = 32
)

// Statfs is struct statfs. Blocks are pages.
type Statfs struct {
	Type, Blocks, FreeBlocks, Files, FreeFiles, ID uint64
}

// Encode writes s to the first StatfsSize bytes of b.
func (s *Statfs) Encode(b []byte) {
	const longestName, validAndRelatime = 255, 0x1020
	clear(b[:StatfsSize])
	for i, field := range [...]uint64{
		s.Type, PageSize, s.Blocks, s.FreeBlocks, s.FreeBlocks, s.Files, s.FreeFiles, s.ID, longestName, PageSize, validAndRelatime,
	} {
		binary.LittleEndian.PutUint64(b[8*i:], field)
	}
}

// EncodeStatx writes s as a struct statx to the first StatxSize bytes of b. born is the time of the file's creation.
func (s *Stat) EncodeStatx(b []byte, born int64) {
	const basicAndBirth = 0xfff
	clear(b[:StatxSize])
	for i, field := range [...]uint32{basicAndBirth, PageSize, 0, 0, uint32(s.Nlink), s.UID, s.GID, s.Mode} {
		binary.LittleEndian.PutUint32(b[4*i:], field)
	}
	for i, field := range [...]uint64{s.Ino, uint64(s.Size), uint64(s.Blocks)} {
		binary.LittleEndian.PutUint64(b[32+8*i:], field)
	}
	for i, t := range [...]int64{s.Atime, born, s.Ctime, s.Mtime} {
		EncodeTimespec(b[64+TimespecSize*i:], t)
	}
	for i, device := range [...]uint64{s.Rdev, s.Dev} {
		binary.LittleEndian.PutUint32(b[128+8*i:], uint32(device>>8&0xfff))
		binary.LittleEndian.PutUint32(b[132+8*i:], uint32(device&0xff|device>>12&0xfff00))
	}
}

// Flock is struct flock.
type Flock struct {
	Type, Whence  int16
	Start, Length int64
	PID           int32
}

// DecodeFlock reads the first FlockSize bytes of b.
func DecodeFlock(b []byte) Flock {
	le := binary.LittleEndian
	return Flock{int16(le.Uint16(b)), int16(le.Uint16(b[2:])), int64(le.Uint64(b[8:])), int64(le.Uint64(b[16:])), int32(le.Uint32(b[24:]))}
}

// Encode writes l to the first FlockSize bytes of b.
func (l Flock) Encode(b []byte) {
	le := binary.LittleEndian
	le.PutUint16(b, uint16(l.Type))
	le.PutUint16(b[2:], uint16(l.Whence))
	le.PutUint64(b[8:], uint64(l.Start))
	le.PutUint64(b[16:], uint64(l.Length))
	le.PutUint32(b[24:], uint32(l.PID))
}
