package exhaust_test

import (
	"bytes"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/search/exhaust"
	"github.com/seedbed-sim/seedbed/sim"
)

func searchCrashes(t *testing.T, s *harness.Scenario, b exhaust.CrashBounds) *exhaust.CrashReport {
	b.Recovery = time.Second
	p := s.Calm(1)
	if len(s.Space.OpKinds) > 0 {
		p = exhaust.CrashPlan(s, s.Plan(1), 20, 0)
	}
	r, err := exhaust.Crashes(t.Context(), s, p, b, exhaust.Options{})
	require.NoError(t, err)
	require.True(t, r.Complete)
	for _, f := range r.Failures {
		requireReplay(t, s, f)
	}
	return r
}

// newFileToy has a node that syncs three sectors at its first boot, and calls update a second later. Later boots call
// reopen, and demand that the file still has all three.
func newFileToy(t *testing.T, update, reopen func(p *sim.Proc, f sim.File) error) *harness.Scenario {
	return &harness.Scenario{Name: "file", Build: func(r *harness.Run) {
		boots := 0
		r.AddServers(func(sim.NodeID) sim.Node {
			return sim.Spawn(func(p *sim.Proc) {
				var err error
				f := p.Disk().Open("file")
				if boots++; boots == 1 {
					assert.NoError(t, errors.Join(f.Append(sectors(1)), p.Disk().Sync()))
					p.Sleep(time.Second)
					err = update(p, f)
				} else {
					r.Checks.Always("the file is whole").Check(f.Size() >= 3*disksim.SectorSize, f.Name)
					err = reopen(p, f)
				}
				assert.True(t, err == nil || errors.Is(err, sim.ErrVoid), "%v", err)
			})
		})
	}}
}

func sectors(fill byte) []byte { return bytes.Repeat([]byte{fill}, 3*disksim.SectorSize) }

func doNothing(*sim.Proc, sim.File) error { return nil }

func TestCrashStatesAgreeWithHandCounts(t *testing.T) {
	overwrite := func(fills ...byte) func(*sim.Proc, sim.File) error {
		return func(_ *sim.Proc, f sim.File) (err error) {
			for _, fill := range fills {
				err = errors.Join(err, f.WriteAt(sectors(fill), 0))
			}
			return errors.Join(err, f.Sync())
		}
	}
	for _, c := range []struct {
		name                   string
		update                 func(*sim.Proc, sim.File) error
		parts, states, bounded int
	}{
		{"each sector is old or new", overwrite(2), 8, 2 * 2 * 2, 0},
		{"each has one of three versions", overwrite(2, 3), 8, 3 * 3 * 3, 0},
		{"equal bytes", overwrite(1), 8, 1, 0},
		{"all or nothing", overwrite(2, 3), 0, 3, 2},
		{"simple tears of three sectors are all", overwrite(2), 1, 8, 1},
		// The file grows by 0 or 3 sectors, with any of them written, or ends with a first or second one that was.
		{"append", func(_ *sim.Proc, f sim.File) error { return f.Append(sectors(2)) }, 8, 1 + 8 + 1 + 2, 0},
		{"an output makes a state new", func(p *sim.Proc, _ sim.File) error { p.Emit("stored"); return nil }, 8, 2, 0},
	} {
		r := searchCrashes(t, newFileToy(t, c.update, doNothing), exhaust.CrashBounds{Start: time.Second, Crashes: 1, Parts: c.parts})
		assert.Equal(t, []int{c.states, c.states, c.bounded, 0}, []int{r.Levels[0].States, r.Tried, r.Levels[0].Bounded, r.Failed}, c.name)
	}
}

func TestUnsafeRecoveryNeedsASecondCrash(t *testing.T) {
	s := newFileToy(t, doNothing, func(_ *sim.Proc, f sim.File) error {
		return errors.Join(f.Truncate(0), f.Append(sectors(1)), f.Sync())
	})
	require.Zero(t, searchCrashes(t, s, exhaust.CrashBounds{Start: time.Second, Crashes: 1, Parts: 8}).Failed)
	r := searchCrashes(t, s, exhaust.CrashBounds{Start: time.Second, Crashes: 2, Parts: 8})
	require.Equal(t, 1, r.Levels[1].Failed)
	require.Len(t, r.Failures[0].Result.Plan.Faults, 2)
}

func TestCrashPointsCountFromTheEndOfTheSetup(t *testing.T) {
	s := newFileToy(t, func(_ *sim.Proc, f sim.File) error { return f.WriteAt(sectors(2), 0) }, doNothing)
	build := s.Build
	s.Build = func(r *harness.Run) {
		build(r)
		r.World.At(300_000_000, r.AwaitSetup(time.Minute, func() string { return "" }))
	}
	r := searchCrashes(t, s, exhaust.CrashBounds{Crashes: 2, Parts: 8})
	require.Equal(t, []int{8, 0}, []int{r.Tried, r.Failed})
}

func TestWALSurvivesEveryCrashState(t *testing.T) {
	r := searchCrashes(t, findScenario(t, "disk/wal"), exhaust.CrashBounds{Crashes: 2, Parts: 8, RecoveryParts: 8})
	require.Zero(t, r.Failed+r.Undecided)
	require.Greater(t, r.Tried, 100)
}

func TestNaiveJournalsFail(t *testing.T) {
	for name, parts := range map[string]int{"disk/naive-torn-write": 8, "disk/naive-lose-unsynced": 0} {
		s := findScenario(t, name)
		r := searchCrashes(t, s, exhaust.CrashBounds{Crashes: 1, Parts: parts})
		require.NotEmpty(t, r.Failures, name)
		require.Equal(t, s.Anomaly, r.Failures[0].Result.Property)
	}
}
