package leak

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/internal/inspect/unwind"
)

// A sender whose receiver has timed out leaks only during faults, so its number does not follow the requests. It counts as abandoned if
// it has been blocked for abandonedAfter at the end of a run.
const (
	abandonedAfter = 8 * time.Second
	minAbandoned   = 3
)

// slot is the history of a live goroutine.
type slot struct {
	unwind.Census
	born, lastRan int // numbers of samples, from 0
}

// suspend returns nil unless the process runs on WebAssembly.
func (w *Watcher) suspend(p *process) (*unwind.Process, unwind.List) {
	suspended, err := w.run.World.Node(p.node).(target).Suspend()
	if err != nil || suspended == nil || !p.IsMain() {
		return nil, 0
	}
	if w.lists[suspended.Table] == 0 {
		w.lists[suspended.Table] = suspended.FindList()
	}
	return suspended, w.lists[suspended.Table]
}

func (w *Watcher) sampleGoroutines(p *process) {
	suspended, list := w.suspend(p)
	if suspended == nil {
		return
	}
	sample := len(p.requests) - 1
	for i, g := range suspended.TakeCensus(list) {
		if i == len(p.slots) {
			p.slots = append(p.slots, slot{})
		}
		s := &p.slots[i]
		if g.ID != s.ID {
			s.born = sample
		}
		if g != s.Census {
			s.Census = g
			s.lastRan = sample
		}
		if g.ID != 0 {
			p.goroutines[g.Creator] = p.goroutines[g.Creator].increment(len(p.requests))
		}
	}
}

func (w *Watcher) reportGoroutines(p *process) {
	suspended, _ := w.suspend(p)
	if suspended == nil {
		return
	}
	for _, creator := range slices.Sorted(maps.Keys(p.goroutines)) {
		counts := p.goroutines[creator]
		if len(counts) < len(p.requests) || counts.gain() < minAbandoned {
			continue
		}
		f := p.inspectFamily(suspended, creator)
		trend := counts.classify(p.requests)
		switch {
		case 2*f.sleeping > counts.gain():
			trend = unclear
		case len(f.abandoned) >= minAbandoned && slices.Min(f.abandoned) < slices.Max(f.abandoned): // a pool starts all at once
			trend = growing
		}
		w.record(w.nameFamily(p, f.createdBy), trend, counts, f.waits.findWinner())
	}
}

func (w *Watcher) nameFamily(p *process, createdBy unwind.Frame) string {
	if createdBy.Function == "" {
		return w.describe(p.node) + ": the main goroutine"
	}
	return fmt.Sprintf("%s: goroutines created by %s", w.describe(p.node), createdBy)
}

// family describes the live goroutines of one go statement, without those from the start of the process.
type family struct {
	createdBy unwind.Frame
	waits     votes
	sleeping  int   // in their first time.Sleep, after which they may well exit
	abandoned []int // the slot.born of each abandoned sender
}

func (p *process) inspectFamily(suspended *unwind.Process, creator uint64) family {
	f := family{waits: votes{}}
	for _, s := range p.slots {
		if s.Creator != creator || s.born == 0 {
			continue
		}
		g := suspended.ReadGoroutine(s.Address)
		f.createdBy = g.CreatedBy
		wait := "in " + g.State
		if caller, ok := g.Stack.Caller(); ok {
			wait += " at " + caller.Position()
		}
		f.waits[wait]++
		blocked := time.Duration(len(p.requests)-1-s.lastRan) * sampleInterval
		switch {
		case g.State == "sleep" && s.lastRan == s.born:
			f.sleeping++
		case strings.HasPrefix(g.State, "chan send") && blocked >= abandonedAfter:
			f.abandoned = append(f.abandoned, s.born)
		}
	}
	return f
}
