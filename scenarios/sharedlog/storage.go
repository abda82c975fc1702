package sharedlog

import (
	"fmt"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/sharedlog"
	"github.com/seedbed-sim/seedbed/sim"
)

// stored is what a storage node has told of its disk.
type stored struct {
	sealed  sharedlog.Epoch
	copied  sharedlog.Epoch               // the last for which it has taken the contents of another node,
	attempt uint64                        // and whose they were
	entries map[sharedlog.Position]uint64 // the ids
}

// watchStorage checks what storage nodes claim, and tells who is the sequencer.
func watchStorage(r *harness.Run) {
	once := r.Checks.Always("a storage node writes a position once")
	over := r.Checks.Always("a storage node takes nothing of an epoch that it has sealed")
	one := r.Checks.Always("a storage node takes the contents of another once an epoch")
	remembers := r.Checks.Always("a storage node remembers which epochs it has sealed")
	filled := r.Checks.Sometimes("a hole was filled")
	late := r.Checks.Sometimes("a writer came too late, and found its position filled")
	completed := r.Checks.Sometimes("somebody who wanted to fill a hole found its entry")
	refused := r.Checks.Sometimes("a sealed epoch refused somebody")
	back := r.Checks.Sometimes("a node that was left out came back")
	replaced := r.Checks.Sometimes("a sequencer was replaced")
	again := r.Checks.Sometimes("a sequencer went on in the next epoch")

	nodes := make([]stored, r.Plan.Nodes+1)
	for i := range nodes {
		nodes[i].entries = make(map[sharedlog.Position]uint64)
	}
	sequencer := sim.Nobody
	r.World.Watch(func(s *sim.Step) {
		if int(s.Node) >= len(nodes) {
			return
		}
		n := &nodes[s.Node]
		switch f := s.Payload.(type) {
		case sharedlog.Stored:
			over.Check(f.Epoch > n.sealed, func() string {
				return fmt.Sprintf("%s writes %d in epoch %d after sealing epoch %d", s.Node, f.At, f.Epoch, n.sealed)
			})
			held, twice := n.entries[f.At]
			once.Check(!twice, func() string {
				return fmt.Sprintf("%s overwrites %d with %x; it held %x", s.Node, f.At, f.Entry.ID, held)
			})
			n.entries[f.At] = f.Entry.ID
			filled.HoldIf(f.Entry.Filled())
		case sharedlog.Kept:
			if f.Entry.Filled() {
				late.Hold()
			} else if f.Refused.Filled() {
				completed.Hold()
			}
		case sharedlog.EpochSealed:
			n.sealed = f.Epoch
		case sharedlog.Recovered:
			if n.sealed > 0 {
				remembers.Check(f.Sealed >= n.sealed, func() string {
					return fmt.Sprintf("%s has sealed epoch %d, but had already sealed %d", s.Node, f.Sealed, n.sealed)
				})
			}
			n.sealed = f.Sealed
			if f.Attempt != 0 && f.Attempt != n.attempt { // it has crashed before it could say so
				n.copied, n.attempt = f.Sealed, f.Attempt
				clear(n.entries)
			}
		case sharedlog.EpochRefused:
			refused.Hold()
		case sharedlog.Replaced:
			one.Check(f.Epoch > n.copied, func() string {
				return fmt.Sprintf("%s has already copied contents for the epoch after %d", s.Node, f.Epoch)
			})
			n.copied, n.attempt = f.Epoch, f.Attempt
			clear(n.entries)
			back.Hold()
		case sharedlog.Installed:
			r.Contents.Add("epochs", 1)
			now := f.Projection.Sequencer
			r.SetRole("sequencer", now)
			if sequencer == now {
				again.Hold()
			} else if sequencer != sim.Nobody {
				replaced.Hold()
			}
			sequencer = now
		}
	})
}
