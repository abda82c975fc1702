// Package studies measures a log on an object store.
package studies

import (
	"fmt"
	"slices"
	"time"

	"github.com/spf13/pflag"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness/measure"
	"github.com/seedbed-sim/seedbed/models/objectlog"
	"github.com/seedbed-sim/seedbed/models/objectstore"
	"github.com/seedbed-sim/seedbed/sim"
)

// Studies are those of the log.
func Studies() []*measure.Study { return []*measure.Study{batching} }

var batching = &measure.Study{
	Name: "objectlog/batching",
	Doc:  "Append latency against object store requests per record, by batch time.",
	Long: `Records arrive at one writer at random, for 30 seconds. Each batch costs a put and a read of the manifest; lease renewals and
garbage collection are counted too. Stores charge by the request, so a longer batch time trades latency for cost.`,
	Seeds: 5,
	New:   newBatching,
}

const ms = time.Millisecond

func newBatching(f *pflag.FlagSet) func() (*measure.Design, error) {
	batchTimes := f.DurationSlice("batch", []time.Duration{0, 25 * ms, 100 * ms, 250 * ms, time.Second}, "batch `times` to compare")
	rate := f.Int("rate", 200, "`records` per second")
	latency := f.Duration("latency", 20*ms, "mean service `time` of the store")
	return func() (*measure.Design, error) {
		if *rate < 1 || *rate > 10_000 {
			return nil, fmt.Errorf("--rate: %d is out of range; use 1 to 10000", *rate)
		}
		if *latency < ms || *latency > time.Second {
			return nil, fmt.Errorf("--latency: %v is out of range; use 1ms to 1s", *latency)
		}
		d := &measure.Design{
			Labels:  []string{"batch time"},
			Columns: []measure.Column{{Name: "requests per record", Digits: 3}, {Name: "median", Unit: "ms"}, {Name: "p99", Unit: "ms"}},
			Plot:    measure.Plot{Title: "The cost of a record", X: "batch time (ms)", Y: "requests per record", LogY: true},
		}
		for _, batchTime := range *batchTimes {
			if batchTime < 0 || batchTime > 5*time.Second {
				return nil, fmt.Errorf("--batch: %v is out of range; use 0s to 5s", batchTime)
			}
			d.Cases = append(d.Cases, measure.Case{
				Words: []string{batchTime.String()}, Series: fmt.Sprintf("%d records/s", *rate), X: toMillis(batchTime),
				Run: func(seed uint64) (measure.Sample, error) { return measureBatching(seed, batchTime, *latency, *rate) },
			})
		}
		return d, nil
	}
}

func toMillis(d time.Duration) float64 { return float64(d) / float64(ms) }

func measureBatching(seed uint64, batchTime, latency time.Duration, rate int) (measure.Sample, error) {
	world := sim.New(sim.Config{Seed: seed, MaxSteps: 1 << 62})
	defer world.Close()
	store := world.Add(func(sim.NodeID) sim.Node {
		return objectstore.NewServer(objectstore.Config{Buckets: []string{objectlog.Bucket}, Latency: latency})
	})
	config := objectlog.Config{Store: store, BatchTime: batchTime, Timeout: 4 * latency, Lease: 10 * time.Second, CollectAfter: 100}
	p := &producer{rate: rate, writer: world.Add(func(sim.NodeID) sim.Node { return objectlog.NewWriter(config) })}
	world.Add(func(sim.NodeID) sim.Node { return p })
	requests := 0
	world.Watch(func(s *sim.Step) {
		if _, ok := s.Payload.(objectstore.Served); ok {
			requests++
		}
	})
	world.RunUntil(clock.Time(2 * time.Minute))
	n := len(p.latencies)
	if n != len(p.sent) {
		return measure.Sample{}, fmt.Errorf("only %d of %d records were acknowledged", n, len(p.sent))
	}
	slices.Sort(p.latencies)
	return measure.Sample{Values: []float64{float64(requests) / float64(n), toMillis(p.latencies[n/2]), toMillis(p.latencies[n*99/100])}}, nil
}

// producer is an open loop with Poisson arrivals.
type producer struct {
	writer          sim.NodeID
	rate            int
	sent, latencies []time.Duration
}

func (p *producer) Start(env sim.Env) { env.SetTimer(sim.Timer{Name: "arrival"}, ms) }

func (p *producer) Timeout(env sim.Env, t sim.Timer) {
	env.Send(p.writer, objectlog.Request{ID: len(p.sent), Record: "r"})
	if p.sent = append(p.sent, env.Elapsed()); env.Elapsed() < 30*time.Second {
		env.SetTimer(t, time.Duration(env.Rand().ExpFloat64()*float64(time.Second))/time.Duration(p.rate))
	}
}

func (p *producer) Receive(env sim.Env, _ sim.NodeID, msg sim.Message) {
	if r := msg.(objectlog.Response); r.Outcome == sim.OK {
		p.latencies = append(p.latencies, env.Elapsed()-p.sent[r.ID])
	}
}
