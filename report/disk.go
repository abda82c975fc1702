package report

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/internal/inspect/event"
	"github.com/seedbed-sim/seedbed/sim"
)

const (
	mostLossyCrashes = 3 // the latest ones
	mostFileLosses   = 3 // of one crash
	mostDiskErrors   = 3 // the first ones
)

// diskEvents are the losses and the disk errors of real programs.
type diskEvents struct {
	latest  map[sim.NodeID]*telling // crash
	crashes []*telling              // that lost something
	losses  map[*telling][]string
	errors  []Sentence
	failed  []failedFile // of errors
}

type failedFile struct {
	node sim.NodeID
	path string
}

// readFileEvents follows read, which has kept the step if it is a crash.
func (s *story) readFileEvents(step *event.Event) {
	d := &s.disk
	if step.Kind == sim.KindCrash {
		if d.latest == nil {
			d.latest, d.losses = map[sim.NodeID]*telling{}, map[*telling][]string{}
		}
		d.latest[step.Node] = s.steps[len(s.steps)-1]
	}
	for i, l := range step.Logs {
		if !l.Disk || step.N > s.end {
			continue
		}
		e := step.Files[i]
		crash, file := d.latest[l.Node], failedFile{l.Node, e.Path}
		switch {
		case e.Lost && crash != nil:
			if d.losses[crash] == nil {
				d.crashes = append(d.crashes, crash)
			}
			d.losses[crash] = append(d.losses[crash], l.Text)
		case e.IsDiskError() && len(d.errors) < mostDiskErrors && !slices.Contains(d.failed, file):
			d.failed = append(d.failed, file)
			d.errors = append(d.errors, Sentence{step.N, step.At, fmt.Sprintf("On %s, %s.", s.name(l.Node), l.Text)})
		}
	}
}

// insertFileEvents puts the disk errors, and what crashes lost, among the sentences about steps.
func (s *story) insertFileEvents(list []Sentence) []Sentence {
	d := &s.disk
	added := slices.Clone(d.errors)
	for _, crash := range d.crashes[max(len(d.crashes)-mostLossyCrashes, 0):] {
		losses := d.losses[crash]
		for i, loss := range losses[:min(len(losses), mostFileLosses)] {
			text := fmt.Sprintf("In the crash of %s, %s.", s.name(crash.Node), loss)
			if more := len(losses) - mostFileLosses; i == mostFileLosses-1 && more > 0 {
				text += fmt.Sprintf(" The trace lists %d more.", more)
			}
			added = append(added, Sentence{crash.N, crash.At, text})
		}
	}
	for _, sentence := range added {
		at := slices.IndexFunc(list, func(other Sentence) bool { return other.Step > sentence.Step })
		if at < 0 {
			at = len(list)
		}
		list = slices.Insert(list, at, sentence)
	}
	return list
}
