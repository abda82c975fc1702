package conformance

import (
	"errors"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"
	"time"
	"unsafe"
)

// wantErrno fails a test unless err is want. An Errno of 0 stands for success.
func wantErrno(t *testing.T, what string, err error, want syscall.Errno) {
	t.Helper()
	if got, _ := errors.AsType[syscall.Errno](err); got != want || got == 0 && err != nil && err != syscall.Errno(0) {
		t.Fatalf("%s: got error %v, want errno %d (%v)", what, err, int(want), want)
	}
}

func TestTheSystemIsLinux(t *testing.T) {
	var name syscall.Utsname
	wantErrno(t, "uname", syscall.Uname(&name), 0)
	if system := unsafe.String((*byte)(unsafe.Pointer(&name.Sysname)), 6); system != "Linux\x00" || runtime.GOOS != "linux" {
		t.Errorf("uname says %q, and GOOS is %s", system, runtime.GOOS)
	}
	if os.Getpagesize() != 4096 || syscall.ENOSPC != 28 {
		t.Errorf("pages have %d bytes, and ENOSPC is %d", os.Getpagesize(), syscall.ENOSPC)
	}
}

func TestCallerFindsItsSource(t *testing.T) {
	_, file, _, _ := runtime.Caller(0)
	if _, err := os.Stat(filepath.Join(filepath.Dir(file), "time_test.go")); err != nil || !filepath.IsAbs(file) {
		t.Errorf("the caller is in %s: %v", file, err)
	}
}

func TestSignalsThatNobodyHandlesAreDiscarded(t *testing.T) {
	for _, s := range []syscall.Signal{syscall.SIGWINCH, syscall.SIGCHLD, syscall.SIGUSR1, syscall.SIGALRM} {
		wantErrno(t, s.String(), syscall.Kill(os.Getpid(), s), 0)
	}
	time.Sleep(10 * time.Millisecond)
	wantErrno(t, "signal 99", syscall.Kill(os.Getpid(), 99), syscall.EINVAL)
}

func TestSignalReachesABusyProgram(t *testing.T) {
	received := make(chan os.Signal, 1)
	signal.Notify(received, syscall.SIGHUP)
	defer signal.Stop(received)
	wantErrno(t, "kill", syscall.Kill(os.Getpid(), syscall.SIGHUP), 0)
	for len(received) == 0 {
	}
}

func TestLimitOfOpenFiles(t *testing.T) {
	var limit syscall.Rlimit
	wantErrno(t, "getrlimit", syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit), 0)
	defer syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit)
	wantErrno(t, "soft above hard", syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Cur: 2, Max: 1}), syscall.EINVAL)
	wantErrno(t, "setrlimit", syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Cur: 3, Max: limit.Max}), 0)
	_, err := syscall.Dup(1)
	wantErrno(t, "dup", err, syscall.EMFILE)
}

func TestInvalidCalls(t *testing.T) {
	_, _, errno := syscall.Syscall(syscall.SYS_UNAME, 8, 0, 0)
	wantErrno(t, "a null pointer", errno, syscall.EFAULT)
	wantErrno(t, "a closed descriptor", syscall.Close(100_000), syscall.EBADF)
	_, err := syscall.Wait4(-1, nil, syscall.WNOHANG, nil)
	wantErrno(t, "wait4", err, syscall.ECHILD)
}

func TestStandardStreams(t *testing.T) {
	for _, f := range []*os.File{os.Stdin, os.Stdout, os.Stderr} {
		if info, err := f.Stat(); err != nil || info.IsDir() {
			t.Errorf("%s: %v, %v", f.Name(), info, err)
		}
	}
}

func TestProcessSettingsCanBeReadBack(t *testing.T) {
	runtime.LockOSThread() // on Linux the name is a thread's; this one ends with the test
	name := [20]byte([]byte("a-rather-long-name\x00\x00"))
	_, _, errno := syscall.Syscall(syscall.SYS_PRCTL, syscall.PR_SET_NAME, uintptr(unsafe.Pointer(&name)), 0)
	wantErrno(t, "set the name", errno, 0)
	syscall.Syscall(syscall.SYS_PRCTL, syscall.PR_GET_NAME, uintptr(unsafe.Pointer(&name)), 0)
	wantValue(t, string(name[:16]), "a-rather-long-n\x00")
	for _, value := range []uintptr{0, 1} {
		syscall.Syscall(syscall.SYS_PRCTL, syscall.PR_SET_DUMPABLE, value, 0)
		dumpable, _, _ := syscall.Syscall(syscall.SYS_PRCTL, syscall.PR_GET_DUMPABLE, 0, 0)
		wantValue(t, dumpable, value)
	}
}
