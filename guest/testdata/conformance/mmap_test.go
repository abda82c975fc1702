//go:build linux

package conformance

import (
	"os"
	"strings"
	"syscall"
	"testing"
	"unsafe"
)

const readAndWrite = syscall.PROT_READ | syscall.PROT_WRITE

func (s scratch) mmap(fd int, off int64, length, protection, flags int) []byte {
	s.Helper()
	b, err := syscall.Mmap(fd, off, length, protection, flags)
	s.ok(err)
	s.Cleanup(func() { s.ok(syscall.Munmap(b)) })
	return b
}

func callOnMemory(number uintptr, b []byte, argument uintptr) error {
	if _, _, errno := syscall.Syscall(number, uintptr(unsafe.Pointer(&b[0])), uintptr(len(b)), argument); errno != 0 {
		return errno
	}
	return nil
}

func TestWritersOfOnePageLoseNothing(t *testing.T) {
	s := enterScratch(t)
	s.put("f", "....")
	fd := s.open("f", syscall.O_RDWR)
	a, b := s.mmap(fd, 0, 4, readAndWrite, syscall.MAP_SHARED), s.mmap(fd, 0, 4, readAndWrite, syscall.MAP_SHARED)
	reader, private := s.mmap(fd, 0, 4, syscall.PROT_READ, syscall.MAP_SHARED), s.mmap(fd, 0, 4, readAndWrite, syscall.MAP_PRIVATE)
	a[0], b[1], private[3] = 'a', 'b', 'p'
	s.ok(errorOf(syscall.Pwrite(fd, []byte("w"), 2)))
	s.equal(s.text("f"), "abw.")
	s.equal([]string{string(a), string(b), string(reader)}, []string{"abw.", "abw.", "abw."})
	b[0] = '.'
	s.ok(callOnMemory(syscall.SYS_MSYNC, b, syscall.MS_SYNC))
	s.equal(string(a), ".bw.")
	s.ok(syscall.Ftruncate(fd, 2), syscall.Ftruncate(fd, 4))
	s.equal(string(a)+s.text("f"), ".b\x00\x00.b\x00\x00")
}

func TestMappingMayBeFarLongerThanItsFile(t *testing.T) {
	s := enterScratch(t)
	s.put("f", "abc")
	fd := s.open("f", syscall.O_RDWR)
	huge, err := syscall.Mmap(fd, 0, 10<<30, syscall.PROT_READ, syscall.MAP_SHARED)
	s.ok(err, errorOf(syscall.Pwrite(fd, []byte("x"), 1<<20)), syscall.Madvise(huge, syscall.MADV_RANDOM))
	s.equal(string(huge[:3])+string(huge[1<<20]), "abcx")
	other := s.mmap(-1, 0, 1<<20, readAndWrite, syscall.MAP_PRIVATE|syscall.MAP_ANON)
	other[0] = 1
	s.ok(syscall.Munmap(huge))
	s.equal(other[0], 1)
}

func TestLongMappingsAreMadeAgainAndAgain(t *testing.T) {
	s := enterScratch(t)
	s.put("f", "abc")
	fd := s.open("f", syscall.O_RDWR)
	for round := range byte(100) {
		first, err := syscall.Mmap(fd, 0, 1<<30, syscall.PROT_READ, syscall.MAP_SHARED)
		s.ok(err)
		second, err := syscall.Mmap(fd, 0, 1<<30, syscall.PROT_READ, syscall.MAP_SHARED)
		s.ok(err, errorOf(syscall.Pwrite(fd, []byte{round}, 1<<20)))
		s.equal([]byte{first[1<<20], second[1<<20]}, []byte{round, round})
		s.ok(syscall.Munmap(first), syscall.Munmap(second))
	}
}

func TestLogIsAppendedThroughAHugeSparseMapping(t *testing.T) {
	s := enterScratch(t)
	fd := s.open("f", syscall.O_CREAT|syscall.O_RDWR)
	s.ok(syscall.Ftruncate(fd, 2<<30))
	b := s.mmap(fd, 0, 2<<30, readAndWrite, syscall.MAP_SHARED)
	copy(b, "entry")
	s.ok(callOnMemory(syscall.SYS_MSYNC, b, syscall.MS_SYNC), syscall.Ftruncate(fd, 5))
	s.equal(s.text("f"), "entry")
}

func TestMappingIsUnmappedInPart(t *testing.T) {
	s := enterScratch(t)
	page := os.Getpagesize()
	s.put("f", strings.Repeat(".", 4*page))
	b := s.mmap(s.open("f", syscall.O_RDWR), int64(page), 3*page, readAndWrite, syscall.MAP_SHARED)
	b[page] = 'm'
	s.ok(callOnMemory(syscall.SYS_MUNMAP, b[page:2*page], 0))
	s.fails(callOnMemory(syscall.SYS_MSYNC, b, syscall.MS_ASYNC), syscall.ENOMEM)
	s.fails(callOnMemory(syscall.SYS_MSYNC, b[1:], syscall.MS_ASYNC), syscall.EINVAL)
	b[0], b[2*page] = 'h', 't'
	text := s.text("f")
	s.equal(string([]byte{text[0], text[page], text[2*page], text[3*page]}), ".hmt")
}

func TestAnonymousMemoryStartsAsZeros(t *testing.T) {
	s := enterScratch(t)
	for range 3 {
		b, err := syscall.Mmap(-1, 0, 1<<16, readAndWrite, syscall.MAP_PRIVATE|syscall.MAP_ANON)
		s.ok(err)
		s.equal(b[5000], 0)
		b[0], b[5000] = 1, 1
		s.ok(syscall.Madvise(b[:1], syscall.MADV_DONTNEED))
		s.equal([]byte{b[0], b[5000]}, []byte{0, 1})
		s.ok(syscall.Munmap(b))
	}
}

func TestRemappingKeepsTheContent(t *testing.T) {
	const size, mayMove = 1 << 16, 1
	s := enterScratch(t)
	s.put("f", strings.Repeat(".", 4*size))
	for fd, flags := range map[int]uintptr{-1: syscall.MAP_PRIVATE | syscall.MAP_ANON, s.open("f", syscall.O_RDWR): syscall.MAP_SHARED} {
		memory := func(address uintptr) []byte { return unsafe.Slice(*(**byte)(unsafe.Pointer(&address)), 4*size) }
		address, _, errno := syscall.Syscall6(syscall.SYS_MMAP, 0, size, readAndWrite, flags, uintptr(fd), 0)
		s.equal(errno, syscall.Errno(0))
		memory(address)[7] = 'a'
		address, third, errno := syscall.Syscall6(syscall.SYS_MREMAP, address, size, 4*size, mayMove, 0, 0)
		s.equal(third, 4*size)
		s.equal(errno, syscall.Errno(0))
		memory(address)[3*size] = 'b'
		s.equal(memory(address)[7], 'a')
		s.ok(callOnMemory(syscall.SYS_MUNMAP, memory(address), 0))
	}
	s.equal(s.text("f")[7:8]+s.text("f")[3*size:][:1], "ab")
}

func TestProtectionNeedsAWritableFile(t *testing.T) {
	s := enterScratch(t)
	s.put("f", "abc")
	s.fails(syscall.Mprotect(s.mmap(s.open("f", syscall.O_RDONLY), 0, 3, syscall.PROT_READ, syscall.MAP_SHARED), readAndWrite), syscall.EACCES)
	b := s.mmap(s.open("f", syscall.O_RDWR), 0, 3, syscall.PROT_READ, syscall.MAP_SHARED)
	s.ok(syscall.Mprotect(b, readAndWrite))
	b[0] = 'x'
	s.equal(s.text("f"), "xbc")
	s.fails(errorOf(syscall.Mmap(s.open(".", 0), 0, 1, syscall.PROT_READ, syscall.MAP_SHARED)), syscall.ENODEV)
}
