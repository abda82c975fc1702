package story

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/contract/preemptplan"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

var (
	crash1   = nemesis.Crash{Target: n1}
	armed1   = nemesis.Crash{Target: n1, Sync: sim.BeforeSync}
	isolate1 = nemesis.Isolate{Target: n1}
	moot1    = nemesis.Moot{Of: crash1, Why: "n1 is down"}
)

const unshrunk = `"faults": [{}, {}, {}, {}, {}, {}],`

func TestFaults(t *testing.T) {
	checkProposals(t, func(r *run) []Event { return r.proposeFaults(r.end) }, map[string]proposalCase{
		"a crash shares the row of its fault": {
			script: script{inject(crash1), crash(1), sleep(time.Second), heal(crash1), boot(1)},
			want:   []string{"essential [n1] Crash{n1}: the machine crashes, and boots at 1.000s"},
		},
		"the boot of another node": {
			script: script{inject(crash1), crash(1), boot(2)},
			want:   []string{"essential [n1] Crash{n1}: the machine crashes for good"},
		},
		"an armed fault causes a later crash": {
			script: script{inject(nemesis.TornWrite{Crash: armed1}), sleep(time.Second), crash(1), boot(1)},
			want:   []string{"essential [n1] TornWrite{n1 before sync}: the machine crashes, and boots at once"},
		},
		"a healed fault causes none": {
			script: script{inject(armed1), sleep(time.Second), heal(armed1), sleep(time.Second), crash(1)},
			want:   []string{"essential [] Crash{n1 before sync} until 1.000s", "essential [n1] the machine crashes for good"},
		},
		"a fault of another node causes none": {
			script: script{inject(armed1), crash(2)},
			want:   []string{"essential [] Crash{n1 before sync}", "essential [n2] the machine crashes for good"},
		},
		"a role is one node": {
			script: script{inject(nemesis.Crash{Target: nemesis.Target{Role: "leader"}}), crash(2), crash(1)},
			want: []string{
				"essential [n2] Crash{leader}: the machine crashes for good",
				"essential [n1] the machine crashes for good",
			},
		},
		"all nodes share a row": {
			script: script{inject(nemesis.Crash{Target: nemesis.Target{All: true}}), crash(1), crash(2)},
			want:   []string{"essential [n1 n2] Crash{all}: the machine crashes for good"},
		},
		"a crash as a fault ends": {
			script: script{inject(isolate1), sleep(time.Second), heal(isolate1), crash(1)},
			want:   []string{"essential [] Isolate{n1} until 1.000s", "essential [n1] as Isolate ends, the machine crashes for good"},
		},
		"a healing ends its own fault": {
			script: script{inject(nemesis.Isolate{Target: n2}), inject(isolate1), sleep(time.Second), heal(isolate1)},
			want:   []string{"essential [] Isolate{n2} from now on", "essential [] Isolate{n1} until 1.000s"},
		},
		"a shrunk plan needs its moot faults": {
			script: script{inject(moot1)},
			want:   []string{"essential [] Crash{n1} is moot: n1 is down"},
		},
		"another plan does not": {
			plan:   unshrunk,
			script: script{inject(moot1)},
		},
		"faults after the violation": {
			outcome: trace.Outcome{Step: 2},
			script:  script{inject(isolate1), crash(1)},
		},
	})
}

func TestManyFaultsAreCutAtTheFocus(t *testing.T) {
	c := proposalCase{plan: unshrunk, script: slices.Repeat(script{inject(isolate1)}, 12)}
	const focus = 12
	events := readTrace(t, c.record(t)).proposeFaults(focus)
	require.Len(t, events, latestFaults+1)
	assert.EqualValues(t, focus, events[latestFaults-1].Step)
	assert.Equal(t, 4, events[latestFaults].Count)
	c.plan = ""
	assert.Len(t, readTrace(t, c.record(t)).proposeFaults(focus), 12)
}

func TestExits(t *testing.T) {
	checkProposals(t, (*run).proposeExits, map[string]proposalCase{
		"a normal end": {
			script: script{exit(1, 0, "")},
		},
		"a reason that reads like one": {
			script: script{exit(1, 2, "child had code 0")},
			want:   []string{"plausible [n1] the program exits with code 2: child had code 0"},
		},
		"the violation itself": {
			outcome: trace.Outcome{Step: 3, Node: 1},
			script:  script{exit(1, 2, "")},
		},
		"like exits are counted": {
			script: script{exit(1, 2, "bad page 17"), sleep(time.Second), start(1), exit(1, 2, "bad page 18")},
			want:   []string{"plausible [n1] the program exits with code 2: bad page 17, and starts again at 1.000s (2 times)"},
		},
		"other codes are not alike": {
			script: script{exit(1, 1, ""), exit(1, 3, "")},
			want:   []string{"plausible [n1] the program exits with code 1", "plausible [n1] the program exits with code 3"},
		},
		"a logged reason is not repeated": {
			script: script{output(1, `panic: no "key"`), exit(1, 2, `panic: no "key"`)},
			want:   []string{"plausible [n1] the program exits with code 2"},
		},
		"a start after a crash is no restart": {
			script: script{exit(1, 1, ""), crash(1), boot(1), start(1)},
			want:   []string{"plausible [n1] the program exits with code 1"},
		},
	})
}

func preempt(label string) action { return step(sim.KindFact, 2, preemptplan.Preempted{Switch: label}) }

func TestSwitches(t *testing.T) {
	checkProposals(t, (*run).proposeSwitches, map[string]proposalCase{
		"up to the violation": {
			outcome: trace.Outcome{Step: 3},
			script:  script{preempt("at a.go:1"), preempt("at a.go:2")},
			want:    []string{"essential [n2] at a.go:1"},
		},
		"output that reads like a switch": {
			script: script{step(sim.KindFact, 1, verbatim("Preempted{Switch:x}"))},
		},
	})
}
