package consensus

import (
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/harness/group"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/models/zab"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/scenarios/internal/quorumcheck"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

var zabMembers = group.Protocol{Node: func(o group.Options) sim.Node {
	return replicated.NewServer(replicated.NewKV(), func(s *replicated.Server) replicated.Log {
		return zab.NewLog(zab.Config{Peers: o.Peers, Timeout: o.ElectionTimeout}, s)
	})
}}

var zabSays = []trace.Saying{
	{Match: `^Election\{Summary:\{Current:(\d+) Epoch:\d+ Index:(\d+)`, Say: "requests votes with a history from epoch $1 through index $2"},
	{Match: `^CEpoch\{Accepted:(\d+)`, Say: "offers to follow in any epoch after $1", About: []string{"term $1"}},
	{Match: `^NewEpoch\{Epoch:(\d+)`, Say: "proposes epoch $1 and requests the followers' histories", About: []string{"term $1"}},
	{Match: `^AckEpoch\{Epoch:(\d+) Summary:\{Current:(\d+)`, Say: "sends its history from epoch $2 to the leader of epoch $1", About: []string{"term $1"}},
	{Match: `^NewLeader\{Epoch:(\d+) History:(\S+)`, Say: "synchronizes its followers with the history of epoch $1: $2", About: []string{"term $1"}},
	{Match: `^Propose\{(\d+)/(\d+)`, Say: "proposes entry $1 in epoch $2", About: []string{"entry $1/$2", "index $1"}},
}

var zabAlways = []string{`^Commit\{.* Round:[1-9]`, `^Ack\{.* Round:[1-9]`}

// follower is what a member of Zab has said since it was booted.
type follower struct {
	booted  bool   // all that was on its disk
	stands  bool   // that it begins an epoch
	leads   uint64 // which epoch it leads; 0: none
	applied uint64 // the last change that it has delivered
}

// watchPrimaries checks primary order, which sets Zab apart from the other protocols here. Whatever a primary broadcasts comes after all that
// earlier primaries have left, and it has delivered that itself ("primary integrity" in the paper). So a change can be what becomes of the
// state, and not only what is to be done to it. In Raft, a leader appends before it knows what is committed. The other half of primary order is
// checked of any log: changes of one primary stay in their order, and those of earlier primaries come first.
//
// It also checks what that rests on. Whoever has the history of an epoch has all that the epoch began with, since the next leader may hear of
// no other one (ZOOKEEPER-4643). And whoever has given its history to a new leader takes nothing more from an old one.
func watchPrimaries(r *harness.Run) {
	order := r.Checks.Always("a primary has delivered what earlier ones have left before it broadcasts")
	whole := r.Checks.Always("a history has all that its epoch began with")
	grows := r.Checks.Always("a history grows only in the epoch that its member has accepted")
	taken := r.Checks.Sometimes("an epoch committed what an earlier one had proposed")
	learned := r.Checks.Sometimes("a new leader took over what it did not have")
	members := make([]follower, r.Plan.Nodes+1)
	begins := map[uint64]uint64{} // by epoch: the end of the history that it began with
	standing := func(id sim.NodeID) (at zab.Standing, last uint64) {
		m := r.World.Node(id).(*replicated.Server).Member()
		return m.(sim.Inspector).Inspect().(zab.Standing), m.(replicated.Entries).Last()
	}
	look := func(id sim.NodeID) {
		if at, last := standing(id); last < begins[at.Current] {
			whole.Violatef("%v has a history of epoch %d through %d, but the epoch began with %d", id, at.Current, last, begins[at.Current])
		} else if begins[at.Current] > 0 {
			whole.Hold()
		}
	}
	appended := func(id sim.NodeID, f replicated.Appended) {
		m := &members[id]
		if !m.booted {
			return
		}
		if at, _ := standing(id); at.Current != at.Accepted {
			grows.Violatef("%v adds change %d to its history of epoch %d after accepting epoch %d", id, f.Index, at.Current, at.Accepted)
			return
		}
		grows.Hold()
		switch {
		case m.stands:
			learned.Hold()
		case m.leads == 0:
		case m.applied < begins[m.leads]:
			order.Violatef("%v broadcasts change %d in epoch %d, which began with %d, having delivered only %d", id, f.Index, m.leads, begins[m.leads], m.applied)
		default:
			order.Hold()
		}
	}
	r.World.Watch(func(s *sim.Step) {
		m := &members[s.Node]
		switch f := s.Payload.(type) {
		case replicated.Recovered:
			*m = follower{}
		case replicated.BecameFollower:
			m.booted, m.stands = true, false
			look(s.Node)
		case replicated.Voted:
			look(s.Node)
		case replicated.BecameCandidate:
			m.stands = true
		case replicated.BecameLeader:
			m.stands, m.leads, begins[f.Term] = false, f.Term, f.LastIndex
		case replicated.SteppedDown:
			m.leads = 0
		case replicated.Appended:
			appended(s.Node, f)
		case replicated.Committed:
			taken.HoldIf(f.Term < f.In)
		case replicated.Applied:
			m.applied = f.Index
		}
	})
}

func watchZabTraffic(r *harness.Run) {
	classify := func(msg sim.Message, receiver sim.NodeID) quorumcheck.Reply {
		switch m := msg.(type) {
		case *zab.AckEpoch:
			leader := r.World.Node(receiver).(*replicated.Server).Member()
			if leader.(sim.Inspector).Inspect().(zab.Standing).Current < m.Epoch { // else discovery has ended without it
				return quorumcheck.Reply{Vote: true, Term: m.Epoch}
			}
		case *zab.Ack:
			return quorumcheck.Reply{Term: m.Epoch, Index: m.Last}
		}
		return quorumcheck.Reply{}
	}
	quorumcheck.WatchQuorums(r, r.World.Node, quorumcheck.QuorumRules{Classify: classify, SynchronizesFirst: true})
}

// whileEpochsBegin has faults strike members that have just accepted an epoch, or begun to lead one. Some are cut off for about as long as an
// epoch takes to begin, so that epochs follow each other soon; others crash, and lose what was not synced. What ZooKeeper got wrong shows then.
func whileEpochsBegin(s *harness.Scenario) {
	s.Space.Roles = append(slices.Clone(s.Space.Roles), "next voter", "next voter", "next voter", "next leader", "next leader", "next leader", "next leader")
	s.Space.Storms = nemesis.Range[int]{Min: 3, Max: 8}
	s.Space.Faults = append(slices.Clone(s.Space.Faults),
		nemesis.FaultKind{Kind: "lose_unsynced", Count: nemesis.Range[int]{Min: 2, Max: 5}},
		nemesis.FaultKind{Kind: "isolate", Count: nemesis.Range[int]{Min: 15, Max: 50}, Window: nemesis.Range[time.Duration]{Min: 200 * time.Millisecond, Max: 800 * time.Millisecond}},
	)
}
