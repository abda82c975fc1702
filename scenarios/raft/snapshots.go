package raft

import (
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/harness/group"
	"github.com/seedbed-sim/seedbed/internal/check/monitor"
	"github.com/seedbed-sim/seedbed/models/raft"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/scenarios/internal/quorumcheck"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// snapshots has members that drop entries soon, so that whoever was away for a while needs a snapshot.
var snapshots = withSnapshots(withRare(group.KV("raft/snapshot",
	"Members take snapshots and compact their logs; a lagging follower receives a snapshot in chunks.",
	watchedWith(func(o group.Options, c raft.Config) sim.Node {
		c.Snapshot, c.Keep, c.Part = snapshotLimits(o)
		return raft.NewKV(c)
	}))))

// snapshotLimits draws the raft.Config fields of these names.
func snapshotLimits(o group.Options) (snapshot, keep uint64, part int) {
	d := sim.NewStream(o.Seed, "raft snapshots")
	snapshot, keep, part = []uint64{5, 10, 40}[d.Below(3)], []uint64{0, 5, 20}[d.Below(3)], []int{16, 200, 1 << 16}[d.Below(3)]
	if o.Limit > 0 {
		snapshot, keep, part = uint64(o.Limit), d.Below(uint64(o.Limit)+2), 31*o.Limit
	}
	return snapshot, keep, part
}

// tearSnapshots has crashes strike members that have just written a snapshot and not synced it, and again when they write
// the next one: the disk then has the remains of one snapshot before the parts of another.
func tearSnapshots(s *harness.Scenario) {
	s.Space.Roles = append(slices.Clone(s.Space.Roles), "next compactor", "next compactor", "next compactor",
		"next torn compactor", "next torn compactor", "next torn compactor")
	s.Space.Faults = append(slices.Clone(s.Space.Faults),
		nemesis.FaultKind{Kind: "torn_write", Count: nemesis.Range[int]{Min: 10, Max: 30}, Share: sim.Million / 2})
	build := s.Build
	s.Build = func(r *harness.Run) {
		torn := make([]bool, r.Plan.Nodes+1) // by member: it has booted from a torn log, and taken no snapshot since
		sim.On(r.World, func(s *sim.Step, f replicated.Recovered) { torn[s.Node] = f.TornBytes > 0 })
		sim.On(r.World, func(s *sim.Step, _ raft.SnapshotTaken) {
			if torn[s.Node] {
				r.SetRole("torn compactor", s.Node)
			}
			torn[s.Node] = false
			r.SetRole("compactor", s.Node)
		})
		build(r)
	}
}

// watchSnapshotLimits checks that members keep to their configuration when they take and send snapshots.
func watchSnapshotLimits(r *harness.Run) {
	_, keep, part := snapshotLimits(memberOptions(r))
	bounded := r.Checks.Always("a part of a snapshot has at most Part bytes")
	monitor.Sends(r, func(p *sim.Packet) {
		if m, ok := p.Msg.(*raft.InstallSnapshot); ok {
			bounded.Check(len(m.Part) <= part, func() string {
				return fmt.Sprintf("%v sends %v, although Part is %d", p.From, m, part)
			})
		}
	})
	kept := r.Checks.Always("a member keeps Keep entries before its snapshot, and drops the others")
	installed := make([]uint64, r.Plan.Nodes+1) // by member: it may lack the entries up to here
	sim.On(r.World, func(s *sim.Step, f replicated.InstalledSnapshot) { installed[s.Node] = f.Index })
	sim.On(r.World, func(s *sim.Step, f raft.SnapshotTaken) {
		if f.Index < installed[s.Node]+keep+2 {
			return
		}
		// A log remembers the term of the last entry that it has dropped.
		m, dropped := memberAt(r, s.Node), f.Index-keep
		kept.Check(m.TermOf(dropped) != 0 && m.TermOf(dropped-1) == 0, func() string {
			return fmt.Sprintf("%v has a snapshot through index %d, but its log does not begin at %d", s.Node, f.Index, dropped+1)
		})
	})
}

// withSnapshots checks that a snapshot is the same wherever it is taken or installed, and what must have come somewhere in a sweep.
func withSnapshots(s *harness.Scenario) *harness.Scenario {
	s.Space.Facts = append(slices.Clone(s.Space.Facts), "InstalledSnapshot", "SnapshotTaken") // faults strike there, too
	words := *s.Words
	words.Says = append([]trace.Saying{
		{Match: `^InstallSnapshot\{Term:(\d+) Last:(\d+)/`, Say: "sends a chunk of its snapshot through index $2 in term $1", About: []string{"index $2"}},
		{Match: `^SnapshotTaken\{Index:(\d+)`, Say: "takes a snapshot through index $1", About: []string{"index $1"}},
		{Match: `^SnapshotBegun\{Index:(\d+)`, Say: "receives the first chunk of a snapshot through index $1", About: []string{"index $1"}},
	}, words.Says...)
	s.Words = &words
	build := s.Build
	s.Build = func(r *harness.Run) {
		same := r.Checks.Always("a snapshot is the state after its last entry")
		sent := r.Checks.Sometimes("a snapshot came in one part")
		parts := r.Checks.Sometimes("a snapshot came in several parts")
		anew := r.Checks.Sometimes("a snapshot was begun anew")
		booted := r.Checks.Sometimes("a member booted with a snapshot")
		sums := make(map[uint64]uint32) // by index
		booting := false
		begun := make([]bool, r.Plan.Nodes+1) // there are parts of a snapshot
		r.World.Watch(func(s *sim.Step) {
			switch f := s.Payload.(type) {
			case raft.SnapshotBegun:
				anew.HoldIf(begun[s.Node])
				begun[s.Node] = true
			case raft.SnapshotTaken:
				if sum, known := sums[f.Index]; known && sum != f.Sum {
					same.Violatef("%v takes a snapshot through index %d with checksum %08x, but another member's is %08x", s.Node, f.Index, f.Sum, sum)
					return
				}
				sums[f.Index] = f.Sum
				same.Hold()
			case replicated.InstalledSnapshot:
				switch {
				case booting:
					booted.Hold()
				case begun[s.Node]:
					parts.Hold()
				default:
					sent.Hold()
				}
				begun[s.Node] = false
				state := r.World.Node(s.Node).(*answering).server.(interface{ Snapshot() string }).Snapshot()
				sum := crc32.Checksum([]byte(state), crc32.MakeTable(crc32.Castagnoli))
				if _, known := sums[f.Index]; !known && booting { // the crash came between the snapshot's way to the disk and its fact
					sums[f.Index] = sum
				}
				if sum != sums[f.Index] {
					same.Violatef("%v has a snapshot through index %d, but the resulting state has checksum %08x instead of %08x", s.Node, f.Index, sum, sums[f.Index])
					return
				}
				same.Hold()
			}
			_, booting = s.Payload.(replicated.Recovered)
		})
		build(r)
		quorumcheck.WatchSnapshots[raft.SnapshotTaken](r, unwrapServers(r))
		watchSnapshotLimits(r)
	}
	tearSnapshots(s)
	return quorumcheck.WithOddLimits(s)
}
