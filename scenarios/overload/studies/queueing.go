package studies

import (
	"fmt"
	"strconv"
	"time"

	"github.com/spf13/pflag"

	"github.com/seedbed-sim/seedbed/harness/measure"
	"github.com/seedbed-sim/seedbed/models/service"
)

var queueing = &measure.Study{
	Name: "overload/queueing",
	Doc:  "Measured queueing delay, compared with queueing theory.",
	Long: `Requests arrive at random and queue for a worker. Service times are exponential (M/M/1, or M/M/c with several workers) or constant
(M/D/1). The mean wait is given in multiples of the service time, and compared with Erlang's C formula for M/M/c and the
Pollaczek-Khinchine formula for M/D/1 (Kleinrock, "Queueing Systems", volume 1, 1975).

Waits are more strongly correlated at high load, so an equally precise mean needs a hundred times as many requests at 95% as at 50%.
It also needs more if few requests queue. The study scales --requests accordingly, to 140 million in all by default.`,
	Seeds: 8,
	New:   newQueueing,
}

const work = time.Millisecond

func newQueueing(f *pflag.FlagSet) func() (*measure.Design, error) {
	loads := f.IntSlice("loads", []int{50, 80, 95}, "offered loads to compare, in `percent` of capacity")
	workers := f.Int("servers", 8, "`number` of workers for M/M/c")
	requests := f.Int("requests", 50_000, "`number` of requests per seed at 50% load, if all of them queue")
	return func() (*measure.Design, error) {
		switch {
		case *workers < 2 || *workers > 1000:
			return nil, fmt.Errorf("--servers: must be 2 to 1000, not %d", *workers)
		case *requests < 100 || *requests > 10_000_000:
			return nil, fmt.Errorf("--requests: %d is out of range; use 100 to 10000000", *requests)
		}
		d := &measure.Design{
			Labels:  []string{"queue", "load, %"},
			Columns: []measure.Column{{Name: "wait", Digits: 3}, {Name: "theory", Digits: 3}, {Name: "off by", Unit: "%", Digits: 2}},
			Plot:    measure.Plot{Title: "Waiting for a worker", X: "load, %", Y: "mean wait, in multiples of the work", LogY: true},
		}
		for _, q := range []struct {
			name    string
			workers int
			shape   service.Shape
		}{{"M/M/1", 1, service.Exponential}, {"M/M/" + strconv.Itoa(*workers), *workers, service.Exponential}, {"M/D/1", 1, service.Constant}} {
			for _, load := range *loads {
				if load < 1 || load > 99 {
					return nil, fmt.Errorf("--loads: the queue has no mean wait at %d %%; use 1 to 99", load)
				}
				waits := erlangC(q.workers, float64(load)/100)
				idle := 1 - float64(load)/100
				n := int(float64(*requests) * 0.25 / (idle * idle) / waits)
				theory := waits / (float64(q.workers) * idle)
				if q.shape == service.Constant {
					theory /= 2
				}
				d.Cases = append(d.Cases, measure.Case{
					Words: []string{q.name, strconv.Itoa(load)}, Series: q.name, X: float64(load),
					Run: func(seed uint64) (measure.Sample, error) {
						wait, err := measureWait(seed, q.workers, q.shape, load, n)
						return measure.Sample{Values: []float64{wait, theory, 100 * (wait/theory - 1)}}, err
					},
				})
			}
		}
		return d, nil
	}
}

// measureWait is the mean wait of so many requests, in multiples of the work.
func measureWait(seed uint64, workers int, shape service.Shape, load, requests int) (float64, error) {
	rate := int64(workers*load) * int64(time.Second/work) / 100
	t, err := startTrial(seed, service.Config{
		Services: []service.Service{{Name: "queue", Machines: 1, Workers: workers, Work: service.Times{Mean: work, Shape: shape}}},
		Users:    []service.Users{{Rate: rate, Call: service.Call{To: "queue"}}},
		Every:    10 * time.Second,
	})
	if err != nil {
		return 0, err
	}
	defer t.world.Close()
	all := time.Duration(requests) * time.Second / time.Duration(rate)
	t.advance(all / 20) // until it is as full as it gets
	done := t.advance(all).Services[0]
	return done.Waited.Seconds() / work.Seconds() / float64(done.Begun), nil
}

// erlangC is the share of requests that have to wait for one of so many workers: Erlang's C.
func erlangC(workers int, load float64) float64 {
	offered := load * float64(workers)
	blocked := 1.0 // Erlang's B, from no worker up
	for k := 1; k <= workers; k++ {
		blocked = offered * blocked / (float64(k) + offered*blocked)
	}
	return blocked / (1 - load*(1-blocked))
}
