package dataraces

import (
	"os"
	"os/exec"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

func runTwice(f func()) {
	var group sync.WaitGroup
	group.Go(f)
	group.Go(f)
	group.Wait()
}

// Each goroutine has switch points, but nothing orders the two.
func TestUnrelatedLocks(t *testing.T) {
	var shared int
	runTwice(func() {
		var own sync.Mutex
		own.Lock()
		shared = 1
		own.Unlock()
	})
	_ = shared
}

// Only a switch between the two atomic operations gives a race.
func TestClaim(t *testing.T) {
	var claimed int32
	var owners int
	runTwice(func() {
		if atomic.LoadInt32(&claimed) == 0 {
			atomic.StoreInt32(&claimed, 1)
			owners++
		}
	})
}

func TestSoundLockedThreads(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(3))
	var lock sync.Mutex
	var count int
	runTwice(func() {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		for range 10 {
			lock.Lock()
			count++
			lock.Unlock()
		}
		runtime.GC()
	})
}

func TestSoundBlockingCall(t *testing.T) {
	var pipe [2]int
	if err := syscall.Pipe(pipe[:]); err != nil {
		t.Fatal(err)
	}
	go func() { syscall.Write(pipe[1], []byte{1}) }()
	runtime.Gosched()
	syscall.Read(pipe[0], []byte{0})
}

func TestSoundCountingSpin(t *testing.T) {
	var done atomic.Bool
	var turns atomic.Int64
	time.AfterFunc(time.Millisecond, func() { done.Store(true) })
	for !done.Load() {
		turns.Add(1)
	}
}

func TestSoundSubprocess(t *testing.T) {
	if out, err := exec.Command(os.Args[0], "-test.run=Blocking").Output(); string(out) != "PASS\n" {
		t.Fatalf("%q, %v", out, err)
	}
}

var jobs = make(chan int)

func TestAbandonedSender(*testing.T) {
	go func() { make(chan int) <- 1 }()
	go func() { <-jobs }() // may still wake
}

// Each loop outlasts the detector's history.
func TestLongLoops(*testing.T) {
	shared := map[int]int{0: 0}
	runTwice(func() {
		for i := range 100_000 {
			shared[0] = i
		}
	})
}
