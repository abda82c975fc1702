package maelstrom_test

import (
	"context"
	"os"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/guest/build"
	"github.com/seedbed-sim/seedbed/guest/maelstrom"
	"github.com/seedbed-sim/seedbed/guest/world"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

// node is the program of testdata/node, which is compiled once.
var node = sync.OnceValues(func() (string, error) {
	built, err := build.Build(context.Background(), build.Options{Dir: "testdata/node", Stderr: os.Stderr})
	if err != nil {
		return "", err
	}
	return built.File, nil
})

// cluster has three nodes that serve a workload, with a mistake or none.
func cluster(t *testing.T, workload, mistake string) *harness.Scenario {
	return clusterFor(t, maelstrom.Test{Workload: workload}, mistake)
}

func clusterFor(t *testing.T, test maelstrom.Test, mistake string) *harness.Scenario {
	w := worldOf(t, test.Workload, mistake)
	w.Maelstrom.Test = test
	s, err := w.Scenario(t.Context(), os.Stderr)
	require.NoError(t, err)
	return s
}

func worldOf(t *testing.T, workload, mistake string) *world.World {
	if testing.Short() {
		t.Skip("compiles a program")
	}
	program, err := node()
	require.NoError(t, err)
	w := &world.World{Name: workload, Program: program, Nodes: world.Count(3), Args: world.Words{workload, mistake}}
	w.Maelstrom.Workload = workload
	return w
}

var workloads = []string{
	"broadcast", "echo", "g-counter", "g-set", "kafka", "lin-kv", "pn-counter", "txn-list-append", "txn-rw-register", "unique-ids",
}

func TestRightNodesAreNotAccused(t *testing.T) {
	testtier.Long(t)
	for _, workload := range workloads {
		t.Run(workload, func(t *testing.T) {
			s := cluster(t, workload, "")
			first := s.RunSeed(1, harness.Options{Deep: true})
			assert.Equal(t, checkers.Valid, first.Verdict, "%s: %s", first.Property, first.Detail)
			assert.Greater(t, first.Contents.Get("ok"), int64(90))
			assert.Equal(t, first.DeepHash, s.RunSeed(1, harness.Options{Deep: true}).DeepHash)

			if workload == "echo" {
				return // it needs no other node, and so has no reason to leave operations without an answer
			}
			unsure := cluster(t, workload, "led").RunSeed(1, harness.Options{}) // partitions leave operations without an answer
			assert.Equal(t, checkers.Valid, unsure.Verdict, "%s: %s", unsure.Property, unsure.Detail)
			assert.Positive(t, unsure.Contents.Get("info"))
		})
	}
}

func TestWrongNodesAreFound(t *testing.T) {
	testtier.Long(t)
	const seeds = 30
	for _, test := range []struct{ workload, mistake, property, detail string }{
		{"broadcast", "hasty", "broadcast keeps its promise", "was acknowledged, but the final read"},
		{"echo", "deaf", "echo keeps its promise", `but received "what?"`},
		{"g-counter", "early", "g-counter keeps its promise", "is not a possible total"},
		{"g-set", "hasty", "g-set keeps its promise", "was acknowledged, but the final read"},
		{"kafka", "torn", "kafka keeps its promise", "lost write"},
		{"lin-kv", "stale", "lin-kv keeps its promise", "which no linearization allows"},
		{"lin-kv", "wrong code", "lin-kv keeps its promise", "absent"},
		{"txn-list-append", "torn", "txn-list-append keeps its promise", "G"},
		{"txn-rw-register", "torn", "txn-rw-register keeps its promise", "G"},
		{"unique-ids", "alike", "unique-ids keeps its promise", "which c"},

		{"echo", "led", "nodes are available", "operations succeeded; the first that did not is echo \"Please echo"},

		{"echo", "chatty", "nodes speak Maelstrom's protocol", `n0 printed a line that is not a message: "hello"`},
		{"echo", "untyped", "nodes speak Maelstrom's protocol", "printed a message without a type"},
		{"echo", "silent", "clients are served", "n0 has not replied to init"},
		{"echo", "faint", "no program panics", "too much"},
		{"echo", "quits", "no node ends", "exited with code 3"},
	} {
		t.Run(test.workload+" "+test.mistake, func(t *testing.T) {
			s := cluster(t, test.workload, test.mistake)
			for seed := uint64(1); seed <= seeds; seed++ {
				if r := s.RunSeed(seed, harness.Options{}); r.Verdict != checkers.Valid {
					assert.Contains(t, r.Property, test.property)
					assert.Contains(t, r.Detail, test.detail)
					return
				}
			}
			t.Errorf("%d seeds have not found it", seeds)
		})
	}
}

// TestAvailabilityIsWhatWasAsked runs nodes that need n1 for their answers, so that partitions leave some requests unanswered.
func TestAvailabilityIsWhatWasAsked(t *testing.T) {
	testtier.Long(t)
	for _, test := range []struct{ mistake, availability, property string }{
		{"led", "", ""},
		{"led", "0.2", ""},
		{"led", "total", `always "nodes are available"`},
		{"led", "0.999", `always "nodes are available"`},
		{"", "total", ""},
	} {
		t.Run(test.mistake+" "+test.availability, func(t *testing.T) {
			r := clusterFor(t, maelstrom.Test{Workload: "g-set", Availability: test.availability}, test.mistake).RunSeed(1, harness.Options{})
			assert.Equal(t, test.property, r.Property, r.Detail)
		})
	}
}

func TestWhatIsNoTestIsRefused(t *testing.T) {
	for want, test := range map[string]maelstrom.Test{
		`unknown workload "raft"; the choices are: broadcast, echo, g-counter, g-set, kafka, lin-kv, pn-counter, txn-list-append, txn-rw-register, unique-ids`: {Workload: "raft"},
		`unknown consistency "good"; the choices are: read-uncommitted, read-committed, snapshot-isolation, serializable, strict-serializable`:                 {Workload: "txn-list-append", Consistency: "good"},
		`consistency applies only to transactions, and echo has none`:                                                                                          {Workload: "echo", Consistency: "serializable"},
		`availability is "1.1", but must be total or a number from 0 to 1`:                                                                                     {Workload: "echo", Availability: "1.1"},
		`availability is "partial", but must be total or a number from 0 to 1`:                                                                                 {Workload: "echo", Availability: "partial"},
	} {
		assert.EqualError(t, test.Check(), want)
	}
}
