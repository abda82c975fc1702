package verify_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/search/exhaust"
	"github.com/seedbed-sim/seedbed/internal/search/searchfault"
	"github.com/seedbed-sim/seedbed/internal/search/verify"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

var alwaysFailed = nemesis.Baseline{Property: `always "the audit passes"`, Failed: 50, Schedules: 50}

// saver is a model whose node waits, and then saves in five steps. A crash after one of them is fatal.
type saver struct {
	wait  time.Duration
	event string // that each step reports
	fatal int    // the step, from 1; 0 for none
	every time.Duration
}

func (m saver) scenario() *harness.Scenario {
	space := nemesis.DefaultSpace("saver")
	space.Nodes = nemesis.Range[int]{Min: 1, Max: 1}
	return &harness.Scenario{Name: "saver", Space: space, Tail: time.Second, Build: func(r *harness.Run) {
		audit := r.Checks.Always("the audit passes")
		exposed := false
		r.AddServers(func(id sim.NodeID) sim.Node {
			return sim.Spawn(func(p *sim.Proc) {
				audit.Check(!exposed, func() string { return "a save was interrupted" })
				p.Sleep(m.wait)
				for step := 1; step <= 5; step++ {
					exposed = step == m.fatal
					r.ReportEvent(id, m.event)
					_ = p.Disk().Open("file").Append([]byte{1}) // it fails only after a crash
					p.Sleep(m.every)
				}
			})
		})
	}}
}

func TestAShiftedTriggerIsNoFix(t *testing.T) {
	const ms = time.Millisecond
	atSecondSave := crashAt(0)
	atSecondSave.On = nemesis.Trigger{Event: "log saving", Skip: 1, Delay: time.Microsecond}
	paused := atSecondSave
	paused.Fault = nemesis.Pause{Target: nemesis.Target{Node: 1}}
	ofLeader := crashAt(0)
	ofLeader.Fault = nemesis.Pause{Target: nemesis.Target{Role: "leader"}}
	state := crashAt(10 * ms)
	state.Fault = searchfault.CrashState{Target: nemesis.Target{Node: 1}, Point: 1, Lose: "all"}
	for name, c := range map[string]struct {
		model   saver
		fault   nemesis.Event
		verdict verify.Verdict
		reason  string
	}{
		"fixed":              {saver{ms, "log saving", 0, ms}, atSecondSave, verify.Fixed, "confidence"},
		"an extra event":     {saver{ms, "log saving", 3, ms}, atSecondSave, verify.StillFails, "variants do"},
		"a slower start":     {saver{500 * ms, "log saving", 1, time.Second}, crashAt(ms), verify.StillFails, "variants do"},
		"much slower":        {saver{10 * time.Second, "log saving", 1, 5 * time.Second}, crashAt(ms), verify.StillFails, "fresh seeds do"},
		"a renamed event":    {saver{ms, "log storing", 2, ms}, atSecondSave, verify.StillFails, "crash states do"},
		"renamed and fixed":  {saver{ms, "log storing", 0, ms}, atSecondSave, verify.Fixed, "no crash state"},
		"no event":           {saver{ms, "log storing", 0, ms}, paused, verify.CannotTell, "never took effect"},
		"no role":            {saver{ms, "log saving", 0, ms}, ofLeader, verify.CannotTell, "never took effect"},
		"moved crash point":  {saver{time.Second, "log saving", 2, ms}, state, verify.StillFails, "crash states do"},
		"fixed crash point":  {saver{time.Second, "log saving", 0, ms}, state, verify.Fixed, "no crash state"},
		"nothing is written": {saver{time.Hour, "log saving", 2, ms}, state, verify.CannotTell, "run crashes"},
	} {
		t.Run(name, func(t *testing.T) {
			s := c.model.scenario()
			p := s.Calm(1, c.fault)
			p.Baseline = alwaysFailed
			check := func(workers int) *verify.Report {
				r, err := verify.Check(t.Context(), s, p, verify.Options{Schedules: 50, Workers: workers})
				require.NoError(t, err)
				return r
			}
			r := check(1)
			assert.Equal(t, c.verdict, r.Verdict())
			assert.Contains(t, r.Reason(), c.reason)
			assert.Equal(t, r.Searches, check(3).Searches)
			if r.Example != nil {
				saved, err := r.Plan(t.Context(), s, verify.Options{})
				require.NoError(t, err)
				assert.Positive(t, saved.Baseline.Failed, "the rate is that of the saved plan")
			}
		})
	}
}

func TestAFindingOfExploreIsExploredAgain(t *testing.T) {
	build := func(fatal int) *harness.Scenario {
		return saver{time.Millisecond, "log saving", fatal, time.Millisecond}.scenario()
	}
	bounds := exhaust.ScheduleBounds{Budget: searchfault.Budget{Crashes: 1}, Depth: 8, Window: time.Second}
	found, err := exhaust.Schedules(t.Context(), build(1), build(1).Calm(1), bounds, exhaust.Options{First: true})
	require.NoError(t, err)
	require.NotEmpty(t, found.Failures)
	p := found.Failures[0].Result.Plan
	p.Baseline = alwaysFailed
	for fatal, reason := range map[int]string{4: "explored schedules do", 0: "no run has the failure"} {
		r, err := verify.Check(t.Context(), build(fatal), p, verify.Options{Schedules: 10})
		require.NoError(t, err)
		assert.Contains(t, r.Reason(), reason)
	}
}

func TestAFragilePlanIsMeasuredByItsSearches(t *testing.T) {
	buggy := saver{time.Second, "log saving", 1, time.Second}.scenario()
	onlyOwn := harness.Result{Plan: buggy.Calm(1, crashAt(time.Millisecond)), Property: alwaysFailed.Property}
	p, err := verify.Measure(t.Context(), buggy, &onlyOwn, verify.Options{})
	require.NoError(t, err)
	require.Zero(t, p.Baseline.Failed)
	data, err := p.JSON()
	require.NoError(t, err)
	p, err = nemesis.ReadPlan("plan", data)
	require.NoError(t, err)

	fixed := saver{time.Second, "log saving", 0, time.Second}.scenario()
	r, err := verify.Check(t.Context(), fixed, p, verify.Defaults(fixed, p.Baseline))
	require.NoError(t, err)
	assert.Equal(t, verify.Fixed, r.Verdict(), r.Reason())
}

func TestABugThatHasBecomeRareIsNoFix(t *testing.T) {
	s := saver{event: "log saving"}.scenario()
	s.Judge = func(r *harness.Run) {
		r.Checks.Always("the audit passes").Check(r.Plan.Seed != 123, func() string { return "a rare seed" })
	}
	p := s.Calm(1)
	p.Baseline = alwaysFailed
	r, err := verify.Check(t.Context(), s, p, verify.Options{Schedules: 10, Sweep: true})
	require.NoError(t, err)
	assert.Contains(t, r.Reason(), "1 of 130 swept seeds do")
}

func TestAnInterruptedSearchIsNoFix(t *testing.T) {
	s := saver{event: "log saving"}.scenario()
	p := s.Calm(1, crashAt(time.Second))
	p.Baseline = alwaysFailed
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	r, err := verify.Check(ctx, s, p, verify.Options{Schedules: 20, Progress: func(runs int) {
		if runs > 20 {
			cancel()
		}
	}})
	require.NoError(t, err)
	assert.Equal(t, verify.CannotTell, r.Verdict())
}

func TestAPlanThatRarelyFailedIsFragile(t *testing.T) {
	describe := func(failed int) string {
		b := nemesis.Baseline{Failed: failed, Schedules: 200}
		return verify.DescribeFragility(b, verify.RegressionSchedules(&harness.Scenario{}, b))
	}
	assert.Contains(t, describe(0), "rely on a sweep")
	assert.Contains(t, describe(1), "SEEDBED_SCHEDULES=380")
	assert.Empty(t, describe(5))
	assert.Empty(t, describe(200))
}
