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

var amplification = &measure.Study{
	Name: "overload/amplification",
	Doc:  "How many requests reach a failing service at the end of a call chain, per user request.",
	Long: `Each service in a chain calls the next, and the last rejects every request. If every layer makes three attempts, the load triples with
each layer (Beyer et al., "Site Reliability Engineering", 2016, chapter 22). It does not if only users retry, or if retries draw on a
budget that successful requests refill.`,
	Seeds: 1,
	New:   newAmplification,
}

func newAmplification(f *pflag.FlagSet) func() (*measure.Design, error) {
	depths := f.IntSlice("depth", []int{1, 2, 3, 4, 5}, "call chain `lengths` to compare")
	attempts := f.Int("attempts", 3, "`number` of attempts per call")
	return func() (*measure.Design, error) {
		if *attempts < 1 || *attempts > 10 {
			return nil, fmt.Errorf("--attempts: %d is out of range; use 1 to 10", *attempts)
		}
		d := &measure.Design{
			Labels:  []string{"who tries again", "services"},
			Columns: []measure.Column{{Name: "attempts", Digits: 2}, {Name: "theory", Digits: 2}},
			Plot:    measure.Plot{Title: "Load on a failing service", X: "services in a chain", Y: "attempts for each request", LogY: true},
		}
		for _, who := range []string{"all", "users", "all, with budgets"} {
			for _, depth := range *depths {
				if depth < 1 || depth > 8 {
					return nil, fmt.Errorf("--depth: %d is out of range; use 1 to 8", depth)
				}
				theory := math.Pow(float64(*attempts), float64(depth))
				if who == "users" {
					theory = float64(*attempts)
				} else if who != "all" {
					theory = 1
				}
				d.Cases = append(d.Cases, measure.Case{
					Words: []string{who, strconv.Itoa(depth)}, Series: who, X: float64(depth),
					Run: func(seed uint64) (measure.Sample, error) {
						reached, err := measureAmplification(seed, who, depth, *attempts)
						return measure.Sample{Values: []float64{reached, theory}}, err
					},
				})
			}
		}
		return d, nil
	}
}

// measureAmplification is how many attempts the last service gets for each request of a user.
func measureAmplification(seed uint64, who string, depth, attempts int) (float64, error) {
	call := func(to int, again bool) service.Call {
		c := service.Call{To: strconv.Itoa(to), Attempts: 1}
		if again {
			c.Attempts = attempts
		}
		if who == "all, with budgets" {
			c.Budget = &service.Budget{Percent: 10, Saves: 20}
		}
		return c
	}
	c := service.Config{Users: []service.Users{{Rate: 1000, Call: call(1, true)}}}
	for i := 1; i <= depth; i++ {
		s := service.Service{Name: strconv.Itoa(i), Machines: 1, Workers: 1000, Work: service.Times{Mean: time.Millisecond}}
		if i < depth {
			s.Calls = []service.Call{call(i+1, who != "users")}
		} else { // it has one request, and is never done with it
			s.Workers, s.Work, s.Limit = 1, service.Times{Mean: 100 * time.Hour, Shape: service.Constant}, &service.Limit{Most: 1}
		}
		c.Services = append(c.Services, s)
	}
	t, err := startTrial(seed, c)
	if err != nil {
		return 0, err
	}
	defer t.world.Close()
	t.advance(time.Second)
	p := t.advance(10 * time.Second)
	return float64(p.Services[depth-1].Attempts) / float64(p.asked), nil
}
