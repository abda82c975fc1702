package workload

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// store implements every workload correctly, unless it has a bug.
type store struct {
	run      *harness.Run
	bug      string
	lease    time.Duration
	values   map[string]string
	numbers  map[string]int64
	queues   map[string][]string
	expires  map[string]clock.Time
	past     []pastValues
	calls    int
	restarts []Restart
	reliable bool // its transport fails no request
}

// pastValues are the values that the store had until a time.
type pastValues struct {
	until  clock.Time
	values map[string]string
}

// hits reports whether a bug occurs in this call.
func (s *store) hits(bug string) bool { return s.bug == bug && s.calls%7 == 0 }

func (s *store) read(key string) string {
	for _, p := range s.past {
		if s.bug == "lags" && s.run.World.Now().Sub(p.until) < 2*time.Second {
			return p.values[key]
		}
	}
	return s.values[key]
}

func (s *store) apply(r *Request) (result Result) {
	s.calls++
	s.injectDataLoss()
	s.past = append(s.past, pastValues{s.run.World.Now(), maps.Clone(s.values)})
	key := r.Model + r.Key
	if !Find(r.Model).Operation(r.Kind).ReadOnly && r.Model != "lock" && s.hits("drops") {
		r = &Request{Model: r.Model, Kind: map[bool]string{true: "txn"}[r.Kind == "txn"], Steps: slices.Clone(r.Steps)}
		for i := range r.Steps {
			r.Steps[i].Key += map[bool]string{true: "lost"}[r.Steps[i].Kind != "read"]
		}
	}
	switch r.Kind {
	case "get", "read":
		result = Result{Value: s.read(key), Number: s.numbers[key]}
		if r.Model == "bank" {
			result.Balances = map[string]int64{}
			for _, account := range accounts {
				result.Balances[account] = s.numbers["bank"+account]
			}
		}
	case "put", "write":
		s.values[key] = r.Value
	case "append", "add":
		s.numbers[key] += r.Amount
		if s.values[key] += r.Value; r.Model != "keys" {
			s.values[key] += " "
		}
	case "delete":
		delete(s.values, key)
	case "cas":
		if result.OK = s.values[key] == r.Old; result.OK {
			s.values[key] = r.Value
		}
	case "txn":
		result.Values = s.applySteps(r)
	case "transfer":
		if s.numbers[key] -= r.Amount; !s.hits("half") {
			s.numbers["bank"+r.To] += r.Amount
		}
	case "enqueue":
		s.queues[key] = append(s.queues[key], r.Value)
	case "dequeue":
		result.Value = s.dequeue(key)
	case "acquire":
		result = s.acquire(key, r.Value)
	case "renew":
		result.OK = s.renew(key, r.Value)
	case "release":
		if s.values[key] == r.Value && !s.hits("leaks") {
			delete(s.values, key)
		}
	}
	return result
}

func (s *store) applySteps(r *Request) (reads []string) {
	written := map[string]bool{}
	for _, step := range r.Steps {
		switch key := r.Model + step.Key; {
		case step.Kind == "append":
			s.values[key], written[key] = s.values[key]+" "+step.Value, true
		case step.Kind == "write":
			s.values[key], written[key] = step.Value, true
		case slices.ContainsFunc(r.Steps, func(s Step) bool { return s.Kind != "read" }):
			reads = append(reads, s.values[key])
		default: // only a transaction without writes may use an old snapshot
			reads = append(reads, s.read(key))
		}
	}
	return reads
}

func (s *store) dequeue(key string) string {
	queue := s.queues[key]
	if len(queue) == 0 {
		return ""
	}
	i := 0
	if s.hits("reorders") {
		i = len(queue) - 1
	}
	value := queue[i]
	if !s.hits("redelivers") {
		s.queues[key] = slices.Delete(queue, i, i+1)
	}
	return value
}

func (s *store) acquire(key, owner string) Result {
	now := s.run.World.Now()
	if s.values[key] != "" && s.bug != "shares" && (s.lease == 0 || now < s.expires[key]) {
		return Result{}
	}
	if !s.hits("reuses") {
		s.numbers[key]++
	}
	s.values[key], s.expires[key] = owner, now.Add(s.lease)
	return Result{OK: true, Number: s.numbers[key]}
}

func (s *store) renew(key, owner string) bool {
	now := s.run.World.Now()
	if s.values[key] != owner || s.lease != 0 && now >= s.expires[key] {
		return s.bug == "revives"
	}
	if s.bug != "ignores renewals" {
		s.expires[key] = now.Add(s.lease)
	}
	return true
}

// flakyTransport refuses some requests, loses some responses, and applies some requests long after their timeout.
type flakyTransport struct {
	*sim.Proc
	store *store
}

func (t flakyTransport) Attempt(_ sim.NodeID, _ *Operation, r *Request) Reply {
	run, request := t.store.run, *r
	t.Sleep(time.Millisecond)
	defer t.Sleep(time.Duration(1+t.Rand().IntN(100)) * time.Millisecond)
	if run.World.Now() < run.QuietFrom() && !t.store.reliable {
		switch t.Rand().IntN(24) {
		case 0, 1:
			return Reply{Outcome: sim.Fail}
		case 2:
			t.store.apply(r)
			return Reply{Outcome: sim.Info}
		case 3:
			run.World.At(run.World.Now().Add(3*time.Second), func() { t.store.apply(&request) })
			return Reply{Outcome: sim.Info}
		case 4:
			if t.store.bug == "keeps aborted" {
				t.store.apply(r)
			}
			return Reply{Outcome: sim.Fail, Aborted: true}
		}
	}
	if t.store.bug == "refuses "+r.Kind || t.store.isWedged(r) {
		return Reply{Outcome: sim.Fail, Text: "no"}
	}
	return Reply{Outcome: sim.OK, Result: t.store.apply(r)}
}

// system is a store, and what its spec says.
type system struct {
	models, level, bug  string
	operations          string
	lease, claimed      time.Duration
	singleKey, reliable bool
}

func (sys system) scenario(t testing.TB) *harness.Scenario {
	selection, err := Select(Choices{Models: strings.Fields(sys.models), Operations: strings.Fields(sys.operations), Levels: strings.Fields(sys.level)})
	require.NoError(t, err)
	space := nemesis.DefaultSpace("store")
	space.Faults, space.OpKinds, space.Duration = nil, selection.OpKinds(), nemesis.Range[time.Duration]{Min: 10 * time.Second, Max: 10 * time.Second}
	space.Writes, space.Stores = selection.WriteKinds()
	if sys.singleKey && space.OpKinds[0].Key {
		space.Keys = space.Keys[:1]
	}
	return &harness.Scenario{
		Name: "store", Space: space, Tail: time.Second, Linear: selection.Linear(),
		Judge: Judge,
		Build: func(r *harness.Run) {
			s := &store{
				run: r, bug: sys.bug, lease: sys.lease, reliable: sys.reliable,
				values: map[string]string{}, numbers: map[string]int64{}, queues: map[string][]string{}, expires: map[string]clock.Time{},
			}
			r.AddServers(func(sim.NodeID) sim.Node { return sim.Spawn(func(*sim.Proc) {}) })
			clients := Start(r, Config{
				Workloads: selection, Servers: r.Servers, Healthy: r.Core, Recovery: 10 * time.Second, Lease: sys.claimed,
				Rewrite: true, Restarts: func() []Restart { return s.restarts }, SingleServer: true,
				Connect:   func(p *sim.Proc, _ int) Transport { return flakyTransport{p, s} },
				Malformed: func(_ *Request, err error) { r.Abort(err) },
			})
			r.Liveness("clients are served", harness.Progress{Budget: 10 * time.Second, Await: clients.Await, Waiting: func() string {
				_, request, _ := clients.Unserved()
				return request
			}})
		},
	}
}

func renewingSystem(bug string) system {
	return system{models: "lock", operations: "acquire renew release", bug: bug, lease: 300 * time.Millisecond, claimed: 300 * time.Millisecond}
}

func TestCorrectSystemsAreValid(t *testing.T) {
	testtier.Long(t)
	systems := []system{
		{models: "keys list-append set bank queue lock"},
		{models: "keys", level: "eventual", bug: "lags"},
		{models: "keys", level: "eventual", bug: "lags", singleKey: true},
		{models: "set", level: "eventual", bug: "lags"},
		{models: "lists", level: "read-committed", bug: "lags"},
		{models: "rw-register", level: "serializable", bug: "lags"},
		{models: "list-append", level: "serializable", bug: "lags"},
		{models: "queue", level: "exactly-once", bug: "reorders"},
		{models: "queue", level: "at-least-once", bug: "redelivers"},
		{models: "lock", lease: 100 * time.Millisecond, claimed: 100 * time.Millisecond},
		{models: "lock", operations: "acquire renew release"},
		renewingSystem(""),
	}
	for _, w := range []*Workload{Keys, Register, Lists, ListAppend, ReadWrite, Set, Counter, Bank, Queue, Lock} {
		for _, l := range w.Levels {
			systems = append(systems, system{models: w.Name, level: l.Name})
		}
	}
	for _, sys := range systems {
		s := sys.scenario(t)
		for seed := range uint64(10) {
			r := s.RunSeed(seed, harness.Options{})
			require.Equal(t, checkers.Valid, r.Verdict, "%+v, seed %d: %s: %s", sys, seed, r.Property, r.Detail)
		}
	}
}

func TestPlantedBugsAreFound(t *testing.T) {
	const declare = "; if the system guarantees no more, declare consistency: "
	for sys, want := range map[system]string{
		{models: "keys", bug: "lags"}:                               `"linearizable"(?s).*` + declare + "eventual",
		{models: "keys", level: "session", bug: "lags"}:             `"session guarantees hold"`,
		{models: "register", level: "eventual", bug: "drops"}:       `"eventually consistent"`,
		{models: "lists", bug: "drops"}:                             `"appends and reads are strict serializable"`,
		{models: "list-append", bug: "lags"}:                        `(?s)strict serializable.*` + declare + "serializable",
		{models: "rw-register", bug: "lags"}:                        `(?s)strict serializable.*` + declare + "serializable",
		{models: "set", bug: "drops"}:                               `"sets keep what was added"(?s).*fails the weakest level, eventual`,
		{models: "counter", level: "eventual", bug: "drops"}:        `"eventually consistent"`,
		{models: "bank", bug: "half"}:                               `wrong total`,
		{models: "bank", bug: "drops"}:                              `lost or repeated transfer`,
		{models: "queue", bug: "reorders"}:                          declare + "exactly-once",
		{models: "queue", bug: "redelivers"}:                        declare + "at-least-once",
		{models: "queue", level: "at-least-once", bug: "drops"}:     `lost element`,
		{models: "lock", bug: "shares"}:                             `mutual exclusion violated`,
		{models: "lock", bug: "leaks"}:                              `leaked lock`,
		{models: "lock", bug: "reuses"}:                             `nonmonotonic fencing token`,
		{models: "lock", lease: time.Millisecond, claimed: 1 << 30}: `mutual exclusion violated`,
		renewingSystem("revives"):                                   `renewed lease lost`,
		renewingSystem("ignores renewals"):                          `renewed lease lost`,
		renewingSystem("refuses renew"):                             `"clients are served"`,
		{models: "keys bank", bug: "half"}:                          `"bank: no money is created or lost"`,
		{models: "keys", bug: "refuses delete"}:                     `"clients are served".*: delete\n`,
		{models: "rw-register", bug: "keeps aborted"}:               `G1a`,
	} {
		s, seen := sys.scenario(t), ""
		for seed := range uint64(10) {
			if r := s.RunSeed(seed, harness.Options{}); r.Verdict == checkers.Invalid {
				seen += r.Signature() + " " + r.Detail + "\n"
			}
		}
		assert.Regexp(t, want, seen, "%+v", sys)
	}
}

func TestWrongChoicesNameTheRightOnes(t *testing.T) {
	for want, c := range map[string]Choices{
		`"key" is unknown; the choices are: keys, `:            {Models: []string{"key"}},
		"set is listed twice":                                  {Models: []string{"set", "set"}},
		"its operations are: set.add, set.read, bank.transfer": {Models: []string{"set", "bank"}, Operations: []string{"bank.add"}},
		"acquire needs the operation release too":              {Models: []string{"lock"}, Operations: []string{"acquire"}},
		"the choices are: linearizable, sequential, session, ": {Levels: []string{"serializable"}},
		"session and eventual are both levels of keys":         {Levels: []string{"session", "eventual"}},
	} {
		_, err := Select(c)
		assert.ErrorContains(t, err, want)
	}
}
