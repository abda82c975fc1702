package backtrace

import (
	"sync"

	"github.com/ianlancetaylor/demangle"

	"github.com/seedbed-sim/seedbed/guest/internal/native/objfile"
)

// A Module is a mapped file. It is parsed on first use, and is safe for concurrent use.
type Module struct {
	path  string
	file  func() *objfile.File // returns nil if it is no ELF file
	debug func() *debugInfo    // returns nil if it has none

	mu        sync.Mutex // also guards the debugInfo, since debug/dwarf fills caches as it reads
	locations map[uint64][]objfile.Location
}

// NewModule returns the module for a file's content, which must not change afterwards. The path only labels frames.
func NewModule(path string, elf []byte) *Module {
	return &Module{
		path:      path,
		file:      sync.OnceValue(func() *objfile.File { return objfile.Open(elf) }),
		debug:     sync.OnceValue(func() *debugInfo { return readDebugInfo(elf) }),
		locations: map[uint64][]objfile.Location{},
	}
}

// locate returns at least one location for an address: the calls inlined there, from the innermost, and then its function.
func (m *Module) locate(address uint64) []objfile.Location {
	if function, ok := m.file().FindGoFunction(address); ok {
		return function.Locate(address)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	locations, cached := m.locations[address]
	if cached {
		return locations
	}
	if debug := m.debug(); debug != nil {
		locations = debug.locate(address)
	}
	if len(locations) == 0 {
		locations = []objfile.Location{{}}
	}
	if symbol, ok := m.file().FindSymbol(address); ok {
		locations[len(locations)-1].Function = demangleName(symbol.Name())
	}
	m.locations[address] = locations
	return locations
}

// demangleName returns the source form of a C++ or Rust name, without parameters, and any other name unchanged.
func demangleName(symbol string) (name string) {
	const maxLengthLog2 = 10
	name = symbol
	defer ignorePanic()
	return demangle.Filter(symbol, demangle.NoParams, demangle.NoTemplateParams, demangle.MaxLength(maxLengthLog2))
}

// ignorePanic is deferred around libraries that are not hardened against malformed files. A stack without names is still useful.
func ignorePanic() { _ = recover() }
