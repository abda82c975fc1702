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
	"github.com/seedbed-sim/seedbed/models/raft"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/sim"
)

var raftElection = &measure.Study{
	Name: "raft/election",
	Doc:  "How long a group is leaderless after a crash, by the range of election timeouts.",
	Long: `The leader of a group crashes, and the followers elect a new one (Ongaro and Ousterhout, "In Search of an Understandable Consensus
Algorithm", extended version, 2014, section 9.3 and Figure 16). A trial measures the time from the crash until all followers recognize
the new leader. The table shows the median, mean and maximum of a seed's trials. As in the paper, a range with only one value gets a
tenth of the trials.

Like the paper, the study makes elections hard. The last heartbeat reaches all followers at once, which synchronizes their timers, and
the leader crashes within half the minimum timeout after it. Logs differ in length, so half of the followers cannot win.

Four published figures come from the paper's text. The others are read from the vector drawing of its curves in Ongaro's dissertation
("Consensus: Bridging Theory and Practice", 2014, section 9.4).

The paper measures LogCabin, whose elections make five sequential disk writes, and reports a broadcast time of about 15 ms, so a write
takes 3 ms here. As in LogCabin, timeouts are whole milliseconds. Timers fire up to 0.2 ms late; otherwise members with equal timeouts
would split the vote forever. A trial ends after at most ten minutes.`,
	Seeds: 10,
	New:   newElection,
}

// electionTrial is one choice of what elections are like.
type electionTrial struct {
	least, most time.Duration // election timeouts
	servers     int
	latency     time.Duration // the mean of a link's
	sync        time.Duration // the mean of a disk's
}

const (
	// electionLate is how late timers fire at most. It is chosen so that equal timeouts take about as long as in the paper.
	electionLate = 200 * time.Microsecond
	// electionLimit is when a trial ends without a leader.
	electionLimit = 10 * time.Minute
)

// electionPublished is what the paper has for a range of timeouts: median, mean and worst.
var electionPublished = map[string][]float64{
	"150-150": {41_100, 54_600, 528_000}, "150-151": {1200, 1540, 8230}, "150-155": {287, 345, 2140},
	"150-175": {141, 164, 610}, "150-200": {146, 156, 513}, "150-300": {171, 181, 603},
	"12-24": {30, 35, 152}, "25-50": {43, 48, 276}, "50-100": {67, 71, 253}, "100-200": {120, 125, 335},
}

func newElection(f *pflag.FlagSet) func() (*measure.Design, error) {
	timeouts := f.StringSlice("timeouts",
		[]string{"150-150", "150-151", "150-155", "150-175", "150-200", "150-300", "12-24", "25-50", "50-100", "100-200"},
		"election timeout `ranges` to compare, in milliseconds")
	trials := f.Int("trials", 1000, "`number` of leader crashes to measure per seed and range")
	servers := f.Int("servers", 5, "`number` of servers, including the leader")
	latency := f.Duration("latency", 200*time.Microsecond, "mean latency of a link")
	sync := f.Duration("sync", 3*time.Millisecond, "mean latency of a disk write")
	return func() (*measure.Design, error) {
		switch {
		case *trials < 1 || *trials > 100_000:
			return nil, fmt.Errorf("--trials: %d is out of range; use 1 to 100000", *trials)
		case *servers < 3 || *servers > raft.MaxMembers:
			return nil, fmt.Errorf("--servers: %d is out of range, because a quorum must survive the leader; use 3 to %d", *servers, raft.MaxMembers)
		case *latency < 0 || *latency > time.Second:
			return nil, fmt.Errorf("--latency: %v is out of range; use 0s to 1s", *latency)
		case *sync < 0 || *sync > time.Second:
			return nil, fmt.Errorf("--sync: %v is out of range; use 0s to 1s", *sync)
		case len(*timeouts) == 0:
			return nil, fmt.Errorf("--timeouts: give one or more ranges, such as 150-300")
		}
		d := &measure.Design{
			Labels:  []string{"timeouts, ms"},
			Columns: []measure.Column{{Name: "median", Unit: "ms"}, {Name: "mean", Unit: "ms"}, {Name: "worst", Unit: "ms"}},
			Plot: measure.Plot{Title: "Elections after a leader crash", X: "time without a leader, ms",
				Y: "share of the elections that are over", Times: electionTimes(), LogX: true},
		}
		for _, text := range *timeouts {
			t := electionTrial{servers: *servers, latency: *latency, sync: *sync}
			if err := t.setTimeouts(text); err != nil {
				return nil, err
			}
			n := *trials
			if t.least == t.most {
				n = (n + 9) / 10
			}
			c := measure.Case{Words: []string{text}, Series: text + " ms", Run: func(seed uint64) (measure.Sample, error) {
				return t.runTrials(seed, n, d.Plot.Times)
			}}
			if *servers == 5 {
				c.Published = electionPublished[text]
			}
			d.Cases = append(d.Cases, c)
		}
		return d, nil
	}
}

// electionTimes are where curves have points: from 1 ms to the limit, 40 in each power of ten.
func electionTimes() (list []float64) {
	for i := 0; ; i++ {
		at := math.Pow(10, float64(i)/40)
		if at > float64(electionLimit/time.Millisecond) {
			return list
		}
		list = append(list, at)
	}
}

func (t *electionTrial) setTimeouts(text string) error {
	from, to, _ := strings.Cut(text, "-")
	least, err := strconv.Atoi(from)
	most, err2 := strconv.Atoi(to)
	if err != nil || err2 != nil || least < 1 || most < least || most > 1000 {
		return fmt.Errorf("--timeouts: %q is not a range; give milliseconds from 1 to 1000, such as 150-300", text)
	}
	t.least, t.most = time.Duration(least)*time.Millisecond, time.Duration(most)*time.Millisecond
	if broadcast := 2*t.latency + t.sync; broadcast > t.least {
		return fmt.Errorf("--timeouts: %s ms leaves no time for a message, a write and an answer, which take %v with this --latency and --sync",
			text, broadcast)
	}
	return nil
}

// runTrials is so many trials, in milliseconds.
func (t *electionTrial) runTrials(seed uint64, trials int, times []float64) (measure.Sample, error) {
	took := make([]float64, trials)
	seeds := sim.NewStream(seed, "trials")
	sum := 0.0
	for i := range took {
		d, err := t.run(seeds.Next())
		if err != nil {
			return measure.Sample{}, err
		}
		took[i] = float64(d) / float64(time.Millisecond)
		sum += took[i]
	}
	slices.Sort(took)
	s := measure.Sample{Values: []float64{took[trials/2], sum / float64(trials), took[trials-1]}}
	for _, at := range times {
		over, _ := slices.BinarySearch(took, at)
		s.Trace = append(s.Trace, float64(over)/float64(trials))
	}
	return s, nil
}

// run is one trial: the time from the crash until all others follow the new leader.
func (t *electionTrial) run(seed uint64) (time.Duration, error) {
	w := sim.New(sim.Config{
		Seed: seed,
		Network: netsim.New(seed, netsim.Config{Link: netsim.Link{
			Latency: netsim.Latency{Shape: netsim.Uniform, Min: t.latency / 2, Max: t.latency * 3 / 2},
		}}),
		Disk: func(id sim.NodeID) sim.Storage {
			return disksim.New(seed, id, disksim.Config{SyncMin: t.sync / 2, SyncMax: t.sync * 3 / 2})
		},
	})
	defer w.Close()
	c := raft.Config{ElectionTimeout: t.least, Heartbeat: t.least / 2}
	for id := range sim.NodeID(t.servers) {
		c.Peers = append(c.Peers, id+1)
	}
	others := c.Peers[1:]
	leader := w.Add(func(sim.NodeID) sim.Node { return lastHeartbeat(others) })
	for range others {
		w.Add(func(sim.NodeID) sim.Node {
			return &elector{Raft: raft.New(c, func(sim.Env, replicated.Entry) {}), env: electorEnv{electionTrial: t}}
		})
	}
	term, followers := uint64(0), 0
	w.Watch(func(s *sim.Step) {
		switch f := s.Payload.(type) {
		case replicated.BecameLeader:
			term, followers = f.Term, 0
		case replicated.BecameFollower:
			if f.Term == term && f.Leader != sim.Nobody {
				followers++
			}
		}
	})
	draws := sim.NewStream(seed, "crash")
	crash := clock.Time(draws.Between(0, c.Heartbeat))
	w.RunUntil(crash)
	w.Crash(leader)
	for end := crash.Add(electionLimit); followers < len(others)-1 && w.Now() < end; {
		if !w.Step() {
			return 0, w.Violation()
		}
	}
	return w.Now().Sub(crash), nil
}

// lastHeartbeat is the old leader. Nothing that it did before counts, so this is all that it does: it sends the others a heartbeat,
// with one entry more for each.
type lastHeartbeat []sim.NodeID

// Start implements sim.Node.
func (others lastHeartbeat) Start(env sim.Env) {
	var log []replicated.Entry
	for _, id := range others {
		env.Send(id, &raft.AppendEntries{Term: 1, Entries: log})
		log = append(log, replicated.Entry{Index: uint64(len(log)) + 1, Term: 1})
	}
}

// Receive implements sim.Node.
func (lastHeartbeat) Receive(sim.Env, sim.NodeID, sim.Message) {}

// Timeout implements sim.Node.
func (lastHeartbeat) Timeout(sim.Env, sim.Timer) {}

// elector is a member with the election timeouts of a trial.
type elector struct {
	*raft.Raft
	env electorEnv
}

// Start implements sim.Node.
func (e *elector) Start(env sim.Env) {
	e.env.Env = env
	e.Raft.Start(&e.env)
}

// Receive implements sim.Node.
func (e *elector) Receive(env sim.Env, from sim.NodeID, msg sim.Message) {
	e.env.Env = env
	e.Raft.Receive(&e.env, from, msg)
}

// Timeout implements sim.Node.
func (e *elector) Timeout(env sim.Env, t sim.Timer) {
	e.env.Env = env
	e.Raft.Timeout(&e.env, t)
}

type electorEnv struct {
	sim.Env
	*electionTrial
}

// SetTimer implements sim.Env. Raft draws its election timeouts from [T, 2T); here that range is stretched to the trial's.
func (e *electorEnv) SetTimer(t sim.Timer, d time.Duration) {
	if t.Name == "election" {
		d = e.least + (d-e.least)*(e.most-e.least)/e.least
		d = d.Round(time.Millisecond) + time.Duration(e.Rand().Int64N(int64(electionLate)))
	}
	e.Env.SetTimer(t, d)
}
