//go:build bugs

// Package native reproduces bugs of storage engines on Linux, without seedbed. Each test fails with "BUG:" while its
// bug exists. Most need strace.
package native

import (
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"syscall"
	"testing"
)

const directoryVariable = "NATIVE_CHILD_DIRECTORY"

// prepareChild returns a temporary directory, and a function that runs body on it in a child process under strace.
// The child is this test again, so prepareChild must be the test's first statement.
func prepareChild(t *testing.T, body func(dir string)) (dir string, strace func(options ...string) string) {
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

// limitFileSize runs body while no file can grow beyond size bytes. A write across the limit is cut short.
func limitFileSize(t *testing.T, size uint64, body func()) {
	var old syscall.Rlimit
	check(t, syscall.Getrlimit(syscall.RLIMIT_FSIZE, &old))
	check(t, syscall.Setrlimit(syscall.RLIMIT_FSIZE, &syscall.Rlimit{Cur: size, Max: old.Max}))
	defer func() { check(t, syscall.Setrlimit(syscall.RLIMIT_FSIZE, &old)) }()
	body()
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
