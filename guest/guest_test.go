package guest_test

import (
	"context"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/build"
	"github.com/seedbed-sim/seedbed/internal/host/pulse"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/sim"
)

// compiled is a program of testdata, which is compiled once.
func compiled(name string) func() (*guest.Program, error) {
	return sync.OnceValues(func() (*guest.Program, error) {
		built, err := build.Build(context.Background(), build.Options{Dir: "testdata/" + name, Stderr: os.Stderr})
		if err != nil {
			return nil, err
		}
		cache, err := os.UserCacheDir()
		if err != nil {
			return nil, err
		}
		return guest.Open(built.File, filepath.Join(cache, "seedbed", "machine"))
	})
}

var (
	probe = compiled("probe") // does what its arguments say
	early = compiled("early") // looks at its disk before main
)

// trial is a world whose nodes run the probe.
type trial struct {
	*sim.World
	net    *netsim.Network
	disk   *disksim.Disk // of the first node
	said   map[sim.NodeID][]string
	ends   []guest.Ended
	starts int
}

func try(t testing.TB, seed uint64, options guest.Options, nodes ...string) *trial {
	p, err := probe()
	require.NoError(t, err)
	tr := &trial{net: netsim.New(seed, netsim.Config{}), said: map[sim.NodeID][]string{}}
	tr.World = sim.New(sim.Config{Seed: seed, Deep: true, Network: tr.net, Disk: func(id sim.NodeID) sim.Storage {
		d := disksim.New(seed, id, disksim.Config{SyncMin: time.Millisecond, SyncMax: 2 * time.Millisecond})
		if id == 1 {
			tr.disk = d
		}
		return d
	}})
	t.Cleanup(tr.Close)
	hosts := map[string]sim.NodeID{}
	for i := range nodes {
		hosts[sim.NodeID(i+1).String()] = sim.NodeID(i + 1)
	}
	for _, deeds := range nodes {
		o := options
		o.Hosts, o.Args = hosts, append([]string{"probe"}, strings.Fields(deeds)...)
		o.Line = func(env sim.Env, line string) { tr.said[env.ID()] = append(tr.said[env.ID()], line) }
		tr.Add(p.Nodes(o))
	}
	tr.Watch(func(s *sim.Step) {
		switch f := s.Payload.(type) {
		case guest.Started:
			tr.starts++
		case guest.Ended:
			tr.ends = append(tr.ends, f)
		}
	})
	return tr
}

// run returns what the first node has printed within this time.
func (tr *trial) run(t testing.TB, d time.Duration) []string {
	tr.RunUntil(clock.Time(d))
	if v := tr.Violation(); v != nil {
		t.Fatalf("%s: %s\n%s", v.Property, v.Detail, v.Stack)
	}
	return tr.said[1]
}

func TestAProgramReachesNothingOfTheMachine(t *testing.T) {
	testtier.Long(t)
	t.Setenv("SEEDBED_SECRET", "of the machine")
	outside := filepath.Join(t.TempDir(), "secret") // the checkout's path may have spaces, which separate the probe's commands
	require.NoError(t, os.WriteFile(outside, []byte("of the machine"), 0o666))
	tr := try(t, 1, guest.Options{Env: []string{"A=b", "PATH=/bin"}}, "env time host read="+outside+" read=/proc/self/environ list=/ dial=127.0.0.1:22 dial=192.0.2.1:80 forever")
	assert.Equal(t, []string{
		"[A=b PATH=/bin HOME=/root HOSTNAME=n1] probe",
		"2026-01-01T00:00:00.000", // and some microseconds
		"n1 <nil>",
		`""  no such file or directory`,
		`"A=b\x00PATH=/bin\x00HOME=/root\x00HOSTNAME=n1\x00" ok`,
		"dev etc home mnt opt proc root run srv sys tmp usr var ok",
		"dialled  connection refused",
		"dialled  no route to host",
	}, cut(tr.run(t, 10*time.Second)))
}

// cut leaves out the microseconds of times.
func cut(lines []string) []string {
	lines = slices.Clone(lines)
	for i, line := range lines {
		if strings.HasPrefix(line, "2026-") {
			lines[i] = line[:min(len(line), 23)]
		}
	}
	return lines
}

func TestASeedRepeatsEverything(t *testing.T) {
	nodes := []string{"drawn race echo=:7000 write=x forever", "drawn race sleep=1ms talk=n1:7000 exit"}
	run := func(seed uint64) (hashes [2]uint64, said []string) {
		tr := try(t, seed, guest.Options{}, nodes...)
		tr.run(t, 5*time.Second)
		return [2]uint64{tr.Hash(), tr.DeepHash()}, slices.Concat(tr.said[1], tr.said[2])
	}
	hashes, said := run(1)
	assert.Contains(t, said, "talked")
	for name, change := range map[string]func() (undo func()){
		"nothing":      func() func() { return func() {} },
		"one thread":   func() func() { n := runtime.GOMAXPROCS(1); return func() { runtime.GOMAXPROCS(n) } },
		"many threads": func() func() { n := runtime.GOMAXPROCS(8); return func() { runtime.GOMAXPROCS(n) } },
		"garbage":      func() func() { n := debug.SetGCPercent(10); return func() { debug.SetGCPercent(n) } },
	} {
		undo := change()
		again, saidAgain := run(1)
		undo()
		assert.Equal(t, hashes, again, name)
		assert.Equal(t, said, saidAgain, name)
	}
	other, _ := run(2)
	assert.NotEqual(t, hashes, other)
}

func TestASeedDecidesTheOrderOfGoroutines(t *testing.T) {
	orders := map[string]bool{}
	for seed := range uint64(8) {
		orders[try(t, seed, guest.Options{}, "race forever").run(t, time.Second)[0]] = true
	}
	assert.Greater(t, len(orders), 4)
}

func TestWhatIsDrawnBeforeMainDiffersByStart(t *testing.T) {
	tr := try(t, 1, guest.Options{Again: time.Second}, "drawn exit", "drawn exit")
	tr.run(t, 10*time.Second)
	seen := map[string]bool{}
	for _, said := range tr.said {
		for _, line := range said {
			before, _, _ := strings.Cut(line, " ")
			assert.False(t, seen[before], "%s was drawn twice", before)
			seen[before] = true
		}
	}
	assert.Greater(t, len(seen), 10, "also where there are no snapshots any more")
}

func TestInitializationSeesTheTimeOfItsBoot(t *testing.T) {
	tr := try(t, 1, guest.Options{Delay: 2 * time.Second}, "born forever")
	tr.run(t, 5*time.Second)
	tr.Crash(1)
	tr.Restart(1)
	assert.Equal(t, []string{"00:00:02", "00:00:05"}, tr.run(t, 6*time.Second))
}

func TestAnEndlessProgramPrintsItsGoroutines(t *testing.T) {
	said := strings.Join(try(t, 1, guest.Options{Again: -1, Busy: 100}, "echo=:7000 spin").run(t, time.Second), "\n")
	assert.Regexp(t, `(?s)goroutine 1 \[runnable\]:.*main\.spin.*probe/main\.go:\d+`, said)
	assert.Regexp(t, `(?s)\[IO wait\]:.*\(\*TCPListener\)\.Accept`, said)
}

func TestTheSeedDrawsEachNodesSpeed(t *testing.T) {
	took := map[string]bool{}
	for seed := range uint64(3) {
		tr := try(t, seed, guest.Options{}, "compute forever", "compute forever")
		tr.run(t, time.Second)
		took[tr.said[1][0]], took[tr.said[2][0]] = true, true
	}
	assert.GreaterOrEqual(t, len(took), 5)
}

func TestASupervisorStartsAProgramAgain(t *testing.T) {
	tr := try(t, 1, guest.Options{Again: time.Second}, "exit")
	tr.run(t, 3500*time.Millisecond)
	assert.Equal(t, 4, tr.starts)
	assert.Equal(t, guest.Ended{Code: 3}, tr.ends[0])
}

func TestTheEndOfAProgramSaysWhy(t *testing.T) {
	testtier.Long(t)
	for deeds, why := range map[string]guest.Ended{
		"panic=oops": {Code: 2, Why: `panic: oops`},
		"spin":       {Code: 137, Exhausted: "calls", Why: "it computes without a pause, in main.spin (main.go:"},
		"stat":       {Code: 137, Exhausted: "calls", Why: "it computes without a pause, in os.Stat (stat.go:"},
		"memory":     {Code: 2, Exhausted: "memory", Why: "it asked for more than 64 MiB of memory"},
		"print":      {Code: 137, Exhausted: "output", Why: "it printed more than 64 MiB without a pause"},
	} {
		tr := try(t, 1, guest.Options{Again: -1, Memory: 64 << 20, Busy: 100}, deeds)
		tr.run(t, 5*time.Second)
		require.Len(t, tr.ends, 1, deeds)
		end := tr.ends[0]
		assert.True(t, strings.HasPrefix(end.Why, why.Why), "%s: %s", deeds, end.Why)
		end.Why = why.Why
		assert.Equal(t, why, end, deeds)
	}
}

func TestMemoryEndsAlsoWithoutALimit(t *testing.T) {
	tr := try(t, 1, guest.Options{Again: -1}, "reserve")
	tr.run(t, time.Second)
	assert.Equal(t, []guest.Ended{{Code: 2, Exhausted: "memory", Why: "it asked for more than 1024 MiB of memory"}}, tr.ends)
}

func TestAProgramThatComputesSaysSo(t *testing.T) {
	before := pulse.Beats()
	try(t, 1, guest.Options{Again: -1, Busy: 100}, "spin").run(t, time.Second)
	assert.GreaterOrEqual(t, pulse.Beats()-before, uint64(4))
}

func TestOpenNamesTheCallerOfAMissingFunction(t *testing.T) {
	testtier.Long(t)
	_, err := compiled("linkname")()
	require.ErrorContains(t, err, "cannot run: main.wake calls a function that is not in the program")
}

func TestAProgramRecovers(t *testing.T) {
	said := try(t, 1, guest.Options{}, "recover forever").run(t, time.Second)
	assert.Equal(t, []string{"runtime error: invalid memory address or nil pointer dereference", "and the rest is done"}, said)
}

func TestAProgramHasOneProcessor(t *testing.T) {
	o := guest.Options{Env: []string{"GOMAXPROCS=4"}}
	assert.Equal(t, []string{"1 idle 3.00s"}, try(t, 1, o, "echo=:7000 sleep=3s processors forever", "sleep=1s talk=n1:7000 forever").run(t, 4*time.Second))
}

func TestTimePassesForWhoWaitsBusily(t *testing.T) {
	tr := try(t, 1, guest.Options{}, "until=50ms forever")
	assert.Empty(t, tr.run(t, 40*time.Millisecond))
	assert.Equal(t, []string{"it is over"}, tr.run(t, 60*time.Millisecond))
}

func TestAProgramServesWhileItsClockIsFrozen(t *testing.T) {
	tr := try(t, 1, guest.Options{}, "echo=:7000 forever", "sleep=1s talk=n1:7000 forever")
	tr.run(t, time.Millisecond)
	tr.Clock(1, (*clock.Skew).Freeze)
	tr.run(t, time.Minute)
	assert.Equal(t, []string{"talked"}, tr.said[2])
}

func TestSignals(t *testing.T) {
	const sigterm = 15
	for deeds, want := range map[string]guest.Ended{"signal": {}, "forever": {Code: 128 + sigterm, Why: "signal 15"}} {
		for _, again := range []time.Duration{time.Millisecond, -1} {
			tr := try(t, 1, guest.Options{Again: again}, deeds)
			tr.run(t, time.Second)
			tr.Do(1, func(env sim.Env) { guest.Signal(env, sigterm) })
			tr.run(t, 2*time.Second)
			assert.Equal(t, []guest.Ended{want}, tr.ends)
			assert.Equal(t, 1, tr.starts, "it was to stop")
			tr.Do(1, guest.Start)
			tr.run(t, 3*time.Second)
			assert.Equal(t, 2, tr.starts)
		}
	}
}

func TestFilesOutliveACrashOnceTheyAreSynced(t *testing.T) {
	tr := try(t, 1, guest.Options{}, "read=log write=log forever")
	tr.run(t, time.Second)
	tr.Crash(1)
	tr.Restart(1)
	assert.Equal(t, []string{`""  no such file or directory`, "written ok", `"x" ok`, "written ok"}, tr.run(t, 2*time.Second))
}

// TestWhatIsWrittenThroughAMap: what was synced outlasts a crash, and the rest is up to it, if it had reached the file.
func TestWhatIsWrittenThroughAMap(t *testing.T) {
	for mode, found := range map[disksim.Mode]string{disksim.KeepAll: "found 1 1", disksim.LoseAll: "found 1 0"} {
		tr := try(t, 1, guest.Options{}, "map=f sleep=200ms sleep=1ms forever")
		assert.Equal(t, []string{"found 0 0 synced ok read 1"}, tr.run(t, time.Second))
		tr.disk.NextCrash(mode)
		tr.Crash(1)
		tr.Restart(1)
		assert.Contains(t, tr.run(t, 2*time.Second)[1], found, mode)
	}
	tr := try(t, 1, guest.Options{Again: time.Second}, "map=f exit")
	assert.Equal(t, "found 1 1 synced ok read 2", tr.run(t, 1500*time.Millisecond)[1], "the end of a program loses nothing")
	tr = try(t, 1, guest.Options{}, "map=f forever")
	tr.disk.FailSyncs(sim.Million)
	assert.Equal(t, []string{"found 0 0 synced input/output error read 1"}, tr.run(t, time.Second))
}

func TestWhatIsReadBeforeMainIsOfNow(t *testing.T) {
	testtier.Long(t)
	p, err := early()
	require.NoError(t, err)
	var said []string
	w := sim.New(sim.Config{Seed: 1, Disk: func(id sim.NodeID) sim.Storage { return disksim.New(1, id, disksim.Config{}) }})
	defer w.Close()
	w.Add(p.Nodes(guest.Options{Args: []string{"early"}, Line: func(_ sim.Env, line string) { said = append(said, line) }}))
	w.RunUntil(clock.Time(time.Second))
	w.Crash(1)
	w.Restart(1)
	w.RunUntil(clock.Time(2 * time.Second))
	assert.Equal(t, []string{"was here: false", "was here: true"}, said)
}

// processorTime is that of this process: other programs on the machine change it little.
func processorTime() time.Duration {
	var r syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &r)
	return time.Duration(r.Utime.Nano() + r.Stime.Nano())
}

// warm has the programs of the benchmarks compiled, and their snapshots made.
func warm(b *testing.B) {
	try(b, 1, guest.Options{}, "forever").run(b, time.Millisecond)
	try(b, 1, guest.Options{}, "echo=:7000 forever", "sleep=10ms talk=n1:7000 forever").run(b, time.Second)
}

// BenchmarkEcho measures a small packet with all that it costs: the engine, its deep hash, and the programs at both ends.
func BenchmarkEcho(b *testing.B) {
	packets, spent := uint64(0), time.Duration(0)
	warm(b)
	for b.Loop() {
		tr := try(b, 1, guest.Options{}, "echo=:7000 forever", "sleep=10ms talk=n1:7000 forever")
		tr.run(b, 5*time.Millisecond)
		began := processorTime()
		tr.run(b, time.Second)
		spent += processorTime() - began
		packets += tr.Count(sim.KindDeliver)
		tr.Close()
	}
	b.ReportMetric(float64(spent.Nanoseconds())/float64(packets), "ns/packet")
}

// BenchmarkBoot measures a node from its boot until its program waits.
func BenchmarkBoot(b *testing.B) {
	spent := time.Duration(0)
	warm(b)
	for b.Loop() {
		tr := try(b, 1, guest.Options{}, "forever")
		began := processorTime()
		tr.run(b, time.Millisecond)
		spent += processorTime() - began
		tr.Close()
	}
	b.ReportMetric(float64(spent.Nanoseconds())/float64(b.N), "ns/boot")
}
