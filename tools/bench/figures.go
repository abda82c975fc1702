package main

// A topic is a group of figures, with the probes that measure them.
type topic struct {
	name    string
	probes  []probe
	figures []figure
}

// A figure is one row of the table.
type figure struct {
	name     string
	metric   string // its key in a sample
	unit     unit
	baseline baseline // zero if it has none
	needs    string   // a program without which the figure is skipped
}

// A baseline is a metric in the same unit as a figure, which makes that figure comparable across machines.
type baseline struct{ name, metric string }

// A unit is displayed after a metric that has been divided by size, unless that is zero.
type unit struct {
	name string
	size float64
}

var (
	ns, us, ms, sec = unit{"ns", 1}, unit{"µs", 1e3}, unit{"ms", 1e6}, unit{"s", 1e9} // of metrics in nanoseconds
	runsPerSecond   = unit{name: "runs/s"}
	cpuSeconds      = unit{name: "CPU s"}
	cpuMs           = unit{"CPU ms", 1e6}
	megabytes       = unit{"MB", 1e6}

	bareHeap = baseline{"a bare heap", "BareHeap/pending=200 ns/op"}
)

// Most benchmarks run on one core, so that their time includes garbage collection. A trace is written concurrently with its run, on
// a second core if there is one.
var topics = []topic{
	{
		name:   "engine",
		probes: []probe{benchmarks("sim", "BareHeap|Deliver|AppendSyncReply|SpawnStep|CallbackStep", "1")},
		figures: []figure{
			{name: "delivery, 200 pending", metric: "Deliver/pending=200 ns/op", unit: ns, baseline: bareHeap},
			{name: "delivery, 10,000 pending", metric: "Deliver/pending=10000 ns/op", unit: ns,
				baseline: baseline{"a bare heap", "BareHeap/pending=10000 ns/op"}},
			{name: "delivery, including its message", metric: "Deliver/pending=200 allocs/op", unit: unit{name: "allocations"}},
			{name: "append, sync and reply", metric: "AppendSyncReply/pending=20 ns/op", unit: ns, baseline: bareHeap},
			{name: "step in blocking style", metric: "SpawnStep ns/op", unit: ns, baseline: baseline{"a callback", "CallbackStep ns/op"}},
		},
	},
	{
		name: "scenarios",
		probes: []probe{
			benchmarks("scenarios/raft", "RaftPartitionHeal|Plan|Swarm", "1"),
			benchmarks("scenarios/olep", "OlepLog", "1"),
			benchmarks("scenarios/gossip", "LargeCluster", "1"),
		},
		figures: []figure{
			{name: "Raft, partition and heal, 30 ops", metric: "RaftPartitionHeal/ops=30 runs/s", unit: runsPerSecond},
			{name: "Raft, partition and heal, 100 ops", metric: "RaftPartitionHeal/ops=100 runs/s", unit: runsPerSecond},
			{name: "raft/kv, generating a plan", metric: "Plan ns/op", unit: us},
			{name: "raft/kv, all faults", metric: "Swarm seeds/s", unit: runsPerSecond},
			{name: "raft/kv, virtual time", metric: "Swarm virtual/wall", unit: unit{name: "× wall time"}},
			{name: "step with 3,000 nodes", metric: "LargeCluster/nodes=3000 ns/step", unit: ns,
				baseline: baseline{"300 nodes", "LargeCluster/nodes=300 ns/step"}},
			{name: "event log: append, read and check", metric: "OlepLog records/s", unit: unit{name: "records/s"}},
		},
	},
	consensus("raft", "vr", "vr-memory", "vr-members", "vr-memory-members", "paxos", "paxos-members", "zab", "backups", "chain"),
	{
		name: "checkers",
		probes: []probe{
			benchmarks("checkers", "KV/ops=100/unknown=8/whole|^BenchmarkLog$/records=1000000/replicas=3|Topic/by_tens|Transactions/one/strict", "1"),
		},
		figures: []figure{
			{name: "linearizability, 100 ops, 8 unknown", metric: "KV/ops=100/unknown=8/whole ns/historyop", unit: unit{name: "ns/op"}},
			{name: "log of 1,000,000 records", metric: "Log/records=1000000/replicas=3 ns/op", unit: sec},
			{name: "topic of 1,000,000 records", metric: "Topic/by_tens ns/op", unit: sec},
			{name: "transactions of 1,000,000 operations", metric: "Transactions/one/strict ns/op", unit: sec},
		},
	},
	{
		name: "recordings",
		probes: []probe{
			benchmarks("report", "MillionSteps", "1"),
			benchmarks("report", "RecordMillion", "1,2"),
			benchmarks("scenarios/raft", "Recording", "2"),
		},
		figures: []figure{
			{name: "recording 1,000,000 steps, 2 cores", metric: "RecordMillion/recorded-2 ns/op", unit: ms,
				baseline: baseline{"unrecorded", "RecordMillion/unrecorded-2 ns/op"}},
			{name: "recording 1,000,000 steps, 1 core", metric: "RecordMillion/recorded ns/op", unit: ms,
				baseline: baseline{"unrecorded", "RecordMillion/unrecorded ns/op"}},
			{name: "recording raft/kv, all faults", metric: "Recording/recorded-2 ns/op", unit: ms,
				baseline: baseline{"unrecorded", "Recording/unrecorded-2 ns/op"}},
			{name: "page of 1,000,000 steps, first paint", metric: "MillionSteps ms/paint", unit: unit{name: "ms"}, needs: "chromium"},
			{name: "its redraw while panning", metric: "MillionSteps ms/redraw", unit: unit{name: "ms"}, needs: "chromium"},
			{name: "its file", metric: "MillionSteps MiB/page", unit: unit{name: "MiB"}, needs: "chromium"},
			{name: "its trace", metric: "MillionSteps B/step", unit: unit{name: "bytes/step"}, needs: "chromium"},
		},
	},
	{
		name:   "sweeps",
		probes: []probe{longSweep, parallelSweeps},
		figures: []figure{
			{name: "sweep with 2 workers", metric: twoWorkers, unit: sec, baseline: baseline{"2 processes", twoProcesses}},
			{name: "memory after a long sweep", metric: longMemory, unit: unit{name: "MiB"}},
			{name: "goroutines after a long sweep", metric: longGoroutines},
		},
	},
	{
		name: "programs",
		probes: []probe{
			benchmarks("guest", "Echo|Boot", "1"),
			benchmarks("guest/world", "Run|Native|Memory", "1"),
			benchmarks("guest/world", "Workers", "2"),
		},
		figures: []figure{
			{name: "echoing a packet", metric: "Echo ns/packet", unit: us},
			{name: "starting from a snapshot", metric: "Boot ns/boot", unit: ms},
			{name: "three Raft servers, 30 s, all faults", metric: "Run/raftkv s/run", unit: cpuSeconds,
				baseline: baseline{"native, without faults", "Native s/run"}},
			{name: "three NATS servers", metric: "Run/nats s/run", unit: cpuSeconds},
			{name: "memory of a Raft server", metric: "Memory/raftkv MB/node", unit: unit{name: "MB"}},
			{name: "memory of a NATS node", metric: "Memory/nats MB/node", unit: unit{name: "MB"}},
			{name: "Raft servers on 2 workers", metric: "Workers-2 ×one", unit: unit{name: "× 1 worker"}},
		},
	},
	overheadTopic(httpService, raftCluster, mixedKernel),
	{
		name:    "edit",
		probes:  []probe{prepareEditLoop},
		figures: append(verdictFigures("verdict after an edit", "edited"), verdictFigures("verdict with nothing changed", "unchanged")...),
	},
	{name: "cold", probes: []probe{prepareColdStart}, figures: verdictFigures("verdict with empty caches", "cold")},
}

// consensus measures how fast these protocols run, with all faults and all checks.
func consensus(protocols ...string) topic {
	t := topic{name: "consensus", probes: []probe{benchmarks("scenarios/consensus", "Protocols", "1")}}
	for _, name := range protocols {
		t.figures = append(t.figures, figure{name: "consensus/" + name + ", 30 s", metric: "Protocols/" + name + " runs/s", unit: runsPerSecond})
	}
	return t
}
