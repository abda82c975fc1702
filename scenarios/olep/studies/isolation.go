package studies

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/seedbed-sim/seedbed/harness/measure"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/sim"
)

var olepIsolation = &measure.Study{
	Name: "olep/isolation",
	Doc:  "How a dead or slow partition affects payments between the other partitions.",
	Long: `The payment system of olep/scaling runs below saturation, with think time between a client's payments. After 0.5 s the last partition
stays healthy, loses its broker permanently, or becomes slow: its broker takes --slow per message, and its executor and forwarder
--slow per record. The study measures payments that payers in the other partitions request during the following --window:

  answered, p99  the time until the client's response, for any payee: median and 99th percentile
  posted, p99    the time until the payee's balance changes, for payees outside the last partition

Each figure is followed by its change, in percent, from the same seed without the fault. The run ends 0.3 s after the window. Payments
still incomplete then are treated as completing at that time, and counted in the last column.`,
	Seeds: 10,
	New:   newIsolation,
}

// Phases of a run, in virtual time.
const (
	isolationWarm   = 500 * time.Millisecond
	isolationBefore = 300 * time.Millisecond // the end of it, which curves begin with
	isolationDrain  = 300 * time.Millisecond
	isolationBin    = 50 * time.Millisecond // of curves
)

// isolationBins is how many points curves have.
func isolationBins(window time.Duration) int {
	return int((isolationBefore + window + isolationBin - 1) / isolationBin)
}

var isolationVariants = []string{"healthy", "dead", "slow"}

// isolationTrial is one choice of what is wrong with the last partition.
type isolationTrial struct {
	payTrial
	wrong  string
	slow   time.Duration
	window time.Duration
}

func newIsolation(f *pflag.FlagSet) func() (*measure.Design, error) {
	variants := f.StringSlice("variant", isolationVariants, "variants to compare: "+strings.Join(isolationVariants, ", "))
	partitions := f.Int("partitions", 16, "`number` of partitions")
	clients := f.Int("clients", 8, "number of clients per partition")
	think := f.Duration("think", 10*time.Millisecond, "mean think time of a client")
	cost := f.Duration("cost", 20*time.Microsecond, "processing time per record in an executor or forwarder")
	slow := f.Duration("slow", 5*time.Millisecond, "processing time per message or record in the slow partition")
	window := f.Duration("window", time.Second, "duration of the measurement")
	inTurn := f.Bool("in-turn", false, "forward to partitions sequentially instead of in parallel")
	draw := f.String("draw", "posted", "latency for --plot to draw: answered or posted")
	return func() (*measure.Design, error) {
		switch {
		case *partitions < 2 || *partitions > 256:
			return nil, fmt.Errorf("--partitions: %d is out of range; use 2 to 256", *partitions)
		case *clients < 2 || *clients > 1000:
			return nil, fmt.Errorf("--clients: %d is out of range; use 2 to 1000", *clients)
		case *think < time.Millisecond || *think > time.Second:
			return nil, fmt.Errorf("--think: %v is out of range; use 1ms to 1s", *think)
		case *cost < time.Microsecond || *cost > 10*time.Millisecond:
			return nil, fmt.Errorf("--cost: %v is out of range; use 1us to 10ms", *cost)
		case *slow < *cost || *slow > time.Second:
			return nil, fmt.Errorf("--slow: %v is out of range; use %v to 1s", *slow, *cost)
		case *window < isolationBin || *window > time.Minute:
			return nil, fmt.Errorf("--window: %v is out of range; use %v to 1m", *window, isolationBin)
		case *draw != "answered" && *draw != "posted":
			return nil, fmt.Errorf("--draw: must be answered or posted, not %q", *draw)
		}
		d := &measure.Design{
			Labels: []string{"last partition"},
			Columns: []measure.Column{
				{Name: "answered", Unit: "ms", Digits: 2}, {Name: "differs", Unit: "%", Digits: 1}, {Name: "p99", Digits: 2}, {Name: "differs", Digits: 1},
				{Name: "posted", Unit: "ms", Digits: 2}, {Name: "differs", Unit: "%", Digits: 1}, {Name: "p99", Digits: 2}, {Name: "differs", Digits: 1},
				{Name: "too late", Digits: 0},
			},
			Plot:  measure.Plot{Title: "Payments between healthy partitions when another fails at 0 s", X: "asked for at, s", Y: "median time until " + *draw + ", ms"},
			Notes: []string{payPlace},
		}
		base := isolationTrial{
			payTrial: payTrial{partitions: *partitions, clients: *clients, work: *cost, think: *think, heat: 1, decided: true, shards: true, inTurn: *inTurn},
			wrong:    "healthy", slow: *slow, window: *window,
		}
		for bin := range isolationBins(*window) {
			d.Plot.Times = append(d.Plot.Times, (time.Duration(bin)*isolationBin + isolationBin/2 - isolationBefore).Seconds())
		}
		healthy := memoize(base.run)
		for _, variant := range *variants {
			if !slices.Contains(isolationVariants, variant) {
				return nil, fmt.Errorf("--variant: unknown variant %q; choose from %s", variant, strings.Join(isolationVariants, ", "))
			}
			t := base
			t.wrong = variant
			run := t.run
			if variant == base.wrong {
				run = healthy
			}
			d.Cases = append(d.Cases, measure.Case{Words: []string{variant}, Series: variant, Run: func(seed uint64) (measure.Sample, error) {
				m, err := run(seed)
				if err != nil {
					return measure.Sample{}, err
				}
				with, err := healthy(seed)
				if err != nil {
					return measure.Sample{}, err
				}
				return m.sample(with, *draw), nil
			}})
		}
		return d, nil
	}
}

// isolated is what came of a trial.
type isolated struct {
	answers, posts payTimes
	late           int // payments that were not answered or not posted in the end
}

// payTimes are how long payments have taken, by when they were asked for.
type payTimes struct {
	all  []time.Duration   // those asked for since something is wrong, sorted
	bins [][]time.Duration // by the Plot's Times, each sorted
}

// run runs a trial.
func (t isolationTrial) run(seed uint64) (*isolated, error) {
	r := t.start(seed)
	defer r.world.Close()
	begin := clock.Time(isolationWarm)
	end := begin.Add(t.window)
	last := t.partitions - 1
	bins := isolationBins(t.window)
	m := &isolated{payTimes{bins: make([][]time.Duration, bins)}, payTimes{bins: make([][]time.Duration, bins)}, 0}
	took := func(to *payTimes, u *payUnder, at clock.Time) {
		if after := u.asked.Sub(begin); after >= -isolationBefore && after < t.window {
			to.add(int((after+isolationBefore)/isolationBin), at.Sub(u.asked), after >= 0)
		}
	}
	r.on = func(what payEvent, u *payUnder, at clock.Time) {
		switch {
		case u.from == last:
		case what == payAnswered:
			took(&m.answers, u, at)
		case what == payPosted && u.to != last:
			took(&m.posts, u, at)
		}
	}
	r.world.RunUntil(begin)
	t.degradePartition(r, last)
	stop := end.Add(isolationDrain)
	if !r.world.RunUntil(stop) {
		return nil, r.world.Violation()
	}
	for _, u := range r.under {
		if u.from == last || u.asked < begin.Add(-isolationBefore) || u.asked >= end {
			continue
		}
		// It is as if it came in the end, but that it is late.
		if !u.answered {
			m.late++
			took(&m.answers, u, stop)
		}
		if u.to != last && u.missing[payPayee] != "" {
			m.late++
			took(&m.posts, u, stop)
		}
	}
	m.answers.sort()
	m.posts.sort()
	return m, nil
}

// degradePartition does to a partition what the trial says.
func (t isolationTrial) degradePartition(r *payRun, part int) {
	switch t.wrong {
	case "dead":
		r.world.Crash(r.brokers[part])
	case "slow":
		for _, id := range []sim.NodeID{r.brokers[part], r.executors[part], r.forwarders[part]} {
			r.world.Cost(id, func(sim.Kind, any) time.Duration { return t.slow })
		}
	}
}

func (p *payTimes) add(bin int, took time.Duration, counts bool) {
	p.bins[bin] = append(p.bins[bin], took)
	if counts {
		p.all = append(p.all, took)
	}
}

func (p *payTimes) sort() {
	slices.Sort(p.all)
	for _, bin := range p.bins {
		slices.Sort(bin)
	}
}

// sample is what came of a trial beside the one with nothing wrong.
func (m *isolated) sample(healthy *isolated, draw string) measure.Sample {
	var s measure.Sample
	for _, pair := range [][2]payTimes{{m.answers, healthy.answers}, {m.posts, healthy.posts}} {
		for _, percent := range []int{50, 99} {
			is, was := quantile(pair[0].all, percent), quantile(pair[1].all, percent)
			s.Values = append(s.Values, is, 100*(is/was-1))
		}
	}
	s.Values = append(s.Values, float64(m.late))
	drawn := m.posts
	if draw == "answered" {
		drawn = m.answers
	}
	for _, bin := range drawn.bins {
		s.Trace = append(s.Trace, quantile(bin, 50))
	}
	return s
}
