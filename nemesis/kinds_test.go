package nemesis

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/sim"
)

// Fell is a fault that is made of others: a crash, and slow links around it.
type Fell struct{ Target }

func (f Fell) String() string { return fmt.Sprintf("Fell{%s}", f.Target) }

func fell() Kind[Fell] {
	return Kind[Fell]{
		Name:   "fell",
		Usual:  FaultKind{Window: Range[time.Duration]{s, 2 * s}},
		Fields: func(f *Fell, c *Codec) { c.Target(&f.Target) },
		Draw:   func(f *Fell, d *Drawing, _ FaultKind) { f.Target = d.Target() },
		Strike: func(f Fell, on *Scene, id sim.NodeID, until time.Duration) (heal func()) {
			on.Struck(f)
			crash, slow := on.Part(Crash{Target: f.Target}, id, until), on.Part(Slow{By: 10 * ms}, id, until)
			return on.Healing(f, func() { crash(); slow() })
		},
		Crashes: func(Fell) bool { return true },
		Story:   TellSteps,
	}
}

func init() { Register(fell()) }

func TestFaultsMadeOfOthers(t *testing.T) {
	p := Plan{Seed: 1, Nodes: 3, Duration: 10 * s, Faults: []Event{{At: 1 * s, Until: 3 * s, Fault: Fell{Target{Node: 2}}}}}
	assert.Equal(t, []string{"1.000s fault Fell{n2}", "1.000s crash n2", "3.000s fault Healed Fell{n2}", "3.000s boot n2"}, newRun(p).faults())

	p.Faults = append(p.Faults, Event{At: 2 * s, Until: 4 * s, Fault: Crash{Target: Target{Node: 2}}})
	assert.EqualError(t, p.Check(), "plan: faults[1]: Crash{n2} contradicts the plan: n2 is down then, from 1s to 3s")

	p.Core, p.Faults = []sim.NodeID{1, 3}, []Event{{At: 1 * s, Until: Forever, Fault: Fell{Target{Node: 2}}}, {At: 2 * s, Fault: Restart{Node: 2}}}
	assert.EqualError(t, p.Check(), "plan: faults[1]: Restart{n2} contradicts the plan: by then n2 is permanently down")
	assert.True(t, Silences(p.Faults[0].Fault, p.Core))
}

// other is a kind that could be registered, but for what a test changes.
type other struct{ Target }

func (f other) String() string { return fmt.Sprintf("other{%s}", f.Target) }

type bare struct{}

func (bare) String() string { return "bare{}" }

func TestRegisterRefuses(t *testing.T) {
	before := slices.Clone(kinds)
	good := func() Kind[other] {
		return Kind[other]{
			Name:   "other",
			Fields: func(f *other, c *Codec) { c.Target(&f.Target) },
			Draw:   func(f *other, d *Drawing, _ FaultKind) { f.Target = d.Target() },
			Strike: func(f other, on *Scene, _ sim.NodeID, _ time.Duration) (heal func()) { on.Struck(f); return nil },
		}
	}
	with := func(change func(k *Kind[other])) func() {
		return func() {
			k := good()
			change(&k)
			Register(k)
		}
	}
	for _, c := range []struct {
		register func()
		why      string
	}{
		{with(func(k *Kind[other]) { k.Name = "" }), `nemesis: the kind of fault "": the name must be in snake case, such as clock_jump`},
		{with(func(k *Kind[other]) { k.Name = "Other" }), `nemesis: the kind of fault "Other": the name must be in snake case, such as clock_jump`},
		{with(func(k *Kind[other]) { k.Name = "crash" }), `nemesis: the kind of fault "crash": it conflicts with "crash", whose faults print as Crash{…}`},
		{with(func(k *Kind[other]) { k.Draw = nil }), `nemesis: the kind of fault "other": it lacks Fields, Draw or Strike`},
		{with(func(k *Kind[other]) { k.Usual.Window = Range[time.Duration]{2, 1} }), `nemesis: the kind of fault "other": a window from 2ns to 1ns`},
		{func() { Register(Kind[*Crash]{Name: "pointer"}) }, `nemesis: the kind of fault "pointer": *nemesis.Crash is not a struct`},
		{func() { Register(fell()) }, `nemesis: the kind of fault "fell": it conflicts with "fell", whose faults print as Fell{…}`},
		{func() {
			Register(Kind[Target]{
				Name: "mute", Fields: func(*Target, *Codec) {}, Draw: func(*Target, *Drawing, FaultKind) {},
				Strike: func(Target, *Scene, sim.NodeID, time.Duration) func() { return nil },
			})
		}, `nemesis: the kind of fault "mute": it prints as n0, which does not begin with Target{`},
		{func() {
			Register(Kind[bare]{
				Name: "bare", Pauses: true, Fields: func(*bare, *Codec) {}, Draw: func(*bare, *Drawing, FaultKind) {},
				Strike: func(bare, *Scene, sim.NodeID, time.Duration) func() { return nil },
			})
		}, `nemesis: the kind of fault "bare": a fault that crashes or pauses a node must embed a Target`},
	} {
		assert.PanicsWithValue(t, c.why, c.register)
	}
	require.Equal(t, before, kinds)
	assert.PanicsWithValue(t, "nemesis: nemesis.bare is not a registered kind of fault", func() { KindName(bare{}) })
}

// A story in a program that does not know a kind tells of it as of most.
func TestTellingOf(t *testing.T) {
	for text, how := range map[string]Telling{
		"Crash{n1}": TellSteps, "Ring{n1,n2,n3}": TellCut, "Wipe{n1}": TellDamage, "Slow{all +1ms}": TellFault, "Flood{n1}": TellFault, "": TellFault,
	} {
		assert.Equal(t, how, TellingOf(text), text)
	}
}
