//go:build linux

package conformance

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/user"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
	"unsafe"
)

// scratch is an empty working directory, with checks that end the test.
type scratch struct{ *testing.T }

func enterScratch(t *testing.T) scratch {
	t.Chdir(t.TempDir())
	return scratch{t}
}

func (s scratch) ok(errs ...error) {
	s.Helper()
	if err := errors.Join(errs...); err != nil {
		s.Fatal(err)
	}
}

func (s scratch) fails(err error, want syscall.Errno) {
	s.Helper()
	if !errors.Is(err, want) {
		s.Errorf("got error %v, want %v", err, want)
	}
}

// equal compares values as they print.
func (s scratch) equal(got, want any) {
	s.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		s.Errorf("got %q, want %q", fmt.Sprint(got), fmt.Sprint(want))
	}
}

func (s scratch) put(name, text string) {
	s.Helper()
	s.ok(os.WriteFile(name, []byte(text), 0o644))
}

func (s scratch) text(name string) string {
	s.Helper()
	b, err := os.ReadFile(name)
	s.ok(err)
	return string(b)
}

// open returns a descriptor that is closed at the end of the test.
func (s scratch) open(name string, flags int) int {
	s.Helper()
	fd, err := syscall.Open(name, flags, 0o644)
	s.ok(err)
	s.Cleanup(func() { syscall.Close(fd) })
	return fd
}

func (s scratch) lstat(name string) (stat syscall.Stat_t) {
	s.Helper()
	s.ok(syscall.Lstat(name, &stat))
	return stat
}

func errorOf[T any](_ T, err error) error { return err }

func tryOpen(name string, flags int) error {
	fd, err := syscall.Open(name, flags, 0o644)
	if err == nil {
		syscall.Close(fd)
	}
	return err
}

// Numbers that package syscall lacks.
const (
	atCwd        = ^uintptr(99)
	oPath        = 0x200000
	oTmpfile     = 0x410000
	sysRenameat2 = 316
	sysStatx     = 332
)

// callOnPaths makes a call such as linkat.
func callOnPaths(number uintptr, from, to string, flags uintptr) error {
	a, b := []byte(from+"\x00"), []byte(to+"\x00")
	if _, _, errno := syscall.Syscall6(number, atCwd, uintptr(unsafe.Pointer(&a[0])), atCwd, uintptr(unsafe.Pointer(&b[0])), flags, 0); errno != 0 {
		return errno
	}
	return nil
}

func TestHardLinksShareAnInode(t *testing.T) {
	s := enterScratch(t)
	s.put("a", "one")
	s.ok(os.Link("a", "b"), os.Mkdir("d", 0o755), os.Chmod("b", 0o600))
	s.put("b", "two")
	s.equal(s.text("a"), "two")
	s.equal(s.lstat("a"), s.lstat("b"))
	s.equal(s.lstat("a").Nlink, 2)
	s.fails(os.Link("a", "b"), syscall.EEXIST)
	s.fails(os.Link("d", "e"), syscall.EPERM)
	s.fails(os.Link("none", "e"), syscall.ENOENT)
	s.fails(os.Link("a", "e/"), syscall.ENOENT)
	s.ok(os.Rename("a", "b"))
	s.equal(s.lstat("a").Nlink, 2) // a rename onto the same inode does nothing
	fd := s.open("a", syscall.O_RDONLY)
	var stat syscall.Stat_t
	s.ok(os.Remove("a"), os.Remove("b"), syscall.Fstat(fd, &stat))
	s.equal(stat.Nlink, 0)
}

func TestSymbolicLinksResolve(t *testing.T) {
	s := enterScratch(t)
	s.ok(os.MkdirAll("d/e", 0o755), os.Symlink("d/e", "deep"), os.Symlink("target", "d/dangling"), os.Symlink("loop", "loop"))
	s.fails(tryOpen("d/dangling", syscall.O_CREAT|syscall.O_EXCL), syscall.EEXIST)
	s.fails(tryOpen("d/dangling", syscall.O_CREAT|syscall.O_NOFOLLOW), syscall.ELOOP)
	s.fails(syscall.Mkdir("d/dangling", 0o755), syscall.EEXIST)
	s.put("d/dangling", "made")
	s.equal(s.text("deep/../target"), "made")
	s.equal(s.lstat("deep").Size, len("d/e"))
	s.equal(s.lstat("deep/").Ino, s.lstat("d/e").Ino)
	s.fails(tryOpen("loop", 0), syscall.ELOOP)
	s.fails(tryOpen("d/dangling/", 0), syscall.ENOTDIR)
	s.fails(tryOpen("deep", syscall.O_DIRECTORY|syscall.O_NOFOLLOW), syscall.ENOTDIR)
	s.fails(syscall.Rmdir("deep"), syscall.ENOTDIR)
	s.fails(syscall.Unlink("deep/"), syscall.ENOTDIR)
	s.fails(os.Symlink("", "empty"), syscall.ENOENT)
	s.fails(errorOf(os.Readlink("d")), syscall.EINVAL)
}

func TestRenameReportsLinuxsErrors(t *testing.T) {
	const noReplace, exchange = 1, 2
	s := enterScratch(t)
	s.ok(os.MkdirAll("d/e", 0o755))
	s.put("d/f", "inner")
	s.put("f", "outer")
	s.fails(syscall.Rename("d/f", "d"), syscall.ENOTEMPTY)
	s.fails(syscall.Rename("d", "d/e/x"), syscall.EINVAL)
	s.fails(syscall.Rename("d/.", "x"), syscall.EBUSY)
	s.fails(syscall.Rename("f", "x/"), syscall.ENOTDIR)
	s.fails(syscall.Rename("f", "d/e"), syscall.EISDIR)
	s.fails(syscall.Rename("f", strings.Repeat("n", 256)), syscall.ENAMETOOLONG)
	s.fails(syscall.Rename("f", "/proc/f"), syscall.EXDEV)
	s.fails(syscall.Rmdir("d/e/.."), syscall.ENOTEMPTY)
	s.fails(callOnPaths(sysRenameat2, "f", "d/f", noReplace), syscall.EEXIST)
	s.fails(callOnPaths(sysRenameat2, "f", "none", exchange), syscall.ENOENT)
	s.ok(callOnPaths(sysRenameat2, "f", "d", exchange))
	s.equal(s.text("d")+s.text("f/f"), "outerinner")
}

func TestModesFollowTheUmask(t *testing.T) {
	s := enterScratch(t)
	defer syscall.Umask(syscall.Umask(0o027))
	s.ok(os.WriteFile("f", nil, 0o666), os.Mkdir("d", 0o777), syscall.Mkfifo("p", 0o666))
	s.equal(s.lstat("f").Mode, syscall.S_IFREG|0o640)
	s.equal(s.lstat("d").Mode&^syscall.S_ISGID, syscall.S_IFDIR|0o750)
	s.equal(s.lstat("p").Mode, syscall.S_IFIFO|0o640)
	s.fails(syscall.Access("f", 1), syscall.EACCES)
	s.ok(syscall.Chmod("f", 0o4755), syscall.Access("f", 7), os.Chown("f", os.Getuid(), -1))
	s.equal(s.lstat("f").Mode, syscall.S_IFREG|0o755)
}

func TestFileTimesChange(t *testing.T) {
	s := enterScratch(t)
	s.put("f", "text")
	s.ok(os.Chtimes("f", time.Unix(1000, 1), time.Unix(2000, 2)), os.Chtimes("f", time.Time{}, time.Unix(3000, 3)))
	before := s.lstat("f")
	s.equal([]int64{before.Atim.Nano(), before.Mtim.Nano()}, []int64{1000e9 + 1, 3000e9 + 3})
	time.Sleep(20 * time.Millisecond)
	s.ok(os.Link("f", "g"))
	s.equal(s.lstat("f").Mtim, before.Mtim)
	s.equal(s.lstat("f").Ctim != before.Ctim, true)
	s.ok(os.Truncate("f", 1))
	s.equal(s.lstat("f").Mtim.Sec > 3000, true)
}

func TestStatxAgreesWithStat(t *testing.T) {
	s := enterScratch(t)
	s.put("f", "text")
	var fields [32]uint64
	name := []byte("f\x00")
	_, _, errno := syscall.Syscall6(sysStatx, atCwd, uintptr(unsafe.Pointer(&name[0])), 0, 0x7ff, uintptr(unsafe.Pointer(&fields)), 0)
	stat := s.lstat("f")
	s.equal([]uint64{uint64(errno), uint64(uint32(fields[2])), fields[3] >> 32 & 0xffff, fields[4], fields[5], fields[14], fields[15]},
		[]int64{0, 1, int64(stat.Mode), int64(stat.Ino), 4, stat.Mtim.Sec, stat.Mtim.Nsec})
}

func TestSparseFilesHaveHoles(t *testing.T) {
	const far, seekData, seekHole, keepSize, punchHole = 5 << 30, 3, 4, 1, 2
	s := enterScratch(t)
	fd := s.open("f", syscall.O_RDWR|syscall.O_CREAT)
	seek := func(off int64, whence int) int64 {
		off, err := syscall.Seek(fd, off, whence)
		s.ok(err)
		return off
	}
	s.ok(errorOf(syscall.Pwrite(fd, []byte("a"), 0)), errorOf(syscall.Pwrite(fd, []byte("bc"), far)))
	s.equal(s.lstat("f").Blocks < 1<<12, true)
	s.equal([]int64{seek(0, seekData), seek(1<<30, seekHole), seek(1<<30, seekData), seek(far, seekHole)}, []int64{0, 1 << 30, far, far + 2})
	s.equal(seek(0, seekHole) < 1<<30, true)
	s.fails(errorOf(syscall.Seek(fd, far+2, seekData)), syscall.ENXIO)
	s.ok(syscall.Ftruncate(fd, 1), syscall.Fallocate(fd, 0, 0, 3), syscall.Fallocate(fd, keepSize, 0, 1<<20))
	s.equal(s.text("f"), "a\x00\x00")
	s.equal(s.lstat("f").Blocks >= 1<<20/512, true)
	s.ok(syscall.Fallocate(fd, keepSize|punchHole, 0, 1))
	s.equal(s.text("f"), "\x00\x00\x00")
	s.fails(syscall.Fallocate(fd, 0, 0, 0), syscall.EINVAL)
	s.fails(syscall.Fallocate(fd, punchHole, 0, 1), syscall.EOPNOTSUPP)
}

func TestUnnamedFileGetsAName(t *testing.T) {
	const followSymlink = 0x400
	s := enterScratch(t)
	if tryOpen(".", oTmpfile|syscall.O_RDWR) == syscall.EOPNOTSUPP {
		t.Skip("the file system has no O_TMPFILE")
	}
	fd, exclusive := s.open(".", oTmpfile|syscall.O_RDWR), s.open(".", oTmpfile|syscall.O_RDWR|syscall.O_EXCL)
	s.ok(errorOf(syscall.Write(fd, []byte("text"))), callOnPaths(syscall.SYS_LINKAT, fmt.Sprint("/proc/self/fd/", fd), "f", followSymlink))
	s.equal(s.text("f"), "text")
	s.fails(callOnPaths(syscall.SYS_LINKAT, fmt.Sprint("/proc/self/fd/", exclusive), "g", followSymlink), syscall.ENOENT)
}

func TestPathDescriptorOnlyNamesAFile(t *testing.T) {
	s := enterScratch(t)
	s.put("f", "text")
	fd, dir := s.open("f", oPath|syscall.O_RDWR|syscall.O_TRUNC), s.open(".", oPath)
	s.fails(errorOf(syscall.Read(fd, make([]byte, 1))), syscall.EBADF)
	s.fails(syscall.Fsync(fd), syscall.EBADF)
	s.fails(syscall.Mkdirat(fd, "d", 0o755), syscall.ENOTDIR)
	s.ok(syscall.Fstat(fd, new(syscall.Stat_t)), syscall.Mkdirat(dir, "d", 0o755))
	s.equal(s.text("f"), "text")
}

func TestDirectoryIsListedOnceWhileItChanges(t *testing.T) {
	s := enterScratch(t)
	var want, got []string
	for i := range 600 {
		want = append(want, fmt.Sprintf("%040d", i))
		s.put(want[i], "")
	}
	dir, err := os.Open(".")
	s.ok(err)
	defer dir.Close()
	for names, _ := dir.Readdirnames(7); len(names) > 0; names, _ = dir.Readdirnames(7) {
		got = append(got, names...)
		s.ok(os.Remove(names[0]))
	}
	slices.Sort(got)
	s.equal(slices.Equal(got, want), true)
}

func TestRemovedWorkingDirectoryStaysEmpty(t *testing.T) {
	s := enterScratch(t)
	s.ok(os.Mkdir("d", 0o755), os.Chdir("d"), syscall.Rmdir("../d"))
	s.fails(errorOf(syscall.Getwd()), syscall.ENOENT)
	s.fails(tryOpen("f", syscall.O_CREAT), syscall.ENOENT)
}

func TestFIFOConnectsTwoOpens(t *testing.T) {
	s := enterScratch(t)
	s.ok(syscall.Mkfifo("p", 0o600))
	s.fails(tryOpen("p", syscall.O_WRONLY|syscall.O_NONBLOCK), syscall.ENXIO)
	written := make(chan error)
	go func() { written <- os.WriteFile("p", []byte("text"), 0) }()
	s.equal(s.text("p"), "text")
	s.ok(<-written)
	s.fails(errorOf(syscall.Seek(s.open("p", syscall.O_RDWR), 0, 0)), syscall.ESPIPE)
}

func TestExtendedAttributesAreStored(t *testing.T) {
	s := enterScratch(t)
	s.put("f", "")
	if syscall.Setxattr("f", "user.a", []byte("value"), 0) == syscall.EOPNOTSUPP {
		t.Skip("the file system has no extended attributes")
	}
	b := make([]byte, 100)
	n, err := syscall.Getxattr("f", "user.a", b)
	s.ok(err)
	s.equal(string(b[:n]), "value")
	s.fails(errorOf(syscall.Getxattr("f", "user.a", b[:1])), syscall.ERANGE)
	s.fails(syscall.Setxattr("f", "user.a", nil, 1), syscall.EEXIST)
	s.ok(syscall.Removexattr("f", "user.a"))
	s.fails(errorOf(syscall.Getxattr("f", "user.a", b)), syscall.ENODATA)
}

func TestKernelCopiesBetweenFiles(t *testing.T) {
	s := enterScratch(t)
	text := strings.Repeat("0123456789", 20000)
	s.put("from", text)
	from, err := os.Open("from")
	s.ok(err)
	defer from.Close()
	to, err := os.Create("to")
	s.ok(err)
	defer to.Close()
	s.ok(errorOf(from.Seek(5, 0)), errorOf(io.CopyN(to, from, 1<<17)), errorOf(io.Copy(to, from)))
	off := int64(2)
	s.ok(errorOf(syscall.Sendfile(int(to.Fd()), int(from.Fd()), &off, 3)))
	s.equal(off, 5)
	s.equal(s.text("to") == text[5:]+"234", true)
}

func TestSyncCallsCheckTheirFile(t *testing.T) {
	s := enterScratch(t)
	fd := s.open("f", syscall.O_CREAT|syscall.O_WRONLY|syscall.O_DSYNC)
	n, err := syscall.Write(fd, []byte("text"))
	s.ok(err, syscall.Fdatasync(fd), syscall.SyncFileRange(fd, 0, 0, 7), syscall.Fsync(s.open(".", 0)))
	s.equal(n, 4)
	s.fails(syscall.Fsync(s.open("/dev/null", 0)), syscall.EINVAL)
	var stat syscall.Statfs_t
	s.ok(syscall.Fstatfs(fd, &stat))
	s.equal(stat.Bsize > 0 && stat.Bavail > 0 && stat.Bavail <= stat.Blocks, true)
}

func TestDevicesBehave(t *testing.T) {
	s := enterScratch(t)
	s.equal(s.text("/dev/null"), "")
	s.equal(s.lstat("/dev/null").Rdev, 1<<8|3)
	s.ok(os.WriteFile("/dev/null", []byte("x"), 0))
	s.fails(os.WriteFile("/dev/full", []byte("x"), 0), syscall.ENOSPC)
	b := []byte("0123456789abcdef")
	s.ok(errorOf(syscall.Read(s.open("/dev/zero", 0), b)))
	s.equal(b, make([]byte, 16))
	s.ok(errorOf(syscall.Read(s.open("/dev/urandom", 0), b)))
	s.equal(slices.Equal(b, make([]byte, 16)), false)

	shared, err := os.CreateTemp("/dev/shm", "")
	s.ok(err)
	defer os.Remove(shared.Name())
	s.ok(errorOf(shared.WriteAt([]byte("abc"), 4094)), shared.Truncate(4095), shared.Truncate(4097), shared.Sync(), shared.Close())
	s.equal(s.text(shared.Name())[4093:], "\x00a\x00\x00")
}

func TestSystemFilesDescribeTheMachine(t *testing.T) {
	s := enterScratch(t)
	root, err := user.LookupId("0")
	s.ok(err)
	s.equal(root.Username, "root")
	zone, err := time.LoadLocation("Asia/Kolkata")
	s.ok(err)
	s.equal(time.Unix(1e9, 0).In(zone).Format("15:04 MST"), "07:16 IST")
}

func TestProcDescribesTheProcess(t *testing.T) {
	s := enterScratch(t)
	s.equal(strings.Contains(s.text("/proc/self/status"), fmt.Sprintf("\nPid:\t%d\n", os.Getpid())), true)
	s.equal(len(strings.Fields(s.text("/proc/self/stat"))), 52)
	s.equal(s.text("/proc/self/cmdline"), strings.Join(os.Args, "\x00")+"\x00")
	s.equal(strings.Contains(s.text("/proc/self/limits"), "Max open files"), true)
	s.equal(strings.HasPrefix(s.text("/proc/meminfo"), "MemTotal:"), true)
	host, err := os.Hostname()
	s.ok(err)
	s.equal(s.text("/proc/sys/kernel/hostname"), host+"\n")
	executable, err := os.Executable()
	s.ok(err, errorOf(os.Stat(executable)))

	s.put("f", "text")
	link := fmt.Sprint("/proc/self/fd/", s.open("f", 0))
	s.ok(os.Remove("f"))
	target, err := os.Readlink(link)
	s.ok(err)
	s.equal(strings.HasSuffix(target, "/f (deleted)"), true)
	s.equal(s.text(link), "text")

	r, w, err := os.Pipe()
	s.ok(err)
	defer r.Close()
	s.put(fmt.Sprint("/dev/fd/", w.Fd()), "piped")
	s.ok(w.Close())
	piped, err := io.ReadAll(r)
	s.ok(err)
	s.equal(string(piped), "piped")
}
