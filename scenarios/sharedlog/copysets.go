package sharedlog

import (
	"fmt"
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/sharedlog"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

var copysets = &harness.Scenario{
	Name:  "sharedlog/copysets",
	Words: words,
	Doc:   "A log whose sequencer stores each entry on a copyset; its successor recovers the tail and ends the epoch with a bridge.",
	Space: copysetSpace(),
	Tail:  8 * time.Second,
	Fits: func(p nemesis.Plan) error {
		if p.Nodes < fewestWithCopysets {
			return fmt.Errorf("nodes: at least %d are required, not %d: one for the projection, %d sequencers, three for storage, and %d readers",
				fewestWithCopysets, p.Nodes, sequencers, followers)
		}
		return argsFit(p)
	},
	Facts:  []string{"Recovered", "EpochRefused", "Dropped", "Stopped"},
	Build:  buildCopysets,
	Judge:  checkFinalState,
	Floors: logFloors(100),
}

const (
	sequencers         = 2 // nodes that can lead
	fewestWithCopysets = 1 + sequencers + 3 + followers
)

func copysetSpace() nemesis.Space {
	s := withExtremes(newSpace("sharedlog/copysets"))
	s.Nodes = nemesis.Range[int]{Min: fewestWithCopysets, Max: fewestWithCopysets + 2}
	s.Facts = []string{"Stored", "EpochSealed", "Installed", "Recovery"}
	return s
}

func buildCopysets(r *harness.Run) {
	d := sim.NewStream(r.Plan.Seed, "sharedlog copysets config")
	servers, l := r.Servers(), syncedLimits(r.Plan)
	storage := servers[1+sequencers : len(servers)-followers]
	c := sharedlog.CopysetConfig{
		Auxiliary: servers[0], Sequencers: servers[1 : 1+sequencers], Storage: storage,
		Copies: copiesOf(r, 2+int(d.Below(uint64(len(storage)-1)/2)), len(storage)),
		Retry:  l.Retry, Deadline: l.Deadline, Patient: r.Plan.Duration,
	}
	k := newCheck(r, false)
	watchCopysets(r)
	open := func(p *sim.Proc) sharedlog.Log { return sharedlog.NewCopysetClient(p, c) }
	r.AddServers(func(id sim.NodeID) sim.Node {
		switch n := int(id); {
		case n == 1:
			return sharedlog.NewAuxiliary([][]sim.NodeID{storage})
		case n <= 1+sequencers:
			return sim.Spawn(func(p *sim.Proc) { sharedlog.RunSequencer(p, c) })
		case n > r.Plan.Nodes-followers:
			return sim.Spawn(func(p *sim.Proc) { k.followLog(p, open(p)) })
		default:
			return sharedlog.NewCopysetNode()
		}
	})
	k.addClients(open, l)
	k.watchCopyCounts(c)
}

// watchCopysets checks what nodes claim, and tells who is the sequencer.
func watchCopysets(r *harness.Run) {
	over := r.Checks.Always("a storage node takes nothing of an epoch that it has sealed")
	remembers := r.Checks.Always("a storage node remembers which epochs it has sealed")
	newer := r.Checks.Always("a storage node replaces a copy by one of a later epoch")
	void := r.Checks.Always("an entry that comes behind the bridge of its epoch is void")
	forward := r.Checks.Always("an epoch begins behind the one before")
	refused := r.Checks.Sometimes("a sealed epoch refused somebody")
	kept := r.Checks.Sometimes("a new sequencer kept what the last one had begun to store")
	filled := r.Checks.Sometimes("a new sequencer filled a hole")
	late := r.Situation("an entry is behind the bridge that has ended its epoch")
	sealed := make([]sharedlog.Epoch, r.Plan.Nodes+1)
	type place struct {
		node sim.NodeID
		at   sharedlog.Position
	}
	copies := make(map[place]sharedlog.Epoch)
	origin := make(map[uint64]sharedlog.Epoch) // of an entry: the epoch in which it was appended
	var bridges []sharedlog.Recovery           // in the order in which they were told
	latest := sharedlog.Recovery{}
	r.World.Watch(func(s *sim.Step) {
		if int(s.Node) > r.Plan.Nodes {
			return
		}
		switch f := s.Payload.(type) {
		case sharedlog.Stored:
			over.Check(f.Epoch >= sealed[s.Node], func() string {
				return fmt.Sprintf("%s stores %d in epoch %d after sealing the epochs before %d", s.Node, f.At, f.Epoch, sealed[s.Node])
			})
			held := copies[place{s.Node, f.At}]
			newer.Check(f.Epoch > held, func() string {
				return fmt.Sprintf("%s has %d from epoch %d, but overwrites it with the copy from epoch %d", s.Node, f.At, held, f.Epoch)
			})
			copies[place{s.Node, f.At}] = f.Epoch
			if f.Entry.Filled() {
				return
			}
			first, again := origin[f.Entry.ID]
			if !again {
				origin[f.Entry.ID] = f.Epoch
				return
			}
			for _, b := range bridges {
				void.Check(b.Epoch <= first || b.Epoch > f.Epoch || f.At < b.Bridge, func() string {
					return fmt.Sprintf("%v of epoch %d is stored at %d, but epoch %d began after %d", f.Entry, first, f.At, b.Epoch, b.Bridge)
				})
			}
		case sharedlog.EpochSealed:
			sealed[s.Node] = f.Epoch
		case sharedlog.Recovered:
			if sealed[s.Node] > 0 {
				remembers.Check(f.Sealed >= sealed[s.Node], func() string {
					return fmt.Sprintf("%s has sealed the epochs before %d, but had already sealed those before %d", s.Node, f.Sealed, sealed[s.Node])
				})
			}
			sealed[s.Node] = f.Sealed
		case sharedlog.EpochRefused:
			refused.Hold()
		case sharedlog.Recovery:
			// One that is slow may say so after the next one.
			forward.Check((f.Epoch > latest.Epoch) == (f.Bridge > latest.Bridge), func() string {
				return fmt.Sprintf("epoch %d begins after %d, but epoch %d begins after %d", f.Epoch, f.Bridge, latest.Epoch, latest.Bridge)
			})
			if f.Epoch > latest.Epoch {
				latest = f
			}
			bridges = append(bridges, f)
			kept.HoldIf(f.Kept > 0)
			filled.HoldIf(f.Holes > 0)
			if f.Void > 0 {
				late()
			}
		case sharedlog.Installed:
			r.Contents.Add("epochs", 1)
			r.SetRole("sequencer", f.Projection.Sequencer)
		}
	})
}
