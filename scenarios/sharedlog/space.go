package sharedlog

import (
	"slices"
	"strconv"
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/harness/group"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/scenarios/internal/kit"
	"github.com/seedbed-sim/seedbed/scenarios/internal/quorumcheck"
	"github.com/seedbed-sim/seedbed/sim"
)

// ops are what clients do, and what is done to them: as they write to storage nodes themselves, much depends on writers that are
// slow, cut off or gone.
var ops = []nemesis.OpKind{
	{Kind: "append", Weight: 20, Arg: kit.UpTo(4)},
	{Kind: "append-next", Weight: 5, Arg: kit.UpTo(4)},
	{Kind: "read", Weight: 4, Arg: drawPosition},
	{Kind: "tail", Weight: 3},
	{Kind: "trim", Weight: 3, Arg: drawPosition},
	{Kind: "refuse", Weight: 1, Arg: kit.OneOf(wrongs), Fails: true},
	{Kind: "restart", Weight: 2, Arg: kit.Downtime},
	{Kind: "pause", Weight: 4, Arg: kit.Downtime},
	{Kind: "cut-off", Weight: 3, Arg: kit.Downtime},
}

// withExtremes adds legal extremes: unusual numbers of copies, and trims of all that there is, which leave storage nodes
// without an entry that tells where the log ends.
func withExtremes(s nemesis.Space) nemesis.Space {
	s.Faults = append(slices.Clone(s.Faults), quorumcheck.OddLimits)
	s.OpKinds = append(slices.Clone(s.OpKinds), nemesis.OpKind{Kind: "trim-tail", Weight: 1})
	return s
}

// copiesOf is how many of the storage nodes keep each entry: the usual number, or under odd limits any from one to all.
func copiesOf(r *harness.Run, usual, storage int) int {
	if limit := group.Draw(r, group.Limits{}).Limit; limit > 0 {
		return min(limit, storage)
	}
	return usual
}

// newSpace has clients that are as far from the log as its nodes are from each other. Disks keep what they have synced: they lose or
// tear no more than that, and are slow or fail, until somebody reboots the node.
func newSpace(name string) nemesis.Space {
	s := nemesis.DefaultSpace(name)
	s.Nodes = nemesis.Range[int]{Min: fewest, Max: 9}
	s.OpKinds = ops
	s.Ops = nemesis.Range[int]{Min: 120, Max: 170}
	s.Buggify = true
	s.Storms = nemesis.Range[int]{Max: 4}
	s.Roles = []string{"sequencer"}
	s.Facts = []string{"Stored", "Kept", "EpochSealed", "Installed"}
	uniform := func(low, high time.Duration) netsim.Latency {
		return netsim.Latency{Shape: netsim.Uniform, Min: low, Max: high}
	}
	s.ClientLinks = []nemesis.Range[netsim.Link]{{
		Min: netsim.Link{Latency: uniform(100*time.Microsecond, 2*time.Millisecond)},
		Max: netsim.Link{Latency: uniform(time.Millisecond, 40*time.Millisecond), Loss: 30_000, Duplicate: 50_000},
	}}
	s.Faults = append(s.Faults,
		nemesis.FaultKind{Kind: "lose_unsynced", Count: nemesis.Range[int]{Min: 2, Max: 6}},
		nemesis.FaultKind{Kind: "torn_write", Count: nemesis.Range[int]{Min: 1, Max: 4}},
		nemesis.Seldom("slow_disk", 2), nemesis.Seldom("sync_error", 2), nemesis.Seldom("disk_full", 1),
	)
	return s.OnAnyDisk()
}

func drawPosition(_ nemesis.Op, earlier []nemesis.Op, below func(int) int) string {
	return strconv.Itoa(1 + below(1+len(earlier)))
}

// wrongs are the ways to be refused.
var wrongs = []string{"empty", "large", "zero", "beyond", "trim-beyond"}

func argsFit(p nemesis.Plan) error {
	return harness.ArgsAre(p, "a number from 1 to 100000, or a kind of invalid request", func(op nemesis.Op) bool {
		switch op.Kind {
		case "tail", "trim-tail":
			return true
		case "refuse":
			return slices.Contains(wrongs, op.Arg)
		}
		return kit.IsNumber(op.Arg, 1, 100_000)
	})
}

// disturb does to clients what the plan has for them.
func disturb(r *harness.Run) {
	d := sim.NewStream(r.Plan.Seed, "sharedlog cuts")
	for _, op := range r.Plan.Ops {
		client, away := r.Plan.ClientNode(op.Client), min(kit.Millis(op.Arg), r.Plan.Duration-op.At)
		switch op.Kind {
		case "restart":
			r.CrashFor(client, op.At, away)
		case "pause":
			r.World.At(clockTime(op.At), func() { r.World.PauseFor(client, away) })
		case "cut-off":
			server := r.Servers()[d.Below(uint64(r.Plan.Nodes))]
			r.World.At(clockTime(op.At), func() {
				heal := r.Net.Cut(netsim.Between([]sim.NodeID{client}, []sim.NodeID{server}))
				r.World.At(clockTime(op.At+away), heal)
			})
		}
	}
}
