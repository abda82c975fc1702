// Package guest runs a real Go program as a node of a simulated world: one that knows nothing of it, compiled to WebAssembly by
// package guest/build. Its clocks, randomness, files, sockets, arguments and variables are those of its node, so that all faults
// reach it and one seed decides what it does. It is not a sandbox for strangers' code, and it runs one thread.
//
// Begin with Open, and make nodes with Program.Nodes. Package guest/world describes a whole cluster in a file.
package guest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/experimental"
)

// Program is a compiled program. It can be many nodes, in many worlds at once.
type Program struct {
	runtime   wazero.Runtime
	module    wazero.CompiledModule
	image     *image
	snapshots snapshots
	pool      pool

	recordCoverage func(memory []byte) // nil unless it has coverage counters
}

// Open reads a program that package guest/build has made. Compiling it to machine code can take half a minute; cache is a folder
// that keeps the result for the next time, or empty for none. Damaged files in it are rebuilt. Only seedbed's own cache,
// which world.Cache names, has a size limit.
func Open(file, cache string) (*Program, error) {
	data, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	image, err := newImage(data)
	if _, unresolved := errors.AsType[*unresolvedError](err); unresolved {
		return nil, fmt.Errorf("%s cannot run: %w", file, err)
	}
	if err != nil {
		return nil, fmt.Errorf("%s is not a guest program: %w; create one with seedbed build", file, err)
	}
	var p *Program
	if cache == "" {
		p, err = compileImage(image, nil)
	} else {
		p, err = compileCached(image, cache)
	}
	if err != nil {
		return nil, fmt.Errorf("%s cannot be compiled: %w", file, err)
	}
	return p, nil
}

// compileImage compiles a program to machine code, or loads that from compiled, which may be nil.
func compileImage(image *image, compiled wazero.CompilationCache) (_ *Program, err error) {
	config := wazero.NewRuntimeConfig().WithDebugInfoEnabled(false) // with no limit of memory: a process has its own, and learns when that is reached
	if compiled != nil {
		config = config.WithCompilationCache(compiled)
	}
	ctx := context.Background()
	p := &Program{image: image, runtime: wazero.NewRuntimeWithConfig(ctx, config)}
	if err := errors.Join(registerHostModule(ctx, p.runtime, "wasi_snapshot_preview1", wasiCalls), registerHostModule(ctx, p.runtime, hostModule, hostCalls)); err != nil {
		return nil, errors.Join(err, p.Close())
	}
	p.module, err = p.runtime.CompileModule(experimental.WithCompilationWorkers(ctx, runtime.GOMAXPROCS(0)), image.code)
	if err != nil {
		return nil, errors.Join(err, p.Close())
	}
	return p, nil
}

// Mentions reports whether the program has a text in its data, such as the name of a file that it may look for.
func (p *Program) Mentions(text string) bool {
	return slices.ContainsFunc(p.image.data, func(s segment) bool { return bytes.Contains(s.data, []byte(text)) })
}

// Close frees what the program holds. No world may run it any more.
func (p *Program) Close() error {
	err := p.runtime.Close(context.Background())
	p.pool.close()
	return err
}
