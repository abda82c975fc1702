package scenarios_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/scenarios"
)

func TestDiskWAL(t *testing.T) { run(t, "disk/wal") }

// What disks do to files breaks who does not expect it: on disks that do it, and on others never, though as many syncs fail
// and as many nodes crash there.
func TestDisksBreakTheNaive(t *testing.T) {
	testtier.Long(t)
	const seeds = 200
	for _, name := range []string{"evicted-pages", "reverted-files", "stale-blocks"} {
		t.Run(name, func(t *testing.T) {
			naive, err := scenarios.Catalogue().Find("disk/naive-" + name)
			require.NoError(t, err)
			broken, first := 0, uint64(0)
			for seed := uint64(1); seed <= seeds; seed++ {
				plan := naive.Plan(seed)
				r := naive.Run(plan, harness.Options{})
				require.True(t, r.Expected, "seed %d: %s", seed, r.Line())
				if r.Verdict != checkers.Invalid {
					continue
				}
				if broken++; first == 0 {
					first = seed
				}
				plan.Disk.Aftermath, plan.Disk.Stale = disksim.KeepPages, false
				r = naive.Run(plan, harness.Options{})
				require.Equal(t, checkers.Valid, r.Verdict, "seed %d, on another disk: %s", seed, r.Line())
			}
			require.Positive(t, broken, "%s never violated", naive.Anomaly)
			t.Logf("%s: the naive broke in %d of %d seeds, first in %d", name, broken, seeds, first)
		})
	}
}

// Each fault of a disk breaks what uses the disk naively: with the fault, and without it never. The write-ahead log under
// the same fault is never broken, though it was struck as well, and said so where there was something to say.
func TestDiskFaultsBreakTheNaive(t *testing.T) {
	testtier.Long(t)
	const seeds = 60
	for _, c := range []struct {
		fault  string
		strike string // what is counted when it strikes
		told   bool   // the log reports it
	}{
		{"lose_unsynced", "crashes with unsynced data", false},
		{"torn_write", "torn writes", false},
		{"sync_error", "syncs failed", true},
		{"disk_full", "writes refused", true},
		{"slow_disk", "syncs slowed", false},
		{"bit_rot", "bytes rotten", true},
		{"misdirected_write", "sectors misdirected", true},
		{"read_error", "sectors unreadable", true},
		{"wipe", "disks wiped", true},
		{"journal_error", "file systems read-only", true},
	} {
		t.Run(c.fault, func(t *testing.T) {
			naive, err := scenarios.Catalogue().Find("disk/naive-" + strings.ReplaceAll(c.fault, "_", "-"))
			require.NoError(t, err)
			is := func(e nemesis.Event) bool { return nemesis.KindName(e.Fault) == c.fault }
			broken, first, struck := 0, uint64(0), int64(0)
			for seed := uint64(1); seed <= seeds; seed++ {
				plan := naive.Plan(seed)
				r := naive.Run(plan, harness.Options{})
				require.True(t, r.Expected, "seed %d: %s", seed, r.Line())
				struck += r.Contents.Get(c.strike)
				if r.Verdict != checkers.Invalid {
					continue
				}
				if broken++; first == 0 {
					first = seed
				}
				plan.Faults = slices.DeleteFunc(plan.Faults, is)
				r = naive.Run(plan, harness.Options{})
				require.Equal(t, checkers.Valid, r.Verdict, "seed %d, without the fault: %s", seed, r.Line())
			}
			require.Positive(t, broken, "%s never violated", naive.Anomaly)
			require.Positive(t, struck)

			found, err := scenarios.Catalogue().Find("disk/wal")
			require.NoError(t, err)
			log := *found
			log.Space.Faults = slices.DeleteFunc(slices.Clone(log.Space.Faults), func(k nemesis.FaultKind) bool {
				return k.Kind != c.fault && k.Kind != "crash"
			})
			log.Space.Swarm = false
			struck = 0
			told := int64(0)
			for seed := uint64(1); seed <= seeds; seed++ {
				r := log.RunSeed(seed, harness.Options{})
				require.Equal(t, checkers.Valid, r.Verdict, "seed %d: %s", seed, r.Line())
				struck += r.Contents.Get(c.strike)
				told += r.Contents.Get("errors reported")
			}
			require.Positive(t, struck)
			require.Equal(t, c.told, told > 0, "%d errors reported", told)
			t.Logf("%s: the naive broke in %d of %d seeds, first in %d; the log in none: struck %d times, %d errors reported",
				c.fault, broken, seeds, first, struck, told)
		})
	}
}
