package symptom_test

import (
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/build"
	"github.com/seedbed-sim/seedbed/guest/world/internal/symptom"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/sim"
)

// Released findings have these symptoms. Do not update them.
func TestRewordingAnExitKeepsItsSymptom(t *testing.T) {
	testtier.Long(t)
	built, err := build.Build(t.Context(), build.Options{Dir: "testdata/exits", Stderr: os.Stderr})
	require.NoError(t, err)
	program, err := guest.Open(built.File, "")
	require.NoError(t, err)
	defer program.Close()
	const sigkill = 9
	limits := guest.Limits{Disk: 1 << 20, SharedMemory: 1 << 20, Output: 64 << 10}
	for way, want := range map[string]string{
		"spin":          "it computes without # pause, in main.main (main.go:#)",
		"allocate":      "it asked for more than # MiB of memory",
		"sleep":         "signal #",
		"fail":          "its last line",
		"burst":         "it printed more than # KiB without # pause",
		"print":         "its output exceeded # KiB; if that is intended, raise limits.output",
		"/file":         "it stored more than # MiB on its disk; if that is intended, raise limits.disk",
		"/dev/shm/file": "it stored more than # MiB in /dev/shm; if that is intended, raise limits.shm",
	} {
		w := sim.New(sim.Config{Seed: 1, Disk: func(id sim.NodeID) sim.Storage { return disksim.New(1, id, disksim.Config{}) }})
		id := w.Add(program.Nodes(guest.Options{Args: []string{"exits", way}, Limits: limits, Memory: 64 << 20, Again: -1}))
		var got []string
		sim.On(w, func(_ *sim.Step, end guest.Ended) {
			if end.Why != "" {
				end.Why = "reworded"
			}
			got = append(got, symptom.Of(symptom.IdentifyExit(w.Node(id), end, "its last line")))
		})
		w.At(clock.Time(time.Hour/2), func() { w.Do(id, func(env sim.Env) { guest.Signal(env, sigkill) }) })
		w.RunUntil(clock.Time(time.Hour))
		w.Close()
		assert.Equal(t, []string{want}, got, way)
	}
}

func TestProgramsOwnWordsIdentifyItsExit(t *testing.T) {
	const lastLine = "2000/01/01 00:00:12 key a: lost v17"
	assert.Equal(t, "key #: lost #", symptom.Of(symptom.IdentifyExit(nil, guest.Ended{Code: 1}, lastLine)))
	assert.Equal(t, "panic: index #", symptom.Of(symptom.IdentifyExit(nil, guest.Ended{Code: 2, Why: "panic: index 7"}, lastLine)))
}
