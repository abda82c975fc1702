package guest

import (
	"errors"
	"os"
	"runtime"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/guest/build"
	"github.com/seedbed-sim/seedbed/guest/internal/intrinsic"
	"github.com/seedbed-sim/seedbed/guest/internal/jit"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/sim"
)

type outcome struct {
	Lines []string
	End   Ended
	Hash  uint64
}

func runOnce(p *Program, args ...string) (o outcome) {
	w := sim.New(sim.Config{Seed: 1, Disk: func(id sim.NodeID) sim.Storage { return disksim.New(1, id, disksim.Config{}) }})
	defer w.Close()
	options := Options{Args: args, Again: -1, Line: func(_ sim.Env, line string) { o.Lines = append(o.Lines, line) }}
	if slices.Contains(args, "spin") {
		options.Busy = 10
	}
	if args[0] == "traps" {
		options.Memory = 32 << 20
	}
	w.Add(p.Nodes(options))
	w.Watch(func(s *sim.Step) {
		if end, ok := s.Payload.(Ended); ok {
			o.End = end
		}
	})
	w.RunUntil(clock.Time(time.Minute))
	o.Hash = w.Hash()
	return o
}

func TestOptimizationsKeepRuns(t *testing.T) {
	testtier.Long(t)
	if testing.Short() {
		t.Skip("wazero compiles the program twice, which takes minutes under the race detector")
	}
	built, err := build.Build(t.Context(), build.Options{Dir: "testdata/compute", Stderr: os.Stderr})
	require.NoError(t, err)
	requireJIT := os.Getenv("CI") == "true" && runtime.GOOS == "linux" && runtime.GOARCH == "amd64"
	var programs []*Program
	for _, level := range []optimization{optimizeOff, optimizePortable, optimizeFull} {
		t.Setenv(optimizeVariable, string(level))
		p, err := Open(built.File, "")
		if errors.Is(err, jit.ErrUnavailable) && !requireJIT {
			t.Logf("comparing only wazero's settings: %v", err)
			continue
		}
		require.NoError(t, err)
		defer p.Close()
		_, usesJIT := p.engine.(*jitEngine)
		require.Equal(t, level == optimizeFull, usesJIT, "whether %s uses the JIT", level)
		programs = append(programs, p)
	}
	t.Setenv(optimizeVariable, "")
	byDefault, err := Open(built.File, "")
	require.NoError(t, err)
	defer byDefault.Close()
	assert.IsType(t, programs[len(programs)-1].engine, byDefault.engine, "the default is the fastest engine")

	compare := func(args ...string) outcome {
		reference := runOnce(programs[0], args...)
		for _, p := range programs[1:] {
			assert.Equal(t, reference, runOnce(p, args...), "%s with %s", args, p.level)
		}
		return reference
	}
	assert.Len(t, compare("compute").Lines, 640)
	for crash, why := range map[string]string{
		"overrun": "out of bounds", "copy": "out of bounds", "call": "invalid table access", "nil": "nil pointer", "spin": endless,
	} {
		assert.Contains(t, compare("compute", crash).End.Why, why)
	}

	hooked := 0
	for _, f := range programs[0].image.hookTable.intrinsics {
		if f != nil {
			hooked++
		}
	}
	assert.Positive(t, hooked)
	assert.Len(t, intrinsic.ForRelease(built.Release), hooked, "the program has every intrinsic")
}

func TestUnknownOptimizationIsRejected(t *testing.T) {
	t.Setenv(optimizeVariable, "0")
	_, err := Open("program.wasm", "")
	assert.EqualError(t, err, `SEEDBED_OPTIMIZE is "0"; set it to full, portable or off`)
}

// BenchmarkIntrinsics runs each computation on 1,280 bytes, in the guest and on the host.
func BenchmarkIntrinsics(b *testing.B) {
	built, err := build.Build(b.Context(), build.Options{Dir: "testdata/compute", Stderr: os.Stderr})
	require.NoError(b, err)
	p, err := Open(built.File, "")
	require.NoError(b, err)
	defer p.Close()
	runOnce(p, "compute") // translates the code
	for _, name := range []string{"sha256", "sha512", "crc32", "gcm", "ed25519", "p256", "rsa", "big"} {
		for _, p.level = range []optimization{optimizeOff, optimizeFull} { // on the same engine
			b.Run(name+"/"+string(p.level), func(b *testing.B) {
				require.Zero(b, runOnce(p, "compute", name, strconv.Itoa(b.N)).End)
			})
		}
	}
}
