package consensus

import (
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/paxos"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// duel is that of two proposers that never pause. There are no faults: messages that cross are enough.
var duel = func() *harness.Scenario {
	s := newDecreeScenario("consensus/duel", "A demonstration: two dueling proposers livelock single-decree Paxos.",
		2, func(sim.Env) time.Duration { return 0 })
	s.Anomaly = `eventually "a value is decided"`
	return s
}()

// newDecreeScenario is a scenario of members that decide one value. The first few of them propose.
func newDecreeScenario(name, doc string, proposers int, pause func(env sim.Env) time.Duration) *harness.Scenario {
	space := nemesis.DefaultSpace(name)
	space.Faults, space.Ops = nil, nemesis.Range[int]{}
	space.Duration = nemesis.Range[time.Duration]{Min: time.Second, Max: time.Second}
	// Where links are even, no proposer is ever lucky.
	space.Links = []nemesis.Range[netsim.Link]{{
		Min: netsim.Link{Latency: netsim.Latency{Shape: netsim.Uniform, Min: 5 * time.Millisecond, Max: 5 * time.Millisecond}},
		Max: netsim.Link{Latency: netsim.Latency{Shape: netsim.Uniform, Min: 5 * time.Millisecond, Max: 15 * time.Millisecond}},
	}}
	return &harness.Scenario{
		Name: name, Doc: doc, Space: space, Tail: time.Second,
		Facts: []string{"Decided"},
		Words: &trace.Words{Says: []trace.Saying{
			{Match: `^Decided\{Ballot:(\d+) Value:(\w+)`, Say: "decides $2 in ballot $1", About: []string{"what $2"}},
		}},
		Build: func(r *harness.Run) {
			r.AddServers(func(id sim.NodeID) sim.Node {
				d := &paxos.Decree{Peers: r.Servers(), Pause: pause}
				if int(id) <= proposers {
					d.Value = r.Name(id) // any will do
				}
				return d
			})
			watchDecree(r)
		},
	}
}

func watchDecree(r *harness.Run) {
	one := r.Checks.Always("one value is decided")
	decided := ""
	sim.On(r.World, func(s *sim.Step, f paxos.Decided) {
		if decided != "" && f.Value != decided {
			one.Violatef("%v decides %s, but %s was already decided", s.Node, f.Value, decided)
			return
		}
		decided = f.Value
		one.Hold()
	})
	r.Liveness("a value is decided", harness.Progress{
		Budget:  time.Second,
		Await:   func() (progress uint64, done bool) { return 0, decided != "" },
		Waiting: func() string { return "each proposer starts a new ballot before the other finishes" },
	})
}
