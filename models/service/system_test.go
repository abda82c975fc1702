package service

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/sim"
)

func start(t testing.TB, seed uint64, c Config) (*sim.World, *System) {
	t.Helper()
	c, err := c.Check()
	require.NoError(t, err)
	w := sim.New(sim.Config{Seed: seed})
	t.Cleanup(w.Close)
	w.Add(func(sim.NodeID) sim.Node { return New(c) })
	w.RunUntil(0)
	return w, w.Node(1).(*System)
}

// busy is a system with all there is, and machines that die.
func busy() Config {
	const ms = time.Millisecond
	again := Call{
		Timeout: 100 * ms, Attempts: 3, Backoff: Backoff{First: 10 * ms, Most: 50 * ms, Jitter: true}, Hedge: 50 * ms, Balance: LeastOfTwo,
		Breaker: &Breaker{Percent: 50, Least: 10, Over: time.Second, Rest: 200 * ms, Each: true},
	}
	toStore, toShop := again, again
	toStore.To, toStore.Optional, toStore.Cache = "store", true, &Cache{Keys: 100, Stay: time.Second}
	toShop.To, toShop.Deadline, toShop.Timeout = "shop", true, 300*ms
	return Config{
		Services: []Service{
			{
				Name: "shop", Machines: 3, Workers: 10, Work: Times{Mean: 5 * ms, Shape: HeavyTail}, Calls: []Call{toStore, toStore},
				Limit: &Limit{Kind: AIMD, Most: 100, Aim: 100 * ms}, Priorities: true, Memory: 60, Boot: Times{Mean: 200 * ms},
			},
			{
				Name: "store", Machines: 3, Workers: 4, Work: Times{Mean: 20 * ms}, Order: NewestFirst, Delay: &Delay{Burst: 50 * ms, Moment: 5 * ms},
				Bucket: &Bucket{Rate: 150, Holds: 10}, Memory: 30, Boot: Times{Mean: 200 * ms}, Priorities: true,
			},
		},
		Users: []Users{{Rate: 500, Low: 30, Patience: 500 * ms, Call: toShop}, {Rate: 50, Call: toShop}},
	}
}

// Whatever happens, each worker, place and answer that is counted is there.
func TestTheBooksBalance(t *testing.T) {
	testtier.Long(t)
	for seed := range uint64(20) {
		w, s := start(t, seed, busy())
		troubles := sim.NewStream(seed, "troubles")
		died := int64(0)
		w.Watch(func(step *sim.Step) {
			if f, ok := step.Payload.(Served); ok {
				died += f.Died
			}
		})
		var undo []Trouble
		for range 40 {
			w.RunUntil(w.Now().Add(troubles.Between(0, 300*time.Millisecond)))
			var what Trouble
			switch troubles.Below(5) {
			case 0:
				what, undo = Surge{Percent: 200}, append(undo, Surge{Percent: -200})
			case 1:
				what, undo = Slowdown{Times: 20}, append(undo, Slowdown{Times: -20})
			case 2:
				what, undo = Loss{Percent: 50}, append(undo, Loss{Percent: 50, Over: true})
			case 3:
				what = Cold{}
			default:
				if len(undo) == 0 {
					continue
				}
				what, undo = undo[0], undo[1:]
			}
			w.Do(1, func(env sim.Env) { s.Receive(env, sim.Nobody, what) })
			balance(t, s)
		}
		require.Nil(t, w.Violation())
		require.Positive(t, died)
	}
}

func balance(t *testing.T, s *System) {
	t.Helper()
	held, working := make([]int, len(s.machines)), make([]int, len(s.machines))
	owed := make(map[*caller][]int32)
	for _, c := range s.callers {
		owed[c] = make([]int32, len(c.to.machines))
	}
	out := make(map[ref]uint8)
	s.attempts.each(func(a *attempt) {
		m := s.machines[a.machine]
		held[m.at]++
		if a.working {
			working[m.at]++
		}
		if a.awaited {
			owed[s.callers[a.caller]][m.number]++
			out[a.of]++
		}
	})
	for i, m := range s.machines {
		require.Equal(t, held[i], m.held)
		require.Equal(t, working[i], m.busy)
		require.Equal(t, m.held-m.busy, m.queue.n, "all others wait")
		require.LessOrEqual(t, m.busy, m.of.Workers)
		require.True(t, m.queue.n == 0 || m.busy == m.of.Workers, "nobody waits for a worker that is free")
		require.True(t, m.down == 0 || m.held == 0)
		require.GreaterOrEqual(t, m.down, 0)
	}
	for _, c := range s.callers {
		require.Equal(t, owed[c], c.balancer.owed)
	}
	for _, id := range s.requests.find(func(*request) bool { return true }) {
		require.Equal(t, out[id], s.requests.get(id).out)
	}
}

// A system that boots again begins anew.
func TestASystemThatBootsAgain(t *testing.T) {
	w, _ := start(t, 1, busy())
	w.RunUntil(w.Now().Add(time.Second))
	w.Crash(1)
	w.RunUntil(w.Now().Add(time.Second))
	w.Restart(1)
	w.RunUntil(w.Now().Add(time.Second))
	balance(t, w.Node(1).(*System))
	latency := w.Node(1).(*System).Totals().Latency
	require.Positive(t, latency.Quantile(500))
}

// BenchmarkRequests is a service at 80 % of what it can do.
func BenchmarkRequests(b *testing.B) {
	w, s := start(b, 1, Config{
		Services: []Service{{Name: "shop", Machines: 4, Workers: 5, Work: Times{Mean: 40 * time.Millisecond}}},
		Users:    []Users{{Rate: 400, Call: Call{To: "shop", Timeout: time.Second, Attempts: 4, Balance: LeastOfTwo}}},
	})
	for b.Loop() {
		w.RunUntil(w.Now().Add(10 * time.Second))
	}
	b.ReportMetric(float64(s.Totals().Attempts)/b.Elapsed().Seconds(), "requests/s")
}
