package races

import (
	"iter"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// The tests in this file are correct, and hard on a scheduler.

func TestSoundSpinning(t *testing.T) {
	var stage atomic.Int32
	spin := func() {
		for stage.Load() < 1 {
		}
		stage.Add(1)
	}
	yield := func() {
		for stage.Load() < 2 {
			runtime.Gosched()
		}
	}
	runAll(t, spin, yield, func() { stage.Add(1) })
}

func TestSoundContention(t *testing.T) {
	var total atomic.Int64
	count := func() {
		for range 50_000 {
			total.Add(1)
		}
	}
	if runAll(t, count, count, count); total.Load() != 150_000 {
		t.Fatal(total.Load())
	}
}

func growStack(depth int) byte {
	var frame [512]byte
	if depth > 0 {
		frame[depth] = growStack(depth - 1)
	}
	return frame[depth]
}

// The collector shrinks the stacks of preempted goroutines, whose pending arguments point into them.
func TestSoundCollection(t *testing.T) {
	work := func() {
		var onStack int64
		var latest atomic.Pointer[[]int64]
		for i := range int64(8) {
			growStack(100)
			latest.Store(&[]int64{i})
			if atomic.AddInt64(&onStack, 1); onStack != i+1 || (*latest.Load())[0] != i {
				panic("a write is lost")
			}
			if i%4 == 0 {
				runtime.GC()
			}
		}
	}
	runAll(t, work, work, work)
}

func TestSoundCoroutines(t *testing.T) {
	var total atomic.Int64
	pull := func() {
		next, stop := iter.Pull(func(yield func(int64) bool) {
			for yield(total.Add(1)) {
			}
		})
		defer stop()
		for range 5 {
			next()
		}
	}
	if runAll(t, slices.Repeat([]func(){pull}, 100)...); total.Load() != 500 {
		t.Fatal(total.Load())
	}
}

func TestSoundBubble(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var flushed atomic.Bool
		var group sync.WaitGroup
		began := time.Now()
		group.Go(func() { time.Sleep(time.Millisecond); flushed.Store(true) })
		if time.Sleep(2 * time.Millisecond); !flushed.Load() || time.Since(began) != 2*time.Millisecond {
			t.Error("the bubble's clock is not exact")
		}
		group.Wait()
	})
}

func TestSoundSleeps(t *testing.T) {
	runAll(t, func() {
		for range 1000 {
			time.Sleep(time.Millisecond)
		}
	})
}
