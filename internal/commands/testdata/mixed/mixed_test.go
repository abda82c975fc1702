// Package mixed has tests that fail in many ways. The variable CASE switches on those that would end or fail all runs.
package mixed

import (
	"math/rand/v2"
	"os"
	"testing"
	"time"

	"github.com/seedbed-sim/seedbed/assert"
)

func is(name string) bool { return os.Getenv("CASE") == name }

func TestMain(m *testing.M) {
	assert.Always(!is("main"), "the setup works", nil)
	m.Run()
}

func TestOften(t *testing.T) {
	if is("seeds") && rand.IntN(2) == 0 {
		t.Error("heads")
	}
	if is("date") && time.Now().Year() < 2030 {
		t.Error("certificate is not yet valid")
	}
}

func TestRarely(t *testing.T) {
	if is("seeds") && rand.IntN(8) == 0 {
		t.Error("one in eight")
	}
}

func TestTable(t *testing.T) {
	t.Run("always", func(t *testing.T) {
		if is("seeds") {
			t.Error("each time")
		}
	})
	t.Run("rarely", func(t *testing.T) {
		if is("seeds") && rand.IntN(8) == 0 {
			t.Error("a rare row")
		}
	})
}

func withdraw(balance int) {
	assert.Always(balance >= 0, "nobody owes anything", map[string]any{"balance": balance})
	assert.Sometimes(balance > 100, "somebody is rich", nil)
	assert.Sometimes(balance == 0, "somebody is broke", nil)
	if balance > 100 {
		assert.Reachable("a bonus is paid", nil)
	}
}

// TestSleeper and TestBystander overlap: the sleeper goes wrong after the bystander has had the last word.
func TestSleeper(t *testing.T) {
	t.Parallel()
	time.Sleep(2 * time.Second)
	done := make(chan bool)
	go func() {
		switch {
		case is("assert"):
			withdraw(-1)
			withdraw(-2)
		case is("goroutine panic"):
			panic("oops")
		}
		close(done)
	}()
	<-done
	if is("panic") {
		panic("oops")
	}
}

func TestBystander(t *testing.T) {
	t.Parallel()
	time.Sleep(time.Second)
	t.Log("innocent")
	withdraw(0)
	time.Sleep(2 * time.Second)
}

func TestNested(t *testing.T) {
	t.Run("inner", func(t *testing.T) {
		switch {
		case is("assert"):
			withdraw(-3)
		case is("hang"):
			select {}
		}
	})
}

func TestTimer(t *testing.T) {
	if is("assert") {
		time.AfterFunc(time.Second, func() { assert.Unreachable("a timer fires", nil) })
		time.Sleep(2 * time.Second)
		t.Skip("which must not hide the violation")
	}
}
