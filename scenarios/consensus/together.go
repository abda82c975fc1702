package consensus

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/harness/group"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/check/monitor"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// together has all protocols side by side that promise the same, each with its own store. A server has a member of each, and a client asks
// each store for the same operations, so that one fault strikes all of them.
var together = func() *harness.Scenario {
	s := group.KV("consensus/together", "The same operations run on every protocol at once: clients cannot tell the protocols apart.", raftMembers)
	s.Space = s.Space.Without("sync_error", "journal_error", "disk_full", "read_error", "bit_rot", "misdirected_write") // they stop some members, and not others
	s.Space.Budget.Outside = []string{"crash", "pause", "isolate"}
	s.Space.Roles = []string{"leader", "next leader"}
	s.Build = buildTogether
	s.Facts = []string{"Applied", "SteppedDown"}
	s.Floors = slices.DeleteFunc(slices.Clone(s.Floors), func(f harness.Floor) bool { return f.Count == "long pauses" })
	judge := s.Judge
	s.Judge = func(r *harness.Run) {
		judge(r)
		compareAnswers(r)
	}
	return s
}()

// comparableProtocols are the protocols whose members live through the same faults, and lose nothing.
func comparableProtocols() []Protocol {
	return collect.Filter(protocols, func(p Protocol) bool { return p.anomaly == "" && !p.apart && !p.changes })
}

func buildTogether(r *harness.Run) {
	limits := group.LimitsOf(r.Plan)
	o := group.Draw(r, limits)
	all := comparableProtocols()
	groups := collect.Map(all, func(p Protocol) *group.Group { return group.Inside(r, p.Members) })
	r.AddServers(func(id sim.NodeID) sim.Node {
		server := make(parts, len(all))
		for i, p := range all {
			server[i] = part{p.Name, p.Members.Node(o)}
			groups[i].Boots(id, server[i].Node)
		}
		return server
	})
	asking := make([][]*replicated.Client, r.Plan.Clients)
	r.AddClients(func(number int, ops []nemesis.Op) sim.Node {
		client := make(parts, len(all))
		asking[number-1] = nil
		for i, p := range all {
			c := replicated.NewClient(replicated.ClientConfig{
				Servers: r.Servers(), Calls: callsOf(r, p.Name, number, ops),
				Retry: limits.Retry, Backoff: limits.Backoff, Deadline: limits.Patience, Patient: r.Plan.Duration,
			})
			client[i], asking[number-1] = part{p.Name, c}, append(asking[number-1], c)
		}
		return client
	})
	r.AddBystander(func(sim.NodeID) sim.Node {
		var beside parts
		for _, p := range all {
			if p.Members.Beside != nil {
				beside = append(beside, part{p.Name, p.Members.Beside(o)})
			}
		}
		return beside
	})
	watchLeaders(r, len(all))
	monitor.WatchHalts(r, monitor.Is[replicated.Stopped])
	answer := r.TailOps(func() bool {
		return !slices.ContainsFunc(slices.Concat(asking...), func(c *replicated.Client) bool { return !c.Done() })
	})
	answer.Budget, answer.Whole = limits.Budget, time.Minute
	clients, late := answer.Await, uint64(0)
	answer.Await = func() (progress uint64, done bool) {
		progress, done = clients()
		for _, g := range groups { // a member that has missed much may hold up all others
			progress += g.Replicated()
		}
		for _, id := range r.Core() { // and so may a disk that was slow when it began to write what all of its members had for it
			if _, idle := r.World.Idle(id); !idle {
				late++
			}
		}
		return progress + late, done
	}
	r.Liveness("operations in the quiet tail succeed", answer)
}

// watchLeaders gives whoever has begun to lead in one of the protocols the role of a leader.
func watchLeaders(r *harness.Run, protocols int) {
	one := r.Situation("one server leads in all protocols")
	others := r.Situation("a server leads in one protocol alone")
	leaders := map[string]sim.NodeID{} // by protocol, the latest
	r.World.Watch(func(s *sim.Step) {
		f, scoped := s.Payload.(sim.Scoped)
		if !scoped {
			return
		}
		if _, leads := f.Inner.(replicated.BecameLeader); !leads {
			return
		}
		r.SetRole("leader", s.Node)
		r.Contents.Add("leader changes", 1)
		leaders[f.Scope] = s.Node
		here := 0
		for _, id := range leaders {
			if id == s.Node {
				here++
			}
		}
		if here == protocols {
			one()
		} else if here == 1 && len(leaders) > 1 {
			others()
		}
	})
}

// callsOf are a client's operations on the store of a protocol. In the quiet tail it writes and reads a key of its own.
func callsOf(r *harness.Run, protocol string, client int, ops []nemesis.Op) (calls []replicated.Call) {
	call := func(at time.Duration, o nemesis.Op) {
		o.Key = protocol + "/" + o.Key
		calls = append(calls, replicated.Call{At: at, Op: group.KVOp(o)})
	}
	for _, o := range ops {
		call(o.At, o)
	}
	for i, kind := range []string{"append", "append", "read", "cas", "get", "delete", "append", "read"} {
		call(r.Plan.Duration+time.Duration(i)*time.Second/2, nemesis.Op{
			Kind: kind, Key: fmt.Sprint(ownKey, client), Value: fmt.Sprint("t", i), Arg: []string{"t0", "t1"}[client%2],
		})
	}
	return calls
}

const ownKey = "own"

// compareAnswers compares what each client was told by the stores. Where nobody else writes to a key, all must say the same.
func compareAnswers(r *harness.Run) {
	same := r.Checks.Always("stores give equal answers to equal operations, where nobody else writes")
	apart := r.Checks.Sometimes("a store did what another one could not do in time")
	type place struct{ client, number int }
	first := map[place]*sim.Op{} // of the store that was asked first
	asked := map[string]int{}    // by store and client
	for _, op := range r.World.History() {
		store, key, _ := strings.Cut(op.Input.(replicated.KVOp).Key, "/")
		who := fmt.Sprint(store, op.Client)
		at := place{int(op.Client), asked[who]}
		asked[who]++
		other := first[at]
		switch {
		case other == nil:
			first[at] = op
		case !strings.HasPrefix(key, ownKey):
			apart.HoldIf(op.Outcome != other.Outcome)
		case op.Outcome != other.Outcome || op.Output != other.Output:
			same.Violatef("%v of %v ended as %v %v, but %v as %v %v", op.Input, r.Name(op.Client), op.Outcome, op.Output, other.Input, other.Outcome, other.Output)
			return
		default:
			same.Hold()
		}
	}
}

// parts is a node of several that know nothing of each other.
type parts []part

type part struct {
	name string
	sim.Node
}

// Start implements sim.Node.
func (p parts) Start(env sim.Env) {
	for _, c := range p {
		c.Node.Start(sim.Sub(env, c.name))
	}
}

// Receive implements sim.Node.
func (p parts) Receive(env sim.Env, from sim.NodeID, msg sim.Message) {
	for _, c := range p {
		if m, ok := sim.InnerMessage(msg, c.name); ok {
			c.Node.Receive(sim.Sub(env, c.name), from, m)
			return
		}
	}
}

// Timeout implements sim.Node.
func (p parts) Timeout(env sim.Env, t sim.Timer) {
	for _, c := range p {
		if inner, ok := sim.InnerTimer(t, c.name); ok {
			c.Node.Timeout(sim.Sub(env, c.name), inner)
			return
		}
	}
}

// partState is what readers see of a part.
type partState struct {
	Name  string
	State any
}

// Inspect implements sim.Inspector.
func (p parts) Inspect() any {
	var state []partState
	for _, c := range p {
		if i, ok := c.Node.(sim.Inspector); ok {
			state = append(state, partState{c.name, i.Inspect()})
		}
	}
	return state
}

// Version implements sim.Versioned.
func (p parts) Version() uint64 {
	sum := uint64(1)
	for _, c := range p {
		if v, ok := c.Node.(sim.Versioned); ok {
			sum += v.Version()
		}
	}
	return sum
}
