package sweep

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/schollz/progressbar/v3"

	"github.com/seedbed-sim/seedbed/cli/internal/app"
)

// progress tells how far a sweep is: a bar on a terminal, and else a line now and then. Workers only count; a goroutine of
// its own looks at the counts and prints.
type progress struct {
	done, failed atomic.Int64
	scenario     atomic.Value // string: the one at hand

	total int64         // seeds; 0 if it goes by time
	spent time.Duration // otherwise
	start time.Time
	quit  chan struct{}
	group sync.WaitGroup
}

func (s *sweep) startProgress() *progress {
	p := &progress{spent: s.spent, start: time.Now(), quit: make(chan struct{})}
	if s.seeds != nil {
		p.total = int64(min(s.seeds.Len(), 1<<40)) * int64(len(s.list))
	}
	p.begin("")
	show, every := s.lines(p), app.LineEvery
	if app.IsTerminal(s.Stderr) {
		show, every = s.bar(p), app.BarEvery
	}
	p.group.Go(func() {
		tick := time.NewTicker(every)
		defer tick.Stop()
		for {
			select {
			case <-tick.C:
				show(false)
			case <-p.quit:
				show(true)
				return
			}
		}
	})
	return p
}

func (p *progress) begin(scenario string) { p.scenario.Store(scenario) }

func (p *progress) stop() {
	close(p.quit)
	p.group.Wait()
}

// bar is a progress bar that vanishes at the end: the summary takes its place.
func (s *sweep) bar(p *progress) func(over bool) {
	top, count := p.total, progressbar.OptionShowCount()
	if top == 0 {
		top, count = int64(p.spent), func(*progressbar.ProgressBar) {}
	}
	bar := progressbar.NewOptions64(top, count, progressbar.OptionSetWriter(s.Stderr), progressbar.OptionSetWidth(30),
		progressbar.OptionClearOnFinish(), progressbar.OptionSetElapsedTime(true), progressbar.OptionSetPredictTime(true))
	text := ""
	return func(over bool) {
		if over {
			bar.Finish()
			return
		}
		at := p.done.Load()
		if p.total == 0 {
			at = int64(time.Since(p.start))
		}
		if now := fmt.Sprintf("%s, %d failed", p.scenario.Load(), p.failed.Load()); now != text {
			text = now
			bar.Describe(text) // which draws it
		}
		bar.Set64(min(at, top-1)) // the bar is full when all is over, and not before
	}
}

// lines are for logs: a sweep that is over soon prints none.
func (s *sweep) lines(p *progress) func(over bool) {
	return func(over bool) {
		if over {
			return
		}
		of, past := "", time.Since(p.start)
		if p.total > 0 {
			of = fmt.Sprintf(" of %d", p.total)
		}
		done := p.done.Load()
		fmt.Fprintf(s.Stderr, "%s: %d%s seeds, %d failed, %s seeds/s; %s\n", past.Round(time.Second), done, of, p.failed.Load(),
			short(float64(done)/past.Seconds()), p.scenario.Load())
	}
}
