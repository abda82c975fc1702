package studies

import (
	"fmt"
	"math"
	"strconv"
	"time"

	"github.com/spf13/pflag"

	"github.com/seedbed-sim/seedbed/harness/measure"
	"github.com/seedbed-sim/seedbed/models/service"
)

var recovery = &measure.Study{
	Name: "overload/recovery",
	Doc:  "The capacity that a service needs to recover from a surge unaided, for each defense.",
	Long: `The service and users of overload/hysteresis face a 5-second surge to ten times the load. "capacity" is in percent of the normal load.
A run has recovered if 90% of requests succeed in some second within a minute of the surge. "back" counts such runs, and "after" is the
time until that second ends.`,
	Seeds: 20,
	New:   newRecovery,
}

func newRecovery(f *pflag.FlagSet) func() (*measure.Design, error) {
	chosen := defenceFlag(f, "none", "backoff", "budget", "breaker", "deadlines", "newest-first", "delay", "limit", "aimd", "gradient", "bucket")
	capacities := f.IntSlice("capacity", []int{110, 150, 200, 400, 800}, "capacities to compare, in `percent` of the normal load")
	return func() (*measure.Design, error) {
		d := &measure.Design{
			Labels:  []string{"defence", "capacity, %"},
			Columns: []measure.Column{{Name: "back", Unit: "%"}, {Name: "after", Unit: "s", Digits: 1}},
			Plot:    measure.Plot{Title: "Recovery from a surge", X: "capacity, % of the usual load", Y: "runs that come back, %"},
		}
		list, err := chosen()
		if err != nil {
			return nil, err
		}
		for _, defence := range list {
			for _, percent := range *capacities {
				if percent < 50 || percent > 2000 {
					return nil, fmt.Errorf("--capacity: %d %% is out of range; use 50 to 2000", percent)
				}
				d.Cases = append(d.Cases, measure.Case{
					Words: []string{defence.name, strconv.Itoa(percent)}, Series: defence.name, X: float64(percent),
					Run: func(seed uint64) (measure.Sample, error) { return comeBack(seed, defence, int64(percent)) },
				})
			}
		}
		return d, nil
	}
}

func comeBack(seed uint64, defence defence, percent int64) (measure.Sample, error) {
	t, err := startTrial(seed, defence.applyTo(retryingService(capacity*100/percent)))
	if err != nil {
		return measure.Sample{}, err
	}
	defer t.world.Close()
	t.advance(5 * time.Second)
	t.injectTrouble(service.Surge{Percent: 900})
	t.advance(5 * time.Second)
	t.injectTrouble(service.Surge{Percent: -900})
	for second := 1; second <= 60; second++ {
		if p := t.advance(time.Second); 10*p.good >= 9*p.asked {
			return measure.Sample{Values: []float64{100, float64(second)}}, nil
		}
	}
	return measure.Sample{Values: []float64{0, math.NaN()}}, nil
}
