package races

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

func TestLockOrder(t *testing.T) {
	var accounts [2]sync.Mutex
	transfer := func(from, to int) {
		if fixed {
			from, to = min(from, to), max(from, to)
		}
		accounts[from].Lock()
		defer accounts[from].Unlock()
		accounts[to].Lock()
		defer accounts[to].Unlock()
	}
	runAll(t, func() { transfer(0, 1) }, func() { transfer(1, 0) })
}

func TestLockCycleOfThree(t *testing.T) {
	var shards [3]sync.Mutex
	merge := func(a, b int) func() {
		if fixed {
			a, b = min(a, b), max(a, b)
		}
		return func() {
			shards[a].Lock()
			shards[b].Lock()
			shards[b].Unlock()
			shards[a].Unlock()
		}
	}
	runAll(t, merge(0, 1), merge(1, 2), merge(2, 0))
}

func TestRecursiveReadLock(t *testing.T) {
	var mu sync.RWMutex
	size := 0
	describe := func() {
		mu.RLock()
		defer mu.RUnlock()
		if !fixed {
			mu.RLock()
			defer mu.RUnlock()
		}
		_ = size
	}
	runAll(t, describe, func() { mu.Lock(); size++; mu.Unlock() })
}

func TestLockLeakedOnRecheck(t *testing.T) {
	var mu sync.Mutex
	var closed atomic.Bool
	write := func() {
		if closed.Load() {
			return
		}
		mu.Lock()
		if closed.Load() && !fixed {
			return
		}
		mu.Unlock()
	}
	runAll(t, write, func() { closed.Store(true) })
	runAll(t, mu.Lock)
}

func TestSignalWithoutLock(t *testing.T) {
	changed := sync.NewCond(new(sync.Mutex))
	var ready atomic.Bool
	wait := func() {
		changed.L.Lock()
		defer changed.L.Unlock()
		for !ready.Load() {
			changed.Wait()
		}
	}
	runAll(t, wait, func() {
		if fixed {
			changed.L.Lock()
			defer changed.L.Unlock()
		}
		ready.Store(true)
		changed.Signal()
	})
}

func TestDroppedNotification(t *testing.T) {
	var pending atomic.Int32
	notify := make(chan struct{})
	if fixed {
		notify = make(chan struct{}, 1)
	}
	consume := func() {
		for pending.Load() == 0 {
			<-notify
		}
	}
	runAll(t, consume, func() {
		pending.Add(1)
		select {
		case notify <- struct{}{}:
		default:
		}
	})
}

func TestSenderAbandonedAtDeadline(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Millisecond)
	defer cancel()
	reply := make(chan int)
	if fixed {
		reply = make(chan int, 1)
	}
	runAll(t, func() { time.Sleep(time.Millisecond); reply <- 1 }, func() {
		select {
		case <-reply:
		case <-ctx.Done():
		}
	})
}

func TestLengthCheckedBeforeReceive(t *testing.T) {
	idle := make(chan int, 1)
	idle <- 1
	take := func() {
		if fixed {
			select {
			case <-idle:
			default:
			}
		} else if len(idle) > 0 {
			<-idle
		}
	}
	runAll(t, take, take)
}

func TestSendUnderLock(t *testing.T) {
	var mu sync.Mutex
	events, subscribed := make(chan int, 1), true
	publish := func() {
		mu.Lock()
		defer mu.Unlock()
		if subscribed && !(fixed && len(events) == cap(events)) {
			events <- 1
		}
	}
	unsubscribe := func() {
		<-events
		mu.Lock()
		defer mu.Unlock()
		subscribed = false
	}
	runAll(t, unsubscribe, publish, publish, publish)
}

func TestWaitUnderLock(t *testing.T) {
	var mu sync.Mutex
	var workers sync.WaitGroup
	stopped := false
	work := func() {
		mu.Lock()
		if stopped {
			mu.Unlock()
			return
		}
		workers.Add(1)
		mu.Unlock()
		defer workers.Done()
		mu.Lock() // to store the result
		defer mu.Unlock()
	}
	runAll(t, work, func() {
		mu.Lock()
		if stopped = true; !fixed {
			workers.Wait()
		}
		mu.Unlock()
		workers.Wait()
	})
}

func TestOnceAndLock(t *testing.T) {
	var mu sync.Mutex
	var once sync.Once
	var loaded atomic.Bool
	get := func() {
		once.Do(func() { mu.Lock(); loaded.Store(true); mu.Unlock() })
	}
	runAll(t, get, func() {
		if !fixed {
			mu.Lock()
			defer mu.Unlock()
		}
		once.Do(func() { loaded.Store(true) })
	})
}
