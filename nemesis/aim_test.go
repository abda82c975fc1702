package nemesis

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/sim"
)

func TestHalfOfTheSeedsKeepTheirPlans(t *testing.T) {
	space, blind, aimed := DefaultSpace("test"), DefaultSpace("test"), 0
	blind.Aim = NeverAim
	for seed := range uint64(400) {
		p := space.Draw(seed)
		if !p.Aimed() {
			require.Equal(t, blind.Draw(seed), p)
			continue
		}
		aimed++
		data, err := p.JSON()
		require.NoError(t, err)
		read, err := ReadPlan("plan", data)
		require.NoError(t, err)
		require.Equal(t, p.Faults, read.Faults)
	}
	assert.InDelta(t, 200, aimed, 30)
}

func TestAimedFaultsStayWithinTheSpace(t *testing.T) {
	space := DefaultSpace("test")
	space.Nodes, space.Calm, space.Aim = Range[int]{4, 4}, 5*s, sim.Million
	space.Groups = []Group{{Name: "a", Nodes: []sim.NodeID{1, 2, 3}}, {Name: "b", Nodes: []sim.NodeID{4}, Exempt: []string{"pause", "partition"}}}
	window := Range[time.Duration]{20 * ms, 50 * ms}
	space.Faults = []FaultKind{
		{Kind: "crash", Count: Range[int]{1, 1}},
		{Kind: "wipe", Count: Range[int]{1, 3}},
		{Kind: "pause", Count: Range[int]{1, 3}, Window: window},
		{Kind: "partition", Count: Range[int]{1, 3}, Window: window},
	}
	for seed := range uint64(200) {
		p := space.Draw(seed)
		require.True(t, p.Aimed())
		require.NoError(t, space.Beyond(p))
		for _, e := range p.Faults {
			if e.On.Event != "" {
				require.Contains(t, []string{"pause", "partition"}, KindName(e.Fault))
				require.LessOrEqual(t, e.Until-e.At, window.Max)
				require.GreaterOrEqual(t, e.At, space.Calm)
			}
		}
	}
}

// pausesAfterEvents runs a plan of three idle nodes, of which n3 is exempt, with an event each second. It returns who is paused in the
// middle of each second, and the pinned plan.
func pausesAfterEvents(faults ...Event) (string, Plan) {
	w, events := sim.New(sim.Config{}), &Events{}
	defer w.Close()
	p := Plan{Nodes: 3, Duration: 5 * s, Faults: faults}
	for range p.Nodes {
		w.Add(func(sim.NodeID) sim.Node { return sim.Spawn(func(*sim.Proc) {}) })
	}
	Apply(Stage{World: w, Events: events, Exempts: func(_ string, id sim.NodeID) bool { return id == 3 }}, p)
	var paused []string
	for i, name := range []string{"synced log", "sync log", "sync index", "sync log", "rename log"} {
		at := clock.Time(time.Duration(i+1) * s)
		w.At(at, func() { events.Report(sim.NodeID(i%3+1), name) })
		w.RunUntil(at.Add(500 * ms))
		for id := range sim.NodeID(3) {
			if w.Paused(id + 1) {
				paused = append(paused, fmt.Sprintf("%d:%s", i+1, id+1))
			}
		}
	}
	return strings.Join(paused, " "), events.Pin(p)
}

func TestFaultsFollowTheirEvents(t *testing.T) {
	pause := func(at time.Duration, on Trigger) Event {
		return Event{At: at, Until: at + 600*ms, On: on, Fault: Pause{Target: Target{Role: Emitter}}}
	}
	for name, c := range map[string]struct {
		faults []Event
		want   string
	}{
		"any":             {[]Event{pause(0, Trigger{Event: AnyEvent})}, "1:n1"},
		"whole words":     {[]Event{pause(0, Trigger{Event: "sync"})}, "2:n2"},
		"exempt nodes":    {[]Event{pause(0, Trigger{Event: AnyEvent, Skip: 2})}, "4:n1"},
		"delay":           {[]Event{pause(0, Trigger{Event: AnyEvent, Delay: s})}, "2:n1"},
		"one at a time":   {[]Event{pause(0, Trigger{Event: "sync"}), pause(ms, Trigger{Event: "sync"})}, "2:n2 4:n1"},
		"after the phase": {[]Event{pause(0, Trigger{Event: "rename"})}, ""},
	} {
		got, pinned := pausesAfterEvents(c.faults...)
		assert.Equal(t, c.want, got, name)
		again, _ := pausesAfterEvents(pinned.Faults...)
		assert.Equal(t, c.want, again, name)
		assert.False(t, slices.ContainsFunc(pinned.Faults, func(e Event) bool { return e.On.Event == AnyEvent }), name)
	}
}

func TestTriggersThatMakeNoSense(t *testing.T) {
	for want, on := range map[string]Trigger{
		"on.fact: cannot be combined with event": {Event: "sync", Fact: "Voted"},
		"on: needs a fact or an event":           {Skip: 1},
		"on.skip":                                {Event: "sync", Skip: -1},
		"on.delay: -1s is negative":              {Event: "sync", Delay: -s},
	} {
		p := Plan{Nodes: 1, Duration: s, Faults: []Event{{Until: s, On: on, Fault: Pause{Target: Target{Node: 1}}}}}
		assert.ErrorContains(t, p.Check(), want)
	}
}
