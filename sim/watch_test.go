package sim_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/sim"
)

// Watchers of all facts and of some types are called in the order in which they came, also one that comes in the middle of a fact.
func TestWatchersGetTheirFactsInOrder(t *testing.T) {
	w := sim.New(sim.Config{})
	defer w.Close()
	w.Add(func(sim.NodeID) sim.Node {
		return sim.Spawn(func(p *sim.Proc) {
			p.Emit(Missed{})
			p.Emit(Heard{1})
			sim.Sub(p.Env, "part").Emit(Heard{2})
			p.Emit(Missed{})
			p.Emit(Heard{3})
		})
	})
	var calls []string
	note := func(who string, what any) { calls = append(calls, fmt.Sprint(who, " ", what)) }
	sim.On(w, func(_ *sim.Step, f Heard) {
		note("heard", f.Node)
		if f.Node == 1 {
			w.Watch(func(s *sim.Step) { note("late", sim.FactName(s.Payload)) })
		}
	})
	w.WatchTypes(func(first sim.Fact) func(*sim.Step) {
		if scoped, ok := first.(sim.Scoped); ok {
			return func(*sim.Step) { note("scoped", scoped.Scope) }
		}
		return nil
	})
	sim.On(w, func(*sim.Step, Missed) { note("missed", "one") })
	require.True(t, w.RunUntil(clock.Time(time.Second)))
	require.Equal(t, []string{
		"missed one",
		"heard n1",
		"scoped part", "late Heard",
		"missed one", "late Missed",
		"heard n3", "late Heard",
	}, calls)
}
