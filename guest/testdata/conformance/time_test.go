// Package conformance asserts what a Go program observes on Linux. It runs natively and as a guest, and both must pass.
package conformance

import (
	"context"
	"math/rand"
	"net"
	"os"
	"runtime"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

var (
	timerOfInit    = time.NewTimer(time.Hour) // before the first reading of the wall clock
	constantSource = rand.New(rand.NewSource(0x5eedbed5eedbed))
	timeOfInit     = time.Now()
	initToMain     time.Duration
)

func TestMain(m *testing.M) {
	initToMain = time.Now().Round(0).Sub(timeOfInit.Round(0))
	os.Exit(m.Run())
}

func TestInitializationIsPartOfTheRun(t *testing.T) {
	if initToMain < 0 || initToMain > 10*time.Second {
		t.Errorf("initialization was %v before main", initToMain)
	}
	if !timerOfInit.Stop() {
		t.Error("a timer of an hour has expired")
	}
	if got, want := constantSource.Int63(), rand.New(rand.NewSource(0x5eedbed5eedbed)).Int63(); got != want {
		t.Errorf("a source with a constant seed gave %d, not %d", got, want)
	}
}

func TestBusyGoroutinesSeeATimer(t *testing.T) {
	for name, step := range map[string]func(){
		"empty loop":  func() {},
		"Gosched":     runtime.Gosched,
		"system call": func() { syscall.Getpid() },
		"allocation":  func() { escaped = make([]byte, 100) },
		"large frame": func() { useLargeFrame(3) },
	} {
		t.Run(name, func(*testing.T) {
			var fired atomic.Bool
			time.AfterFunc(5*time.Millisecond, func() { fired.Store(true) })
			for !fired.Load() {
				step()
			}
		})
	}
}

var escaped []byte

//go:noinline
func useLargeFrame(depth int) byte {
	var frame [8 << 10]byte
	frame[depth] = 1
	if depth == 0 {
		return frame[len(escaped)]
	}
	return useLargeFrame(depth-1) + frame[len(escaped)]
}

func TestLoopWithoutCallsIsPreempted(*testing.T) {
	var set atomic.Bool
	go set.Store(true)
	for !set.Load() {
	}
}

func TestRetriesOverLoopbackReachTheirDeadline(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	for ctx.Err() == nil {
		if c, err := net.Dial("tcp", l.Addr().String()); err == nil {
			c.Close() // Linux can connect a socket to itself
		}
	}
}

func TestComputingUsesCPUTime(t *testing.T) {
	read := func() time.Duration {
		var usage syscall.Rusage
		if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
			t.Fatal(err)
		}
		return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
	}
	cpu, wall, sum := read(), time.Now(), 0
	for i := range 20_000_000 {
		sum += i
	}
	if used, passed := read()-cpu, time.Since(wall); used < time.Millisecond || passed < time.Millisecond {
		t.Errorf("the sum %d took %v of CPU time in %v", sum, used, passed)
	}
}

func TestNanosleepBlocksOneGoroutine(t *testing.T) {
	var fired atomic.Bool
	time.AfterFunc(time.Millisecond, func() { fired.Store(true) })
	began := time.Now()
	for left := syscall.NsecToTimespec(int64(200 * time.Millisecond)); syscall.Nanosleep(&left, &left) == syscall.EINTR; {
	}
	if slept := time.Since(began); slept < 200*time.Millisecond || !fired.Load() {
		t.Errorf("slept for %v; the timer fired: %t", slept, fired.Load())
	}
}
