package races

import (
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

func TestDoubleClose(t *testing.T) {
	done := make(chan struct{})
	stop := func() {
		select {
		case <-done:
		default:
			close(done)
		}
	}
	if fixed {
		stop = sync.OnceFunc(stop)
	}
	runAll(t, stop, stop)
}

func TestSendOnClosedChannel(t *testing.T) {
	var mu sync.Mutex
	queue, closed := make(chan int, 1), false
	submit := func() {
		mu.Lock()
		open := !closed
		if fixed {
			defer mu.Unlock()
		} else {
			mu.Unlock()
		}
		if open {
			queue <- 1
		}
	}
	runAll(t, submit, func() { mu.Lock(); closed = true; close(queue); mu.Unlock() })
}

func TestAddInsideGoroutine(t *testing.T) {
	var group sync.WaitGroup
	var flushed atomic.Bool
	started := make(chan struct{})
	if fixed {
		group.Add(1)
	}
	go func() {
		if close(started); !fixed {
			group.Add(1)
		}
		flushed.Store(true)
		group.Done()
	}()
	<-started
	if group.Wait(); !flushed.Load() {
		t.Fatal("Wait returned before the flush")
	}
}

func TestReferenceRevived(t *testing.T) {
	var references, frees atomic.Int32
	references.Store(1)
	release := func() {
		if references.Add(-1) == 0 {
			frees.Add(1)
		}
	}
	runAll(t, release, func() {
		if n := references.Load(); n > 0 && (!fixed && references.Add(1) > 0 || references.CompareAndSwap(n, n+1)) {
			release()
		}
	})
	if frees.Load() != 1 {
		t.Fatal("freed twice")
	}
}

func TestPublishedBeforeInitialized(t *testing.T) {
	var ready atomic.Bool
	var address atomic.Pointer[string]
	start := func() {
		ready.Store(!fixed)
		address.Store(new("localhost"))
		ready.Store(true)
	}
	runAll(t, start, func() {
		if ready.Load() && address.Load() == nil {
			panic("no address")
		}
	})
}

func TestLoadThenStore(t *testing.T) {
	var sessions sync.Map
	var opened atomic.Int32
	open := func() {
		if _, found := sessions.Load("alice"); found {
			return
		}
		if _, replaced := sessions.Swap("alice", true); !replaced || !fixed {
			opened.Add(1)
		}
	}
	if runAll(t, open, open); opened.Load() != 1 {
		t.Fatal("two sessions")
	}
}

func TestStaleTimerCallback(t *testing.T) {
	var mu sync.Mutex
	term, valid := 1, true
	expiry := time.AfterFunc(time.Millisecond, func() {
		mu.Lock()
		defer mu.Unlock()
		valid = fixed && term != 1
	})
	time.Sleep(3 * time.Millisecond)
	mu.Lock()
	expiry.Stop()
	term, valid = 2, true
	mu.Unlock()
	time.Sleep(3 * time.Millisecond)
	mu.Lock()
	defer mu.Unlock()
	if !valid {
		t.Fatal("the old timer ended the new lease")
	}
}

//go:noinline
func withItem(list []int, item int) []int { return append(list, item) }

func TestUnlockedAppend(t *testing.T) {
	var mu sync.Mutex
	var list []int
	add := func() {
		if fixed {
			mu.Lock()
			defer mu.Unlock()
		}
		list = withItem(list, 1)
	}
	if runAll(t, add, add); len(list) != 2 {
		t.Fatal("an item is lost")
	}
}

func TestCapturedVariable(t *testing.T) {
	var shared int
	var requests atomic.Int32
	handle := func(id int) func() {
		return func() {
			current := &shared
			if fixed {
				current = new(int)
			}
			*current = id
			if requests.Add(1); *current != id {
				panic("another request's ID")
			}
		}
	}
	runAll(t, handle(1), handle(2))
}
