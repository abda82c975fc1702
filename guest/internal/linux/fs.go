package linux

// Bits of a file's mode, and the type of block devices.
const (
	S_ISUID   = 0o4000
	S_ISGID   = 0o2000
	S_ISVTX   = 0o1000
	S_IXGRP   = 0o010
	S_IALLUGO = 0o7777 // all that chmod sets
	S_IFBLK   = 0o060000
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
	RENAME_WHITEOUT  = 4

	X_OK = 1
	W_OK = 2
	R_OK = 4

	UTIME_NOW  = 1<<30 - 1
	UTIME_OMIT = 1<<30 - 2

	XATTR_CREATE   = 1
	XATTR_REPLACE  = 2
	XATTR_SIZE_MAX = 65536
)

// Arguments of the calls on a file's content.
const (
	SEEK_SET  = 0
	SEEK_CUR  = 1
	SEEK_END  = 2
	SEEK_DATA = 3
	SEEK_HOLE = 4

	FALLOC_FL_KEEP_SIZE      = 0x1
	FALLOC_FL_PUNCH_HOLE     = 0x2
	FALLOC_FL_COLLAPSE_RANGE = 0x8
	FALLOC_FL_ZERO_RANGE     = 0x10
	FALLOC_FL_INSERT_RANGE   = 0x20

	RWF_HIPRI  = 0x1
	RWF_DSYNC  = 0x2
	RWF_SYNC   = 0x4
	RWF_NOWAIT = 0x8
	RWF_APPEND = 0x10

	POSIX_FADV_NOREUSE = 5 // the last advice

	SYNC_FILE_RANGE_WRITE_AND_WAIT = 0x7 // all flags

	MAX_RW_COUNT = 0x7ffff000 // bytes that one call transfers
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
	MAP_SHARED_VALIDATE = 0x3
	MAP_TYPE            = 0xf
	MAP_FIXED           = 0x10
	MAP_ANONYMOUS       = 0x20
	MAP_GROWSDOWN       = 0x100
	MAP_HUGETLB         = 0x40000
	MAP_SYNC            = 0x80000
	MAP_FIXED_NOREPLACE = 0x100000
	LEGACY_MAP_MASK     = 0x7c07f973 // the flags that MAP_SHARED_VALIDATE accepts for any file

	MREMAP_MAYMOVE = 1

	MS_ASYNC      = 1
	MS_INVALIDATE = 2
	MS_SYNC       = 4

	MADV_DONTNEED = 4
	MADV_FREE     = 8
	MADV_REMOVE   = 9
	MADV_COLLAPSE = 25

	MLOCK_ONFAULT = 1
	MCL_CURRENT   = 1
	MCL_FUTURE    = 2
	MCL_ONFAULT   = 4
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
	ALL_INOTIFY_BITS = 0xf700efff
)

// Types of file systems, in struct statfs.
const (
	EXT4_SUPER_MAGIC = 0xef53
	TMPFS_MAGIC      = 0x01021994
	PROC_SUPER_MAGIC = 0x9fa0
	PIPEFS_MAGIC     = 0x50495045
)

// Values in struct statfs and struct statx.
const (
	NAME_MAX = 255

	ST_VALID    = 0x20
	ST_RELATIME = 0x1000

	STATX_BASIC_STATS = 0x7ff
	STATX_BTIME       = 0x800
	STATX__RESERVED   = 0x80000000
)

// Flags of memfd_create, and the commands of fcntl and ioctl that only files have.
const (
	MFD_CLOEXEC       = 0x1
	MFD_ALLOW_SEALING = 0x2
	MFD_HUGETLB       = 0x4
	MFD_NOEXEC_SEAL   = 0x8
	MFD_EXEC          = 0x10

	F_SETLEASE  = 1024
	F_GETLEASE  = 1025
	F_NOTIFY    = 1026
	F_ADD_SEALS = 1033
	F_GET_SEALS = 1034

	F_SEAL_SEAL         = 0x1
	F_SEAL_SHRINK       = 0x2
	F_SEAL_GROW         = 0x4
	F_SEAL_WRITE        = 0x8
	F_SEAL_FUTURE_WRITE = 0x10

	FICLONE      = 0x40049409
	FICLONERANGE = 0x4020940d
)

// Limits and versions for setgroups, capget and capset.
const (
	NGROUPS_MAX  = 65536
	CAP_LAST_CAP = 40

	LINUX_CAPABILITY_VERSION_1 = 0x19980330
	LINUX_CAPABILITY_VERSION_2 = 0x20071026
	LINUX_CAPABILITY_VERSION_3 = 0x20080522
)
