package trace_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// Each text is what released versions wrote into their traces: nemesis must still print it, and ParseFault must read it.
func TestFaultsAreParsedAsNemesisPrintsThem(t *testing.T) {
	n2 := nemesis.Target{Node: 2}
	crash := nemesis.Crash{Target: n2}
	parsed := func(healed, moot bool) trace.Fault {
		return trace.Fault{Text: "Crash{n2}", Kind: "Crash", Args: []string{"n2"}, Healed: healed, Moot: moot}
	}
	for _, c := range []struct {
		payload fmt.Stringer
		text    string
		want    trace.Fault
	}{
		{crash, "Crash{n2}", parsed(false, false)},
		{nemesis.Healed{Fault: crash}, "Healed Crash{n2}", parsed(true, false)},
		{nemesis.Moot{Of: crash, Why: "n2 is down"}, "Crash{n2} is moot: n2 is down", parsed(false, true)},
		{nemesis.Moot{Of: nemesis.Healed{Fault: crash}, Why: "n2 is up"}, "Healed Crash{n2} is moot: n2 is up", parsed(true, true)},
		{nemesis.Partition{Groups: [][]sim.NodeID{{1}, {2, 3}}}, "Partition{n1|n2,n3}",
			trace.Fault{Text: "Partition{n1|n2,n3}", Kind: "Partition", Args: []string{"n1", "n2", "n3"}}},
	} {
		assert.Equal(t, c.text, c.payload.String())
		assert.Equal(t, c.want, trace.ParseFault(c.text))
	}
	for text, fault := range map[string]nemesis.Fault{
		"Crash{n2 before sync}":     nemesis.Crash{Target: n2, Sync: sim.BeforeSync},
		"Crash{n2 inside sync}":     nemesis.Crash{Target: n2, Sync: sim.InsideSync},
		"Crash{n2 after sync}":      nemesis.Crash{Target: n2, Sync: sim.AfterSync},
		"Crash{n2 before effect 3}": nemesis.Crash{Target: n2, Effect: 3},
		"Pause{n2 before effect 1}": nemesis.Pause{Target: n2, Effect: 1},
	} {
		assert.Equal(t, text, fault.String())
		assert.Equal(t, "n2", trace.ParseFault(text).Armed, text)
	}
	assert.Equal(t, "next leader", trace.ParseFault(nemesis.Crash{Target: nemesis.Target{Role: "next leader"}, Effect: 1}.String()).Armed)
}

func TestVerdictsAreParsedAsHarnessPrintsThem(t *testing.T) {
	for _, verdict := range []checkers.Verdict{checkers.Invalid, checkers.Unknown} {
		r := harness.Result{Verdict: verdict, Property: `always "linearizable"`}
		o := trace.Outcome{Verdict: r.Line(), Property: r.Property}
		assert.Equal(t, verdict == checkers.Invalid, o.Violated(), o.Verdict)
	}
}

func TestPropertiesAreParsedAsCheckersPrintThem(t *testing.T) {
	var set checkers.Set
	assert.True(t, (&trace.Outcome{Property: set.Eventually("a leader").String()}).IsLiveness())
	assert.False(t, (&trace.Outcome{Property: set.Always("eventually a leader").String()}).IsLiveness())
}

func TestReturnsAreParsedAsTheyAreRecorded(t *testing.T) {
	for text, op := range map[string]sim.Op{
		"#12 ok [1 2]": {ID: 12, Outcome: sim.OK, Output: []int{1, 2}},
		"#12 ok":       {ID: 12, Outcome: sim.OK},
		"#12 fail":     {ID: 12, Outcome: sim.Fail},
		"#12 info":     {ID: 12, Outcome: sim.Info},
	} {
		step := trace.Step{Text: trace.ReturnText(&op)}
		assert.Equal(t, text, step.Text)
		number, rest := step.Operation()
		assert.Equal(t, "#12", number)
		assert.Equal(t, op.Outcome, step.Return().Outcome, text)
		assert.Equal(t, rest, step.Return().String())
	}
	assert.Equal(t, trace.Return{Outcome: sim.Info, Output: "okay then"}, (&trace.Step{Text: "#1 okay then"}).Return())
}

func TestDetailsNameSubjects(t *testing.T) {
	const detail = `n3 commits 4/2 in term 31, but c1 read "v17" (#5)`
	assert.Equal(t, []string{"n3", "4/2", "c1", "v17", "#5"}, trace.Identifiers(detail))
	for phrase, want := range map[string]bool{"term 31": true, "n3": true, "term 3": false, "erm 31": false, "": false} {
		assert.Equal(t, want, trace.Mentions(detail, phrase), phrase)
	}
}
