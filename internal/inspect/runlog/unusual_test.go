package runlog

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

const failingSeed = 4711 // that of Scenario.Calm

// newChatterer returns a scenario in which a run with faults logs an error for them. With failingSeed it also logs lines, and fails.
func newChatterer(runs *int, lines ...string) *harness.Scenario {
	s := &harness.Scenario{Name: "chatter", Space: nemesis.DefaultSpace("chatter")}
	s.Space.Clients, s.Space.Ops = nemesis.Range[int]{}, nemesis.Range[int]{}
	s.Build = func(r *harness.Run) {
		*runs++
		works := r.Checks.Always("it works")
		works.Hold()
		r.AddServers(func(sim.NodeID) sim.Node {
			return sim.Spawn(func(p *sim.Proc) {
				if p.Logf("WARN seed %d has no configuration", r.Plan.Seed); len(r.Plan.Faults) == 0 {
					return
				}
				if p.Logf("ERROR dial 10.0.0.%d: refused", p.ID()); r.Plan.Seed == failingSeed {
					for _, line := range lines {
						p.Logf("%s", line)
					}
					p.Sleep(time.Millisecond)
					works.Violatef("it does not")
				}
			})
		})
	}
	return s
}

func annotate(lines ...string) (note string, runs int) {
	s := newChatterer(&runs, lines...)
	s.Annotate = func(*harness.Result) string { return "earlier" }
	AnnotateFailures(s)
	failed := s.Run(s.Calm(2, nemesis.Event{At: time.Second, Until: 2 * time.Second, Fault: nemesis.Pause{Target: nemesis.Target{Node: 1}}}), harness.Options{})
	return s.Annotate(&failed), runs
}

func TestOnlyErrorsThatPassingRunsLackAreUnusual(t *testing.T) {
	note, runs := annotate("INFO all is well", "no level", "cannot open segment 7")
	assert.Equal(t, `earlier
logged in this run, but not in 5 passing runs:
  0.000s n1  cannot open segment 7  (2 times on 2 nodes)
first errors that the faults cause, also in some passing runs:
  0.000s n1  ERROR dial 10.0.0.1: refused  (2 times on 2 nodes)`, note)
	assert.Equal(t, 2+enoughPassing, runs)
}

func TestSevereLinesAreShownFirst(t *testing.T) {
	note, _ := annotate("WARN aa", "WARN bb", "WARN cc", "WARN dd", "ERROR ee", "WARN ff", "WARN gg", "WARN hh", "WARN ii")
	var shown []string
	for _, line := range strings.Split(note, "\n")[2:] {
		shown = append(shown, strings.Fields(line)[3])
	}
	assert.Contains(t, note, "(6 of 9 kinds of lines)")
	assert.Equal(t, []string{"aa", "bb", "cc", "ee", "hh", "ii"}, shown)
}
