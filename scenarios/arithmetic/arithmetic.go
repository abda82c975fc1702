// Package arithmetic has the smallest scenarios there are, to be read first.
package arithmetic

import (
	"fmt"
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/harness/group"
	"github.com/seedbed-sim/seedbed/internal/check/monitor"
	"github.com/seedbed-sim/seedbed/models/arithmetic"
	"github.com/seedbed-sim/seedbed/models/raft"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Scenarios are those of replicated arithmetic.
func Scenarios() []*harness.Scenario { return []*harness.Scenario{active, backup, arrival} }

// Two ways to keep replicas equal, and one that fails.
var (
	active = onRaft(scenario("arithmetic/active",
		"Active replication: replicas apply +1 and *2 in log order and stay equal.", arithmetic.ActiveActive))

	backup = onRaft(scenario("arithmetic/backup",
		"Primary-backup replication: the log carries the primary's results, and replicas stay equal.", arithmetic.PrimaryBackup))

	// The demonstration needs no faults: two commands that cross on the network are enough.
	arrival = func() *harness.Scenario {
		s := scenario("arithmetic/arrival",
			"A demonstration: replicas that apply commands in arrival order diverge.", arithmetic.ArrivalOrder)
		s.Anomaly = `always "replicas agree on each number"`
		s.Facts = []string{"Applied"}
		s.Space.Faults, s.Floors = nil, nil
		s.Space.Duration = nemesis.Range[time.Duration]{Min: 5 * time.Second, Max: 5 * time.Second}
		s.Space.Links[0].Max.Loss = 0
		return s
	}()
)

func scenario(name, doc string, mode arithmetic.Mode) *harness.Scenario {
	space := nemesis.DefaultSpace(name)
	space.Ops = nemesis.Range[int]{Min: 40, Max: 80}
	space.OpKinds = []nemesis.OpKind{{Kind: "+1", Weight: 1}, {Kind: "*2", Weight: 1}}
	return &harness.Scenario{
		Name: name, Doc: doc, Space: space, Tail: 5 * time.Second,
		Build:  func(r *harness.Run) { buildArithmetic(r, mode) },
		Judge:  judgeArithmetic,
		Floors: []harness.Floor{{Count: "crashes", Least: 2}, {Count: "numbers", Least: 15}},
	}
}

// onRaft is such a scenario whose log is that of a Raft group.
func onRaft(s *harness.Scenario) *harness.Scenario {
	build := s.Build
	s.Build = func(r *harness.Run) {
		build(r)
		group.WatchElections(r)
		group.WatchInside(r)
		checkCommands(r)
	}
	s.Fits = func(p nemesis.Plan) error { return group.Fits(p, raft.MaxMembers) }
	s.Words = group.Words("log: ")
	s.Facts = []string{"Applied", "Voted", "Appended", "Committed", "BecameLeader", "BecameCandidate", "BecamePreCandidate",
		"BecameFollower", "SteppedDown", "Truncated", "Recovered"}
	return s
}

// buildArithmetic wires the service: a replica per server, on a Raft log unless it has none; clients that send each of
// their commands to a server; and the one property that matters.
func buildArithmetic(r *harness.Run, mode arithmetic.Mode) {
	servers := r.Servers()
	r.AddServers(func(id sim.NodeID) sim.Node {
		return arithmetic.NewReplica(mode, others(servers, id), func(apply func(sim.Env, string)) arithmetic.Log {
			return newRaftLog(servers, apply)
		})
	})
	r.AddClients(func(_ int, ops []nemesis.Op) sim.Node {
		return sim.Spawn(func(p *sim.Proc) {
			for _, op := range ops {
				p.Sleep(op.At - p.Elapsed())
				p.Send(servers[p.Rand().IntN(len(servers))], arithmetic.Command(op.Kind))
			}
			// Where faults have taken all commands, there are more once they are over, but none late in the quiet tail.
			for r.Contents.Get("numbers") == 0 && p.Elapsed() < r.Plan.Duration+r.Scenario.Tail/2 {
				if p.Elapsed() >= r.Plan.Duration {
					p.Send(servers[p.Rand().IntN(len(servers))], arithmetic.Command("+1"))
				}
				p.Sleep(max(r.Plan.Duration-p.Elapsed(), 50*time.Millisecond))
			}
		})
	})

	agree := r.Checks.Always("replicas agree on each number")
	var numbers []uint64 // numbers[n]: what the first replica that got there had
	sim.On(r.World, func(s *sim.Step, f arithmetic.Applied) {
		if f.N > len(numbers) {
			numbers = append(numbers, f.Value)
			r.Contents.Add("numbers", 1)
			return // there is nothing to compare it with yet
		}
		if first := numbers[f.N-1]; f.Value != first {
			agree.Violatef("number %d of %s is %d, but another replica computed %d", f.N, s.Node, f.Value, first)
			return
		}
		agree.Hold()
		if s.Incarnation > 1 {
			r.Checks.Sometimes("a replica replayed its log").Hold()
		}
	})
	countNumbers(r)
}

// checkCommands compares each new number with the commands that clients have sent. Replicas that agree on a wrong number would
// pass the other checks.
func checkCommands(r *harness.Run) {
	follows := r.Checks.Always("each number follows from a command that was sent")
	sent := make(map[arithmetic.Command]bool)
	monitor.Sends(r, func(p *sim.Packet) {
		if c, ok := p.Msg.(arithmetic.Command); ok {
			sent[c] = true
		}
	})
	var last arithmetic.Applied
	r.World.Watch(func(s *sim.Step) {
		f, ok := s.Payload.(arithmetic.Applied)
		if !ok || f.N <= last.N {
			return
		}
		added, doubled := f.Value == (last.Value+1)%arithmetic.Modulus, f.Value == last.Value*2%arithmetic.Modulus
		follows.Check(added && sent["+1"] || doubled && sent["*2"], func() string {
			return fmt.Sprintf("number %d of %s is %d, but the previous number was %d", f.N, s.Node, f.Value, last.Value)
		})
		last = f
	})
}

// countNumbers counts the numbers for which the commands are not what they are for most.
func countNumbers(r *harness.Run) {
	nothing := r.Situation("0 is doubled")
	over := r.Situation("a number passes the modulus")
	n, value := 0, uint64(0) // the last that is new
	r.World.Watch(func(s *sim.Step) {
		f, ok := s.Payload.(arithmetic.Applied)
		if !ok || f.N <= n {
			return
		}
		if f.Value == value {
			nothing()
		} else if f.Value < value {
			over()
		}
		n, value = f.N, f.Value
	})
}

// judgeArithmetic asks for convergence: nothing was sent in the quiet tail.
func judgeArithmetic(r *harness.Run) {
	equal := r.Checks.Always("replicas are equal once quiet")
	if r.Contents.Get("numbers") == 0 {
		equal.Undecidedf("no replica has applied a command")
		return
	}
	core := r.Core()
	first := r.World.Node(core[0]).(*arithmetic.Replica)
	for _, id := range core[1:] {
		other := r.World.Node(id).(*arithmetic.Replica)
		if first.State() != other.State() {
			equal.Violatef("%s has %+v, %s has %+v", core[0], first.State(), id, other.State())
			return
		}
	}
	equal.Hold()
}

// raftLog is a Raft member as the Log of a model.
type raftLog struct{ *raft.Raft }

func newRaftLog(peers []sim.NodeID, apply func(sim.Env, string)) raftLog {
	return raftLog{raft.New(raft.Config{Peers: peers, PreVote: true, CheckQuorum: true},
		func(env sim.Env, e replicated.Entry) { apply(env, e.Cmd) })}
}

// Append proposes at a leader that has applied its whole log; that includes the entry it began its term with, so it has
// applied all that any leader before it committed.
func (l raftLog) Append(env sim.Env, record string) bool {
	if !l.Leads() || !l.CaughtUp() {
		return false
	}
	_, _, err := l.Propose(env, record)
	return err == nil
}

// others returns ids without id.
func others(ids []sim.NodeID, id sim.NodeID) []sim.NodeID {
	rest := make([]sim.NodeID, 0, len(ids))
	for _, o := range ids {
		if o != id {
			rest = append(rest, o)
		}
	}
	return rest
}
