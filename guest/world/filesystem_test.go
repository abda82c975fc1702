package world

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/guest/internal/native"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/inspect/runlog"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

func TestAMissingDirectorySyncNeedsPOSIX(t *testing.T) {
	testtier.Long(t)
	buggy := openStore(t, "filesystem: posix\nargs: -skip-dir-sync")
	failed := findViolation(buggy, 100)
	require.NotNil(t, failed)
	assert.Contains(t, failed.Property, "linearizable")
	assert.Contains(t, reportOf(t, buggy, failed), "\n  needs POSIX's rules: a directory was not synced")

	for _, spec := range []string{"filesystem: posix", "filesystem: ext4\nargs: -skip-dir-sync"} {
		if failed := findViolation(openStore(t, spec), 100); failed != nil {
			t.Errorf("%q, seed %d: %s", spec, failed.Seed, failed.Line())
		}
	}
}

func TestAFindingThatAlsoFailsUnderExt4SaysSo(t *testing.T) {
	testtier.Long(t)
	const spec = "args: -commit-delay 300ms -skip-start-sync\nfilesystem: "
	for rules, want := range map[string]bool{posixRules: true, ext4Rules: false} {
		s := openStore(t, spec+rules)
		failed := s.Run(interruptCommit(s, Kill{Target: firstNode}), harness.Options{})
		require.Contains(t, failed.Property, "linearizable")
		assert.Equal(t, want, strings.Contains(reportOf(t, s, &failed), "\n  also fails under ext4\n"), rules)
	}
}

func openDurability(t *testing.T, spec string) *harness.Scenario {
	t.Helper()
	w := mustReadText(t, "program: .\nnodes: 1\noutput: [{match: ^damaged, never: the file is intact}]\n"+spec)
	w.Folder = "testdata/durability"
	s, err := w.Scenario(t.Context(), os.Stderr)
	require.NoError(t, err)
	return s
}

// runOneFault runs a plan with the disk rules of a new one.
func runOneFault(s *harness.Scenario, at time.Duration, fault nemesis.Fault) harness.Result {
	p := s.Calm(1, nemesis.Event{At: at, Until: at + time.Second, Fault: fault})
	p.Duration = at + 2*time.Second
	p.Disk = s.Space.Draw(1).Disk
	return s.Run(p, harness.Options{})
}

var powerFailure = nemesis.LoseUnsynced{Crash: nemesis.Crash{Target: firstNode}}

func TestExt4MakesChangesDurableInTime(t *testing.T) {
	testtier.Long(t)
	checkDurabilityInTime(t, "")
}

func TestExt4MakesNativeChangesDurableInTime(t *testing.T) {
	testtier.Long(t)
	if err := native.CheckHost(); err != nil {
		t.Skip(err)
	}
	checkDurabilityInTime(t, "native: true\n")
}

func checkDurabilityInTime(t *testing.T, spec string) {
	const commit, writeBack = 5 * time.Second, 35 * time.Second
	for idiom, age := range map[string]time.Duration{"rewrite": commit, "map-and-rename": commit, "map": writeBack, "rename-to-new": writeBack} {
		s := openDurability(t, spec+"args: "+idiom)
		assert.Equal(t, checkers.Invalid, runOneFault(s, age-time.Second, powerFailure).Verdict, idiom)
		assert.Equal(t, checkers.Valid, runOneFault(s, age+2*time.Second, powerFailure).Verdict, idiom)
	}
}

func TestAPOSIXFindingNamesTheDifference(t *testing.T) {
	testtier.Long(t)
	for _, c := range []struct {
		idiom string
		fault nemesis.Fault
		want  string
	}{
		{"rename", powerFailure, "a file was not synced"},
		{"rename-synced", powerFailure, "a directory was not synced"},
		{"append", nemesis.DiskFull{Target: firstNode, Free: 1}, "the disk was full inside a block"},
		{"second-descriptor", nemesis.SyncError{Target: firstNode, Rate: sim.Million / 4}, "only one descriptor reported a failed sync"},
	} {
		s := openDurability(t, "filesystem: posix\nargs: "+c.idiom)
		failed := runOneFault(s, 6*time.Second, c.fault)
		require.Equal(t, checkers.Invalid, failed.Verdict, c.idiom)
		assert.Contains(t, s.Annotate(&failed), fmt.Sprintf("needs POSIX's rules: %s (", c.want))
	}
}

func TestSomeSeedsEvictPagesAfterAFailedSync(t *testing.T) {
	testtier.Long(t)
	s := openDurability(t, "args: read-back\nfaults: {with: [sync_error]}")
	failed := findViolation(s, 50)
	require.NotNil(t, failed)
	assert.Equal(t, disksim.EvictPages, failed.Plan.Disk.Aftermath)
	var log []string
	runlog.Replay(s, failed.Plan, harness.Options{}, func(e runlog.Entry) { log = append(log, e.Text) })
	assert.Contains(t, log, "evict state: 1 byte at offset 0")
}
