package consensus

import (
	"fmt"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/harness/group"
	"github.com/seedbed-sim/seedbed/internal/check/monitor"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/models/vr"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

var vrSays = []trace.Saying{
	{Match: `^GotState\{View:(\d+) After:(\d+)`, Say: "catches up on view $1 after entry $2 by state transfer"},
	{Match: `^StartViewChange\{View:(\d+)`, Say: "starts a view change to view $1"},
	{Match: `^DoViewChange\{View:(\d+) Log:\{View:(\d+)`, Say: "sends its log from view $2 to the primary of view $1"},
}

var vrAlways = []string{`^view$`, `^Prepare\{State:\{View:\d+ After:\d+ Entries:none `, `^PrepareOK\{`}

func vrMembers(inMemory bool) group.Protocol {
	return vrProtocol(func(group.Options) vr.Config { return vr.Config{InMemory: inMemory} })
}

func vrProtocol(config func(o group.Options) vr.Config) group.Protocol {
	return group.Protocol{Node: func(o group.Options) sim.Node {
		c := config(o)
		c.Peers, c.Timeout = o.Peers, o.ElectionTimeout
		return replicated.NewServer(replicated.NewKV(), func(s *replicated.Server) replicated.Log { return vr.NewLog(c, s) })
	}}
}

// watchViews checks what view changes rest on. A replica that has given its log to a new primary takes part in no view before: one that
// forgets it may help two primaries at once (Michael et al., "Recovering Shared Objects Without Stable Storage", DISC 2017, section 6). And
// whoever has a log of a view has all that the view began with: it may be the only one that the next view hears of (Liskov and Cowling 2012, section 4.2).
func watchViews(r *harness.Run) {
	keeps := r.Checks.Always("a replica goes back to no view before one that it has promised itself to")
	whole := r.Checks.Always("a log has all that its view began with")
	anew := r.Checks.Always("a primary begins to count anew what the others have prepared")
	losses := monitor.NewLosses(r)
	taken := r.Checks.Sometimes("a view committed what an earlier one had prepared")
	transferred := r.Checks.Sometimes("a replica got what it had missed by state transfer")
	promised := make([]uint64, r.Plan.Nodes+1)
	saved := make([]uint64, r.Plan.Nodes+1) // the last entry on the disk
	begins := map[uint64]uint64{}           // by view: the end of its first log
	look := func(id sim.NodeID, view uint64) {
		switch last, log := logOf(r, id); {
		case view < promised[id]:
			keeps.Violatef("%v takes part in view %d after committing itself to view %d", id, view, promised[id])
		case last < begins[log]:
			whole.Violatef("%v has a log of view %d with %d entries, but the view began with %d", id, log, last, begins[log])
		default:
			keeps.HoldIf(promised[id] > 0)
			whole.HoldIf(begins[log] > 0)
		}
	}
	r.World.Watch(func(s *sim.Step) {
		switch f := s.Payload.(type) {
		case replicated.BecameLeader:
			begins[f.Term] = f.LastIndex
			countsAnew(r, s.Node, anew)
		case replicated.Voted:
			look(s.Node, f.Term)
			promised[s.Node] = f.Term
		case replicated.BecameFollower:
			look(s.Node, f.Term)
			if last, log := logOf(r, s.Node); log == f.Term && last > saved[s.Node] {
				r.SetRole("latecomer", s.Node) // it is about to save the number of a view, and what it has missed before that
			}
		case replicated.Appended:
			saved[s.Node] = f.Index
		case replicated.Truncated:
			saved[s.Node] = f.From - 1
		case replicated.Recovered:
			if losses.AtBoot(s.Node) {
				promised[s.Node] = 0 // nobody owes what its disk has lost
			}
		case replicated.Committed:
			taken.HoldIf(f.Term < f.In)
		case vr.GotState:
			transferred.Hold()
		}
	})
}

// logOf returns the end of a replica's log, and the view that it is of.
func logOf(r *harness.Run, id sim.NodeID) (last, view uint64) {
	member := r.World.Node(id).(*replicated.Server).Member()
	return member.(replicated.Entries).Last(), member.(sim.Inspector).Inspect().(vr.Standing).Normal
}

// countsAnew checks that a primary whose view begins counts for nobody else what that one has prepared before: it may have another log by now
// (Liskov and Cowling 2012, section 4.1, step 4). Logs in memory tell nothing of this.
func countsAnew(r *harness.Run, primary sim.NodeID, anew *checkers.Property) {
	m, ok := r.World.Node(primary).(*replicated.Server).Member().(replicated.Matching)
	if !ok {
		anew.Waive()
		return
	}
	for _, id := range r.Servers() {
		if id != primary && m.Match(id) > 0 {
			anew.Violatef("%v starts a view assuming that %v has already prepared entry %d in it", primary, id, m.Match(id))
			return
		}
	}
	anew.Hold()
}

// whileViewsBegin has primaries be cut off, stand still, or crash while they save a log, one soon after the other. What a view takes over from
// the one before shows its mistakes then. And reads meet a primary that does not know of the next one: most of all those that have come to it
// while it stood still.
func whileViewsBegin(s *harness.Scenario) {
	s.Space.Roles = append(slices.Clone(s.Space.Roles), "leader", "leader", "next leader", "next leader", "next voter",
		"next committer", "next committer", "next committer", "next committer", "next latecomer", "next latecomer", "next latecomer")
	s.Space.Storms = nemesis.Range[int]{Min: 3, Max: 8}
	window := func(least, most time.Duration) nemesis.Range[time.Duration] {
		return nemesis.Range[time.Duration]{Min: least * time.Millisecond, Max: most * time.Millisecond}
	}
	s.Space.Faults = append(slices.Clone(s.Space.Faults),
		nemesis.FaultKind{Kind: "isolate", Count: nemesis.Range[int]{Min: 20, Max: 60}, Window: window(200, 800)}, // for about a view
		nemesis.FaultKind{Kind: "pause", Count: nemesis.Range[int]{Min: 20, Max: 60}, Window: window(300, 1200)},  // until others have committed something
		nemesis.FaultKind{Kind: "crash", Count: nemesis.Range[int]{Min: 10, Max: 30}, Window: window(20, 300), Share: 3 * sim.Million / 4},
	)
}

// reached is how far a replica has come in a view, as it has told the primary.
type reached struct{ view, last uint64 }

// watchRecoveries checks that a replica gets back from others all that it had, and demands that recoveries have met view changes.
func watchRecoveries(r *harness.Run) {
	watchViews(r)
	whole := r.Checks.Always("a replica that recovers into its view has all that it had there")
	later := r.Checks.Sometimes("a replica recovered into a later view than it had crashed in")
	stood := r.Checks.Sometimes("a replica recovered, and waited for the view that it had promised itself to")
	had := make([]reached, r.Plan.Nodes+1)    // in this incarnation
	before := make([]reached, r.Plan.Nodes+1) // in the one before, and the view on the disk, of who recovers
	saved := make([]uint64, r.Plan.Nodes+1)
	back := make([]clock.Time, r.Plan.Nodes+1) // when it had its log again; 0: that is long ago
	r.World.Watch(func(s *sim.Step) {
		id := s.Node
		switch f := s.Payload.(type) {
		case replicated.Appended:
			had[id].last = f.Index
			if back[id] > 0 && s.At > back[id] {
				back[id] = 0
				r.SetRole("recovered", id) // and has more than those who have told it what it had
			}
		case replicated.Recovered:
			before[id], had[id], saved[id] = had[id], reached{}, f.Term
		case replicated.BecameFollower:
			if had[id].view != f.Term {
				had[id] = reached{view: f.Term}
			}
			switch last, log := logOf(r, id); {
			case saved[id] == 0:
			case f.Term > saved[id]:
				later.Hold()
			case f.Term == before[id].view && last < before[id].last:
				whole.Violatef("%v recovers into view %d with entries through %d, but had entries through %d", id, f.Term, last, before[id].last)
			case f.Term > log:
				stood.Hold()
			case f.Term == before[id].view && before[id].last > 0:
				whole.Hold()
			}
			if saved[id] > 0 {
				saved[id], back[id] = 0, s.At
			}
		}
	})
}

// Forget has a replica crash that keeps its log in memory, and boot again soon. It strikes only if the others can do without this log: else
// nobody could recover.
type Forget struct {
	nemesis.Target
	Down time.Duration
}

func (f Forget) String() string { return fmt.Sprintf("Forget{%s for %v}", f.Target, f.Down) }

func init() {
	nemesis.Register(nemesis.Kind[Forget]{
		Name: "forget", ModelOnly: true,
		Usual: nemesis.FaultKind{
			Window: nemesis.Range[time.Duration]{Min: 200 * time.Millisecond, Max: 4 * time.Second},
			By:     nemesis.Range[time.Duration]{Min: time.Millisecond, Max: 100 * time.Millisecond},
		},
		Fields: func(f *Forget, c *nemesis.Codec) {
			c.Target(&f.Target)
			c.Duration("down", &f.Down)
		},
		Draw:    func(f *Forget, d *nemesis.Drawing, k nemesis.FaultKind) { f.Target, f.Down = d.Target(), d.Span(k.By) },
		Strike:  Forget.inject,
		Crashes: func(Forget) bool { return true },
	})
}

func (f Forget) inject(on *nemesis.Scene, node sim.NodeID, until time.Duration) (heal func()) {
	lost, spare := 1, 0
	for id := sim.NodeID(1); int(id) <= on.World.Nodes(); id++ {
		server, ok := on.World.Node(id).(*replicated.Server)
		if !ok {
			continue
		}
		r := server.Member().(recovering)
		spare = r.Spare()
		if id != node && (!on.World.Up(id) || r.Recovering()) {
			lost++
		}
	}
	if lost > spare {
		on.Moot(f, node, "cannot lose its log: too many replicas are down or recovering")
		return nil
	}
	on.Struck(f)
	back := min(time.Duration(on.World.Now())+f.Down, until)
	on.World.At(clock.Time(back), on.Healing(f, on.Part(nemesis.Crash{Target: nemesis.Target{Node: node}}, node, back)))
	return nil
}

type recovering interface {
	Recovering() bool
	Spare() int
}

// withMemoryLoss has replicas crash that keep their logs in memory, at most as many at once as the group can do without. Most of it aims at
// what recoveries have to get right: promises that a crash may erase, and answers to an earlier recovery.
func withMemoryLoss(s *harness.Scenario) {
	s.Space = s.Space.Without("crash", "restart", "rolling_restart", "lose_unsynced", "torn_write", "sync_error", "journal_error", "disk_full")
	s.Space.Budget = nemesis.Budget{}                  // who is out for ever counts, too
	s.Space.Nodes = nemesis.Range[int]{Min: 5, Max: 5} // so that a replica can recover while the primary does

	hiccup := nemesis.Range[time.Duration]{Min: 100 * time.Millisecond, Max: 500 * time.Millisecond} // some want another view then
	s.Space.Faults = append(s.Space.Faults,
		nemesis.FaultKind{Kind: "forget", Count: nemesis.Range[int]{Min: 30, Max: 90}, Share: sim.Million},
		nemesis.FaultKind{Kind: "duplicating", Count: nemesis.Range[int]{Min: 5, Max: 15}, Share: 3 * sim.Million / 4},
		nemesis.FaultKind{Kind: "pause", Count: nemesis.Range[int]{Min: 10, Max: 40}, Window: hiccup},
		nemesis.FaultKind{Kind: "backlog", Count: nemesis.Range[int]{Min: 10, Max: 30}, Window: hiccup},
		// With a bridge, a replica can enter a view while a quorum stays in the previous one.
		nemesis.FaultKind{Kind: "bridge", Count: nemesis.Range[int]{Min: 15, Max: 30}, Share: 3 * sim.Million / 4,
			Window: nemesis.Range[time.Duration]{Min: 200 * time.Millisecond, Max: time.Second}},
	)
	s.Space.Roles = []string{"leader", "leader", "leader", "next voter", "next voter", "next voter", "next voter", "next voter",
		"next recovered", "next recovered", "next recovered"}
	others := slices.Concat(s.Facts, s.Space.Facts)
	s.Space.Facts = []string{"Voted", "BecameCandidate", "Recovered"}
	s.Facts = slices.DeleteFunc(others, func(fact string) bool { return fact == "Recovered" || fact == "Stopped" }) // no disk fails
	s.Floors = slices.DeleteFunc(slices.Clone(s.Floors), func(f harness.Floor) bool { return f.Count == "crashes with unsynced data" })
}
