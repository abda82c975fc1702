package consensus

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/harness/group"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/models/vr"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/scenarios/internal/kit"
	"github.com/seedbed-sim/seedbed/sim"
)

// vrChanging are members of a group that begins with some of the nodes. If their logs are in memory, these are three or four: so the group can do
// without one log from the beginning, and still can when it is at its smallest.
func vrChanging(inMemory bool) group.Protocol {
	return vrProtocol(func(o group.Options) vr.Config {
		fewest, most := min(3, len(o.Peers)), len(o.Peers)
		if inMemory {
			most = min(4, most)
		}
		d := sim.NewStream(o.Seed, "vr founders")
		return vr.Config{InMemory: inMemory, Disk: o.Disk, Founders: fewest + int(d.Below(uint64(most-fewest+1)))}
	})
}

// forgetfulChanges is forgetful. A node that gets another disk has lost its state for good there, and so there would be two.
func forgetfulChanges(s *harness.Scenario) {
	withMemoryLoss(s)
	s.Space = s.Space.Without("replace_disk")
	s.Space.Faults = append(s.Space.Faults, kit.ManyReconfigurations,
		nemesis.FaultKind{Kind: "remove", Count: nemesis.Range[int]{Min: 5, Max: 15}})
}

func replaceManyDisks(s *harness.Scenario) {
	s.Space.Faults = append(s.Space.Faults, kit.ManyDiskReplacements)
}

// watchDisks checks groups whose nodes get other disks. Who is on one has forgotten what the member there has promised.
func watchDisks(r *harness.Run) {
	watchViews(r)
	watchEpochs(r)
	anew := r.Checks.Always("a node that has got an empty disk has no vote before it is a member anew")
	again := r.Checks.Sometimes("a node that had got an empty disk was a member anew")
	r.World.Watch(func(s *sim.Step) {
		switch s.Payload.(type) {
		case replicated.BecamePreCandidate, replicated.Voted:
			if !isItself(r, s.Node) {
				anew.Violatef("%v takes part in a view change, although the configuration lists that node with a different disk", s.Node)
				return
			}
			anew.Hold()
		case replicated.Regrouped:
			if now := reseatedAt(r, s.Node).Members(); now.Include(s.Node) && r.Disk(s.Node).Stats().Wiped > 0 && isItself(r, s.Node) {
				again.Hold()
			}
		}
	})
}

func watchForgetfulEpochs(r *harness.Run) {
	watchRecoveries(r)
	watchEpochs(r)
}

// epochs are what the replicas of a run have said of them.
type epochs struct {
	run    *harness.Run
	groups map[uint64]string // by epoch
	begins map[uint64]uint64 // by epoch: the entry before it
	ended  []uint64          // by replica: the epoch that its latest entry ends, and 1; 0: it ends none

	begun, last, whole, one *checkers.Property
}

// watchEpochs checks what reconfigurations rest on: nothing follows the last request of an epoch, and nobody takes part in the next one
// without it, and all that is before it (Liskov and Cowling 2012, section 8.3).
func watchEpochs(r *harness.Run) {
	e := &epochs{
		run: r, groups: map[uint64]string{}, begins: map[uint64]uint64{}, ended: make([]uint64, r.Plan.Nodes+1),
		begun: r.Checks.Always("an epoch begins once all that was before it is committed"),
		last:  r.Checks.Always("nothing follows the last request of an epoch"),
		whole: r.Checks.Always("nobody comes to an epoch without all that was before it"),
		one:   r.Checks.Always("an epoch has one group"),
	}
	met := r.Checks.Sometimes("a view change met a reconfiguration")
	fresh := r.Checks.Sometimes("a new replica got its state by transfer")
	old := r.Checks.Sometimes("an old replica gave its state to a new one, after the end of its epoch")
	r.Liveness("nobody goes on to vote in an epoch that is over", harness.Progress{
		Budget:  group.LimitsOf(r.Plan).Budget,
		Await:   func() (uint64, bool) { return 0, len(e.laggingVoters()) == 0 },
		Waiting: func() string { return fmt.Sprintf("%v do, in epochs before %d", e.laggingVoters(), len(e.begins)) },
	})
	r.World.Watch(func(s *sim.Step) {
		switch f := s.Payload.(type) {
		case replicated.Appended:
			e.checkAppend(s.Node, f.Entry)
		case replicated.Truncated, replicated.Recovered:
			e.ended[s.Node] = 0
		case replicated.Applied:
			if f.Entry.ChangesSeats() {
				e.begins[vr.EpochOf(f.Term)+1] = f.Index
			}
		case replicated.Regrouped:
			e.checkConfiguration(s.Node, f)
		case replicated.BecameFollower:
			e.checkEpochStart(s.Node, vr.EpochOf(f.Term))
		case replicated.BecameLeader:
			met.HoldIf(len(reseatedAt(r, s.Node).Members().Outgoing) > 0)
		case vr.GotState:
			to, from := reseatedAt(r, s.Node), reseatedAt(r, f.From)
			now, next := to.Members(), from.Members()
			fresh.HoldIf(next.Include(s.Node) && !now.Include(s.Node))
			if vr.EpochOf(to.Term()) < vr.EpochOf(from.Term()) && slices.Contains(next.Voters, s.Node) && !slices.Contains(next.Voters, f.From) {
				old.Hold()
			}
		}
	})
}

func (e *epochs) checkAppend(id sim.NodeID, entry *replicated.Entry) {
	epoch := vr.EpochOf(entry.Term)
	if e.ended[id] == epoch+1 {
		e.last.Violatef("%v has entry %d of epoch %d after that epoch's last entry", id, entry.Index, epoch)
		return
	}
	e.last.HoldIf(e.ended[id] > 0)
	e.ended[id] = 0
	if entry.ChangesSeats() {
		e.ended[id] = epoch + 1
	}
}

func (e *epochs) checkConfiguration(id sim.NodeID, f replicated.Regrouped) {
	epoch, group := vr.EpochOf(reseatedAt(e.run, id).Term()), f.Members.String()
	if e.groups[epoch] == "" {
		e.groups[epoch] = group
	}
	if e.groups[epoch] != group {
		e.one.Violatef("%v believes that the configuration of epoch %d is %s, but another replica believed it to be %s", id, epoch, group, e.groups[epoch])
		return
	}
	e.one.HoldIf(epoch > 0)
}

// laggingVoters lists the replicas that take themselves for voters of an epoch that is over.
func (e *epochs) laggingVoters() []sim.NodeID {
	return slices.DeleteFunc(e.run.Servers(), func(id sim.NodeID) bool {
		m := reseatedAt(e.run, id)
		return vr.EpochOf(m.Term()) == uint64(len(e.begins)) || !slices.Contains(m.Members().Voters, id) || !isItself(e.run, id)
	})
}

func (e *epochs) checkEpochStart(id sim.NodeID, epoch uint64) {
	if epoch == 0 {
		return // nothing comes before the founders
	}
	if e.begins[epoch] == 0 {
		e.begun.Violatef("%v enters epoch %d before any replica has applied the previous epoch's last request", id, epoch)
		return
	}
	e.begun.Hold()
	if end := reseatedAt(e.run, id).Last(); end < e.begins[epoch] {
		e.whole.Violatef("%v enters epoch %d with %d entries, but %d precede that epoch", id, epoch, end, e.begins[epoch])
		return
	}
	e.whole.Hold()
}

// reseated is what is asked of a replica whose group changes.
type reseated interface {
	replicated.Member
	replicated.Entries
	replicated.Changing
	replicated.Replacing
}

// isItself reports whether the member that a replica takes its node for has the disk that is there.
func isItself(r *harness.Run, id sim.NodeID) bool {
	return reseatedAt(r, id).DiskOf(id) == uint32(r.Disk(id).Stats().Wiped)
}

func reseatedAt(r *harness.Run, id sim.NodeID) reseated {
	return r.World.Node(id).(*replicated.Server).Member().(reseated)
}
