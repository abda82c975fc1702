// Package leak finds goroutines and descriptors that accumulate as a program serves requests. It only reads the state of machines, so
// it never changes a run. Its result is a remark and no violation: within one run, a pool that has yet to fill looks the same.
// A second remark lists the goroutines that can never wake.
package leak

import (
	"maps"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/deadlock"
	"github.com/seedbed-sim/seedbed/guest/internal/kernel"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/inspect/unwind"
	"github.com/seedbed-sim/seedbed/sim"
)

const sampleInterval = time.Second

// target is a node of package guest.
type target interface {
	unwind.Target
	Processes() []*kernel.Process
	FindStuckGoroutines(list unwind.List) []deadlock.Goroutine
}

// Watcher samples the processes of one run.
type Watcher struct {
	run      *harness.Run
	nodes    []sim.NodeID
	describe func(id sim.NodeID) string

	processes []*process // those that were alive at the latest sample
	lists     map[*unwind.Table]unwind.List
	finished  bool
}

// process is the history of one process.
type process struct {
	*kernel.Process
	node     sim.NodeID
	requests []int // in all, at each sample

	descriptors map[kernel.DescriptorClass]series
	peakGain    int               // of any class of descriptors
	goroutines  map[uint64]series // by the address of their go statement
	slots       []slot            // parallel to the runtime's list of goroutines
}

// Watch starts to sample these nodes. describe names a node's program, and programs of one name are reported together.
func Watch(r *harness.Run, nodes []sim.NodeID, describe func(id sim.NodeID) string) *Watcher {
	w := &Watcher{run: r, nodes: nodes, describe: describe, lists: map[*unwind.Table]unwind.List{}}
	w.scheduleSample()
	return w
}

// Finish adds its observations of the healthy nodes to the run's counts. The cluster must have recovered.
func (w *Watcher) Finish(healthy []sim.NodeID) {
	w.finished = true
	w.takeSample()
	for _, p := range w.processes {
		if slices.Contains(healthy, p.node) {
			w.reportStuck(p)
			w.reportGoroutines(p)
			w.reportDescriptors(p)
		}
	}
}

func (w *Watcher) scheduleSample() {
	w.run.World.At(w.run.World.Now().Add(sampleInterval), func() {
		if !w.finished {
			w.takeSample()
			w.scheduleSample()
		}
	})
}

func (w *Watcher) takeSample() {
	served := w.countServedOperations()
	var alive []*process
	for _, id := range w.nodes {
		node, ok := w.run.World.Node(id).(target)
		if !ok || !w.run.World.Up(id) {
			continue
		}
		for _, running := range node.Processes() {
			p := w.findHistory(id, running)
			requests := served
			if w.run.Plan.Clients == 0 { // the requests of a workload or a service are not operations
				requests = p.CountNetworkReads()
			}
			p.requests = append(p.requests, requests)
			p.sampleDescriptors()
			w.sampleGoroutines(p)
			alive = append(alive, p)
		}
	}
	w.processes = alive
}

func (w *Watcher) countServedOperations() (served int) {
	for _, op := range w.run.World.History() {
		if op.Outcome == sim.OK {
			served++
		}
	}
	return served
}

func (w *Watcher) findHistory(id sim.NodeID, running *kernel.Process) *process {
	for _, p := range w.processes {
		if p.Process == running {
			return p
		}
	}
	return &process{Process: running, node: id, descriptors: map[kernel.DescriptorClass]series{}, goroutines: map[uint64]series{}}
}

// sampleDescriptors asks for call sites only while descriptors accumulate, because each costs a stack trace.
func (p *process) sampleDescriptors() {
	const sitesPerSample = 16
	greatestGain := 0
	for _, class := range p.ClassifyDescriptors() {
		counts := p.descriptors[class].increment(len(p.requests))
		p.descriptors[class] = counts
		greatestGain = max(greatestGain, counts.gain())
	}
	if greatestGain > max(p.peakGain, minGrowth/2) {
		p.peakGain = greatestGain
		p.RecordDescriptorSites(sitesPerSample)
	}
}

func (w *Watcher) reportDescriptors(p *process) {
	var classes []kernel.DescriptorClass // in a deterministic order
	sites := map[kernel.DescriptorClass]votes{}
	for number, class := range p.ClassifyDescriptors() {
		if sites[class] == nil {
			classes = append(classes, class)
			sites[class] = votes{}
		}
		if site := p.DescriptorSite(number); site != "" {
			sites[class]["opened at "+site]++
		}
	}
	for _, class := range classes {
		subject := w.describe(p.node)
		if !p.IsMain() {
			subject += ", process " + p.Name()
		}
		counts := p.descriptors[class]
		w.record(subject+": "+class.String(), counts.classify(p.requests), counts, sites[class].findWinner())
	}
}

// votes counts occurrences of strings.
type votes map[string]int

// findWinner returns the most frequent string, the least of those in a tie, or "" if there is none.
func (v votes) findWinner() (winner string) {
	for _, candidate := range slices.Sorted(maps.Keys(v)) {
		if v[candidate] > v[winner] {
			winner = candidate
		}
	}
	return winner
}
