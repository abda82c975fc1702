package build_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/build"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/sim"
)

// TestAProgramFindsAMachine runs a program that uses all that this package adds to the standard library.
func TestAProgramFindsAMachine(t *testing.T) {
	testtier.Long(t)
	if testing.Short() {
		t.Skip("compiles much of the standard library")
	}
	p, err := build.Build(t.Context(), build.Options{Dir: unpack(t, "machine"), Output: t.TempDir() + "/machine.wasm"})
	require.NoError(t, err)
	program, err := guest.Open(p.File, "")
	require.NoError(t, err)
	defer program.Close()

	first := runMachine(program, 1)
	isDrawn := func(line string) bool { return strings.HasPrefix(line, "drawn ") }
	assert.Equal(t, []string{
		"process [machine -x] /root before main 2026-01-01T00:00:00Z",
		"by hand 886",
		"folder <nil> <nil>",
		"in /data/x <nil>",
		"file <nil>",
		"sync <nil> 3",
		"lock <nil> true",
		"map <nil> xabcx <nil>",
		"map to write <nil> yz <nil> <nil>",
		"error open nowhere: no such file or directory",
		"name n1 <nil> [10.0.0.1] [127.0.0.1/8 10.0.0.1/8 ::1/128]",
		"listen [::]:7000 <nil>",
		"again listen tcp :7000: bind: address already in use",
		"echo hello from 10.0.0.1:7000 <nil> 10.0.0.1:7000",
		"refused dial tcp 127.0.0.1:9: connect: connection refused true",
		"canceled dial tcp: lookup localhost: operation was canceled",
		"early user defined signal 1",
		"ignored <nil>",
		"own <nil> user defined signal 2",
		"term",
		"ended: signal 15",
	}, slices.DeleteFunc(slices.Clone(first), isDrawn))

	assert.Equal(t, first, runMachine(program, 1), "one seed is one run")
	drawn := map[string]bool{}
	for seed := range uint64(4) {
		lines := runMachine(program, seed)
		for part := range strings.FieldsSeq(lines[slices.IndexFunc(lines, isDrawn)]) {
			drawn[part] = true
		}
	}
	assert.Len(t, drawn, 1+4+4, "each seed has its own random numbers, and its own order of goroutines")
}

func runMachine(p *guest.Program, seed uint64) (lines []string) {
	disk := disksim.Config{SyncMin: 5 * time.Millisecond}
	w := sim.New(sim.Config{Seed: seed, Disk: func(id sim.NodeID) sim.Storage { return disksim.New(seed, id, disk) }})
	defer w.Close()
	id := w.Add(p.Nodes(guest.Options{
		Args: []string{"machine", "-x"}, Env: []string{"HOME=/root"}, Again: -1,
		Line: func(_ sim.Env, line string) { lines = append(lines, line) },
	}))
	for _, signal := range []int{10, 15, 15} {
		w.RunUntil(w.Now() + clock.Time(time.Second))
		w.Do(id, func(env sim.Env) { guest.Signal(env, signal) })
	}
	w.RunUntil(w.Now() + clock.Time(time.Second))
	return append(lines, "ended: "+w.Node(id).(sim.Inspector).Inspect().(guest.State).Why)
}
