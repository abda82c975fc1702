package guest

import (
	"os"
	"runtime/debug"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/guest/build"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

// memoryErrors has a pattern for the reason of each exit of testdata/traps, followed by its output.
var memoryErrors = map[string]string{
	"load":      `goroutine 1 \[running\]: main.load\S+ \S+main.go:19 main.main\S+ \S+main.go:67$`,
	"store":     `latest call was at main.go:81\].*running\]: main.main`,
	"copy":      `running\]: main.copyPage\S+ \S+main.go:22 main.main`,
	"compare":   `main.compare\S+ \S+main.go:25 main.main`,
	"call":      `invalid table access.*running\]: main.call\S+ \S+main.go:30 main.main`,
	"init":      `out of bounds.*main.load.*main.init`,
	"goroutine": `^wasm error: out of bounds.*gogo`,
	"recursion": `^stack overflow in main.recurse \(main.go:41\): `,
	"garbage":   `^stack overflow in main.recurse \(main.go:41\): `,
	"heap":      `^it asked for more than 32 MiB`,
}

func openTraps(t *testing.T, level optimization) *Program {
	built, err := build.Build(t.Context(), build.Options{Dir: "testdata/traps", Stderr: os.Stderr})
	require.NoError(t, err)
	t.Setenv(optimizeVariable, string(level))
	p, err := Open(built.File, "")
	require.NoError(t, err)
	t.Cleanup(func() { p.Close() })
	return p
}

func TestMemoryErrorsAreLocated(t *testing.T) {
	p := openTraps(t, optimizeAuto)
	for name, want := range memoryErrors {
		o := runOnce(p, "traps", name)
		output := strings.ReplaceAll(strings.Join(o.Lines, " "), "\t", "")
		assert.Regexp(t, want, o.End.Why+" "+output, name)
	}
}

func TestMemoryErrorsAreTheSameOnAllEngines(t *testing.T) {
	testtier.Long(t)
	if testing.Short() {
		t.Skip("wazero compiles slowly under the race detector")
	}
	fastest := openTraps(t, optimizeAuto)
	for _, level := range []optimization{optimizeOff, optimizePortable} {
		p := openTraps(t, level)
		for name := range memoryErrors {
			assert.Equal(t, runOnce(p, "traps", name), runOnce(fastest, "traps", name), "%s with %s", name, level)
		}
	}
}

func TestGuardRegionFaults(t *testing.T) {
	m, err := newMemory()
	require.NoError(t, err)
	defer m.Free()
	guard := m.mapped[len(m.all):]
	if len(guard) == 0 {
		t.Skip("only the JIT needs a guard region")
	}
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	assert.NotPanics(t, func() { m.all[len(m.all)-1] = 1 })
	assert.Panics(t, func() { guard[0] = 1 })
	assert.Panics(t, func() { guard[len(guard)-1] = 1 })
}
