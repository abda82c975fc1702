// Package races has twenty small concurrency bugs, in the categories of the GoKer benchmark. With FIXED=1 in the
// environment, each test runs its corrected form.
package races

import (
	"os"
	"testing"
	"time"
)

var fixed = os.Getenv("FIXED") != ""

// runAll runs each function in a goroutine, and fails the test if one panics or blocks.
func runAll(t *testing.T, functions ...func()) {
	t.Helper()
	ends := make(chan any, len(functions))
	for _, f := range functions {
		go func() {
			defer func() { ends <- recover() }()
			f()
		}()
	}
	timeout := time.After(2 * time.Second)
	for range functions {
		select {
		case p := <-ends:
			if p != nil {
				t.Fatal("panic:", p)
			}
		case <-timeout:
			t.Fatal("a goroutine is blocked")
		}
	}
}
