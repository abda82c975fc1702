//go:build linux

package conformance

import (
	"encoding/binary"
	"strings"
	"syscall"
	"testing"
	"unsafe"
)

func resultOfCall(result, _ uintptr, errno syscall.Errno) (int, error) {
	if errno != 0 {
		return 0, errno
	}
	return int(result), nil
}

func tryMap(fd, flags int) error {
	b, err := syscall.Mmap(fd, 0, 4096, syscall.PROT_READ|syscall.PROT_WRITE, flags)
	if err != nil {
		return err
	}
	return syscall.Munmap(b)
}

func TestRefusedFlagsOfMaps(t *testing.T) {
	const sharedValidate, mapSync, unknown = 3, 0x80000, 0x800000
	s := enterScratch(t)
	fd := s.open("f", syscall.O_CREAT|syscall.O_RDWR)
	s.ok(tryMap(fd, sharedValidate|syscall.MAP_POPULATE|syscall.MAP_NORESERVE), tryMap(fd, syscall.MAP_SHARED|unknown))
	s.fails(tryMap(fd, sharedValidate|mapSync), syscall.EOPNOTSUPP)
	s.fails(tryMap(fd, sharedValidate|unknown), syscall.EOPNOTSUPP)
	s.fails(tryMap(-1, sharedValidate|syscall.MAP_ANON), syscall.EINVAL)
	s.fails(tryMap(fd, syscall.MAP_SHARED|syscall.MAP_HUGETLB), syscall.EINVAL)
	s.fails(tryMap(fd, syscall.MAP_PRIVATE|syscall.MAP_GROWSDOWN), syscall.EINVAL)
	s.fails(syscall.Mlockall(0), syscall.EINVAL)
}

func transferWithFlags(number uintptr, fd int, flags uintptr) error {
	vector := syscall.Iovec{Base: new(byte), Len: 1}
	return errorOf(resultOfCall(syscall.Syscall6(number, uintptr(fd), uintptr(unsafe.Pointer(&vector)), 1, ^uintptr(0), 0, flags)))
}

func TestRefusedFlagsOfFiles(t *testing.T) {
	const preadv2, pwritev2, statx, unknown = 327, 328, 332, 1 << 30
	s := enterScratch(t)
	fd := s.open("f", syscall.O_CREAT|syscall.O_RDWR|unknown)
	status, _, _ := syscall.Syscall(syscall.SYS_FCNTL, uintptr(fd), syscall.F_GETFL, 0)
	s.equal(status&unknown, 0)
	s.fails(tryOpen(".", oTmpfile&^syscall.O_DIRECTORY|syscall.O_RDWR), syscall.EINVAL)
	s.fails(tryOpen("/dev/null", syscall.O_DIRECT), syscall.EINVAL)
	s.fails(transferWithFlags(preadv2, fd, unknown), syscall.EOPNOTSUPP)
	s.fails(transferWithFlags(pwritev2, fd, unknown), syscall.EOPNOTSUPP)
	s.fails(syscall.SyncFileRange(fd, 1<<62, 1<<62, 0), syscall.EINVAL)
	s.fails(errorOf(resultOfCall(syscall.Syscall6(syscall.SYS_UTIMENSAT, uintptr(fd), 0, 0, 0x100, 0, 0))), syscall.EINVAL)

	name, b := []byte("f\x00"), make([]byte, 256)
	tryStatx := func(flags, mask uintptr) error {
		return errorOf(resultOfCall(syscall.Syscall6(statx, atCwd, uintptr(unsafe.Pointer(&name[0])), flags, mask, uintptr(unsafe.Pointer(&b[0])), 0)))
	}
	s.fails(tryStatx(0x6000, 0), syscall.EINVAL)
	s.fails(tryStatx(0, 1<<31), syscall.EINVAL)
	s.ok(tryStatx(0x2000, 0x7ff))
	s.equal(binary.LittleEndian.Uint16(b[28:]), s.lstat("f").Mode)
}

func TestFlagsThatExt4Refuses(t *testing.T) {
	const ext4, mapSync, pwritev2, noWait = 0xef53, 0x80000, 328, 8
	s := enterScratch(t)
	var mount syscall.Statfs_t
	s.ok(syscall.Statfs(".", &mount))
	if mount.Type != ext4 {
		t.Skip("the host has another file system")
	}
	fd := s.open("f", syscall.O_CREAT|syscall.O_RDWR)
	s.fails(tryMap(fd, syscall.MAP_SHARED|mapSync), syscall.EOPNOTSUPP)
	s.fails(transferWithFlags(pwritev2, fd, noWait), syscall.EOPNOTSUPP)
	s.fails(tryOpen(".", syscall.O_DIRECT), syscall.EINVAL)
}

func TestSeals(t *testing.T) {
	const memfdCreate, allowSealing, addSeals, getSeals = 319, 2, 1033, 1034
	const sealSeal, sealShrink, sealGrow, sealWrite = 1, 2, 4, 8
	s := enterScratch(t)
	fd, err := resultOfCall(syscall.Syscall(memfdCreate, uintptr(unsafe.Pointer(new(byte))), allowSealing, 0))
	s.ok(err)
	defer syscall.Close(fd)
	seal := func(seals uintptr) error {
		return errorOf(resultOfCall(syscall.Syscall(syscall.SYS_FCNTL, uintptr(fd), addSeals, seals)))
	}
	s.ok(syscall.Ftruncate(fd, 10), seal(sealShrink|sealGrow), errorOf(syscall.Pwrite(fd, []byte("x"), 9)))
	s.fails(syscall.Ftruncate(fd, 9), syscall.EPERM)
	s.fails(syscall.Fallocate(fd, 0, 0, 11), syscall.EPERM)
	s.fails(errorOf(syscall.Pwrite(fd, []byte("x"), 10)), syscall.EPERM)

	b, err := syscall.Mmap(fd, 0, 10, syscall.PROT_WRITE, syscall.MAP_SHARED)
	s.fails(seal(sealWrite), syscall.EBUSY)
	s.ok(err, syscall.Munmap(b), seal(sealWrite|sealSeal), tryMap(fd, syscall.MAP_PRIVATE))
	s.fails(errorOf(syscall.Write(fd, []byte("x"))), syscall.EPERM)
	s.fails(tryMap(fd, syscall.MAP_SHARED), syscall.EPERM)
	s.fails(seal(sealGrow), syscall.EPERM)
	seals, _, _ := syscall.Syscall(syscall.SYS_FCNTL, uintptr(fd), getSeals, 0)
	s.equal(seals&0xf, 0xf)
}

func TestLimitOfFileSize(t *testing.T) {
	const limit = 1 << 30 // above the size of the test's own log
	s := enterScratch(t)
	fd := s.open("f", syscall.O_CREAT|syscall.O_RDWR)
	var old syscall.Rlimit
	s.ok(syscall.Getrlimit(syscall.RLIMIT_FSIZE, &old))
	s.ok(syscall.Setrlimit(syscall.RLIMIT_FSIZE, &syscall.Rlimit{Cur: limit, Max: old.Max}))
	defer syscall.Setrlimit(syscall.RLIMIT_FSIZE, &old)
	n, err := syscall.Pwrite(fd, []byte("text"), limit-1)
	s.ok(err)
	s.equal(n, 1)
	s.fails(errorOf(syscall.Pwrite(fd, []byte("text"), limit)), syscall.EFBIG)
	s.fails(syscall.Ftruncate(fd, limit+1), syscall.EFBIG)
}

func TestOldLayoutOfDirectoryEntries(t *testing.T) {
	s := enterScratch(t)
	s.put("12345", "")
	b := make([]byte, 256)
	n, err := resultOfCall(syscall.Syscall(syscall.SYS_GETDENTS, uintptr(s.open(".", 0)), uintptr(unsafe.Pointer(&b[0])), uintptr(len(b))))
	s.ok(err)
	types := map[string]byte{}
	for b = b[:n]; len(b) > 0; {
		size := binary.LittleEndian.Uint16(b[16:])
		name, _, _ := strings.Cut(string(b[18:size]), "\x00")
		types[name] = b[size-1]
		b = b[size:]
	}
	s.equal(types, map[string]byte{".": syscall.DT_DIR, "..": syscall.DT_DIR, "12345": syscall.DT_REG})
}
