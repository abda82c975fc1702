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
	loop         atomic.Value // string: the place at which it has polled since the previous line
	activity     atomic.Value // string: what takes the place of running seeds
	due, quit    chan struct{}
}

const (
	progressEvery = 15 * time.Second
	announceAfter = 3 * time.Second
)

func (t *testCommand) startProgress(path string) *progress {
	p := &progress{due: make(chan struct{}), quit: make(chan struct{})}
	p.test.Store("")
	p.loop.Store("")
	p.activity.Store("")
	go p.printPeriodically(t.build.Stderr, path, t.seeds.Len())
	return p
}

func (p *progress) printPeriodically(to io.Writer, path string, seeds uint64) {
	tick := time.NewTicker(progressEvery)
	defer tick.Stop()
	for started := time.Now(); ; {
		select {
		case <-tick.C:
		case <-p.due:
		case <-p.quit:
			return
		}
		past, done := time.Since(started), p.done.Load()
		fmt.Fprintf(to, "%s: %d of %d seeds, %d failed, %.0f seeds/s; %s %s\n", past.Round(time.Second), done, seeds, p.failed.Load(), float64(done)/past.Seconds(), path, p.describeWork())
	}
}

func (p *progress) describeWork() string {
	if activity := p.activity.Load().(string); activity != "" {
		return activity
	}
	if loop := p.loop.Swap(""); loop != "" {
		return fmt.Sprint(p.test.Load(), ", polling at ", loop)
	}
	return p.test.Load().(string)
}

// announce names an activity in progress lines until done is called. One that is not over in a moment gets a line of its own.
func (p *progress) announce(activity string) (done func()) {
	p.activity.Store(activity)
	timer := time.AfterFunc(announceAfter, func() {
		select {
		case p.due <- struct{}{}:
		case <-p.quit:
		}
	})
	return func() {
		timer.Stop()
		p.activity.Store("")
	}
}

func (p *progress) stop() { close(p.quit) }
