//go:build linux

package conformance

import (
	"os"
	"runtime"
	"syscall"
	"testing"
	"time"
	"unsafe"
)

const (
	testUID, testGID, extraGID, strangerID = 4001, 4002, 4003, 4004

	keepID = ^uintptr(0)
)

func changeIDs(number, a, b, c uintptr) error {
	if _, _, errno := syscall.RawSyscall(number, a, b, c); errno != 0 {
		return errno
	}
	return nil
}

func readIDs(number uintptr) (ids [3]uint32) {
	syscall.RawSyscall(number, uintptr(unsafe.Pointer(&ids[0])), uintptr(unsafe.Pointer(&ids[1])), uintptr(unsafe.Pointer(&ids[2])))
	return ids
}

func enterScratchAsRoot(t *testing.T) scratch {
	if os.Getuid() != 0 {
		t.Skip("only root can change its user and return")
	}
	s := enterScratch(t)
	s.ok(os.Chmod(".", 0o777))
	return s
}

// dropPrivileges makes the test's thread an ordinary user until the test ends. The saved ID stays 0.
func (s scratch) dropPrivileges() {
	runtime.LockOSThread()
	s.Cleanup(func() {
		s.ok(changeIDs(syscall.SYS_SETRESUID, 0, 0, 0), changeIDs(syscall.SYS_SETRESGID, 0, 0, 0), changeIDs(syscall.SYS_SETGROUPS, 0, 0, 0))
		syscall.RawSyscall(syscall.SYS_PRCTL, syscall.PR_SET_DUMPABLE, 1, 0) // Linux has cleared it
		runtime.UnlockOSThread()
	})
	group := uint32(extraGID)
	syscall.RawSyscall(syscall.SYS_SETGROUPS, 1, uintptr(unsafe.Pointer(&group)), 0)
	s.ok(changeIDs(syscall.SYS_SETRESGID, testGID, testGID, 0), changeIDs(syscall.SYS_SETRESUID, testUID, testUID, 0))
}

func (s scratch) makeOwned(name string, mode uint32, uid, gid int) {
	s.Helper()
	if mode&syscall.S_IFMT == syscall.S_IFDIR {
		s.ok(os.Mkdir(name, 0))
	} else {
		s.ok(syscall.Mknod(name, mode, 0))
	}
	s.ok(os.Chown(name, uid, gid), syscall.Chmod(name, mode&0o7777))
}

func TestChangesOfIDs(t *testing.T) {
	s := enterScratchAsRoot(t)
	s.makeOwned("secret", 0o600, 0, 0)
	s.dropPrivileges()
	groups, err := syscall.Getgroups()
	s.ok(err)
	s.equal(groups, []int{extraGID})
	s.fails(changeIDs(syscall.SYS_SETGROUPS, 0, 0, 0), syscall.EPERM)
	s.fails(changeIDs(syscall.SYS_SETUID, strangerID, 0, 0), syscall.EPERM)
	s.fails(changeIDs(syscall.SYS_SETUID, keepID, 0, 0), syscall.EINVAL)
	s.fails(changeIDs(syscall.SYS_SETRESUID, keepID, keepID, strangerID), syscall.EPERM)
	s.fails(changeIDs(syscall.SYS_SETREGID, 0, keepID, 0), syscall.EPERM)

	s.ok(changeIDs(syscall.SYS_SETREGID, keepID, testGID, 0))
	s.equal(readIDs(syscall.SYS_GETRESGID), []int{testGID, testGID, 0})
	s.ok(changeIDs(syscall.SYS_SETREGID, testGID, keepID, 0))
	s.equal(readIDs(syscall.SYS_GETRESGID), []int{testGID, testGID, testGID})

	header, sets := [2]uint32{0x20080522}, [6]uint32{1}
	syscall.RawSyscall(syscall.SYS_CAPGET, uintptr(unsafe.Pointer(&header)), uintptr(unsafe.Pointer(&sets)), 0)
	s.equal(sets[0] == 0 && sets[1] != 0, true) // permitted, but not effective

	s.ok(changeIDs(syscall.SYS_SETUID, 0, 0, 0), tryOpen("secret", syscall.O_RDWR))
	s.equal(readIDs(syscall.SYS_GETRESUID), []int{testUID, 0, 0})
	s.fails(syscall.Access("secret", 4), syscall.EACCES)
	s.ok(changeIDs(syscall.SYS_SETFSUID, strangerID, 0, 0))
	s.fails(tryOpen("secret", syscall.O_RDONLY), syscall.EACCES)
	s.ok(changeIDs(syscall.SYS_SETFSUID, 0, 0, 0), tryOpen("secret", syscall.O_RDONLY))
}

func TestPermissionsOfFiles(t *testing.T) {
	s := enterScratchAsRoot(t)
	s.makeOwned("public", 0o644, 0, 0)
	s.makeOwned("shared", 0o4660, 0, extraGID)
	s.makeOwned("own", 0o066, testUID, 0)
	s.makeOwned("socket", syscall.S_IFSOCK|0o755, 0, 0)
	s.dropPrivileges()

	s.ok(tryOpen("public", syscall.O_RDONLY), tryOpen("own", oPath))
	s.fails(tryOpen("own", syscall.O_RDONLY), syscall.EACCES)
	s.fails(tryOpen("public", syscall.O_WRONLY), syscall.EACCES)
	s.fails(tryOpen("public", syscall.O_TRUNC), syscall.EACCES)
	s.fails(tryOpen("public", syscall.O_NOATIME), syscall.EPERM)
	s.fails(os.Truncate("public", 0), syscall.EACCES)
	s.fails(syscall.Setxattr("public", "user.a", nil, 0), syscall.EACCES)
	s.fails(syscall.Setxattr("shared", "trusted.a", nil, 0), syscall.EPERM)
	s.fails(syscall.Utime("public", nil), syscall.EACCES)
	s.ok(syscall.Utime("shared", nil))
	s.fails(os.Chtimes("shared", time.Now(), time.Now()), syscall.EPERM)
	s.put("shared", "text")
	s.equal(s.lstat("shared").Mode&0o7777, 0o660)

	s.fails(os.Chmod("shared", 0), syscall.EPERM)
	s.fails(os.Chown("shared", -1, testGID), syscall.EPERM)
	s.fails(os.Chown("own", strangerID, -1), syscall.EPERM)
	s.fails(os.Chown("own", -1, strangerID), syscall.EPERM)
	s.ok(syscall.Chmod("own", 0o2755))
	s.equal(s.lstat("own").Mode&0o7777, 0o755)
	s.ok(os.Chown("own", testUID, extraGID), os.WriteFile("new", []byte("text"), 0))
	s.equal([]uint32{s.lstat("new").Uid, s.lstat("new").Gid}, []int{testUID, testGID})

	fd, err := syscall.Socket(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	s.ok(err)
	defer syscall.Close(fd)
	s.fails(syscall.Connect(fd, &syscall.SockaddrUnix{Name: "socket"}), syscall.EACCES)
}

func TestPermissionsOfDirectories(t *testing.T) {
	s := enterScratchAsRoot(t)
	for name, mode := range map[string]uint32{"closed": 0o744, "unlisted": 0o711, "sticky": 0o1777, "group": 0o2777} {
		s.makeOwned(name, syscall.S_IFDIR|mode, 0, strangerID)
		s.makeOwned(name+"/f", 0o666, 0, 0)
	}
	s.dropPrivileges()

	s.ok(tryOpen("unlisted/f", syscall.O_RDWR|syscall.O_CREAT), tryOpen("closed", 0), os.Symlink("closed/f", "link"))
	s.fails(errorOf(os.Stat("link")), syscall.EACCES)
	s.fails(errorOf(os.Stat("closed/missing")), syscall.EACCES)
	s.fails(syscall.Chdir("closed"), syscall.EACCES)
	s.fails(tryOpen("unlisted", 0), syscall.EACCES)
	s.fails(tryOpen("unlisted/g", syscall.O_CREAT), syscall.EACCES)
	s.fails(tryOpen("unlisted", oTmpfile|syscall.O_RDWR), syscall.EACCES)
	s.fails(os.Mkdir("unlisted/f", 0), syscall.EEXIST)
	s.fails(syscall.Unlink("unlisted/f"), syscall.EACCES)
	s.fails(syscall.Rmdir("unlisted/f"), syscall.EACCES)
	s.fails(syscall.Link("link", "unlisted/g"), syscall.EACCES)
	s.fails(syscall.Rename("link", "unlisted/g"), syscall.EACCES)
	s.fails(syscall.Rename("closed", "group/closed"), syscall.EACCES)
	s.ok(syscall.Rename("closed", "renamed"))

	s.put("sticky/own", "")
	s.fails(syscall.Unlink("sticky/f"), syscall.EPERM)
	s.fails(syscall.Rename("sticky/f", "f"), syscall.EPERM)
	s.fails(syscall.Rename("sticky/own", "sticky/f"), syscall.EPERM)
	s.ok(syscall.Unlink("sticky/own"), syscall.Unlink("group/f"), os.Mkdir("group/d", 0o700))
	s.equal(s.lstat("group/d").Gid, strangerID)
}
