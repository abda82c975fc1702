// Package parallel spreads independent runs over the cores of the real machine. Its results do not depend on their scheduling.
package parallel

import (
	"cmp"
	"context"
	"runtime"
	"sync"
	"sync/atomic"
)

// Map returns f(0) to f(n-1), or a prefix of them if ctx ends. Workers take the indices in order; 0 workers means one per core.
func Map[R any](ctx context.Context, workers, n int, f func(i int) R) []R {
	results := make([]R, n)
	var next atomic.Int64
	var group sync.WaitGroup
	for range min(cmp.Or(workers, runtime.GOMAXPROCS(0)), n) {
		group.Go(func() {
			for ctx.Err() == nil {
				i := int(next.Add(1)) - 1
				if i >= n {
					return
				}
				results[i] = f(i)
			}
		})
	}
	group.Wait()
	return results[:min(int(next.Load()), n)]
}
