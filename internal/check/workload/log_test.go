package workload

import (
	"iter"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/seeds"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// broker keeps logs whose offsets come from one counter, as etcd's revisions do. It is correct, unless its trait is a bug.
type broker struct {
	run       *harness.Run
	trait     string
	revision  int64
	oldest    int64
	logs      map[string][]storedRecord
	committed map[string]int64
	calls     int
}

type storedRecord struct {
	Record
	at clock.Time
}

func (b *broker) hits(trait string) bool { return b.trait == trait && b.calls%5 == 0 }

func (b *broker) apply(r *Request) Result {
	b.calls++
	switch r.Kind {
	case "append":
		if b.hits("appends twice") {
			b.append(r)
		}
		return Result{Number: b.append(r)}
	case "commit":
		if b.trait != "forgets commits" {
			b.committed[r.Key] = r.Offset
		}
		return Result{}
	case "committed":
		offset, ok := b.committed[r.Key]
		if b.trait == "commits ahead" {
			offset += 1000
		}
		return Result{Number: offset, OK: ok}
	}
	return b.read(r)
}

func (b *broker) append(r *Request) int64 {
	if !b.hits("reuses offsets") || b.revision == 0 {
		b.revision += 2
	}
	offset := b.revision
	if b.hits("inserts") && offset > 20 {
		offset -= 19
	}
	if b.hits("compacts") || b.hits("compacts silently") {
		b.oldest = max(0, b.revision-20)
	}
	if !b.hits("drops") {
		b.logs[r.Key] = append(b.logs[r.Key], storedRecord{Record{Offset: offset, Value: r.Value}, b.run.World.Now()})
		slices.SortStableFunc(b.logs[r.Key], func(x, y storedRecord) int { return int(x.Offset - y.Offset) })
	}
	return offset
}

func (b *broker) read(r *Request) (result Result) {
	if b.trait == "compacts" && r.Offset < b.oldest {
		if result.Oldest = b.oldest; b.calls%2 == 0 { // as etcd, which cancels the watch; NATS goes on at the oldest record
			return result
		}
	}
	log, now := b.logs[r.Key], b.run.World.Now()
	if kept := map[string]int{"keeps one": 1, "keeps two": 2}[b.trait]; kept > 0 && len(log) > kept {
		log = log[len(log)-kept:]
		result.Oldest = log[0].Offset
	}
	if b.trait == "truncates" && now >= b.run.QuietFrom() && len(r.Key) == 1 {
		log = log[:len(log)/2]
	}
	for _, stored := range log {
		visible := stored.Offset >= max(r.Offset, b.oldest) && (b.trait != "lags" || now.Sub(stored.at) > 2*time.Second)
		if visible && (r.Kind == "watch" || len(result.Records) < 3) {
			result.Records = append(result.Records, stored.Record)
		}
	}
	switch records := result.Records; {
	case b.trait == "mute "+r.Kind:
		result.Records = nil
	case len(records) < 3:
	case b.trait == "gap in "+r.Kind:
		result.Records = slices.Delete(records, 1, 2)
	case b.trait == "repeat in "+r.Kind:
		result.Records = slices.Concat(records, records[1:2])
	case b.trait == "late "+r.Kind:
		result.Records = records[1:]
	case b.trait == "early "+r.Kind:
		result.Records = []Record{log[0].Record}
	case b.trait == "invents":
		records[2].Value = "junk"
	}
	return result
}

// brokerTransport refuses some requests, loses some responses, and applies some requests long after their timeout.
type brokerTransport struct {
	*sim.Proc
	broker *broker
}

func (t brokerTransport) Attempt(_ sim.NodeID, _ *Operation, r *Request) Reply {
	run, request := t.broker.run, *r
	t.Sleep(time.Millisecond + r.Duration)
	defer t.Sleep(time.Duration(1+t.Rand().IntN(100)) * time.Millisecond)
	if run.World.Now() < run.QuietFrom() {
		switch t.Rand().IntN(24) {
		case 0, 1:
			if t.broker.trait == "applies refused" {
				t.broker.apply(r)
			}
			return Reply{Outcome: sim.Fail}
		case 2:
			t.broker.apply(r)
			return Reply{Outcome: sim.Info}
		case 3:
			run.World.At(run.World.Now().Add(3*time.Second), func() { t.broker.apply(&request) })
			return Reply{Outcome: sim.Info}
		}
	}
	if t.broker.trait == "wedged" && r.Kind == "append" && r.Key == "c" && run.World.Now() >= run.QuietFrom() {
		return Reply{Outcome: sim.Info}
	}
	return Reply{Outcome: sim.OK, Result: t.broker.apply(r)}
}

type logSystem struct{ operations, level, trait string }

func (sys logSystem) scenario(t *testing.T) *harness.Scenario {
	selection, err := Select(Choices{Models: []string{"log"}, Operations: strings.Fields(sys.operations), Levels: strings.Fields(sys.level)})
	require.NoError(t, err)
	space := nemesis.DefaultSpace("broker")
	space.Faults, space.OpKinds, space.Duration = nil, selection.OpKinds(), nemesis.Range[time.Duration]{Min: 20 * time.Second, Max: 20 * time.Second}
	return &harness.Scenario{
		Name: "broker", Space: space, Tail: time.Second,
		Judge: Judge, Evidence: selection.Evidence("operations"),
		Build: func(r *harness.Run) {
			b := &broker{run: r, trait: sys.trait, logs: map[string][]storedRecord{}, committed: map[string]int64{}}
			r.AddServers(func(sim.NodeID) sim.Node { return sim.Spawn(func(*sim.Proc) {}) })
			clients := Start(r, Config{
				Workloads: selection, Servers: r.Servers, Healthy: r.Core, Recovery: 20 * time.Second, Rewrite: true,
				Connect:   func(p *sim.Proc, _ int) Transport { return brokerTransport{p, b} },
				Malformed: func(_ *Request, err error) { r.Abort(err) },
			})
			r.Liveness("clients are served", harness.Progress{Budget: 20 * time.Second, Await: clients.Await, Waiting: func() string { return "" }})
		},
	}
}

func TestCorrectLogsAreValid(t *testing.T) {
	testtier.Long(t)
	for _, operations := range []string{"", "append", "append read", "append watch", "append poll commit committed"} {
		for _, sys := range []logSystem{
			{operations, "", ""},
			{operations, "", "compacts"},
			{operations, "exactly-once", "lags"},
			{operations, "at-least-once", "appends twice"},
		} {
			s := sys.scenario(t)
			for seed := range uint64(10) {
				r := s.RunSeed(seed, harness.Options{})
				require.Equal(t, checkers.Valid, r.Verdict, "%+v, seed %d: %s: %s", sys, seed, r.Property, r.Detail)
			}
		}
	}
}

func TestLogAnomaliesAreFound(t *testing.T) {
	testtier.Long(t)
	for sys, want := range map[logSystem]string{
		{trait: "invents"}:                                   "unexpected record",
		{trait: "reuses offsets"}:                            "inconsistent offsets",
		{trait: "appends twice"}:                             "(?s)duplicate.*declare consistency: at-least-once",
		{trait: "applies refused"}:                           "duplicate|aborted read",
		{trait: "inserts"}:                                   "G0-realtime",
		{trait: "inserts", level: "exactly-once"}:            "nonmonotonic send",
		{trait: "drops", level: "at-least-once"}:             "lost write",
		{trait: "truncates", level: "at-least-once"}:         "lost write",
		{trait: "truncates", operations: "append watch"}:     "lost write",
		{trait: "compacts silently"}:                         "poll skip",
		{trait: "lags"}:                                      "(?s)stale read.*declare consistency: exactly-once",
		{trait: "gap in watch"}:                              "internal poll skip",
		{trait: "repeat in watch"}:                           "internal nonmonotonic poll",
		{trait: "late watch"}:                                `[|,] ?poll skip`,
		{trait: "late poll"}:                                 `[|,] ?poll skip`,
		{trait: "early poll"}:                                `[|,] ?nonmonotonic poll`,
		{trait: "commits ahead"}:                             "uncommitted offset",
		{trait: "forgets commits", level: "at-least-once"}:   "lost commit",
		{trait: "wedged"}:                                    "clients are served",
		{trait: "mute watch"}:                                "clients are served",
		{trait: "mute poll", operations: "append read poll"}: "clients are served",
	} {
		s, seen := sys.scenario(t), ""
		for seed := range uint64(5) {
			if r := s.RunSeed(seed, harness.Options{}); r.Verdict == checkers.Invalid {
				seen += r.Property + "|" + r.Symptom + " " + r.Detail + "\n"
			}
		}
		assert.Regexp(t, want, seen, "%+v", sys)
	}
}

func TestMalformedLogResultsAreRejected(t *testing.T) {
	_, err := checkAppended(&Request{}, &Result{Number: -1})
	assert.ErrorContains(t, err, "has the offset -1")
	_, err = checkRecords(&Request{}, &Result{Values: []string{"v1"}})
	assert.ErrorContains(t, err, "return them in Records")
}

func TestCompactedRecordsAreNoEvidence(t *testing.T) {
	for trait, want := range map[string]map[string]bool{
		"":          {},
		"keeps one": {"the logs were compacted away": true},
		"keeps two": {"most records were compacted": false},
	} {
		s := logSystem{operations: "append read", trait: trait}.scenario(t)
		s.Space.Swarm = false
		s.Space.Ops = nemesis.Range[int]{Min: 80, Max: 80}
		next, stop := iter.Pull(seeds.Ranges{{First: 1, Last: 10}}.All())
		tally := s.Sweep(t.Context(), harness.SweepOptions{Seeds: next})
		stop()
		fails := map[string]bool{}
		for _, remark := range tally.Remarks() {
			fails[remark.Summary] = remark.Fails
		}
		assert.Equal(t, want, fails, trait)
	}
}
