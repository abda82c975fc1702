// Package stuck has tests that leak, hang or poll, and healthy ones that resemble them.
package stuck

import (
	"context"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"
	"weak"
)

func lockBoth(first, second sync.Locker) {
	first.Lock()
	defer first.Unlock()
	time.Sleep(time.Second)
	second.Lock()
	defer second.Unlock()
}

func tick() {
	for range time.Tick(time.Millisecond) {
	}
}

var globalA, globalB sync.Mutex

func TestLeakGlobalCycle(t *testing.T) {
	go lockBoth(&globalA, &globalB)
	go lockBoth(&globalB, &globalA)
}

func TestLeakUpgrade(t *testing.T) {
	m := new(struct{ sync.RWMutex })
	go func() {
		m.RLock()
		m.Lock()
	}()
}

func TestLeakLateSender(t *testing.T) {
	t.Parallel()
	result := make(chan int)
	go func() {
		time.Sleep(time.Minute)
		result <- 1
	}()
}

func TestLeakAfterCollection(t *testing.T) {
	go sync.NewCond(lockedMutex()).Wait()
	for range 3 {
		runtime.GC()
	}
}

func lockedMutex() *sync.Mutex {
	m := new(sync.Mutex)
	m.Lock()
	return m
}

var (
	jobs      = make(chan int)
	turn      sync.Mutex
	weakOwner weak.Pointer[owner]
)

type owner struct{ stop chan int }

func startOwner() *owner {
	stop := make(chan int)
	go func() { <-stop }()
	return &owner{stop}
}

func TestHealthyWorkers(t *testing.T) {
	for range 3 {
		go func() {
			turn.Lock()
			defer turn.Unlock()
			<-jobs
		}()
	}
}

func TestHealthyOwners(t *testing.T) {
	runtime.SetFinalizer(startOwner(), func(o *owner) { close(o.stop) })
	runtime.AddCleanup(new(owner), func(stop chan int) { close(stop) }, startOwner().stop)
	weakOwner = weak.Make(startOwner())
	timed, sleeping, chained, reading := startOwner(), startOwner(), startOwner(), startOwner()
	time.AfterFunc(100*time.Hour, func() { close(timed.stop) })
	go func() { time.Sleep(100 * time.Hour); close(sleeping.stop) }()
	go func() { <-sleeping.stop; close(chained.stop) }()
	go func() { <-time.After(100 * time.Hour) }()
	r, w, _ := os.Pipe()
	go func() { r.Read(make([]byte, 1)); w.Close(); close(reading.stop) }()
}

func TestHealthySemaphore(t *testing.T) {
	go tick()
	m := lockedMutex()
	time.AfterFunc(5*time.Second, m.Unlock)
	m.Lock()
}

func TestCrashAfterExit(t *testing.T) {
	time.AfterFunc(time.Minute, func() { panic("go test never sees this") })
}

func TestHangBesideTicker(t *testing.T) {
	go tick()
	lockedMutex().Lock()
}

func TestPollForAnswer(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	for ctx.Err() == nil {
	}
}

func TestComputeUnderDeadline(t *testing.T) {
	var late atomic.Bool
	time.AfterFunc(time.Second, func() { late.Store(true) })
	for range 20_000_000 {
		if late.Load() {
			t.Fatal("too slow")
		}
	}
}

func TestStoreAfter(t *testing.T) {
	var value int
	race := func(t *testing.T, acquire, releaseAndStore func()) {
		value = 0
		seen := make(chan bool)
		go func() { acquire(); seen <- value != 0 }()
		releaseAndStore()
		if !<-seen {
			t.Error("the store came too late")
		}
	}
	t.Run("Unlock", func(t *testing.T) {
		m := lockedMutex()
		race(t, m.Lock, func() { time.Sleep(time.Second); m.Unlock(); value = 1 })
	})
	t.Run("close", func(t *testing.T) {
		c := make(chan int)
		race(t, func() { <-c }, func() { close(c); value = 1 })
	})
	t.Run("Done", func(t *testing.T) {
		var group sync.WaitGroup
		group.Add(1)
		race(t, group.Wait, func() { group.Done(); value = 1 })
	})
	t.Run("cancel", func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		race(t, func() { <-ctx.Done() }, func() { cancel(); value = 1 })
	})
}

func TestFailsAlways(t *testing.T) { t.Error("as planned") }

func TestNeverEnds(t *testing.T) { tick() }

func TestUnreadTicker(t *testing.T) {
	time.NewTicker(time.Nanosecond)
	lockedMutex().Lock()
}
