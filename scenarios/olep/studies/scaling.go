package studies

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/spf13/pflag"

	"github.com/seedbed-sim/seedbed/harness/measure"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/models/olep"
)

var olepScaling = &measure.Study{
	Name: "olep/scaling",
	Doc:  "How payments through event logs scale with partitions: with a fee account each, one shared fee account, or hot accounts.",
	Long: `Payments flow through event logs (Kleppmann, Beresford, Svingen, "Online Event Processing", ACM Queue 17(1), 2019, Figure 3) in a closed
loop at saturation. Each partition has a broker, an executor and a forwarder on separate nodes, and --clients clients, each with one
outstanding payment to any other account. A client starts its next payment once the balances of payer, payee and fee account reflect
the last one, or with --until decided once it has the response. Executors and forwarders spend --cost on each record; brokers wait only
for their disks. The warm-up lasts two payments per client on average, and the measurement the next three, or more with few partitions.
Each phase lasts at most 0.25 s.

  decided        responses to clients per virtual second, over all partitions
  efficiency     the same, as a share of linear scaling from one partition
  complete       payments reflected in all balances, per virtual second
  busiest        the share of the busiest executor's time spent on records; reads, commits and appends take the rest
  answered, p99  the time until the client's response: median and 99th percentile
  posted, p99    the time until the payee's balance changes

The variants are:

  sharded    each partition has its own fee account
  unsharded  all fees go to one account in the first partition
  hot        like sharded, but accounts in --hot percent of the partitions (at least one) are paid --heat times as often. Extra rows
             separate the hot partitions from the others: decided and answered by payer, posted by payee`,
	Seeds: 3,
	New:   newScaling,
}

// Columns of the study.
const (
	scalingDecided = iota
	scalingEfficiency
	scalingComplete
	scalingBusiest
)

var scalingColumns = []measure.Column{
	{Name: "decided", Unit: "1/s", Digits: 0}, {Name: "efficiency", Digits: 3}, {Name: "complete", Unit: "1/s", Digits: 0},
	{Name: "busiest", Unit: "%", Digits: 1}, {Name: "answered", Unit: "ms", Digits: 2}, {Name: "p99", Digits: 2},
	{Name: "posted", Unit: "ms", Digits: 2}, {Name: "p99", Digits: 2},
}

var scalingVariants = []string{"sharded", "unsharded", "hot"}

func newScaling(f *pflag.FlagSet) func() (*measure.Design, error) {
	variants := f.StringSlice("variant", scalingVariants, "variants to compare: "+strings.Join(scalingVariants, ", "))
	partitions := f.IntSlice("partitions", []int{1, 2, 4, 8, 16, 32, 64, 128, 256}, "`numbers` of partitions to compare")
	clients := f.Int("clients", 64, "number of clients per partition")
	cost := f.Duration("cost", 20*time.Microsecond, "processing time per record in an executor or forwarder")
	until := f.String("until", "complete", "the state that a client waits for: complete or decided")
	hot := f.Int("hot", 10, "percentage of partitions whose accounts are hot")
	heat := f.Int("heat", 9, "`factor` by which hot accounts receive more payments")
	inTurn := f.Bool("in-turn", false, "forward to partitions sequentially instead of in parallel")
	draw := f.String("draw", "decided", "metric for --plot to draw: decided or efficiency")
	return func() (*measure.Design, error) {
		switch {
		case *clients < 2 || *clients > 1000:
			return nil, fmt.Errorf("--clients: %d is out of range; use 2 to 1000", *clients)
		case *cost < time.Microsecond || *cost > 10*time.Millisecond:
			return nil, fmt.Errorf("--cost: %v is out of range; use 1us to 10ms", *cost)
		case *until != "complete" && *until != "decided":
			return nil, fmt.Errorf("--until: must be complete or decided, not %q", *until)
		case *hot < 1 || *hot > 99:
			return nil, fmt.Errorf("--hot: %d%% is out of range; use 1 to 99", *hot)
		case *heat < 1 || *heat > 1000:
			return nil, fmt.Errorf("--heat: %d is out of range; use 1 to 1000", *heat)
		case *draw != "decided" && *draw != "efficiency":
			return nil, fmt.Errorf("--draw: must be decided or efficiency, not %q", *draw)
		}
		d := &measure.Design{Labels: []string{"variant", "partitions"}, Columns: scalingColumns, Notes: []string{payPlace}}
		base := payTrial{clients: *clients, work: *cost, heat: *heat, decided: *until == "decided", shards: true, inTurn: *inTurn}
		one := base
		one.partitions = 1
		alone := memoize(one.saturate)
		perSecond := 1 / cost.Seconds() // records of one executor
		for _, variant := range *variants {
			if !slices.Contains(scalingVariants, variant) {
				return nil, fmt.Errorf("--variant: unknown variant %q; choose from %s", variant, strings.Join(scalingVariants, ", "))
			}
			for _, n := range *partitions {
				if n < 1 || n > 1024 {
					return nil, fmt.Errorf("--partitions: %d is out of range; use 1 to 1024", n)
				}
				t := base
				t.partitions, t.shards = n, variant != "unsharded"
				if variant == "hot" {
					t.hot = max(1, (n**hot+50)/100)
				}
				addScalingCases(d, variant, t, alone)
			}
		}
		d.Plot = measure.Plot{Title: "Payments through event logs", X: "partitions", Y: "payments decided per second", Column: scalingDecided, LogX: true, LogY: true,
			Laws: []measure.Law{{
				Name: "linear: 4 records of a payment in each partition",
				At:   func(n float64) float64 { return n * perSecond / 4 },
			}}}
		if *draw == "efficiency" {
			d.Plot.Y, d.Plot.Column, d.Plot.LogY, d.Plot.Laws = "decided, as a share of linear", scalingEfficiency, false, nil
		}
		if slices.Contains(*variants, "unsharded") {
			if *draw == "decided" {
				d.Plot.Laws = append(d.Plot.Laws, measure.Law{
					Name: "one fee log: N + 3 records of N payments",
					At:   func(n float64) float64 { return n * perSecond / (n + 3) },
				})
			}
			d.Notes = append(d.Notes, fmt.Sprintf("By arithmetic: an executor takes %.0f records per second. A payment has 4: request, outgoing, incoming, "+
				"fee; so a partition completes at most %.0f payments per second. With all fees in one partition, N payments (one per partition) give it N + 3 "+
				"records, so the total is at most N/(N + 3) times %.0f for any N; the knee, where that falls below linear scaling, is at 4 partitions.",
				perSecond, perSecond/4, perSecond))
			d.Conclude = describeKnee
		}
		return d, nil
	}
}

// payPlace tells where payments are made.
var payPlace = fmt.Sprintf("A packet takes %v to %v, a sync %v to %v; reads and appends carry at most %d records; an idle reader polls every %v.",
	payLinkMin, payLinkMax, paySyncMin, paySyncMax, payBatch, payIdle)

// describeKnee tells where one fee log ends what partitions add: the most that they decide, as a multiple of what one does.
func describeKnee(r *measure.Result) []string {
	most, one := 0.0, 0.0
	for i, c := range r.Design.Cases {
		if c.Words[0] == "unsharded" {
			most = max(most, r.Rows[i].Values[scalingDecided].Mean)
			if c.X == 1 {
				one = r.Rows[i].Values[scalingDecided].Mean
			}
		}
	}
	if one == 0 {
		return nil
	}
	return []string{fmt.Sprintf("Measured: one partition decides %.0f per second, and any number sharing one fee log at most %.0f; the knee is at %.1f partitions.",
		one, most, most/one)}
}

// addScalingCases adds the cases of a trial: one for all partitions, and where some are hot one for these and one for the others. alone
// is what one partition does, which is the same in all variants.
func addScalingCases(d *measure.Design, variant string, t payTrial, alone func(seed uint64) (*saturated, error)) {
	runs := memoize(t.saturate)
	add := func(name string, from, to int) {
		d.Cases = append(d.Cases, measure.Case{
			Words: []string{name, strconv.Itoa(t.partitions)}, Series: name, X: float64(t.partitions),
			Run: func(seed uint64) (measure.Sample, error) {
				s, err := runs(seed)
				if err != nil {
					return measure.Sample{}, err
				}
				one, err := alone(seed)
				if err != nil {
					return measure.Sample{}, err
				}
				return measure.Sample{Values: s.values(from, to, one)}, nil
			},
		})
	}
	add(variant, 0, t.partitions)
	if 0 < t.hot && t.hot < t.partitions {
		add("hot: hot ones", 0, t.hot)
		add("hot: others", t.hot, t.partitions)
	}
}

// memoize is f, which is called once for each seed.
func memoize[T any](f func(seed uint64) (T, error)) func(seed uint64) (T, error) {
	var lock sync.Mutex
	known := map[uint64]func() (T, error){}
	return func(seed uint64) (T, error) {
		lock.Lock()
		once := known[seed]
		if once == nil {
			once = sync.OnceValues(func() (T, error) { return f(seed) })
			known[seed] = once
		}
		lock.Unlock()
		return once()
	}
}

// saturated is what came of a trial at saturation.
type saturated struct {
	took  time.Duration
	parts []saturatedPart
}

// saturatedPart is a partition's part of it.
type saturatedPart struct {
	complete int             // payments of its payers
	busy     time.Duration   // of its executor
	answers  []time.Duration // of its payers: from asking to the answer
	posts    []time.Duration // of its payees: from asking to the balance
}

// saturationMost is how long warming up and measuring take at most, each.
const saturationMost = 250 * time.Millisecond

// saturate runs a trial at saturation.
func (t payTrial) saturate(seed uint64) (*saturated, error) {
	r := t.start(seed)
	defer r.world.Close()
	all := t.partitions * t.clients
	if err := r.runUntil(2 * all); err != nil {
		return nil, err
	}
	s := &saturated{parts: make([]saturatedPart, t.partitions)}
	r.on = func(what payEvent, u *payUnder, at clock.Time) {
		switch from, to := &s.parts[u.from], &s.parts[u.to]; what {
		case payAnswered:
			from.answers = append(from.answers, at.Sub(u.asked))
		case payPosted:
			to.posts = append(to.posts, at.Sub(u.asked))
		case payComplete:
			from.complete++
		}
	}
	begin, next := r.world.Now(), r.progress()
	if err := r.runUntil(r.freed + 3*all*max(1, 32/t.partitions)); err != nil {
		return nil, err
	}
	s.took = r.world.Now().Sub(begin)
	for part, lsn := range r.progress() {
		s.parts[part].busy = time.Duration(lsn-next[part]) * t.work
	}
	return s, nil
}

// progress is how far executors have come.
func (r *payRun) progress() (next []olep.LSN) {
	for _, id := range r.executors {
		next = append(next, r.world.Node(id).(*olep.Subscriber).Next())
	}
	return next
}

// runUntil runs until so many payments are over, or for long enough.
func (r *payRun) runUntil(freed int) error {
	for end := r.world.Now().Add(saturationMost); r.freed < freed && r.world.Now() < end; {
		if !r.world.Step() {
			return r.world.Violation()
		}
	}
	return nil
}

// values are those of some partitions, by column; alone is what one does.
func (s *saturated) values(from, to int, alone *saturated) []float64 {
	var all saturatedPart
	busiest := time.Duration(0)
	for i := range s.parts[from:to] {
		part := &s.parts[from+i]
		all.complete += part.complete
		busiest = max(busiest, part.busy)
		all.answers = append(all.answers, part.answers...)
		all.posts = append(all.posts, part.posts...)
	}
	took := s.took.Seconds()
	decided := float64(len(all.answers)) / took
	one := float64(len(alone.parts[0].answers)) / alone.took.Seconds()
	slices.Sort(all.answers)
	slices.Sort(all.posts)
	return []float64{
		decided, decided / one / float64(to-from), float64(all.complete) / took, 100 * busiest.Seconds() / took,
		quantile(all.answers, 50), quantile(all.answers, 99), quantile(all.posts, 50), quantile(all.posts, 99),
	}
}
