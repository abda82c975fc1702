package commands

import (
	"fmt"
	"io"
	"sync/atomic"
	"time"
)

// progress periodically reports how many seeds of a package are done, as sweeps do. Short runs print nothing.
type progress struct {
	done, failed atomic.Int64
	test         atomic.Value // string: the name of one that runs
	quit         chan struct{}
}

const progressEvery = 15 * time.Second

func (t *testCommand) startProgress(path string) *progress {
	p := &progress{quit: make(chan struct{})}
	p.test.Store("")
	go p.printPeriodically(t.build.Stderr, path, t.seeds.Len())
	return p
}

func (p *progress) printPeriodically(to io.Writer, path string, seeds uint64) {
	tick := time.NewTicker(progressEvery)
	defer tick.Stop()
	for started := time.Now(); ; {
		select {
		case <-tick.C:
			past, done := time.Since(started), p.done.Load()
			fmt.Fprintf(to, "%s: %d of %d seeds, %d failed, %.0f seeds/s; %s %s\n", past.Round(time.Second), done, seeds, p.failed.Load(), float64(done)/past.Seconds(), path, p.test.Load())
		case <-p.quit:
			return
		}
	}
}

func (p *progress) stop() { close(p.quit) }
