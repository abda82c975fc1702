package guest_test

import (
	"os"
	"os/exec"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/internal/testkit/race"
	"github.com/seedbed-sim/seedbed/sim"
)

var fill = compiled("fill")

var smallLimits = guest.Limits{Disk: 1 << 20, SharedMemory: 1 << 20, Output: 1 << 20}

// runFill returns the ends of the program within a second, and the hash of the run.
func runFill(t *testing.T, o guest.Options, nodes int, args ...string) (ends []guest.Ended, hash uint64) {
	p, err := fill()
	require.NoError(t, err)
	w := sim.New(sim.Config{Seed: 1, Deep: true, Disk: func(id sim.NodeID) sim.Storage { return disksim.New(1, id, disksim.Config{}) }})
	defer w.Close()
	sim.On(w, func(_ *sim.Step, end guest.Ended) { ends = append(ends, end) })
	o.Args = append([]string{"fill"}, args...)
	for range nodes {
		w.Add(p.Nodes(o))
	}
	w.RunUntil(clock.Time(time.Second))
	require.Nil(t, w.Violation())
	require.NotEmpty(t, ends)
	return ends, w.DeepHash()
}

func TestLimitsEndPrograms(t *testing.T) {
	check := func(way, dir, limit string) {
		ends, _ := runFill(t, guest.Options{Limits: smallLimits}, 1, way, dir, "7")
		assert.Zero(t, ends[0], "%s in %s", way, dir)
		ends, _ = runFill(t, guest.Options{Limits: smallLimits}, 1, way, dir, "19")
		assert.Equal(t, limit, ends[0].Exhausted, "%s in %s", way, dir)
	}
	for _, way := range []string{"append", "unlinked", "map", "names"} {
		check(way, "/", "disk")
		check(way, "/dev/shm", "shm")
		check(way, "/dev", "shm")
	}
	for _, way := range []string{"lines", "line", "newlines", "burst"} {
		check(way, "/", "output")
	}
}

func TestOutputLimitSpansRestarts(t *testing.T) {
	ends, _ := runFill(t, guest.Options{Limits: smallLimits, Again: time.Millisecond}, 1, "lines", "/", "7")
	require.Len(t, ends, 3)
	assert.Equal(t, "its output exceeded 1 MiB; if that is intended, raise limits.output", ends[2].Why)
}

func TestLimitsCountOnlyStoredData(t *testing.T) {
	for _, way := range []string{"overwrite", "replace", "preallocate", "punch"} {
		for _, dir := range []string{"/", "/dev/shm"} {
			ends, hash := runFill(t, guest.Options{Limits: smallLimits}, 1, way, dir, "50")
			assert.Zero(t, ends[0], "%s in %s", way, dir)
			_, withDefaults := runFill(t, guest.Options{}, 1, way, dir, "50")
			assert.Equal(t, withDefaults, hash, "%s in %s", way, dir)
		}
	}
}

// The Antithesis SDK before v0.8.0 truncates the file, and says nothing more after an error.
func TestAssertFileCountsAsOpenedUnlessACallFails(t *testing.T) {
	for way, want := range map[string]int{"truncate assertions": 2, "read assertions": 0} {
		opened := 0
		o := guest.Options{Assert: func(sim.Env, string) {}, AssertOpened: func(_ *guest.Program, times int) { opened = times }}
		ends, _ := runFill(t, o, 1, way, "/", "2")
		assert.Zero(t, ends[0], way)
		assert.Equal(t, want, opened, way)
	}
}

func TestLackOfAddressSpaceIsNoExitOfTheProgram(t *testing.T) {
	const child = "SEEDBED_TEST_CHILD"
	if runtime.GOOS != "linux" || race.On {
		t.Skip("needs ulimit -v")
	}
	if os.Getenv(child) != "" {
		runFill(t, guest.Options{}, 9, "append", "/", "1")
		return
	}
	_, err := fill() // compiles without the limit
	require.NoError(t, err)
	c := exec.CommandContext(t.Context(), "sh", "-c", `ulimit -v 8000000 && exec "$0" -test.run "$1"`, os.Args[0], t.Name())
	c.Env = append(os.Environ(), child+"=1")
	output, _ := c.CombinedOutput()
	assert.Regexp(t, `^seedbed: the host is out of address space .*\n$`, string(output))
	assert.Equal(t, 2, c.ProcessState.ExitCode())
}
