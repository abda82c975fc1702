//go:build linux && amd64

// Command native is a key-value server with a child process. Its argument plants a bug in either.
package main

import (
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"os/exec"
	"runtime/debug"
	"sync"
	"syscall"
	"time"
	"unsafe"
)

var bug = os.Args[1]

func main() {
	if len(os.Args) > 2 {
		runChild()
	}
	syscall.Sync() // a killed process may have left a value unsynced
	go superviseChild()
	var mu sync.Mutex
	log.Fatal(http.ListenAndServe(":80", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			panic(http.ErrAbortHandler)
		}
		mu.Lock()
		defer mu.Unlock()
		if r.Method == http.MethodPut {
			store(r.URL.Path, body)
			return
		}
		value, err := os.ReadFile(r.URL.Path)
		if err != nil {
			w.WriteHeader(http.StatusNotFound)
		}
		w.Write(value)
	})))
}

func superviseChild() {
	child := exec.Command(os.Args[0], bug, "child")
	child.Stderr = os.Stderr
	err := child.Run()
	time.Sleep(100 * time.Millisecond)
	log.Fatal("the child has ended: ", err)
}

func store(path string, value []byte) {
	f, err := os.Create(path + ".new")
	abortOn(err)
	defer f.Close()
	_, err = f.Write(value)
	abortOn(err)
	if bug == "unsynced" {
		abortOn(os.Rename(f.Name(), path))
		return
	}
	abortOn(f.Sync())
	abortOn(os.Rename(f.Name(), path))
	syscall.Sync()
}

// abortOn stops as a C program does.
func abortOn(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "PANIC:", err)
		removeHandler(syscall.SIGABRT)
		syscall.Tgkill(os.Getpid(), syscall.Gettid(), syscall.SIGABRT)
	}
}

func removeHandler(signal syscall.Signal) {
	var action [4]uint64
	syscall.RawSyscall6(syscall.SYS_RT_SIGACTION, uintptr(signal), uintptr(unsafe.Pointer(&action)), 0, 8, 0, 0)
}

func runChild() {
	time.Sleep(time.Second)
	if os.Mkdir("/misbehaved", 0o777) != nil {
		bug = "none"
	}
	switch bug {
	case "segfault":
		removeHandler(syscall.SIGSEGV)
		increment(nil)
	case "abort":
		abortOn(io.ErrUnexpectedEOF)
	case "panic":
		increment(nil)
	case "core":
		debug.SetTraceback("crash")
		increment(nil)
	case "random":
		leakRandomness()
	case "unsupported":
		syscall.PtraceAttach(1)
	}
	for {
		time.Sleep(time.Hour)
	}
}

//go:noinline
func increment(n *int) { *n++ }

// leakRandomness writes the result of the real rdrand to a pipe, where no step shows it. The loop outlasts any single-stepping.
func leakRandomness() {
	const code = "\xb9\x00\x00\x10\x00" + // mov $0x100000, %ecx
		"\xff\xc9\x75\xfc" + // dec %ecx; jnz back
		"\x48\x0f\xc7\xf0\xc3" // rdrand %rax; ret
	page, err := syscall.Mmap(-1, 0, len(code), syscall.PROT_READ|syscall.PROT_WRITE|syscall.PROT_EXEC, syscall.MAP_PRIVATE|syscall.MAP_ANON)
	abortOn(err)
	copy(page, code)
	closure := &struct{ entry *byte }{&page[0]}
	number := (*(*func() uint64)(unsafe.Pointer(&closure)))()
	var pipe [2]int
	abortOn(syscall.Pipe(pipe[:]))
	syscall.Write(pipe[1], unsafe.Slice((*byte)(unsafe.Pointer(&number)), 8))
}
