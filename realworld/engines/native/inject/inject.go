//go:build bugs

// Package inject makes Linux itself fail system calls, for tests that reproduce bugs without seedbed.
package inject

import (
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"syscall"
	"testing"
)

const directoryVariable = "NATIVE_CHILD_DIRECTORY"

// PrepareChild returns a temporary directory, and a function that runs body on it in a child process under strace.
// The child is this test again, so PrepareChild must be the test's first statement.
func PrepareChild(t *testing.T, body func(dir string)) (dir string, strace func(options ...string) string) {
	if dir := os.Getenv(directoryVariable); dir != "" {
		runtime.LockOSThread() // strace counts the calls of each thread separately
		body(dir)
		t.SkipNow()
	}
	dir = t.TempDir()
	return dir, func(options ...string) string {
		t.Helper()
		log := t.TempDir() + "/strace.log"
		args := append([]string{"-f", "-o", log}, options...)
		child := exec.Command("strace", append(args, os.Args[0], "-test.run=^"+t.Name()+"$", "-test.timeout=5m")...)
		child.Env = append(os.Environ(), directoryVariable+"="+dir)
		output, err := child.CombinedOutput()
		if calls, _ := os.ReadFile(log); !injected.Match(calls) {
			t.Fatalf("strace %v injected no fault: %v\n%s", options, err, output)
		}
		return string(output)
	}
}

var injected = regexp.MustCompile(`\(INJECTED\)|killed by SIGKILL`)

// LimitFileSize runs body while no file can grow beyond size bytes. A write across the limit is cut short.
func LimitFileSize(t *testing.T, size uint64, body func()) {
	var old syscall.Rlimit
	Check(t, syscall.Getrlimit(syscall.RLIMIT_FSIZE, &old))
	Check(t, syscall.Setrlimit(syscall.RLIMIT_FSIZE, &syscall.Rlimit{Cur: size, Max: old.Max}))
	defer func() { Check(t, syscall.Setrlimit(syscall.RLIMIT_FSIZE, &old)) }()
	body()
}

// Check ends a test after an error that is not the bug.
func Check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
