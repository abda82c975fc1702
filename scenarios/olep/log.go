package olep

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/harness/group"
	"github.com/seedbed-sim/seedbed/models/olep"
	"github.com/seedbed-sim/seedbed/models/raft"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/scenarios/internal/kit"
	"github.com/seedbed-sim/seedbed/sim"
)

// Scenarios are those of event logs, and of what follows them.
func Scenarios() []*harness.Scenario {
	return []*harness.Scenario{
		logService, logRaft, onOneLog, stream, streamAtLeastOnce, onPayments, onAssets, onViews,
		onTransactions, readSkew, split, dualWrites, twoPhase, lastResource,
	}
}

var (
	logService = &harness.Scenario{
		Name:   "olep/log",
		Words:  logWords,
		Doc:    "An unreplicated log service with idempotent producers, consumer groups, retention and compaction.",
		Space:  logSpace(),
		Tail:   8 * time.Second,
		Fits:   validatePlan,
		Facts:  []string{"CommitRefused", "ReadTrimmed", "ProducerOpened", "ProducerFenced", "Stopped"},
		Build:  func(r *harness.Run) { buildOlep(r, drawSingleCopy(r)) },
		Judge:  judgeOlep,
		Views:  viewsOlep,
		Floors: logFloors(),
	}

	logRaft = &harness.Scenario{
		Name:  "olep/log-raft",
		Words: raftWords,
		Doc:   "The log service with each partition replicated by Raft: its guarantees survive the loss of a minority of brokers.",
		Space: logRaftSpace(),
		Tail:  10 * time.Second,
		Fits: func(p nemesis.Plan) error {
			return cmp.Or(group.Fits(p, raft.MaxMembers), validatePlan(p))
		},
		Facts: []string{"CommitRefused", "ReadTrimmed", "ProducerOpened", "ProducerFenced", "Stopped"},
		Build: func(r *harness.Run) {
			buildOlep(r, drawReplicated(r))
		},
		Judge:  judgeOlep,
		Views:  viewsOlep,
		Floors: logFloors(harness.Floor{Count: "leader changes", Least: 2}, harness.Floor{Count: "planned partition", Least: 1}),
	}
)

// commonFloors are what all scenarios of event logs reach.
func commonFloors(more ...harness.Floor) []harness.Floor {
	return append(more, harness.Floor{Count: "operations", Least: 100}, harness.Floor{Count: "clients", Least: 3}, harness.Floor{Count: "crashes", Least: 3}, harness.Floor{Count: "planned pause", Least: 1},
		harness.Floor{Count: "virtual ms", Least: 30_000})
}

// logFloors are what a log service reaches.
func logFloors(more ...harness.Floor) []harness.Floor {
	return commonFloors(append(more, harness.Floor{Count: "ok", Least: 60}, harness.Floor{Count: "records appended", Least: 250}, harness.Floor{Count: "records processed", Least: 120},
		harness.Floor{Count: "rebalances", Least: 4})...)
}

// logOps are what clients do, and what is done to them: a producer that restarts, a consumer that crashes or pauses.
var logOps = []nemesis.OpKind{
	{Kind: "append", Weight: 20, Key: true, Arg: batchLength},
	{Kind: "delete", Weight: 4, Key: true},
	{Kind: "read", Weight: 4, Key: true, Arg: drawOffset},
	{Kind: "refuse", Weight: 2, Key: true, Arg: kit.OneOf(wrongs)},
	{Kind: "restart", Weight: 2, Arg: kit.Downtime},
	{Kind: "crash-consumer", Weight: 3, Arg: kit.Downtime},
	{Kind: "pause-consumer", Weight: 3, Arg: kit.Downtime},
}

// newSpace has clients that are as far from brokers as these are from each other, so that requests come late and twice.
func newSpace(s nemesis.Space) nemesis.Space {
	s.OpKinds = logOps
	s.Ops = nemesis.Range[int]{Min: 110, Max: 160}
	s.Keys = []string{"a", "b", "c", "d", "e", "f"}
	s.Buggify = true
	s.Storms = nemesis.Range[int]{Max: 4}
	s.Facts = []string{"Booted", "Appended", "Truncated", "Compacted", "Rebalanced", "OffsetCommitted", "DuplicateSuppressed"}
	uniform := func(low, high time.Duration) netsim.Latency {
		return netsim.Latency{Shape: netsim.Uniform, Min: low, Max: high}
	}
	exponential := func(mean time.Duration) netsim.Latency {
		return netsim.Latency{Shape: netsim.Exponential, Mean: mean}
	}
	s.ClientLinks = []nemesis.Range[netsim.Link]{
		{
			Min: netsim.Link{Latency: uniform(100*time.Microsecond, 2*time.Millisecond)},
			Max: netsim.Link{Latency: uniform(time.Millisecond, 60*time.Millisecond), Loss: 30_000, Duplicate: 50_000},
		},
		{ // where a copy may come after all that follows from the first
			Min: netsim.Link{Latency: exponential(time.Millisecond), Duplicate: 50_000},
			Max: netsim.Link{Latency: exponential(10 * time.Millisecond), Duplicate: 200_000, Loss: 30_000},
		},
	}
	return s
}

// logSpace has one copy of each partition, so disks keep what they have synced: they lose or tear no more than that,
// and are slow or fail, until somebody reboots the broker. Brokers do not talk to each other.
func logSpace() nemesis.Space {
	s := newSpace(nemesis.DefaultSpace("olep/log"))
	s.Nodes = nemesis.Range[int]{Min: 1, Max: 3}
	short := nemesis.Range[time.Duration]{Min: time.Millisecond, Max: 150 * time.Millisecond}
	s.Faults = append(s.Faults,
		nemesis.FaultKind{Kind: "crash", Count: nemesis.Range[int]{Min: 4, Max: 20}, Window: short},
		nemesis.FaultKind{Kind: "lose_unsynced", Count: nemesis.Range[int]{Min: 3, Max: 8}, Share: 3 * sim.Million / 4},
		nemesis.FaultKind{Kind: "torn_write", Count: nemesis.Range[int]{Min: 2, Max: 6}},
		nemesis.Seldom("slow_disk", 2), nemesis.Seldom("sync_error", 2), nemesis.Seldom("disk_full", 1),
	)
	return s.OnAnyDisk()
}

func logRaftSpace() nemesis.Space {
	s := group.Space("olep/log-raft")
	roles, budget := s.Roles, s.Budget
	s = newSpace(s)
	s.Roles, s.Budget = roles[:1], budget
	s.Ops = nemesis.Range[int]{Min: 200, Max: 250} // elections take their time
	return s.OnAnyDisk()
}

// What the arguments of operations are. A batch is so many records, and some have records of a size: about where the length of
// a text takes another byte, where a sector ends, and up to the longest that there may be.
func batchLength(_ nemesis.Op, _ []nemesis.Op, below func(int) int) string {
	n := strconv.Itoa(1 + below(4<<below(3)))
	if below(8) > 0 {
		return n
	}
	return n + "x" + strconv.Itoa([]int{128, 512, longestRecord - 2}[below(3)]-2+below(5))
}

// longestRecord is the size of the longest record that a partition takes.
const longestRecord = 1 << 10

// parseBatch reads what batchLength makes. A size of 0 is that of records as they are.
func parseBatch(arg string) (n, size int, ok bool) {
	count, long, sized := strings.Cut(arg, "x")
	n, err := strconv.Atoi(count)
	if err != nil || n < 1 || n > 16 {
		return 0, 0, false
	}
	if sized {
		size, err = strconv.Atoi(long)
		ok = err == nil && 64 <= size && size <= longestRecord
		return n, size, ok
	}
	return n, 0, true
}

func drawOffset(_ nemesis.Op, earlier []nemesis.Op, below func(int) int) string {
	return strconv.Itoa(1 + below(1+3*len(earlier)))
}

// wrongs are the ways to be refused.
var wrongs = []string{"size", "batch", "tombstone", "empty", "partition", "beyond"}

// validatePlan refuses arguments that are none.
func validatePlan(p nemesis.Plan) error {
	return harness.ArgsAre(p, "a number from 1 to 100000, or a kind of invalid request", func(op nemesis.Op) bool {
		switch op.Kind {
		case "delete":
			return true
		case "refuse":
			return slices.Contains(wrongs, op.Arg)
		case "append":
			_, _, ok := parseBatch(op.Arg)
			return ok
		}
		return kit.IsNumber(op.Arg, 1, 100_000)
	})
}

// choice is what a deployment may choose, drawn anew for each run.
type choice struct {
	broker    olep.BrokerConfig
	client    olep.ClientConfig
	consumer  olep.ConsumerConfig
	limits    kit.Limits
	consumers int
	shared    bool   // clients share names in pairs, and fence each other
	anonymous []bool // by client, from 1: it is not idempotent
}

func drawChoice(r *harness.Run, cluster olep.Cluster, l kit.Limits) choice {
	d := sim.NewStream(r.Plan.Seed, "olep config")
	c := choice{limits: l, consumers: 1 + int(d.Below(3)), shared: d.Chance(sim.Million / 3)}
	for range r.Plan.Clients + 1 {
		c.anonymous = append(c.anonymous, d.Chance(sim.Million/4))
	}
	c.broker = olep.BrokerConfig{Cluster: cluster, Session: d.Between(time.Second, 2*time.Second)}
	c.broker.Partition = olep.PartitionConfig{
		Retain:     []time.Duration{0, 0, shortRetain, 10 * time.Second}[d.Below(4)],
		RetainSize: []int{0, 0, 400, 4000}[d.Below(4)],
		Compact:    []int{0, 8, 8, 40}[d.Below(4)],
		Tombstones: d.Between(100*time.Millisecond, 2*time.Second),
	}
	c.client = clientConfig(l, cluster, r.Plan)
	c.consumer = olep.ConsumerConfig{
		ClientConfig: c.client, Group: "g", Max: []int{4, 16, 64}[d.Below(3)], Work: d.Between(0, 20*time.Millisecond),
		Heartbeat: 300 * time.Millisecond,
	}
	return c
}

// drawSingleCopy spreads partitions over brokers.
func drawSingleCopy(r *harness.Run) choice {
	d := sim.NewStream(r.Plan.Seed, "olep partitions")
	partitions := 1 + int(d.Below(3))
	return drawChoice(r, spreadPartitions(partitions, r.Plan.Nodes), singleCopyLimits(r.Plan))
}

// raftMember is a Raft member as the log of a machine.
type raftMember struct{ *raft.Raft }

func (l raftMember) Propose(env sim.Env, cmd string) bool {
	_, _, err := l.Raft.Propose(env, cmd)
	return err == nil
}

// newRaftLogs makes members of Raft groups, one for each machine.
func newRaftLogs(c raft.Config) olep.NewLog {
	return func(apply func(env sim.Env, cmd string)) olep.Log {
		return raftMember{raft.New(c, func(env sim.Env, e replicated.Entry) { apply(env, e.Cmd) })}
	}
}

// drawReplicated has every broker serve everything.
func drawReplicated(r *harness.Run) choice {
	d := sim.NewStream(r.Plan.Seed, "olep partitions")
	partitions := 1 + int(d.Below(2))
	servers := r.Servers()
	c := drawChoice(r, olep.Cluster{Partitions: partitions, Hosts: func(int) []sim.NodeID { return servers }}, replicatedLimits(r.Plan))
	o := group.Draw(r, group.LimitsOf(r.Plan))
	c.broker.Log = newRaftLogs(raft.Config{
		Peers: o.Peers, ElectionTimeout: o.ElectionTimeout, PreVote: o.PreVote, MaxBatch: o.MaxBatch,
		CheckQuorum: true, // else a leader that is cut off is read for ever
	})
	group.WatchElections(r)
	group.WatchInside(r)
	leaders := 0
	sim.On(r.World, func(s *sim.Step, f sim.Scoped) {
		if _, ok := f.Inner.(replicated.BecameLeader); ok {
			r.SetRole("leader", s.Node)
			if leaders++; leaders > partitions+1 {
				r.Contents.Add("leader changes", 1)
			}
		}
	})
	return c
}

func buildOlep(r *harness.Run, c choice) {
	check := watchOlep(r, c)
	r.State = check
	watchHalts(r)
	r.AddServers(func(id sim.NodeID) sim.Node { return olep.NewBroker(id, c.broker) })
	idle := r.SpawnClients(func(p *sim.Proc, client int, ops []nemesis.Op) { serviceClient(p, r, c, check, client, ops) })
	first := sim.NodeID(r.World.Nodes() + 1)
	for range c.consumers {
		r.World.Add(func(sim.NodeID) sim.Node {
			return sim.Spawn(func(p *sim.Proc) { olep.Consume(p, c.consumer) })
		})
	}
	for i, op := range r.Plan.Ops {
		consumer := first + sim.NodeID(i%c.consumers)
		switch away := kit.Millis(op.Arg); op.Kind {
		case "restart":
			r.CrashFor(r.Plan.ClientNode(op.Client), op.At, away)
		case "crash-consumer":
			r.CrashFor(consumer, op.At, away)
		case "pause-consumer":
			r.World.At(clock.Time(op.At), func() { r.World.PauseFor(consumer, min(away, r.Plan.Duration-op.At)) })
		}
	}

	budget := c.limits.Budget + 3*c.broker.Session
	tail := kit.AwaitTail(r, idle, budget)
	r.Liveness("a group processes all records", harness.Progress{
		Budget: budget,
		Await: func() (progress uint64, done bool) {
			missing := 0
			for i := range check.parts {
				missing += check.parts[i].missing()
				progress += uint64(len(check.parts[i].entries))
			}
			return progress - uint64(missing), missing == 0
		},
		Waiting: check.waiting,
	}.After(tail))
	r.Liveness("retention and compaction do what is due", harness.Progress{
		Budget: budget,
		Await: func() (progress uint64, done bool) {
			return check.gone(), check.overdue() == ""
		},
		Waiting: check.overdue,
	}.After(tail))
}

// Op is an operation of the log service's clients.
type Op struct {
	Kind      string
	Partition int
	Records   []olep.Record
	From      olep.LSN // of a read
}

func (o Op) String() string {
	switch {
	case o.Kind == "read":
		return fmt.Sprintf("read p%d from %d", o.Partition, o.From)
	case len(o.Records) == 0:
		return fmt.Sprintf("%s p%d", o.Kind, o.Partition)
	default:
		return fmt.Sprintf("%s p%d %d records from %s", o.Kind, o.Partition, len(o.Records), o.Records[0])
	}
}

// tailClients is what is added to a client's number in the values of the quiet tail.
const tailClients = 1_000_000

// serviceClient does operations one after the other. In the quiet tail it is another producer: what the first one has given
// up may still be under way.
func serviceClient(p *sim.Proc, r *harness.Run, c choice, check *logCheck, client int, ops []nemesis.Op) {
	name := "c" + strconv.Itoa(client)
	if c.shared {
		name = "c" + strconv.Itoa(client/2)
	}
	if c.anonymous[client] {
		name = ""
	}
	w := olep.NewProducer(p, name, c.client)
	boot := p.Elapsed()
	for i, op := range ops {
		if op.At < boot {
			continue
		}
		p.Sleep(op.At - p.Elapsed())
		if p.Elapsed() >= r.Plan.Duration {
			break
		}
		partition := int((op.Key + "a")[0]) % c.broker.Partitions
		switch op.Kind {
		case "append", "delete":
			n, size, _ := parseBatch(op.Arg)
			check.appendBatch(p, w, name == "", Op{op.Kind, partition, recordsOf(op, client, 16*i, n, size), 0})
		case "read":
			from, _ := strconv.Atoi(op.Arg)
			check.readRecords(p, w, Op{Kind: "read", Partition: partition, From: olep.LSN(from)}, i%3 == 0)
		case "refuse":
			check.sendInvalidRequest(p, w, op.Arg, partition, i)
		}
	}
	w = olep.NewProducer(p, "t"+strconv.Itoa(client), c.client)
	for i := range r.TailSeconds(p) {
		op := nemesis.Op{Kind: "append", Key: "a"}
		partition := (client + i) % c.broker.Partitions
		check.appendBatch(p, w, false, Op{"append", partition, recordsOf(op, tailClients+client, 16*i, 3, 0), 0})
	}
}

// recordsOf are the records of one batch: of two logical logs, some without a key, and all of a size, unless that is 0. Each
// value is there once.
func recordsOf(op nemesis.Op, client, seq, n, size int) []olep.Record {
	if op.Kind == "delete" {
		return []olep.Record{{Log: "x", Key: op.Key, Tombstone: true}}
	}
	records := make([]olep.Record, n)
	b := append(make([]byte, 0, 24), 'c')
	b = append(strconv.AppendInt(b, int64(client), 10), '.')
	for i := range records {
		records[i] = olep.Record{Log: "x", Key: op.Key, Value: string(strconv.AppendInt(b, int64(seq+i+1), 10))}
		if i%3 == 1 {
			records[i].Log = "y"
		}
		if i%4 == 3 {
			records[i].Key = ""
		}
		if r := &records[i]; size > 0 {
			r.Value += "-" + strings.Repeat(".", size-1-len(r.Log)-len(r.Key)-len(r.Value))
		}
	}
	return records
}

// producerOf is who made a record, and its place in that client's order: "c17.4", or "c17.4-" and more.
func producerOf(r string) (producer, seq uint64) {
	client, place, ok := strings.Cut(r, ".")
	if !ok || client[0] != 'c' {
		return 0, 0
	}
	place, _, _ = strings.Cut(place, "-")
	return parseDigits(client[1:]), parseDigits(place)
}

func parseDigits(digits string) (n uint64) {
	for i := range len(digits) {
		n = 10*n + uint64(digits[i]-'0')
	}
	return n
}
