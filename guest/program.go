// Package guest runs a real Go program as a node of a simulated world: one that knows nothing of it, compiled to WebAssembly by
// package guest/build. Its clocks, randomness, files, sockets, arguments and variables are those of its node, so that all faults
// reach it and one seed decides what it does. It is not a sandbox for strangers' code, and it runs one thread.
//
// Begin with Open, and make nodes with Program.Nodes. Package guest/world describes a whole cluster in a file.
package guest

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"runtime"

	"github.com/seedbed-sim/seedbed/internal/host/shortage"
)

// Program is a compiled program. It can be many nodes, in many worlds at once.
type Program struct {
	command string // of a native program, which has an empty image and no engine

	level     optimization
	engine    engine
	image     *image
	snapshots snapshots
	pool      pool

	recordCoverage func(memory []byte) // nil unless it has coverage counters
}

// Open reads a program that package guest/build has made. On Linux for amd64, each function is compiled at its first
// call. Elsewhere Open compiles them all, which can take half a minute; cache is a directory that keeps the result, or
// empty for none. Damaged files in it are rebuilt. Only seedbed's own cache, which world.Cache names, has a size limit.
//
// If the host runs out of memory or address space from now on, the process prints one line and exits with code 2.
func Open(file, cache string) (*Program, error) {
	level, err := readOptimization()
	if err != nil {
		return nil, err
	}
	shortage.WatchMemory()
	image := new(image)
	data, err := image.readFile(file)
	if err != nil {
		return nil, err
	}
	err = image.parseModule(data)
	if _, unresolved := errors.AsType[*unresolvedError](err); unresolved {
		return nil, fmt.Errorf("%s cannot run: %w", file, err)
	}
	if err != nil {
		return nil, fmt.Errorf("%s is not a guest program: %w; create one with seedbed build", file, err)
	}
	p := &Program{level: level, image: image}
	if p.engine, err = newEngine(image, level, cache); err != nil {
		return nil, cmp.Or(shortage.Find(err), fmt.Errorf("%s cannot be compiled: %w", file, err))
	}
	p.pool.data = newDataFile(image.data)
	return p, nil
}

// Mentions reports whether the program has a text in its data, such as the name of a file that it may look for.
func (p *Program) Mentions(text string) bool {
	defer runtime.KeepAlive(p.image)
	return bytes.Contains(p.image.data, []byte(text))
}

// IsNative reports whether OpenCommand has made the program.
func (p *Program) IsNative() bool { return p.command != "" }

// Close frees what the program holds. No world may run it any more.
func (p *Program) Close() error {
	if p.command != "" {
		return nil
	}
	p.pool.close()
	return p.engine.close()
}
