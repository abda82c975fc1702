package verify_test

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/search/chance"
	"github.com/seedbed-sim/seedbed/internal/search/perturb"
	"github.com/seedbed-sim/seedbed/internal/search/verify"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/scenarios"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// hashes records a run's deep hash after each step.
type hashes struct {
	world *sim.World
	list  []uint64
}

func (h *hashes) Step(*sim.Step) { h.list = append(h.list, h.world.DeepHash()) }

func (*hashes) Log(sim.NodeID, string)          {}
func (*hashes) Settled(uint64, sim.NodeID, any) {}

func hashSteps(s *harness.Scenario, p nemesis.Plan, until uint64) []uint64 {
	var h hashes
	s.Run(p, harness.Options{UntilStep: until, Deep: true, Observer: &h, Started: func(w *sim.World) { h.world = w }})
	return h.list
}

// checkPrefixes branches a plan at several steps, and returns how many branches diverge. Each must be its parent up to the end of
// the step's handler, and survive its JSON form.
func checkPrefixes(t *testing.T, s *harness.Scenario, p nemesis.Plan) (diverged int) {
	const most = 6000 // steps
	parent := hashSteps(s, p, most)
	for i := 1; i <= 3; i++ {
		step := uint64(len(parent) * i / 5)
		data, err := perturb.Branch(&s.Space, p, step, i).JSON()
		require.NoError(t, err)
		branched, err := nemesis.ReadPlan("branch", data)
		require.NoError(t, err)
		child, prefix := hashSteps(s, branched, most), len(hashSteps(s, p, step))
		require.Equal(t, parent[:prefix], child[:prefix], "%s after step %d", s.Name, step)
		require.Equal(t, child, hashSteps(s, branched, most), "%s: a branch is deterministic", s.Name)
		if child[len(child)-1] != parent[len(parent)-1] {
			diverged++
		}
	}
	return diverged
}

func TestABranchKeepsItsPrefixInEveryFamily(t *testing.T) {
	testtier.Long(t)
	seen := map[string]bool{}
	for _, s := range scenarios.Catalogue().All() {
		if family, _, _ := strings.Cut(s.Name, "/"); !seen[family] {
			seen[family] = true
			assert.Positive(t, checkPrefixes(t, s, s.Plan(1))+checkPrefixes(t, s, s.Plan(2)), "no branch of %s diverges", s.Name)
		}
	}
}

func crashAt(at time.Duration) nemesis.Event {
	return nemesis.Event{At: at, Until: at + 100*time.Millisecond, Fault: nemesis.Crash{Target: nemesis.Target{Node: 1}}}
}

// checkJump demands that the chance of a plan's failure jumps within 5 % of the run's length of a time, whatever the workers.
func checkJump(t *testing.T, s *harness.Scenario, p nemesis.Plan, doomed time.Duration) {
	var file bytes.Buffer
	failed, err := s.Record(p, harness.Options{}, &file)
	require.NoError(t, err)
	require.Equal(t, checkers.Invalid, failed.Verdict)
	recorded, err := trace.Open(bytes.NewReader(file.Bytes()), int64(file.Len()))
	require.NoError(t, err)
	measure := func(workers int) *chance.Curve {
		c, err := verify.Chance(t.Context(), s, failed, recorded, verify.DefaultBranches(s, failed), verify.Options{Workers: workers})
		require.NoError(t, err)
		return c
	}
	c := measure(1)
	t.Log(c.Plot(), c.Summary())
	require.NotNil(t, c.Jump)
	assert.InDelta(t, doomed.Seconds(), time.Duration(c.Jump.At).Seconds(), 0.05*time.Duration(c.End).Seconds())
	assert.Equal(t, c, measure(3))
}

// planted is a model of one node, which ticks every 10 ms. Once doom returns true, the audit at 5 s fails.
func planted(doom func(p *sim.Proc, r *harness.Run, boots int) bool) *harness.Scenario {
	return &harness.Scenario{
		Name: "planted", Tail: 3 * time.Second, Space: nemesis.DefaultSpace("planted"),
		Build: func(r *harness.Run) {
			audit, boots, doomed := r.Checks.Always("the audit passes"), 0, false
			r.AddServers(func(sim.NodeID) sim.Node {
				return sim.Spawn(func(p *sim.Proc) {
					for boots++; time.Duration(r.World.Now()) < 5*time.Second; p.Sleep(10 * time.Millisecond) {
						doomed = doom(p, r, boots) || doomed
					}
					if doomed {
						audit.Violatef("it is doomed")
					}
					audit.Hold()
				})
			})
		},
	}
}

// failsAfterRestart is doomed by a restart between 1 s and 2 s, for one seed in so many.
func failsAfterRestart(oneIn uint64) *harness.Scenario {
	return planted(func(_ *sim.Proc, r *harness.Run, boots int) bool {
		now := time.Duration(r.World.Now())
		return boots > 1 && now > time.Second && now < 2*time.Second && r.Plan.Seed%oneIn == 0
	})
}

func TestAModelIsDoomedByOneOfItsFaults(t *testing.T) {
	s := failsAfterRestart(1)
	checkJump(t, s, s.Calm(1, crashAt(1700*time.Millisecond), crashAt(2500*time.Millisecond), crashAt(2800*time.Millisecond)), 1700*time.Millisecond)
}

func TestAModelIsDoomedByItsOwnDraw(t *testing.T) {
	testtier.Long(t)
	s := planted(func(p *sim.Proc, r *harness.Run, _ int) bool {
		return p.Rand().IntN(10) == 0 && time.Duration(r.World.Now()) == 3300*time.Millisecond
	})
	p := s.Calm(1)
	for p.Seed = 1; s.Run(p, harness.Options{}).Verdict != checkers.Invalid; p.Seed++ {
		require.Less(t, p.Seed, uint64(200))
	}
	checkJump(t, s, p, 3300*time.Millisecond)
}
