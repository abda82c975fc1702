package studies

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/harness/group"
	"github.com/seedbed-sim/seedbed/harness/measure"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/scenarios/consensus"
	"github.com/seedbed-sim/seedbed/sim"
)

var cost = &measure.Study{
	Name: "consensus/cost",
	Doc:  "The cost of an operation in each protocol, and the downtime after a leader crash.",
	Long: `One client writes sequentially to a key-value store on each protocol. Messages take 1 ms, and disks no time. "messages" counts those
between members, beyond an idle group's traffic. "delays" counts the sequential message delays per operation, including the request and
the response.

The leader is then partitioned from the other members, but not from the client, and crashes 100 ms later. "lost" counts acknowledged
operations that disappear. "down" is the time that the client waits for a response: the median and the 99th percentile of all trials.`,
	Seeds: 1,
	New:   newCost,
}

func newCost(f *pflag.FlagSet) func() (*measure.Design, error) {
	members := f.IntSlice("members", []int{3, 5, 7, 9}, "group `sizes` to compare")
	trials := f.Int("trials", 100, "`number` of leader crashes to measure per seed")
	return func() (*measure.Design, error) {
		if *trials < 1 || *trials > 10_000 {
			return nil, fmt.Errorf("--trials: %d is out of range; use 1 to 10000", *trials)
		}
		d := &measure.Design{
			Labels: []string{"protocol", "members"},
			Columns: []measure.Column{
				{Name: "messages", Digits: 1}, {Name: "delays", Digits: 1}, {Name: "lost", Digits: 1},
				{Name: "down p50", Unit: "ms"}, {Name: "down p99", Unit: "ms"},
			},
			Plot: measure.Plot{Title: "Messages per operation", X: "members", Y: "messages between members"},
		}
		for _, p := range consensus.Protocols() {
			for _, n := range *members {
				if n < 3 || n > 25 {
					return nil, fmt.Errorf("--members: %d is out of range; use 3 to 25", n)
				}
				d.Cases = append(d.Cases, measure.Case{
					Words: []string{p.Name, strconv.Itoa(n)}, Series: p.Name, X: float64(n), Published: publishedCost(p.Name, n),
					Run: func(seed uint64) (measure.Sample, error) { return runTrials(p.Members, n, seed, *trials) },
				})
			}
		}
		return d, nil
	}
}

// publishedCost is what the papers say of messages and delays.
func publishedCost(protocol string, members int) []float64 {
	n := float64(members)
	switch protocol {
	case "raft", "paxos", "vr", "vr-memory", "backups": // one round trip between the leader and all others, and one with the client
		return []float64{2 * (n - 1), 4, math.NaN(), math.NaN(), math.NaN()}
	case "zab": // the same, and a message that tells the others what is committed
		return []float64{3 * (n - 1), 4, math.NaN(), math.NaN(), math.NaN()}
	case "chain": // from the head to the tail, which answers the client
		return []float64{n - 1, n + 1, math.NaN(), math.NaN(), math.NaN()}
	default:
		return nil
	}
}

const (
	delay    = time.Millisecond // of each message
	steady   = 100              // operations, of which messages and delays are counted
	busy     = clock.Time(2 * time.Second)
	cutOff   = clock.Time(4500 * time.Millisecond) // the leader, from the other members
	lookBack = 8 * time.Second                     // at all that is there
)

// trial is what came of one group.
type trial struct {
	messages, delays float64 // for an operation
	lost             int     // operations
	down             time.Duration
}

func runTrials(p group.Protocol, members int, seed uint64, trials int) (measure.Sample, error) {
	seeds := sim.NewStream(seed, "trials")
	var sum trial
	down := make([]float64, trials)
	for i := range down {
		t, err := runTrial(p, members, seeds.Next())
		if err != nil {
			return measure.Sample{}, err
		}
		sum.messages += t.messages
		sum.delays += t.delays
		sum.lost += t.lost
		down[i] = float64(t.down) / float64(time.Millisecond)
	}
	slices.Sort(down)
	n := float64(trials)
	return measure.Sample{Values: []float64{sum.messages / n, sum.delays / n, float64(sum.lost) / n, down[trials/2], down[trials*99/100]}}, nil
}

func runTrial(p group.Protocol, members int, seed uint64) (t trial, err error) {
	c := startCluster(p, members, seed)
	defer c.Close()
	const idle = 500 * time.Millisecond
	c.RunUntil(busy.Add(-idle))
	before := *c.network.messages
	c.RunUntil(busy - 1)
	background := float64(*c.network.messages-before) / float64(idle)
	before = *c.network.messages
	c.awaitAnswers(1 + steady)
	took := c.Now().Sub(busy)
	t.messages = (float64(*c.network.messages-before) - background*float64(took)) / steady
	t.delays = float64(took) / steady / float64(delay)

	fails := cutOff.Add(time.Duration(seed % 100 * uint64(delay))) // at any time between two heartbeats
	c.RunUntil(fails)
	others := slices.DeleteFunc(slices.Clone(c.members), func(id sim.NodeID) bool { return id == c.leader })
	heal := c.network.Cut(netsim.Between([]sim.NodeID{c.leader}, others))
	c.RunUntil(fails.Add(100 * time.Millisecond))
	c.Crash(c.leader)
	heal()
	answers := c.countAnswers()
	c.awaitAnswers(answers + 1)
	t.down = c.Now().Sub(c.History()[answers-1].Ended)
	c.RunUntil(clock.Time(lookBack + time.Second))
	t.lost, err = c.countLostWrites()
	return t, err
}

// cluster is a group with one client, whose operations follow one another.
type cluster struct {
	*sim.World
	network counting
	members []sim.NodeID
	leader  sim.NodeID
}

// counting is a network that counts the messages between members.
type counting struct {
	*netsim.Network
	members  int
	messages *int
}

// Send implements sim.Network.
func (c counting) Send(p *sim.Packet) {
	if int(p.From) <= c.members && int(p.To) <= c.members {
		*c.messages++
	}
	c.Network.Send(p)
}

// countAnswers is how many the client has.
func (c *cluster) countAnswers() int {
	history := c.History()
	if n := len(history); n > 0 && history[n-1].Outcome == sim.Pending {
		return n - 1
	}
	return len(history)
}

// awaitAnswers runs the cluster until the client has so many answers, or has waited in vain.
func (c *cluster) awaitAnswers(answers int) {
	for c.countAnswers() < answers && c.Now() < clock.Time(lookBack) {
		c.Step()
	}
}

func startCluster(p group.Protocol, n int, seed uint64) *cluster {
	link := netsim.Link{Latency: netsim.Latency{Shape: netsim.Uniform, Min: delay, Max: delay}}
	c := &cluster{network: counting{netsim.New(seed, netsim.Config{Link: link}), n, new(int)}}
	c.World = sim.New(sim.Config{
		Seed: seed, Network: c.network, Disk: func(id sim.NodeID) sim.Storage { return disksim.New(seed, id, disksim.Config{}) },
	})
	for id := range sim.NodeID(n) {
		c.members = append(c.members, id+1)
	}
	o := group.Options{
		Peers: c.members, ElectionTimeout: 150 * time.Millisecond, PreVote: true, CheckQuorum: true, MaxBatch: 64, Seed: seed,
		Beside: sim.NodeID(n + 2),
	}
	for range n {
		c.Add(func(sim.NodeID) sim.Node { return p.Node(o) })
	}
	c.Add(func(sim.NodeID) sim.Node {
		return replicated.NewClient(replicated.ClientConfig{Servers: c.members, Calls: trialCalls(), Retry: 20 * delay, Backoff: delay, Deadline: time.Minute})
	})
	if p.Beside != nil {
		c.Add(func(sim.NodeID) sim.Node { return p.Beside(o) })
	}
	c.Watch(func(s *sim.Step) {
		if _, leads := s.Payload.(replicated.BecameLeader); leads {
			c.leader = s.Node
		}
	})
	return c
}

// trialCalls are one operation to find the leader by, those that are counted, and others for as long as the leader fails. The last one reads
// what they have left.
func trialCalls() (list []replicated.Call) {
	write := func(at time.Duration) {
		op := replicated.KVOp{Kind: replicated.KVAppend, Key: "a", Value: strconv.Itoa(len(list)) + ";"}
		list = append(list, replicated.Call{At: at, Op: op})
	}
	write(time.Second)
	for range steady {
		write(time.Duration(busy))
	}
	for at := 4400 * time.Millisecond; at < 6*time.Second; at += 5 * delay {
		write(at)
	}
	return append(list, replicated.Call{At: lookBack, Op: replicated.KVOp{Kind: replicated.KVGet, Key: "a"}})
}

// countLostWrites is how many writes were acknowledged and are gone.
func (c *cluster) countLostWrites() (int, error) {
	history := c.History()
	last := history[len(history)-1]
	result, ok := last.Output.(replicated.KVResult)
	if !ok || last.Input.(replicated.KVOp).Kind != replicated.KVGet {
		return 0, fmt.Errorf("after %v, the client still waits for %v", lookBack, last.Input)
	}
	there := strings.SplitAfter(result.Value, ";")
	return collect.Count(history[:len(history)-1], func(op *sim.Op) bool {
		return op.Outcome == sim.OK && !slices.Contains(there, op.Input.(replicated.KVOp).Value)
	}), nil
}
