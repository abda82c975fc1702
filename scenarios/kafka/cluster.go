package kafka

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/check/monitor"
	core "github.com/seedbed-sim/seedbed/internal/kafka"
	"github.com/seedbed-sim/seedbed/models/kafka"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/scenarios/internal/kit"
	"github.com/seedbed-sim/seedbed/sim"
)

const (
	tick       = 100 * time.Millisecond
	recovery   = time.Minute // the longest that progress may stall after the faults
	maxBrokers = 9           // all are voters of the controller quorum
	maxArg     = 60_000
)

// events are the partitions that clients write to.
var events = []kafka.Partition{{Topic: "events", Index: 0}, {Topic: "events", Index: 1}}

// operatorActions are the operations of a plan that inject Kafka's own faults into all brokers.
var operatorActions = map[string]core.Fault{
	"move-leaders": core.MoveLeaders, "move-coordinators": core.MoveCoordinators, "reassign": core.ReassignReplicas,
	"rebalance": core.ForceRebalance, "expire-session": core.ExpireSession,
}

func newAction(kind string, weight int) nemesis.OpKind {
	return nemesis.OpKind{Kind: kind, Weight: weight, Arg: kit.UpTo(36)}
}

func (d design) newScenario() *harness.Scenario {
	s := &harness.Scenario{
		Name: "kafka/" + d.name, Doc: d.doc, Space: d.newSpace(), Tail: 2 * time.Second, Words: core.Words, Fits: checkPlan,
		Facts:  []string{"BrokerStarted", "BrokerRegistered", "PartitionChanged"},
		Floors: []harness.Floor{{Count: "ok", Least: 20}, {Count: "elections", Least: 10}, {Count: "committed batches", Least: 20}},
	}
	start := d.workload(d, s)
	s.Build = func(r *harness.Run) { start(&cluster{design: d, run: r}) }
	if d.anomaly != "" {
		kit.Demonstration(s, kit.Always(d.anomaly))
	}
	return s
}

func (d design) newSpace() nemesis.Space {
	s := nemesis.DefaultSpace("kafka/" + d.name)
	s.Roles = []string{"leader", "next leader", "controller"}
	s.Facts = []string{"LogAppended", "HighWatermarkAdvanced", "ISRProposed", "FollowsPartition", "LogTruncated"}
	s.Storms, s.Buggify = nemesis.Range[int]{Max: 4}, true
	s.OpKinds = []nemesis.OpKind{newAction("move-leaders", 2), newAction("move-coordinators", 1), newAction("reassign", 1)}
	// A request that outlives its timeout stands for one on a connection that the client has given up.
	latency := netsim.Latency{Shape: netsim.Uniform, Min: 100 * time.Microsecond, Max: 10 * time.Millisecond}
	s.ClientLinks = []nemesis.Range[netsim.Link]{{
		Min: netsim.Link{Latency: latency, ReorderBy: 500 * time.Millisecond},
		Max: netsim.Link{Latency: latency, Loss: 10_000, Reorder: 40_000, ReorderBy: 1500 * time.Millisecond},
	}}
	if !d.powerLoss {
		s.Disks[0].Min.Crash, s.Disks[0].Max.Crash = []disksim.Mode{disksim.KeepAll}, []disksim.Mode{disksim.KeepAll}
	}
	if d.cluster.Flush {
		s.Faults = append(s.Faults, nemesis.Often("lose_unsynced", 6), nemesis.Often("torn_write", 4),
			nemesis.Seldom("slow_disk", 2), nemesis.Seldom("sync_error", 2))
	}
	return s
}

func checkPlan(p nemesis.Plan) error {
	if p.Nodes < 3 || p.Nodes > maxBrokers {
		return fmt.Errorf("nodes: the cluster has 3 to %d brokers, not %d", maxBrokers, p.Nodes)
	}
	used := map[string]bool{"": true}
	for i, op := range p.Ops {
		if op.Kind == "append" || slices.Contains(transactionKinds, op.Kind) {
			if used[op.Value] {
				return fmt.Errorf("ops[%d].value: %q is empty or already used; use a unique value such as v17",
					i, op.Value)
			}
			used[op.Value] = true
		}
	}
	return harness.ArgsAre(p, fmt.Sprint("a number from 1 to ", maxArg), func(op nemesis.Op) bool {
		return op.Arg == "" || op.Kind == "read" || op.Kind == "watch" || kit.IsNumber(op.Arg, 1, maxArg)
	})
}

// cluster is the brokers of one run.
type cluster struct {
	design
	run    *harness.Run
	ledger *core.Ledger
}

// start adds the brokers with their invariants. The hooks are the workload's.
func (c *cluster) start(hooks core.Hooks, moreTopics ...kafka.Topic) {
	r, config, topic := c.run, c.cluster, c.topic
	topic.Name, topic.Partitions = events[0].Topic, len(events)
	config.Brokers, config.Tick, config.Topics = r.Servers(), tick, append([]kafka.Topic{topic}, moreTopics...)
	r.AddServers(func(sim.NodeID) sim.Node { return kafka.NewBroker(config) })
	if c.anomaly == "" { // a demonstration runs on until a client is harmed
		watchReplication(r)
		monitor.WatchHalts(r, monitor.Is[core.Halted])
	}
	c.ledger = core.NewLedger(r.World, hooks)
	sim.On(r.World, func(s *sim.Step, _ core.BrokerStarted) {
		if s.Node == 1 && !c.powerLoss {
			r.Disk(s.Node).NextCrash(disksim.LoseAll)
		}
	})
	sim.On(r.World, func(s *sim.Step, _ replicated.BecameLeader) { r.SetRole("controller", s.Node) })
	sim.On(r.World, func(s *sim.Step, f core.LeadsPartition) {
		if f.Partition.Topic == topic.Name {
			r.SetRole("leader", s.Node)
		}
	})
	c.scheduleActions()
}

func (c *cluster) scheduleActions() {
	w := c.run.World
	for _, op := range c.run.Plan.Ops {
		if fault, ok := operatorActions[op.Kind]; ok {
			w.At(clock.Time(op.At), func() {
				for _, id := range c.run.Servers() {
					if broker, ok := w.Node(id).(*core.Broker); ok && w.Up(id) {
						broker.Inject(fault, kit.Number(op.Arg))
					}
				}
			})
		}
	}
}

// declareSituation makes a type of fact a coverage point.
func declareSituation[F sim.Fact](r *harness.Run, name string) {
	count := r.Situation(name)
	sim.On(r.World, func(*sim.Step, F) { count() })
}

// partitionOf spreads keys by their last byte.
func partitionOf(key string) kafka.Partition {
	key = cmp.Or(key, "a")
	return events[int(key[len(key)-1])%len(events)]
}

// nameRecord identifies a record as the words of a story do.
func nameRecord(p kafka.Partition, offset int64) string {
	return fmt.Sprintf("record %v@%d of partition %[1]v", p, offset)
}
