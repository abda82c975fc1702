package commit

import (
	"fmt"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/harness/group"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/check/monitor"
	"github.com/seedbed-sim/seedbed/models/commit"
	"github.com/seedbed-sim/seedbed/models/raft"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/scenarios/internal/kit"
	"github.com/seedbed-sim/seedbed/sim"
)

// onGroups has a scenario in which one node may be gone for ever.
func onGroups(s *harness.Scenario) *harness.Scenario {
	s.Words = groupWords
	s.Space.Nodes = nemesis.Range[int]{Min: copies, Max: 5}
	s.Space.Clients = nemesis.Range[int]{Min: 2, Max: 4}
	s.Space.Ops = nemesis.Range[int]{Min: 40, Max: 70} // each takes some twenty entries of logs
	s.Space.Duration = nemesis.Range[time.Duration]{Min: 20 * time.Second, Max: 20 * time.Second}
	s.Space.Budget = nemesis.Budget{Quorum: func(nodes int) int { return nodes - 1 }, Outside: []string{"crash"}}
	s.Space.Facts = []string{"Promised", "Committed", "Decided"}
	s.Facts = []string{"Aborted", "BecameLeader", "Appended"}
	s.Floors = []harness.Floor{{Count: "ok", Least: 25}, {Count: "clients", Least: 2}, {Count: "crashes", Least: 3}, {Count: "virtual ms", Least: 20_000}}
	s.Fits = func(p nemesis.Plan) error {
		if p.Nodes < copies {
			return fmt.Errorf("nodes: at least %d are required, one for each member of a group", copies)
		}
		return validatePlan(p)
	}
	return s
}

// copies is how many members each group has, so that one may be gone.
const copies = 3

// clusterOf has a group that coordinates, and two parties, or more on many nodes. They begin at one node after the other.
func clusterOf(p nemesis.Plan, l group.Limits) commit.Cluster {
	next := 0
	members := func(name string) commit.Group {
		g := commit.Group{Name: name}
		for i := range copies {
			g.Members = append(g.Members, sim.NodeID(1+(next+i)%p.Nodes))
		}
		next++
		return g
	}
	c := commit.Cluster{Coordinator: members("coordinator"), Retry: l.Retry, Log: func(g commit.Group, s *replicated.Server) replicated.Log {
		return raft.NewLog(raft.Config{Peers: g.Members, ElectionTimeout: l.Election, PreVote: true, CheckQuorum: true}, s)
	}}
	for i := range max(2, p.Nodes/3) {
		c.Parties = append(c.Parties, members(fmt.Sprintf("p%d", i+1)))
	}
	return c
}

func buildReplicated(r *harness.Run) {
	l := group.LimitsOf(r.Plan)
	c, b := clusterOf(r.Plan, l), newBank(r)
	b.limits = kit.Limits{Retry: l.Retry, Deadline: 3 * l.Patience, Budget: 4*l.Budget + r.Plan.Duration}
	home := func(account string) (party int) { return 1 + slices.Index(accounts, account)%len(c.Parties) }
	b.home = func(account string) sim.NodeID { return sim.NodeID(home(account)) }
	b.open = func() (transactions int) {
		furthest := uint64(0)
		for _, id := range r.Servers() {
			if n, index := r.World.Node(id).(*commit.Site).Open(); index >= furthest {
				transactions, furthest = n, index
			}
		}
		return transactions
	}
	group.WatchInside(r)
	replaced := r.Checks.Sometimes("a coordinator was replaced when transactions were open")
	without := r.Checks.Sometimes("a transaction was decided when a node was gone for ever")
	r.World.Watch(func(s *sim.Step) {
		of, _ := s.Payload.(sim.Scoped)
		if _, decided := of.Inner.(commit.Decided); decided && len(r.Plan.Core) > 0 && r.World.Now() > r.QuietFrom() {
			without.Hold()
		}
		if _, leads := of.Inner.(replicated.BecameLeader); !leads || of.Scope != c.Coordinator.Name {
			return
		}
		r.SetRole("coordinator", s.Node)
		replaced.HoldIf(b.open() > 0)
	})
	r.AddServers(func(id sim.NodeID) sim.Node { return commit.NewSite(id, c) })
	b.contents = func(account string) []commit.Entry {
		var entries []commit.Entry
		furthest := uint64(0)
		for _, id := range r.Servers() {
			if list, index := r.World.Node(id).(*commit.Site).Account(c.Parties[home(account)-1].Name, account); index >= furthest {
				entries, furthest = list, index
			}
		}
		return entries
	}
	b.addClients(func(p *sim.Proc, _ int) teller { return commit.NewGroupClient(p, c, home) })
	watchGroupVotes(r)
}

// watchGroupVotes checks that the group that coordinates commits only what every party that was asked has promised.
func watchGroupVotes(r *harness.Run) {
	unanimous := r.Checks.Always(allVoted)
	asked, promised := make(map[commit.Tx][]string), make(map[commit.Tx][]string) // names of groups
	add := func(to map[commit.Tx][]string, tx commit.Tx, party string) {
		to[tx] = collect.AppendUnique(to[tx], party)
	}
	monitor.Sends(r, func(p *sim.Packet) {
		to, _ := p.Msg.(sim.Scoped)
		if req, ok := to.Inner.(*replicated.Request); ok && req.Op.(commit.Op).Kind == commit.Promise {
			add(asked, req.Op.(commit.Op).Tx, to.Scope)
		}
	})
	sim.On(r.World, func(_ *sim.Step, of sim.Scoped) {
		switch f := of.Inner.(type) {
		case commit.Promised:
			add(promised, f.Tx, of.Scope)
		case commit.Decided:
			missing := func(party string) bool { return !slices.Contains(promised[f.Tx], party) }
			if f.Committed {
				unanimous.Check(len(promised[f.Tx]) > 0 && !slices.ContainsFunc(asked[f.Tx], missing), func() string {
					return fmt.Sprintf("%v is committed, but of the participants %v only %v voted to commit", f.Tx, asked[f.Tx], promised[f.Tx])
				})
			}
		}
	})
}
