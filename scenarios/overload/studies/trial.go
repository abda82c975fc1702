package studies

import (
	"time"

	"github.com/seedbed-sim/seedbed/models/service"
	"github.com/seedbed-sim/seedbed/sim"
)

// trial is a system that is being measured.
type trial struct {
	world  *sim.World
	system *service.System
	asked  int64 // by users, since the last phase
	good   int64
	before service.Totals // up to it
}

// phase is what came of some time.
type phase struct {
	asked, good int64
	service.Totals
}

func startTrial(seed uint64, c service.Config) (*trial, error) {
	c, err := c.Check()
	if err != nil {
		return nil, err
	}
	t := &trial{world: sim.New(sim.Config{Seed: seed, MaxSteps: 1 << 40}), system: service.New(c)}
	t.world.Watch(func(step *sim.Step) {
		if s, ok := step.Payload.(service.Served); ok {
			for p := range service.Priorities {
				t.asked += s.Asked[p]
				t.good += s.Good[p]
			}
		}
	})
	t.world.Add(func(sim.NodeID) sim.Node { return t.system })
	t.world.RunUntil(0)
	t.before = t.system.Totals()
	return t, nil
}

// injectTrouble has something happen to the system.
func (t *trial) injectTrouble(what service.Trouble) {
	t.world.Do(1, func(env sim.Env) { t.system.Receive(env, sim.Nobody, what) })
}

// advance lets time pass, and returns what came of it.
func (t *trial) advance(d time.Duration) phase {
	t.world.RunUntil(t.world.Now().Add(d))
	now := t.system.Totals()
	p := phase{t.asked, t.good, now.Since(t.before)}
	t.asked, t.good, t.before = 0, 0, now
	return p
}
