package pipeline

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/seedbed-sim/seedbed/guest/service"
	"github.com/seedbed-sim/seedbed/harness"
	model "github.com/seedbed-sim/seedbed/internal/kafka"
	"github.com/seedbed-sim/seedbed/internal/services/realserver"
	"github.com/seedbed-sim/seedbed/sim"
)

// testDatabase has tables of IDs. The query "table a" returns the table a as it was at the request, after a delay.
type testDatabase struct {
	run     *harness.Run
	store   *Store
	cluster *Cluster
	tables  map[string][]string
	failure Failure
	delay   time.Duration
	offset  int64
	reads   int
}

func (d *testDatabase) TraceWrite(*Way, Record)         {}
func (d *testDatabase) TraceReads(*Way, Record, string) {}

func (d *testDatabase) Read(q Query, done func(sim.Env, Result)) {
	d.reads++
	verb, name, _ := strings.Cut(q.SQL, " ")
	r := Result{Failure: d.failure, Message: "no answer", Ordered: true, Keyed: verb == "table", HasData: len(d.tables["a"]) > 0}
	for _, id := range d.tables[name] {
		if d.failure == Succeeded {
			r.Rows = append(r.Rows, Row{[]string{"id", "key"}, []string{id, "k"}})
		}
	}
	var answer func()
	answer = func() {
		if !d.run.World.Do(1, func(env sim.Env) { done(env, r) }) {
			d.after(time.Millisecond, answer)
		}
	}
	d.after(d.delay, answer)
}

func (d *testDatabase) after(delay time.Duration, f func()) {
	d.run.World.At(d.run.World.Now().Add(delay), f)
}

// apply carries out an action. One that is none of the verbs replaces a table's content.
func (d *testDatabase) apply(action string) {
	d.run.World.Do(1, func(env sim.Env) { env.Emit(Line{Line: action}) }) // each action has a step of its own
	topic := model.TopicPartition{Topic: "t"}
	switch words := strings.Fields(action); words[0] {
	case "up", "down", "undefined", "invalid":
		d.failure = map[string]Failure{"down": Unavailable, "undefined": Undefined, "invalid": Invalid}[words[0]]
	case "slow":
		d.delay = 4 * time.Second
	case "rollback":
		d.store.NoteRollback()
	case "produce":
		d.cluster.AddBatch(topic, &model.Batch{Offset: d.offset, Records: []model.Record{{Value: []byte(words[1])}}}, false)
		d.offset++
	case "commit":
		d.cluster.CommitOffset("g", model.GroupOffset{Partition: topic, Offset: d.offset})
	case "unnoticed":
		d.tables[words[1]] = words[2:]
	case "forever": // b lags behind a, and c has the difference
		d.tables["b"] = d.tables["a"]
		d.tables["c"] = []string{d.run.World.Now().String()}
		d.tables["a"] = slices.Concat(d.tables["a"], d.tables["c"])
		d.store.NoteWrite()
		d.after(200*time.Millisecond, func() { d.apply(action) })
	default:
		d.tables[words[0]] = words[1:]
		d.store.NoteWrite()
	}
}

type testSpec struct {
	pipelines  []Config
	invariants Invariants
}

// run leaves time for a poll at each semicolon, and none at a comma. outcome is the error, the violated property, or the first
// missing evidence.
func (spec testSpec) run(actions string) (outcome string, reads int) {
	d := &testDatabase{tables: map[string][]string{}}
	var instance service.Instance
	s := &harness.Scenario{Name: "pipeline", Judge: func(*harness.Run) { instance.Judge() }, Build: func(r *harness.Run) {
		d.run = r
		r.State = &Registry{ErrorAt: service.Errorf}
		run := &service.Run{Run: r, Await: func(name string, p harness.Progress) {
			p.Budget = 20 * time.Second
			r.Liveness(name, p)
		}}
		checks := Start[Line](run, Declaration{Service: "db", Medium: Tables, Pipelines: spec.pipelines})
		checks.AddInvariants(spec.invariants)
		checks.Attach(&instance)
		d.store = checks.AddStore(d)
		d.cluster = Start[Line](run, Declaration{Service: "kafka", Medium: Topics}).AddCluster(model.NewLedger(r.World, model.Hooks{}), d)
		r.AddServers(func(sim.NodeID) sim.Node { return realserver.NewProxy(func() {}) })
		d.after(time.Second, d.store.StartPolling)
		for i, batch := range strings.Split(actions, ";") {
			d.after(time.Duration(i)*3*time.Second, func() {
				for action := range strings.SplitSeq(batch, ",") {
					d.apply(action)
				}
			})
		}
	}}
	plan := s.Calm(1)
	plan.Duration = 20 * time.Second
	r := s.Run(plan, harness.Options{})
	outcome = r.Property
	if r.Err != nil {
		outcome = r.Err.Error()
	}
	for _, e := range append(StateEvidence("db", spec.pipelines), spec.invariants.StateEvidence("db")...) {
		if r.Coverage.Get(e.Point) == 0 {
			outcome = cmp.Or(outcome, e.Summary)
		}
	}
	return cmp.Or(outcome, pass), d.reads
}

const (
	pass       = "it passes"
	lost       = "every record takes effect"
	twice      = "no record takes effect twice"
	early      = "no offset is committed before"
	unreadable = "could not be read"
)

func (spec testSpec) expect(t *testing.T, outcomes map[string]string) {
	t.Helper()
	for actions, want := range outcomes {
		outcome, _ := spec.run(actions)
		assert.Contains(t, outcome, want, actions)
	}
}

func connect(from, to string, p Config) testSpec {
	p.From = Endpoint{Topic: from}
	p.To = &Endpoint{Topic: to}
	return testSpec{pipelines: []Config{p}}
}

func TestTableToTable(t *testing.T) {
	connect("table a", "table b", Config{Guarantee: exactlyOnce, Ordered: true}).expect(t, map[string]string{
		"a x y; b x y":                     pass,
		"b x; a x":                         pass,
		"forever":                          pass,
		"a x; a, b x":                      pass,
		"a x; a; a x; b x x":               twice,
		"a x; a":                           lost,
		"a x; b x; b":                      lost,
		"a x; b x; a, b":                   lost,
		"a x; b x; b; b x":                 pass,
		"a x; b x; unnoticed a x y":        lost,
		"a x; unnoticed b x x":             twice,
		"a x y; b y x":                     "in order",
		"a x y; a y z; a z; b x y z":       pass,
		"a x y; b x y; rollback, a x, b x": pass,
		"a x y; b x y; rollback, b x":      lost,
		"a x; rollback; a x y; a x, b x":   lost,
		"a x; rollback, a":                 "no effects",
		"a x; down, b x; up":               pass,
		"a x; down":                        unreadable,
		"b x":                              "no records",
		"undefined; up, a x, b x":          pass,
		"a x, b x; undefined":              lost,
		"undefined":                        "services.db.pipelines[0].from: no answer; the query failed throughout",
		"invalid":                          "services.db.pipelines[0].from: no answer",
	})
}

func TestMirror(t *testing.T) {
	connect("table a", "table b", Config{Guarantee: mirror}).expect(t, map[string]string{
		"a x y; a x; b x":   pass,
		"forever":           pass,
		"a x y; b x":        lost,
		"a x y; b x y; a x": "no effect outlasts its record",
	})
}

func TestTablesAndTopics(t *testing.T) {
	connect("table a", "t", Config{Guarantee: exactlyOnce}).expect(t, map[string]string{
		"a x; produce x, a":                      pass,
		"a x y; produce y":                       lost,
		"a x; produce x, produce x":              twice,
		"slow, a x; a x x, produce x, produce x": pass,
	})
	connect("t", "table b", Config{Group: "g"}).expect(t, map[string]string{
		"slow, produce x; b x, commit":               pass,
		"produce x; commit; b x":                     early,
		"produce x; b x, commit; b":                  early,
		"produce x; b x, commit; undefined, b x; up": pass,
	})
}

func TestInvariants(t *testing.T) {
	testSpec{invariants: Invariants{"i": {Always: "table c"}}}.expect(t, map[string]string{
		"a x":                pass,
		"a x; c x; c":        `always "i"`,
		"a x; unnoticed c x": `always "i"`,
		"b x":                "no data",
		"unnoticed a x":      "no data",
		"a x; down":          unreadable,
	})
	testSpec{invariants: Invariants{"i": {Eventually: "table c"}}}.expect(t, map[string]string{
		"c x; c": pass, "forever": pass, "a x; c x": `eventually "i"`, "b x": "no data",
	})
	testSpec{invariants: Invariants{"i": {Eventually: "sum c"}}}.expect(t, map[string]string{"c x; c": pass, "forever": `eventually "i"`})
}

func TestPollsFollowWrites(t *testing.T) {
	spec := testSpec{invariants: Invariants{"i": {Always: "table d"}}}
	_, idle := spec.run("a x")
	_, busy := spec.run("forever")
	assert.LessOrEqual(t, idle, 3)
	assert.LessOrEqual(t, busy, 31)
}

func TestWrongEndpointsAreRefused(t *testing.T) {
	for want, to := range map[string]Endpoint{
		"to: orders would be a topic":                     {Topic: "orders"},
		"to: needs exactly one":                           {Key: "k", SQL: "table b"},
		"to: each record would be":                        {SQL: "table a"},
		"to.service: must name a redis service: r1 or r2": {Key: "k"},
		"to.service: must name a postgres service: db":    {SQL: "table b", Service: "r1"},
		"to.database: Redis numbers":                      {Key: "k", Database: "shop"},
		"to.field: ":                                      {SQL: "table b", Field: "id"},
	} {
		d := Declaration{Service: "db", Medium: Tables, Pipelines: []Config{{From: Endpoint{Topic: "table a"}, To: &to}}}
		all := []Declaration{d, {Service: "r1", Medium: Keys}, {Service: "r2", Medium: Keys}}
		assert.ErrorContains(t, cmp.Or(Validate(d.Pipelines), d.CheckReferences(all)), want)
	}
}
