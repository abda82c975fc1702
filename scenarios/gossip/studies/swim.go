package studies

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/seedbed-sim/seedbed/harness/measure"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/models/gossip"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/sim"
)

var gossipSwim = &measure.Study{
	Name: "gossip/swim",
	Doc:  "SWIM's detection time, false positives and traffic, with and without Lifeguard and phi accrual.",
	Long: `A group with known membership runs for a minute, with repeated pauses of some members and packet loss. Then a member that was never
paused crashes.

  doubt           how long a direct ping waited for the crashed member
  first, all      the time from the crash until the first member, and all unpaused members, declare it dead
  false           how often in that minute a member was declared dead that was neither paused nor crashed
  among healthy   the same, counting only declarations by unpaused members
  given up        direct pings that timed out, per member and minute
  messages        messages sent per member and second

Pauses model slow message processing, as in the Lifeguard paper (Dadgar, Phillips, Currey, "Lifeguard: Local Health Awareness for More
Accurate Failure Detection", 2018): sending and receiving are delayed until the pause ends while timers keep running, so the member
declares others dead. With --stop the whole member is suspended instead, which is harmless, because it then handles acks and timeouts
in their original order.

The detectors are swim (Das, Gupta, Motivala, 2002), lifeguard, and swim-phi and lifeguard-phi, which replace the fixed ping timeout
with phi accrual (Hayashibara et al., 2004). --over selects the parameter to vary; flags set the others.`,
	Seeds: 20,
	New:   newSwimStudy,
}

// swimTrial is one choice of what a run is like.
type swimTrial struct {
	detector string
	members  int
	loss     sim.PPM
	latency  time.Duration // the mean of a link's
	paused   int
	stretch  time.Duration // of a pause
	between  time.Duration // two pauses
	stop     bool          // a pause stops timers as well
	timeout  time.Duration // of direct pings, where it is fixed
	phi      int64         // threshold, in thousandths, where it is not
}

// Phases of a run, in virtual time.
const (
	swimWarm   = 5 * time.Second
	swimMinute = time.Minute
	swimWait   = 3 * time.Minute // for the crash to be found
)

// swimDetectors are what a study compares, by name.
var swimDetectors = []string{"swim", "lifeguard", "swim-phi", "lifeguard-phi"}

func newSwimStudy(f *pflag.FlagSet) func() (*measure.Design, error) {
	over := f.String("over", "paused", "parameter to vary: paused, loss, latency or members")
	members := f.Int("members", 64, "group size")
	loss := f.Float64("loss", 0, "packet loss, in percent")
	latency := f.Duration("latency", 5*time.Millisecond, "mean latency of a link, exponentially distributed")
	paused := f.Int("paused", 0, "number of members that pause repeatedly")
	stretch := f.Duration("stretch", 20*time.Second, "duration of each pause")
	between := f.Duration("between", 2*time.Second, "interval between a member's pauses")
	stop := f.Bool("stop", false, "also suspend a paused member's timers")
	timeout := f.Duration("timeout", 500*time.Millisecond, "timeout of a direct ping; the protocol period is 1s")
	phi := f.Float64("phi", 3, "suspicion threshold of the phi accrual detector, which replaces --timeout")
	detectors := f.StringSlice("detectors", []string{"swim", "lifeguard"}, "detectors to compare: "+strings.Join(swimDetectors, ", "))
	return func() (*measure.Design, error) {
		base := swimTrial{members: *members, loss: sim.PPM(math.Round(*loss * 10_000)), latency: *latency, paused: *paused,
			stretch: *stretch, between: *between, stop: *stop, timeout: *timeout, phi: int64(math.Round(*phi * 1000))}
		if *loss < 0 || *loss > 90 {
			return nil, fmt.Errorf("--loss: %v%% is out of range; use 0 to 90", *loss)
		}
		axis, ok := swimAxes[*over]
		if !ok {
			return nil, fmt.Errorf("--over: cannot vary %q; choose from paused, loss, latency and members", *over)
		}
		if f.Changed(*over) {
			return nil, fmt.Errorf("--%s: the study varies this; omit it, or vary something else with --over", *over)
		}
		for _, d := range *detectors {
			if !slices.Contains(swimDetectors, d) {
				return nil, fmt.Errorf("--detectors: unknown detector %q; choose from %s", d, strings.Join(swimDetectors, ", "))
			}
		}
		if len(*detectors) == 0 {
			return nil, fmt.Errorf("--detectors: name one or more of %s", strings.Join(swimDetectors, ", "))
		}
		return swimDesign(base, axis, *detectors)
	}
}

// swimAxis is a parameter that a study varies.
type swimAxis struct {
	values []float64
	set    func(t *swimTrial, x float64)
	column int // that is drawn
	x      string
	title  string
	logX   bool
}

// Columns of the study.
const (
	swimDoubt = iota
	swimFirst
	swimAll
	swimFalse
	swimFalseAmongHealthy
	swimGivenUp
	swimMessages
)

var swimAxes = map[string]swimAxis{
	"paused": {[]float64{0, 1, 2, 4, 8, 16}, func(t *swimTrial, x float64) { t.paused = int(x) },
		swimFalse, "paused members", "False positives of SWIM under pauses", false},
	"loss": {[]float64{0, 1, 2, 5, 10, 20, 30}, func(t *swimTrial, x float64) { t.loss = sim.PPM(x * 10_000) },
		swimFalse, "lost packets, %", "False positives of SWIM under loss", false},
	"latency": {[]float64{5, 20, 50, 100, 150, 200}, func(t *swimTrial, x float64) { t.latency = time.Duration(x) * time.Millisecond },
		swimGivenUp, "mean latency, ms", "Direct pings that timed out in SWIM", false},
	"members": {[]float64{16, 32, 64, 128, 256}, func(t *swimTrial, x float64) { t.members = int(x) },
		swimMessages, "members", "SWIM messages per member", true},
}

func swimDesign(base swimTrial, axis swimAxis, detectors []string) (*measure.Design, error) {
	d := &measure.Design{
		Labels: []string{"detector", "members", "loss", "latency", "paused"},
		Columns: []measure.Column{
			{Name: "doubt", Unit: "s", Digits: 3}, {Name: "first", Unit: "s", Digits: 1}, {Name: "all", Unit: "s", Digits: 1},
			{Name: "false", Digits: 1}, {Name: "among healthy", Digits: 1},
			{Name: "given up", Unit: "1/min", Digits: 2}, {Name: "messages", Unit: "1/s", Digits: 2},
		},
		Plot: measure.Plot{Title: axis.title, X: axis.x, Column: axis.column, LogX: axis.logX},
	}
	d.Plot.Y = d.Columns[axis.column].Name
	if unit := d.Columns[axis.column].Unit; unit != "" {
		d.Plot.Y += ", " + unit
	}
	for _, detector := range detectors {
		for _, x := range axis.values {
			t := base
			t.detector = detector
			axis.set(&t, x)
			if t.paused > t.members-2 && base.paused == 0 {
				continue // a small group has fewer of them
			}
			if err := t.validate(); err != nil {
				return nil, err
			}
			d.Cases = append(d.Cases, measure.Case{
				Words: []string{t.detector, strconv.Itoa(t.members), fmt.Sprintf("%g%%", float64(t.loss)/10_000),
					t.latency.String(), strconv.Itoa(t.paused)},
				Run:    t.run,
				Series: detector, X: x,
			})
		}
	}
	return d, nil
}

func (t *swimTrial) validate() error {
	switch {
	case t.members < 3 || t.members > 1000:
		return fmt.Errorf("--members: %d is out of range; use 3 to 1000", t.members)
	case t.paused < 0 || t.paused > t.members-2:
		return fmt.Errorf("--paused: %d of %d members is too many, because one crashes and one must detect it; use 0 to %d", t.paused, t.members, t.members-2)
	case t.latency <= 0 || t.latency > time.Second:
		return fmt.Errorf("--latency: %v is out of range; use 1us to 1s", t.latency)
	case t.timeout <= 0 || t.timeout > gossip.DefaultSwim().Period*3/4:
		return fmt.Errorf("--timeout: %v leaves no time for indirect pings; use up to %v", t.timeout, gossip.DefaultSwim().Period*3/4)
	case t.phi <= 0 || t.phi > 30_000:
		return fmt.Errorf("--phi: a threshold of %v is out of range; use 0.001 to 30", float64(t.phi)/1000)
	case t.stretch <= 0 || t.stretch > swimMinute:
		return fmt.Errorf("--stretch: a pause of %v is out of range; use up to %v", t.stretch, swimMinute)
	case t.between <= 0 || t.between > swimMinute:
		return fmt.Errorf("--between: %v between pauses is out of range; use up to %v", t.between, swimMinute)
	}
	return nil
}

func (t *swimTrial) config() gossip.SwimConfig {
	c := gossip.DefaultSwim()
	c.Timeout = t.timeout
	for id := range sim.NodeID(t.members) {
		c.Known = append(c.Known, id+1)
	}
	detector, phi := strings.CutSuffix(t.detector, "-phi")
	if phi {
		c.Phi = gossip.PhiConfig{Threshold: t.phi, Window: 100, Least: 5 * time.Millisecond}
	}
	if detector == "lifeguard" {
		c.Lifeguard = gossip.DefaultSwimLifeguard()
	}
	return c
}

// run is one run: the last member crashes, and the first ones are paused.
func (t *swimTrial) run(seed uint64) (measure.Sample, error) {
	net := netsim.New(seed, netsim.Config{Link: netsim.Link{
		Latency: netsim.Latency{Shape: netsim.Exponential, Mean: t.latency}, Loss: t.loss,
	}})
	w := sim.New(sim.Config{Seed: seed, Network: net, Disk: func(id sim.NodeID) sim.Storage {
		return disksim.New(seed, id, disksim.Config{})
	}})
	defer w.Close()
	c := t.config()
	for range t.members {
		w.Add(func(sim.NodeID) sim.Node { return gossip.NewSwim(c) })
	}
	victim := sim.NodeID(t.members)
	begin, end := clock.Time(swimWarm), clock.Time(swimWarm+swimMinute)
	stop := end.Add(swimWait)
	t.pauseMembers(w, net, seed, begin, stop)

	s := swimCount{first: math.NaN(), all: math.NaN(), crash: end, victim: victim, paused: sim.NodeID(t.paused), knows: make([]bool, t.members+1)}
	s.left = t.members - t.paused - 1
	w.Watch(s.watchStep)
	w.RunUntil(begin)
	s.counting = true
	sent := w.Count(sim.KindDeliver) + w.Count(sim.KindDrop)
	w.RunUntil(end)
	s.counting = false
	sent = w.Count(sim.KindDeliver) + w.Count(sim.KindDrop) - sent
	w.Crash(victim)
	for id := sim.NodeID(t.paused + 1); id < victim; id++ { // who takes it for dead already
		if w.Node(id).(*gossip.Swim).State(victim).Status == gossip.SwimDead {
			s.recordDetection(id, end)
		}
	}
	for s.left > 0 && w.Now() < stop {
		w.RunUntil(w.Now().Add(time.Second))
	}
	if v := w.Violation(); v != nil {
		return measure.Sample{}, v
	}
	return measure.Sample{Values: []float64{
		s.waited / float64(s.waits), s.first, s.all, float64(s.falsely), float64(s.falselyAmongHealthy),
		float64(s.doubted) / float64(t.members), float64(sent) / swimMinute.Seconds() / float64(t.members),
	}}, nil
}

// pauseMembers has the first members stand still for stretches, each by itself.
func (t *swimTrial) pauseMembers(w *sim.World, net *netsim.Network, seed uint64, begin, stop clock.Time) {
	for id := sim.NodeID(1); int(id) <= t.paused; id++ {
		d := sim.NewStream(seed, "paused", uint64(id))
		at := begin.Add(d.Between(0, t.between))
		for at < stop {
			until := at.Add(t.stretch)
			w.At(at, func() {
				if t.stop {
					w.PauseFor(id, t.stretch)
					return
				}
				release := net.Hold(netsim.Isolate(id))
				w.At(until, release)
			})
			at = until.Add(d.Between(t.between/2, t.between*3/2))
		}
	}
}

// swimCount is what a run comes to.
type swimCount struct {
	counting                     bool // the minute before the crash
	falsely, falselyAmongHealthy int
	doubted                      int

	waits      int     // pings that the victim did not answer
	waited     float64 // their sum, in seconds
	victim     sim.NodeID
	paused     sim.NodeID // the last one
	crash      clock.Time
	knows      []bool // by member: it takes the victim for dead
	left       int    // members that were not paused and do not know it
	first, all float64
}

func (s *swimCount) watchStep(step *sim.Step) {
	switch f := step.Payload.(type) {
	case gossip.SwimConfirmedDead:
		s.recordDeath(step, f.Member)
	case gossip.SwimTakenDead:
		s.recordDeath(step, f.Member)
	case gossip.SwimDoubted:
		if s.counting {
			s.doubted++
		} else if f.Member == s.victim {
			s.waits++
			s.waited += f.After.Seconds()
		}
	}
}

func (s *swimCount) recordDeath(step *sim.Step, id sim.NodeID) {
	switch {
	case step.At >= s.crash:
		if id == s.victim {
			s.recordDetection(step.Node, step.At)
		}
	case s.counting && id > s.paused:
		s.falsely++
		if step.Node > s.paused {
			s.falselyAmongHealthy++
		}
	}
}

// recordDetection is that a member takes the victim for dead. Those that are paused do not count.
func (s *swimCount) recordDetection(by sim.NodeID, at clock.Time) {
	if by <= s.paused || s.knows[by] {
		return
	}
	s.knows[by] = true
	after := at.Sub(s.crash).Seconds()
	if math.IsNaN(s.first) {
		s.first = after
	}
	if s.left--; s.left == 0 {
		s.all = after
	}
}
