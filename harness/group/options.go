package group

import (
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Options are what a deployment may choose, drawn anew for each run: all of it must be safe. A protocol that has no such choice
// leaves it aside.
type Options struct {
	Peers []sim.NodeID // all members, in one order at every member
	// ElectionTimeout T is the shortest time without a leader after which a member campaigns; each time is drawn from [T, 2T).
	ElectionTimeout time.Duration
	// PreVote makes a member ask whether it could win before it raises its term (thesis of Raft, section 9.6).
	PreVote bool
	// CheckQuorum makes a leader step down that does not hear from a quorum (section 6.2).
	CheckQuorum bool
	// MaxBatch bounds the entries of one message.
	MaxBatch int
	// Limit is the size that the plan's fault odd_limits asks for, or 0. MaxBatch has this size then. Use it for the protocol's
	// other limits as well, such as windows and chunks: bugs at boundaries hide behind round numbers.
	Limit int
	// Beside is a node that no fault strikes, if the protocol has one: see Protocol.Beside. It comes behind the clients.
	Beside sim.NodeID
	// Disk is how many empty disks this node has got since the run began. A member on such a disk has forgotten what it promised: it may
	// take part only once it was removed and added anew. See ReplaceDisk.
	Disk uint32
	// Spared is how many members are sure to go on once faults are over: quorums of more promise no progress.
	Spared int
	// Seed is for choices that are the protocol's own: draw them from a sim.NewStream of it, so that all members make the same ones at
	// each boot.
	Seed uint64
}

// Draw draws the options of a run. Small batches, and leaders that nobody deposes for silence, open windows that the usual
// choices hide.
func Draw(r *harness.Run, l Limits) Options {
	d := sim.NewStream(r.Plan.Seed, "raft config") // another name would give seeds another meaning
	o := Options{
		Peers:           r.Servers(),
		ElectionTimeout: l.Election,
		PreVote:         !d.Chance(sim.Million / 4),
		CheckQuorum:     !d.Chance(sim.Million / 4),
		MaxBatch:        []int{1, 1, 1, 64}[d.Below(4)],
		Spared:          countSurvivors(r),
		Seed:            r.Plan.Seed,
		Beside:          r.Plan.ClientNode(r.Plan.Clients + 1),
	}
	if o.Limit = oddLimit(r.Plan); o.Limit > 0 {
		o.MaxBatch = o.Limit
	}
	if hasPermanentDisruption(r.Plan) {
		o.PreVote, o.CheckQuorum = true, true
	}
	return o
}

// countSurvivors counts the members that go on. Where disks err, these may stop any but a majority: see Group.stopped.
func countSurvivors(r *harness.Run) int {
	errs := []string{"sync_error", "journal_error", "disk_full", "read_error", "bit_rot", "misdirected_write", "wipe"}
	if slices.ContainsFunc(r.Plan.Faults, func(e nemesis.Event) bool { return slices.Contains(errs, nemesis.KindName(e.Fault)) }) {
		return nemesis.Majority(r.Plan.Nodes)
	}
	return len(r.Core())
}

// hasPermanentDisruption reports whether a plan has faults that last for ever and leave their nodes a voice in the core: it is heard
// there, but does not hear, or hears at times only, or has a clock of its own. Without CheckQuorum, a leader that hears
// nobody is followed for ever; without PreVote, a member that hears nobody deposes one leader after the other by its terms
// (thesis, sections 6.2 and 9.6; Howard and Abraham, "Raft does not guarantee liveness in the face of network faults",
// decentralizedthoughts.github.io, 2020; Ng, Haridi and Carbone, "Omni-Paxos", EuroSys 2023, section 2). So Raft promises
// progress only with both, and raft/deposed shows what happens without.
func hasPermanentDisruption(p nemesis.Plan) bool {
	return slices.ContainsFunc(p.Faults, func(e nemesis.Event) bool {
		return e.Until == nemesis.Forever && !nemesis.Silences(e.Fault, p.Core)
	})
}
