package studies

import (
	"fmt"
	"strconv"
	"time"

	"github.com/spf13/pflag"

	"github.com/seedbed-sim/seedbed/harness/measure"
	"github.com/seedbed-sim/seedbed/models/service"
)

var hysteresis = &measure.Study{
	Name: "overload/hysteresis",
	Doc:  "Goodput before, during and after a surge, by offered load: the same load can give different results.",
	Long: `A service has a capacity of 500 requests per second. Its users time out after 400 ms, and make up to four attempts. A surge doubles the
load for 5 seconds. Goodput counts the requests answered before their timeout, in percent of capacity. It is measured for 10 seconds
before the surge, during it, and for 10 seconds starting 20 seconds after it. "attempts" is the number per request.

If goodput is lower after the surge than before it, at the same load, the service would never recover: a metastable failure (Bronson
et al., "Metastable Failures in Distributed Systems", HotOS 2021).`,
	Seeds: 5,
	New:   newHysteresis,
}

var phases = []string{"before", "during", "after"}

func newHysteresis(f *pflag.FlagSet) func() (*measure.Design, error) {
	chosen := defenceFlag(f, "none", "budget")
	loads := f.IntSlice("loads", []int{20, 40, 60, 80, 100}, "offered loads to compare, in `percent` of capacity")
	return func() (*measure.Design, error) {
		d := &measure.Design{
			Labels: []string{"defence", "load, %", "surge"},
			Columns: []measure.Column{
				{Name: "goodput", Unit: "%", Digits: 1}, {Name: "attempts", Digits: 2}, {Name: "p50", Unit: "ms"}, {Name: "p99", Unit: "ms"},
			},
			Plot: measure.Plot{Title: "Goodput before, during and after a surge", X: "load, % of capacity", Y: "goodput, % of capacity"},
		}
		list, err := chosen()
		if err != nil {
			return nil, err
		}
		for _, defence := range list {
			for _, load := range *loads {
				if load < 1 || load > 200 {
					return nil, fmt.Errorf("--loads: %d %% is out of range; use 1 to 200", load)
				}
				for at, name := range phases {
					d.Cases = append(d.Cases, measure.Case{
						Words: []string{defence.name, strconv.Itoa(load), name}, Series: defence.name + ", " + name, X: float64(load),
						Run: func(seed uint64) (measure.Sample, error) { return measurePhase(seed, defence, int64(load), at) },
					})
				}
			}
		}
		return d, nil
	}
}

const capacity = 500 // requests a second

// measurePhase returns what a service achieves in one of the phases.
func measurePhase(seed uint64, defence defence, load int64, at int) (measure.Sample, error) {
	t, err := startTrial(seed, defence.applyTo(retryingService(capacity*load/100)))
	if err != nil {
		return measure.Sample{}, err
	}
	defer t.world.Close()
	t.advance(5 * time.Second)
	length := 10 * time.Second
	p := t.advance(length)
	if at > 0 {
		t.injectTrouble(service.Surge{Percent: 100})
		length = 5 * time.Second
		p = t.advance(length)
	}
	if at > 1 {
		t.injectTrouble(service.Surge{Percent: -100})
		t.advance(20 * time.Second)
		length = 10 * time.Second
		p = t.advance(length)
	}
	return measure.Sample{Values: []float64{
		100 * float64(p.good) / capacity / length.Seconds(), float64(p.Attempts) / float64(p.asked),
		p.Latency.Quantile(500).Seconds() * 1000, p.Latency.Quantile(990).Seconds() * 1000,
	}}, nil
}

// retryingService is a service that can do so much, and users who ask again.
func retryingService(rate int64) service.Config {
	return service.Config{
		Services: []service.Service{{Name: "shop", Machines: 4, Workers: 5, Work: service.Times{Mean: 40 * time.Millisecond}}},
		Users:    []service.Users{{Rate: rate, Call: service.Call{To: "shop", Timeout: 400 * time.Millisecond, Attempts: 4, Balance: service.LeastOfTwo}}},
	}
}
