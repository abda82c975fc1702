package overload

import (
	"time"

	"github.com/seedbed-sim/seedbed/models/service"
	"github.com/seedbed-sim/seedbed/sim"
)

// system draws what a deployment may choose.
type system func(d *sim.Stream) service.Config

// defence changes a system so that it comes back.
type defence func(d *sim.Stream, c *service.Config)

// with is the system with defences.
func (s system) with(defences ...defence) system {
	return func(d *sim.Stream) service.Config {
		c := s(d)
		for _, defend := range defences {
			defend(d, &c)
		}
		return c
	}
}

const ms = time.Millisecond

// alone is a service that can do 500 requests a second. Its users ask again when they have waited for too long.
var alone system = func(d *sim.Stream) service.Config {
	return service.Config{
		Services: []service.Service{{Name: "shop", Machines: 4, Workers: 5, Work: service.Times{Mean: 40 * ms}}},
		Users:    []service.Users{{Rate: drawBetween(d, 350, 400), Call: retriedCall(d, "shop")}},
	}
}

// retriedCall is a call that is tried up to four times.
func retriedCall(d *sim.Stream, to string) service.Call {
	return service.Call{To: to, Timeout: d.Between(300*ms, 500*ms), Attempts: 4, Balance: service.LeastOfTwo}
}

// cached is a service that asks a store for what its cache does not have. The store can do 200 requests a second. It gets 80, and 400 when
// the cache is empty.
var cached system = func(d *sim.Stream) service.Config {
	return service.Config{
		Services: []service.Service{
			{Name: "shop", Machines: 4, Workers: 100, Work: service.Times{Mean: 5 * ms}, Calls: []service.Call{{
				To: "store", Timeout: d.Between(200*ms, 300*ms), Attempts: 3, Balance: service.LeastOfTwo,
				Cache: &service.Cache{Keys: 1000, Stay: 10 * time.Second},
			}}},
			{Name: "store", Machines: 2, Workers: 4, Work: service.Times{Mean: 40 * ms}},
		},
		Users: []service.Users{{Rate: drawBetween(d, 380, 420), Call: service.Call{To: "shop", Timeout: time.Second, Attempts: 2, Balance: service.LeastOfTwo}}},
	}
}

// behind is a service whose workers wait for those of another one, which takes its machines in turn.
var behind system = func(d *sim.Stream) service.Config {
	return service.Config{
		Services: []service.Service{
			{Name: "shop", Machines: 4, Workers: 10, Work: service.Times{Mean: 5 * ms}, Calls: []service.Call{{
				To: "store", Timeout: d.Between(800*ms, 1200*ms), Attempts: 2, Balance: service.RoundRobin,
			}}},
			{Name: "store", Machines: 8, Workers: 4, Work: service.Times{Mean: 40 * ms}},
		},
		Users: []service.Users{{Rate: drawBetween(d, 350, 400), Call: retriedCall(d, "shop")}},
	}
}

// mortal is a service whose machines die when they hold too much.
var mortal system = func(d *sim.Stream) service.Config {
	call := retriedCall(d, "shop")
	call.Timeout *= 2
	return service.Config{
		Services: []service.Service{{
			Name: "shop", Machines: 5, Workers: 8, Work: service.Times{Mean: 80 * ms}, Memory: 30, Boot: service.Times{Mean: 2 * time.Second},
		}},
		Users: []service.Users{{Rate: drawBetween(d, 430, 450), Low: 50, Call: call}},
	}
}

// chain is three services, each of which needs the next one.
var chain system = func(d *sim.Stream) service.Config {
	next := func(to string) []service.Call {
		return []service.Call{{To: to, Timeout: d.Between(300*ms, 400*ms), Attempts: 2, Balance: service.LeastOfTwo}}
	}
	return service.Config{
		Services: []service.Service{
			{Name: "edge", Machines: 2, Workers: 200, Work: service.Times{Mean: 2 * ms}, Calls: next("shop")},
			{Name: "shop", Machines: 4, Workers: 50, Work: service.Times{Mean: 5 * ms}, Calls: next("store")},
			{Name: "store", Machines: 4, Workers: 5, Work: service.Times{Mean: 40 * ms}},
		},
		Users: []service.Users{{Rate: drawBetween(d, 350, 400), Call: retriedCall(d, "edge")}},
	}
}

// hedging is a service whose users ask a second machine early, and never again.
var hedging system = func(d *sim.Stream) service.Config {
	c := alone(d)
	c.Users[0].Rate = drawBetween(d, 280, 320)
	c.Users[0].Call.Attempts, c.Users[0].Call.Hedge = 1, d.Between(100*ms, 150*ms)
	return c
}

// defended has all defences, each where it belongs. The store can do 300 requests a second. It gets 80, and 400 when the cache is empty.
var defended system = func(d *sim.Stream) service.Config {
	pause := service.Backoff{First: 10 * ms, Most: 100 * ms, Jitter: true}
	budget := &service.Budget{Percent: 10, Saves: 20}
	avoid := &service.Breaker{Percent: 50, Least: 10, Over: time.Second, Rest: 500 * ms, Each: true}
	return service.Config{
		Services: []service.Service{
			{
				Name: "edge", Machines: 2, Workers: 200, Work: service.Times{Mean: 2 * ms},
				Bucket: &service.Bucket{Rate: 300, Holds: 50}, Priorities: true,
				Calls: []service.Call{{
					To: "shop", Timeout: 400 * ms, Deadline: true, Attempts: 2, Backoff: pause, Budget: budget, Breaker: avoid, Balance: service.LeastOfTwo,
				}},
			},
			{
				Name: "shop", Machines: 4, Workers: 50, Work: service.Times{Mean: 5 * ms, Shape: service.HeavyTail},
				Limit: &service.Limit{Most: 100}, Priorities: true,
				Calls: []service.Call{{
					To: "store", Timeout: 200 * ms, Deadline: true, Attempts: 2, Backoff: pause, Budget: budget, Breaker: avoid, Balance: service.LeastOfTwo,
					Hedge: 150 * ms, Cache: &service.Cache{Keys: 1000, Stay: 10 * time.Second}, Optional: d.Chance(sim.Million / 2),
				}},
			},
			{
				Name: "store", Machines: 3, Workers: 4, Work: service.Times{Mean: 40 * ms},
				Limit:      &service.Limit{Kind: service.LimitKind(d.Below(3)), Most: 12, Aim: 100 * ms, Spare: 4},
				Priorities: true, Order: service.NewestFirst, Delay: &service.Delay{Burst: 100 * ms, Moment: 10 * ms},
			},
		},
		Users: []service.Users{{Rate: drawBetween(d, 380, 420), Low: 50, Patience: time.Second, Call: service.Call{
			To: "edge", Timeout: 600 * ms, Deadline: true, Attempts: 3, Backoff: pause, Budget: budget, Balance: service.RoundRobin,
		}}},
	}
}

// drawBetween draws one from least to most.
func drawBetween(d *sim.Stream, least, most int64) int64 {
	return least + int64(d.Below(uint64(most-least)+1))
}
