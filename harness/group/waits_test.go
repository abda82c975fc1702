package group

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/models/raft"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// ever is a fault that lasts for ever.
func ever(at time.Duration, f nemesis.Fault) nemesis.Event {
	return nemesis.Event{At: at, Until: nemesis.Forever, Fault: f}
}

func node(id sim.NodeID) nemesis.Target { return nemesis.Target{Node: id} }

// tired is a member that campaigns in the first second only.
type tired struct{ *raft.Raft }

func (n tired) Timeout(env sim.Env, t sim.Timer) {
	if t.Name != "election" || n.Leads() || env.Elapsed() < time.Second {
		n.Raft.Timeout(env, t)
	}
}

func TestWhatNobodyLeadsFor(t *testing.T) {
	s := Election("test/tired", "Members that campaign at first only.", onRaft(func(c raft.Config) sim.Node { return tired{alone(c).(*raft.Raft)} }))
	crash := nemesis.Event{At: 2 * time.Second, Until: 2100 * time.Millisecond, Fault: nemesis.Crash{Target: node(1)}}
	r := s.Run(s.Calm(3, crash), harness.Options{})
	require.Equal(t, `eventually "all follow one leader"`, r.Property)
	require.Equal(t, "after 8.15s without progress, 8.15s after all faults healed (Progress.Budget is 8.17s): nobody leads, n1 has no leader "+
		"in term 1, n2 follows n1 in term 1, which is in term 1 and does not lead, n3 follows n1 in term 1, which is in term 1 and does not lead", r.Detail)

	p := s.Calm(5, ever(2*time.Second, nemesis.Crash{Target: node(1)}), ever(2*time.Second, nemesis.Isolate{Target: node(5)}))
	p.Core = []sim.NodeID{2, 3, 4}
	r = s.Run(p, harness.Options{})
	require.Equal(t, "after 8.55s without progress, 8.55s after all faults healed (Progress.Budget is 8.55s): nobody leads, n2 follows n1 in term 1, "+
		"which is down, n3 follows n1 in term 1, which is down, n4 follows n1 in term 1, which is down", r.Detail)
}

// What a client waits for is told with what its servers wait for.
func TestWhatOperationsWaitFor(t *testing.T) {
	s := *keyValues
	s.Build = func(r *harness.Run) {
		keyValues.Build(r)
		for _, id := range r.Servers() { // no entry gets onto a disk any more
			r.World.At(r.QuietFrom().Add(5*time.Second), func() { r.Disk(id).SlowBy(1_000_000) })
		}
	}
	p := s.Calm(3)
	p.Clients, p.Ops = 2, []nemesis.Op{{Client: 1, Kind: "put", Key: "a", Value: "v1"}}
	p.Disk = disksim.Config{SyncMin: time.Millisecond, SyncMax: time.Millisecond}
	r := s.Run(p, harness.Options{})
	require.Equal(t, `eventually "operations in the quiet tail succeed"`, r.Property)
	require.Contains(t, r.Detail,
		`c2's append(a, "t2.6;") has been pending since 9.000s; c1's append(a, "t1.6;") has been pending since 9.000s; nobody leads`)
}

// A quorum is enough, whatever the others suffer for ever.
func TestACoreIsLive(t *testing.T) {
	testtier.Long(t)
	faults := map[string]func(core []sim.NodeID, id sim.NodeID) nemesis.Fault{
		"crash": func(_ []sim.NodeID, id sim.NodeID) nemesis.Fault {
			return nemesis.Crash{Target: node(id), Sync: sim.InsideSync}
		},
		"pause":   func(_ []sim.NodeID, id sim.NodeID) nemesis.Fault { return nemesis.Pause{Target: node(id)} },
		"isolate": func(_ []sim.NodeID, id sim.NodeID) nemesis.Fault { return nemesis.Isolate{Target: node(id)} },
		"clog":    func(_ []sim.NodeID, id sim.NodeID) nemesis.Fault { return nemesis.Clog{Nodes: []sim.NodeID{id}} },
		"mute": func(core []sim.NodeID, id sim.NodeID) nemesis.Fault {
			return nemesis.Partition{Groups: [][]sim.NodeID{{id}, core}, OneWay: true}
		},
		"deaf": func(core []sim.NodeID, id sim.NodeID) nemesis.Fault {
			return nemesis.Partition{Groups: [][]sim.NodeID{core, {id}}, OneWay: true}
		},
		"partly cut off": func(core []sim.NodeID, id sim.NodeID) nemesis.Fault {
			return nemesis.Partition{Groups: [][]sim.NodeID{core[:1], {id}}}
		},
		"drift": func(_ []sim.NodeID, id sim.NodeID) nemesis.Fault {
			return nemesis.ClockDrift{Target: node(id), PPM: 500_000}
		},
		"freeze": func(_ []sim.NodeID, id sim.NodeID) nemesis.Fault { return nemesis.ClockFreeze{Target: node(id)} },
	}
	for name, fault := range faults {
		t.Run(name, func(t *testing.T) {
			for seed := uint64(1); seed <= 6; seed++ {
				for _, s := range []*harness.Scenario{elections, keyValues} {
					p := s.Plan(seed)
					p.Core = nil
					p.Faults = slices.DeleteFunc(p.Faults, func(e nemesis.Event) bool { // what the nodes outside the drawn core suffer
						return e.Until == nemesis.Forever || slices.Contains([]string{"bit_rot", "misdirected_write", "read_error"}, nemesis.KindName(e.Fault))
					})
					var ids []sim.NodeID
					for id := range sim.NodeID(p.Nodes) {
						ids = append(ids, id+1)
					}
					outside := ids[nemesis.Majority(p.Nodes):]
					p.Core = ids[:nemesis.Majority(p.Nodes)]
					lasting := p.Duration - time.Second
					p.Faults = slices.DeleteFunc(p.Faults, func(e nemesis.Event) bool { return e.At >= lasting }) // none comes too late
					for _, id := range outside {
						p.Faults = append(p.Faults, ever(lasting, fault(p.Core, id)))
					}
					slices.SortStableFunc(p.Faults, func(a, b nemesis.Event) int { return int(a.At - b.At) })
					require.NoError(t, p.Check())
					for _, e := range p.Faults {
						if e.Until != nemesis.Forever {
							one := p
							one.Faults = []nemesis.Event{e}
							require.NoError(t, s.Space.Beyond(one))
						}
					}
					r := s.Run(p, harness.Options{})
					require.Equal(t, checkers.Valid, r.Verdict, "%s %d: %s: %s", s.Name, seed, r.Property, r.Detail)
				}
			}
		})
	}
}

func TestWhatDisturbsACore(t *testing.T) {
	core, out := []sim.NodeID{1, 2, 3}, []sim.NodeID{4, 5}
	for _, c := range []struct {
		fault     nemesis.Fault
		disturbed bool
	}{
		{nemesis.Crash{Target: node(4)}, false},
		{nemesis.Pause{Target: node(4)}, false},
		{nemesis.Isolate{Target: node(4)}, false},
		{nemesis.Clog{Nodes: out}, false},
		{nemesis.Partition{Groups: [][]sim.NodeID{out, core}}, false},
		{nemesis.Partition{Groups: [][]sim.NodeID{{4}, core}}, false},
		{nemesis.Partition{Groups: [][]sim.NodeID{{4}, core}, OneWay: true}, false},
		{nemesis.Partition{Groups: [][]sim.NodeID{{4}, {1, 2, 3, 5}}, OneWay: true}, false},
		{nemesis.Partition{Groups: [][]sim.NodeID{core, out}, OneWay: true}, true},
		{nemesis.Partition{Groups: [][]sim.NodeID{{4}, {1, 2}}, OneWay: true}, true},
		{nemesis.Partition{Groups: [][]sim.NodeID{{4}, {1, 2}}}, true},
		{nemesis.Partition{Groups: [][]sim.NodeID{{4}, {5}}}, true},
		{nemesis.Lossy{Nodes: out, Rate: 1000}, true},
		{nemesis.ClockDrift{Target: node(4), PPM: 1}, true},
	} {
		p := elections.Calm(5, ever(time.Second, c.fault))
		p.Core = core
		require.NoError(t, p.Check())
		require.Equal(t, c.disturbed, hasPermanentDisruption(p), "%s", c.fault)
	}
}

func TestDisksThatLeaveNoQuorumAreAnExcuse(t *testing.T) {
	for _, c := range []struct {
		broken   []sim.NodeID
		outside  bool // n3 is outside of the core, and cut off
		excused  int64
		property string
	}{
		{[]sim.NodeID{1, 2}, false, 2, ""},
		{[]sim.NodeID{1}, false, 0, ""},
		{[]sim.NodeID{1}, true, 2, ""},
	} {
		s := *elections
		s.Build = func(r *harness.Run) {
			elections.Build(r)
			r.World.At(r.QuietFrom()-1, func() {
				for _, id := range c.broken {
					r.Disk(id).FailSyncs(sim.Million)
					r.World.Crash(id)
					r.World.Restart(id)
				}
			})
		}
		p := s.Calm(3)
		if c.outside {
			p.Core = []sim.NodeID{1, 2}
			p.Faults = []nemesis.Event{ever(time.Second, nemesis.Isolate{Target: node(3)})}
		}
		r := s.Run(p, harness.Options{})
		require.Equal(t, checkers.Valid, r.Verdict, r.Detail)
		require.Equal(t, c.excused, r.Contents.Get("excused: disk errors have left no quorum"))
	}
}

// quitter is a member that halts at boot, whatever its disk does.
type quitter struct {
	*raft.Raft
	quits, says bool
}

func (n *quitter) Start(env sim.Env) {
	n.Raft.Start(env)
	if n.quits = env.ID() == 3; n.quits && n.says {
		env.Emit(replicated.Stopped{Err: "senseless record"})
	}
}

func (n *quitter) Halted() bool { return n.quits || n.Raft.Halted() }

// The other two members are a quorum, so only the halt itself shows the bug.
func TestAHaltWithoutADiskFaultIsNoExcuse(t *testing.T) {
	for says, want := range map[bool]struct{ property, detail string }{
		true:  {`always "a node halts only after a disk error"`, "senseless record"},
		false: {`eventually "all follow one leader"`, "n3 has halted without a disk fault"},
	} {
		s := Election("test/quitter", "A member that halts for no reason.", onRaft(func(c raft.Config) sim.Node {
			return &quitter{Raft: alone(c).(*raft.Raft), says: says}
		}))
		r := s.Run(s.Calm(3), harness.Options{})
		require.Equal(t, want.property, r.Property)
		require.Contains(t, r.Detail, want.detail)
	}
}

// A plan that was cut down to no operation still has those of the quiet tail, and their facts.
func TestPlansWithoutOperations(t *testing.T) {
	for _, s := range []*harness.Scenario{keyValues, logService} {
		p := s.Plan(1)
		p.Ops, p.Faults, p.Core = nil, nil, nil
		r := s.Run(p, harness.Options{})
		require.Equal(t, checkers.Valid, r.Verdict, r.Line())
		require.NotEmpty(t, r.History)
	}
}
