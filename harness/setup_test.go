package harness

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// slowStart is a scenario whose setup takes a minute, and whose node must not reboot.
func slowStart() *Scenario {
	return &Scenario{Name: "slow", Space: nemesis.DefaultSpace("slow"), Tail: time.Second, Build: func(r *Run) {
		once := r.Checks.Always("boots once")
		boots := 0
		r.AddServers(func(sim.NodeID) sim.Node {
			return sim.Spawn(func(*sim.Proc) {
				boots++
				once.Check(boots == 1, func() string { return "again" })
			})
		})
		complete := r.AwaitSetup(time.Hour, func() string { return "nothing" })
		r.World.At(clock.Time(time.Minute), complete)
		r.World.At(clock.Time(time.Minute+time.Millisecond), complete)
	}}
}

func TestARunWithASetupHasItsWholePlanAndTail(t *testing.T) {
	s := slowStart()
	r := s.Run(s.Calm(1), Options{})
	assert.Equal(t, "valid", r.Line())
	assert.Equal(t, clock.Time(time.Minute+4*time.Second), r.Virtual)
}

func TestShrinkingCountsFromTheEndOfTheSetup(t *testing.T) {
	s := slowStart()
	r := s.Run(s.Calm(1, nemesis.Event{At: time.Second, Until: 2 * time.Second, Fault: nemesis.Crash{Target: nemesis.Target{Node: 1}}}), Options{})
	require.Equal(t, `always "boots once"`, r.Property)
	assert.Equal(t, clock.Time(time.Minute+2*time.Second), r.At)
	assert.Equal(t, 2*time.Second, failedAt(&r))
	assert.Equal(t, time.Second, r.Plan.Faults[0].At, "the result has the plan as it was given")
}

func TestGraceDelaysTheBudgetOnce(t *testing.T) {
	// The wait is done after its second step forward. Faults end at 3 s, so the budget runs from 13 s.
	for steps, want := range map[[2]time.Duration]string{
		{4 * time.Second, 14 * time.Second}:  "",
		{14 * time.Second, 15 * time.Second}: "",
		{4 * time.Second, 16 * time.Second}:  "after 11s without progress, 12s after all faults healed (Progress.Budget is 2s, after a grace period of 10s): slow",
		{14 * time.Second, 17 * time.Second}: "after 2s without progress, 13s after all faults healed (Progress.Budget is 2s, after a grace period of 10s): slow",
	} {
		s := &Scenario{Name: "grace", Build: func(r *Run) {
			r.Liveness("done", Progress{
				Budget: 2 * time.Second, Grace: 10 * time.Second, Waiting: func() string { return "slow" },
				Await: func() (progress uint64, done bool) {
					for _, at := range steps {
						if r.World.Now() >= clock.Time(at) {
							progress++
						}
					}
					return progress, progress == 2
				},
			})
		}}
		assert.Equal(t, want, s.Run(s.Calm(1), Options{}).Detail, steps)
	}
}
