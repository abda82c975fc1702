// Package overload has services that are asked for more than they can do: what keeps them down when that is over, and what brings them back.
package overload

import (
	"errors"
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/service"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/scenarios/internal/kit"
	"github.com/seedbed-sim/seedbed/sim"
)

// Scenarios are those of services. Each that stays down is followed by what brings it back.
func Scenarios() []*harness.Scenario {
	return []*harness.Scenario{
		collapsing("overload/retry-storm", "A demonstration: retries keep a service overloaded after the surge has ended.", surge, alone),
		collapsing("overload/backoff", "A demonstration: backoff alone does not end a retry storm, because new users keep arriving.", surge, alone.with(withBackoff)),
		newScenario("overload/retry-budget", "Successful requests refill a retry budget, which bounds retries.", surge, alone.with(withBackoff, withRetryBudgets)),
		newScenario("overload/breaker", "A circuit breaker rejects requests until the queue has drained.", surge, alone.with(withBreakers)),

		collapsing("overload/cold-cache", "A demonstration: an overloaded store never manages to warm the cache that it depends on.", cold, cached),
		newScenario("overload/cold-cache-limit", "A store that limits admission to its capacity warms the cache.", cold, cached.with(anyLimit)),

		collapsing("overload/slow-machine", "A demonstration: one slow machine ties up all of a service's workers, and retries sustain the overload after it recovers.", slow, behind),
		servingOthers(collapsing("overload/one-breaker", "A demonstration: a circuit breaker shared by all machines turns one slow machine into a full outage.",
			slow, behind.with(oneBreaker), goesOn)),
		servingOthers(newScenario("overload/slow-machine-avoided", "Callers detect the slow machine and route around it.", slow, behind.with(manyBreakers))),

		collapsing("overload/lost-machine", "A demonstration: the load of one lost machine crashes the others, and each machine that restarts is overwhelmed in turn.", machineLoss(20), mortal),
		newScenario("overload/lost-machine-shed", "Machines shed excess load, lowest priority first.", machineLoss(20), mortal.with(withConcurrencyLimit, withPriorities)),

		collapsing("overload/deploy", "A demonstration: a deploy halves a service's capacity, and the resulting backlog never drains.", machineLoss(50), alone),
		newScenario("overload/deploy-newest-first", "Serving the newest request first, with bounded queueing time, drains the backlog.", machineLoss(50), alone.with(newestFirst)),

		collapsing("overload/failover", "A demonstration: half of the store is lost, and retries in three tiers of services overload the rest.", machineLoss(50), chain),
		newScenario("overload/failover-deadlines", "Services propagate deadlines and drop work whose caller has timed out.", machineLoss(50), chain.with(withDeadlines)),

		collapsing("overload/hedging", "A demonstration: hedged requests double the load just when the service is overloaded.", surge, hedging),
		newScenario("overload/hedging-budget", "Hedged requests are limited by a budget that successful requests refill.", surge, hedging.with(withRetryBudgets)),

		withAllTroubles("overload/defended", "Three services with every defense recover from any combination of faults.", defended),
	}
}

var (
	surge = nemesis.FaultKind{Kind: "surge", Window: nemesis.Range[time.Duration]{Min: 500 * ms, Max: 1500 * ms}}
	cold  = nemesis.FaultKind{Kind: "cold_caches"}
	slow  = nemesis.FaultKind{Kind: "slow_machine"}
)

// machineLoss is that of so many percent of the machines.
func machineLoss(percent sim.PPM) nemesis.FaultKind {
	share := percent * sim.Million / 100
	return nemesis.FaultKind{Kind: "lost_machines", Rate: nemesis.Range[sim.PPM]{Min: share, Max: share}}
}

func newScenario(name, doc string, trouble nemesis.FaultKind, system system) *harness.Scenario {
	trouble.Count = nemesis.Range[int]{Min: 1, Max: 1}
	return &harness.Scenario{
		Name: name, Doc: doc, Words: words, Facts: []string{"Served"},
		Space: nemesis.Space{
			Scenario: name, Nodes: nemesis.Range[int]{Min: 1, Max: 1},
			Duration: nemesis.Range[time.Duration]{Min: 8 * time.Second, Max: 8 * time.Second},
			Faults:   []nemesis.FaultKind{trouble},
		},
		Tail:   time.Second,
		Floors: []harness.Floor{{Count: "requests", Least: 2000}},
		Build: func(r *harness.Run) {
			d := sim.NewStream(r.Plan.Seed, "overload config")
			c, err := system(&d).Check()
			if err != nil {
				panic(err)
			}
			addWatcher(r, c)
			r.AddServers(func(sim.NodeID) sim.Node { return service.New(c) })
		},
		Fits: func(p nemesis.Plan) error {
			if p.Nodes != 1 {
				return errors.New("nodes: must be 1, because one node simulates all machines of these services")
			}
			return nil
		},
	}
}

// collapsing is a demonstration in which goodput never recovers, or the given invariant is violated.
func collapsing(name, doc string, trouble nemesis.FaultKind, system system, anomaly ...string) *harness.Scenario {
	s := newScenario(name, doc, trouble, system)
	s.Anomaly = kit.Eventually(back)
	if len(anomaly) > 0 {
		s.Anomaly = kit.Always(anomaly[0])
	}
	return s
}

// withAllTroubles is a scenario in which several troubles may come at once.
func withAllTroubles(name, doc string, system system) *harness.Scenario {
	s := newScenario(name, doc, surge, system)
	s.Space.Faults = nil
	for _, kind := range []string{"surge", "slow_machine", "lost_machines", "cold_caches"} {
		s.Space.Faults = append(s.Space.Faults, nemesis.FaultKind{Kind: kind, Count: nemesis.Range[int]{Max: 2}})
	}
	return s
}
