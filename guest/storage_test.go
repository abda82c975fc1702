package guest_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/sim"
)

var storage = compiled("storage")

// storageRun is a node that runs one script of testdata/storage, and another after a power failure that loses all unsynced data, or
// after the first has killed its process.
type storageRun struct {
	before, after string
	options       guest.Options
	disk          disksim.Config
	failSyncs     bool // from 25 ms on
}

func (r storageRun) output(t *testing.T, seed uint64) (lines []string) {
	program, err := storage()
	require.NoError(t, err)
	r.disk.SyncMin, r.disk.Crash = 5*time.Millisecond, []disksim.Mode{disksim.LoseAll}
	disk := disksim.New(seed, 1, r.disk)
	w := sim.New(sim.Config{Seed: seed, Disk: func(sim.NodeID) sim.Storage { return disk }})
	defer w.Close()
	r.options.Args = []string{"storage", r.before, r.after}
	r.options.Line = func(_ sim.Env, line string) { lines = append(lines, line) }
	id := w.Add(program.Nodes(r.options))
	if r.failSyncs {
		w.At(clock.Time(25*time.Millisecond), func() { disk.FailSyncs(sim.Million) })
	}
	if !strings.HasSuffix(r.before, "kill") {
		w.At(clock.Time(time.Second), func() { w.Crash(id); w.Restart(id) })
	}
	w.RunUntil(clock.Time(2 * time.Second))
	require.Nil(t, w.Violation())
	return lines
}

func TestWhatSurvivesOfFiles(t *testing.T) {
	testtier.Long(t)
	const (
		missing = "read open f: no such file or directory"
		renamed = "write:t:new fsync:t rename:t:f "
		mapped  = "write:f:0000 fsync:f map:f store:11 "
	)
	posix := guest.Options{POSIX: true}
	provided := guest.Options{Files: map[string]string{"f": "old"}}
	for _, c := range []struct {
		name string
		run  storageRun
		want string
	}{
		{"fsync of a new file", storageRun{before: "write:f:x fsync:f"}, `"x"`},
		{"fsync of a new file under POSIX", storageRun{before: "write:f:x fsync:f", options: posix}, missing},
		{"rename beside an idle file", storageRun{before: "dsync:log:x " + renamed + "fsync:log"}, missing},
		{"rename beside a busy log", storageRun{before: renamed + "dsync:log:x"}, `"new"`},
		{"rename beside a busy log under POSIX", storageRun{before: renamed + "dsync:log:x", options: posix}, missing},
		{"sync of the directory under POSIX", storageRun{before: renamed + "fsync:.", options: posix}, `"new"`},
		{"sync of everything", storageRun{before: "write:f:x sync", options: posix}, `"x"`},
		{"lying sync", storageRun{before: "write:f:x fsync:f sync", options: guest.Options{LyingSync: true}}, missing},
		{"O_DSYNC blocks one goroutine", storageRun{before: "tick dsync:f:x say:synced"}, `tick|synced|"x"`},
		{"unsynced store", storageRun{before: mapped}, `"0000"`},
		{"synced store", storageRun{before: mapped + "fsync:f store:22"}, `"1100"`},
		{"store of a killed process", storageRun{before: mapped + "kill", after: "lock:f"}, `"1100"`},
		{"write of a killed process", storageRun{before: "write:f:x kill"}, `"x"`},
		{"unsynced write to a provided file", storageRun{before: "write:f:n", options: provided}, `"old"`},
		{"synced write to a provided file", storageRun{before: "dsync:f:n", options: provided}, `"nld"`},
		{"shared memory", storageRun{before: "write:/dev/shm/f:x write:f:y sync", after: "rename:/dev/shm/f:/dev/shm/g"},
			`rename rename /dev/shm/f /dev/shm/g: no such file or directory|"y"`},
		{"full disk", storageRun{before: "dsync:f:abcd write:g:x", disk: disksim.Config{Capacity: 3}},
			`dsync only 3 bytes|write no space left on device|"abc"`},
		{"store on a full disk", storageRun{before: "extend:f map:f write:g:abc store:11 fsync:f write:g:abcde", disk: disksim.Config{Capacity: 4}},
			`write only 4 bytes|"11\x00\x00"`},
		{"map of holes on a full disk", storageRun{before: "extend:f fsync:f map:f", disk: disksim.Config{Capacity: 3}},
			`map no space left on device|"\x00\x00\x00\x00"`},
		{"store that a failed sync takes back",
			storageRun{before: mapped + "sleep fsync:f load", failSyncs: true, disk: disksim.Config{Aftermath: disksim.RevertFiles}},
			`fsync input/output error|"0000"|"0000"`},
	} {
		t.Run(c.name, func(t *testing.T) {
			c.run.after += " read:f"
			assert.Equal(t, c.want, strings.Join(c.run.output(t, 1), "|"))
		})
	}
}

func TestADirectoryLooksTheSameAfterAReboot(t *testing.T) {
	run := storageRun{before: "write:tmp/b:x write:tmp/c:x write:tmp/a:x sync describe:tmp", after: "describe:tmp"}
	first := map[byte]bool{}
	for seed := range uint64(20) {
		lines := run.output(t, seed)
		require.Len(t, lines, 2)
		assert.Equal(t, lines[0], lines[1])
		first[lines[0][0]] = true
	}
	assert.Len(t, first, 3, "the seed decides the order")
}
