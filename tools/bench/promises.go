package main

// A topic is some promises, and what measures them.
type topic struct {
	name     string
	probes   []probe
	promises []promise
}

// A promise is one line of the table.
type promise struct {
	what  string
	unit  string
	of    func(s sample) float64
	limit float64
	floor bool   // at least limit; otherwise at most
	needs string // a program; where it is missing, the line is skipped
}

// Most benchmarks have one core, so that the garbage collector's work is paid for where it is made. Recordings are written beside their
// run, by another core if there is one.
var topics = []topic{
	{
		name:   "engine",
		probes: []probe{benchmarks("sim", "BareHeap|Deliver|AppendSyncReply|SpawnStep|CallbackStep", "1")},
		promises: []promise{
			{what: "delivery, 200 pending", unit: "× bare heap", of: ratio("Deliver/pending=200", "BareHeap/pending=200"), limit: 1.25},
			{what: "delivery, 10,000 pending", unit: "× bare heap", of: ratio("Deliver/pending=10000", "BareHeap/pending=10000"), limit: 1.25},
			{what: "delivery, message included", unit: "allocations", of: metric("Deliver/pending=200 allocs/op"), limit: 1},
			{what: "append, sync, reply", unit: "× bare heap", of: ratio("AppendSyncReply/pending=20", "BareHeap/pending=200"), limit: 3},
			{what: "step in blocking style", unit: "× callback", of: ratio("SpawnStep", "CallbackStep"), limit: 3},
		},
	},
	{
		name: "scenarios",
		probes: []probe{
			benchmarks("scenarios/raft", "RaftPartitionHeal|Plan|Swarm", "1"),
			benchmarks("scenarios/olep", "OlepLog", "1"),
			benchmarks("scenarios/gossip", "LargeCluster", "1"),
		},
		promises: []promise{
			{what: "Raft, partition and heal, 30 ops", unit: "runs/s", of: metric("RaftPartitionHeal/ops=30 runs/s"), limit: 2000, floor: true},
			{what: "Raft, partition and heal, 100 ops", unit: "runs/s", of: metric("RaftPartitionHeal/ops=100 runs/s"), limit: 1300, floor: true},
			{what: "plan of raft/kv drawn", unit: "ns", of: metric("Plan ns/op"), limit: 100_000},
			{what: "raft/kv under swarm", unit: "seeds/s", of: metric("Swarm seeds/s"), limit: 300, floor: true},
			{what: "the same, virtual time", unit: "× wall", of: metric("Swarm virtual/wall"), limit: 10_000, floor: true},
			{what: "a step of 3,000 nodes", unit: "× of 300", of: perStep("LargeCluster/nodes=3000", "LargeCluster/nodes=300"), limit: 5},
			{what: "event log, appended, read, judged", unit: "records/s", of: metric("OlepLog records/s"), limit: 300_000, floor: true},
		},
	},
	consensus("raft", "vr", "vr-memory", "vr-members", "vr-memory-members", "paxos", "paxos-members", "zab", "backups", "chain"),
	{
		name: "checkers",
		probes: []probe{
			benchmarks("checkers", "KV/ops=100/unknown=8/whole|^BenchmarkLog$/records=1000000/replicas=3|Topic/by_tens|Transactions/one/strict", "1"),
		},
		promises: []promise{
			{what: "verdict on 100 ops, 8 of them open", unit: "ns per op", of: metric("KV/ops=100/unknown=8/whole ns/historyop"), limit: 2000},
			{what: "log of 1,000,000 records judged", unit: "s", of: seconds("Log/records=1000000/replicas=3"), limit: 1},
			{what: "topic of 1,000,000 records judged", unit: "s", of: seconds("Topic/by_tens"), limit: 1},
			{what: "1,000,000 operations of transactions", unit: "s", of: seconds("Transactions/one/strict"), limit: 10},
		},
	},
	{
		name: "recordings",
		probes: []probe{
			benchmarks("report", "MillionSteps", "1"),
			benchmarks("report", "RecordMillion", "1,2"),
			benchmarks("scenarios/raft", "Recording", "2"),
		},
		promises: []promise{
			{what: "1,000,000 steps recorded, 2 cores", unit: "× unrecorded", of: ratio("RecordMillion/recorded-2", "RecordMillion/unrecorded-2"), limit: 2},
			{what: "the same, 1 core", unit: "× unrecorded", of: ratio("RecordMillion/recorded", "RecordMillion/unrecorded"), limit: 3},
			{what: "raft/kv under swarm recorded", unit: "× unrecorded", of: ratio("Recording/recorded-2", "Recording/unrecorded-2"), limit: 5},
			{what: "page of 1,000,000 steps, first paint", unit: "ms", of: metric("MillionSteps ms/paint"), limit: 3000, needs: "chromium"},
			{what: "the same, redraw while panning", unit: "ms", of: metric("MillionSteps ms/redraw"), limit: 50, needs: "chromium"},
			{what: "the same, file", unit: "MiB", of: metric("MillionSteps MiB/page"), limit: 40, needs: "chromium"},
			{what: "its trace", unit: "bytes a step", of: metric("MillionSteps B/step"), limit: 12, needs: "chromium"},
		},
	},
	{
		name:   "sweeps",
		probes: []probe{longSweep, sweepShare},
		promises: []promise{
			{what: "2 workers", unit: "× 2 processes", of: metric(twoWorkers), limit: 0.95, floor: true},
			{what: "memory after a long sweep", unit: "MiB", of: metric(longMemory), limit: 200},
			{what: "goroutines after it", unit: "", of: metric(longGoroutines), limit: 20},
		},
	},
	{
		name: "programs",
		probes: []probe{
			benchmarks("guest", "Echo|Boot", "1"),
			benchmarks("guest/world", "Run|Native|Memory", "1"),
			benchmarks("guest/world", "Workers", "2"),
		},
		promises: []promise{
			{what: "real program: a packet echoed", unit: "µs", of: micro("Echo ns/packet"), limit: 7},
			{what: "its start from a snapshot", unit: "ms", of: func(s sample) float64 { return s["Boot ns/boot"] / 1e6 }, limit: 1},
			{what: "three Raft servers, 30 s, all faults", unit: "CPU s", of: metric("Run/raftkv s/run"), limit: 0.5},
			{what: "the same on loopback, no faults", unit: "CPU s", of: metric("Native s/run"), limit: 10},
			{what: "three NATS servers", unit: "CPU s", of: metric("Run/nats s/run"), limit: 2.5},
			{what: "memory of a Raft server", unit: "MB", of: metric("Memory/raftkv MB/node"), limit: 10},
			{what: "memory of a NATS node", unit: "MB", of: metric("Memory/nats MB/node"), limit: 10},
			{what: "2 workers with Raft servers", unit: "× one", of: metric("Workers-2 ×one"), limit: 1.8, floor: true},
		},
	},
}

// consensus promises how fast these protocols run, with all faults and all checks.
func consensus(protocols ...string) topic {
	t := topic{name: "consensus", probes: []probe{benchmarks("scenarios/consensus", "Protocols", "1")}}
	for _, name := range protocols {
		t.promises = append(t.promises,
			promise{what: "consensus/" + name + ", 30 s", unit: "runs/s", of: metric("Protocols/" + name + " runs/s"), limit: 300, floor: true})
	}
	return t
}

func metric(key string) func(s sample) float64 { return func(s sample) float64 { return s[key] } }

// micro is a time in nanoseconds, in microseconds.
func micro(key string) func(s sample) float64 {
	return func(s sample) float64 { return s[key] / 1e3 }
}

// seconds is how long one iteration takes.
func seconds(benchmark string) func(s sample) float64 {
	return func(s sample) float64 { return s[benchmark+" ns/op"] / 1e9 }
}

func ratio(a, b string) func(s sample) float64 {
	return func(s sample) float64 { return s[a+" ns/op"] / s[b+" ns/op"] }
}

func perStep(a, b string) func(s sample) float64 {
	return func(s sample) float64 { return s[a+" ns/step"] / s[b+" ns/step"] }
}
