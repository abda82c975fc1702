package guest

import (
	"errors"
	"fmt"
	"os"
	"syscall"

	"github.com/seedbed-sim/seedbed/guest/internal/jit"
)

// engine executes a program's WebAssembly. A run is the same on every engine.
type engine interface {
	// newExecutor returns an executor that sizes its memory with Reallocate.
	newExecutor(m *memory) (executor, error)
	close() error
}

// executor is an engine's part of an instance.
type executor interface {
	// pointCounter returns a count of switch points, which the engine decrements for each hook that it filters out.
	pointCounter() *uint64
	global(index int) global
	// run calls the entryPoint or the resumePoint.
	run(g *process, function string) error
	Grow(pages uint32) (previous uint32, ok bool)
	// findInterrupted returns the function whose host call ended run with err, or -1.
	findInterrupted(err error) int
	// findTrap reports whether run has ended with a trap, and in which function; that is -1 if it is unknown.
	findTrap(err error) (trap jit.Trap, function int, ok bool)
	close()
}

type global interface {
	Get() uint64
	Set(uint64)
}

// optimization is the value of the environment variable optimizeVariable.
type optimization string

const optimizeVariable = "SEEDBED_OPTIMIZE"

const (
	optimizeAuto     optimization = ""         // optimizeFull where the JIT can run, and otherwise optimizePortable
	optimizeFull     optimization = "full"     // the JIT, with intrinsics
	optimizePortable optimization = "portable" // wazero, with fewer bounds checks and with intrinsics
	optimizeOff      optimization = "off"      // wazero, with neither
)

func readOptimization() (optimization, error) {
	switch level := optimization(os.Getenv(optimizeVariable)); level {
	case optimizeAuto, optimizeFull, optimizePortable, optimizeOff:
		return level, nil
	default:
		return "", fmt.Errorf("%s is %q; set it to %s, %s or %s", optimizeVariable, level, optimizeFull, optimizePortable, optimizeOff)
	}
}

// newEngine returns the fastest engine that level and the system allow. cache may be empty.
func newEngine(i *image, level optimization, cache string) (engine, error) {
	if level == optimizeAuto || level == optimizeFull {
		e, err := newJITEngine(i)
		if err == nil {
			return e, nil
		}
		if errors.Is(err, syscall.ENOMEM) { // wazero is no way out: a node needs as much again
			return nil, describeFailedMapping("code", syscall.ENOMEM)
		}
		if level == optimizeFull {
			return nil, fmt.Errorf("%s is %s, but %w; unset it to fall back to wazero", optimizeVariable, level, err)
		}
	}
	code := i.rewriteForWazero(level)
	if cache == "" {
		return compileImage(i, code, nil)
	}
	return compileCached(i, code, cache)
}
