package guest

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/seedbed-sim/seedbed/guest/internal/jit"
	"github.com/seedbed-sim/seedbed/internal/host/shortage"
)

// pageSize is the unit in which memory grows.
const pageSize = 1 << 16

// memory is what one process after the other has for its own: address space for all that it may ever use, so that it stays where it is
// when it grows. The system gives pages when they are first touched, which costs more than copying them does, so memory is used again.
type memory struct {
	mapped []byte // all, and then the guard region
	all    []byte
	used   int // bytes that may be other than zero
	first  int // bytes that its process begins with

	process *process // nil until it has begun
}

func newMemory() (memory, error) {
	mapped, err := reserveGuarded(MostMemory, jit.ChooseGuardSize(MostMemory))
	if err != nil {
		return memory{}, describeFailedMapping("memory", err)
	}
	return memory{mapped: mapped, all: mapped[:MostMemory:MostMemory]}, nil
}

// describeFailedMapping blames the host, whatever the errno: no program has a say in these mappings.
func describeFailedMapping(part string, err error) error {
	return &shortage.Error{Resource: shortage.AddressSpace, Cause: fmt.Errorf("mapping a program's %s: %w", part, err)}
}

// restore has the memory be that of a snapshot, and zero behind it.
func (m *memory) restore(s *snapshot, data *dataFile) error {
	done := len(data.content)
	if done > s.size {
		return errors.New("the program's data does not fit into its memory")
	}
	if err := data.loadInto(m.all); err != nil {
		return describeFailedMapping("memory", err)
	}
	for _, p := range s.pages {
		m.clear(done, p.address)
		done = max(done, p.address+copy(m.all[p.address:], p.content[:]))
	}
	m.clear(done, m.used)
	m.used, m.first = s.size, s.size
	return nil
}

// clear zeroes whole pages. It skips those that are zero: writing would make them resident, and much of a Go heap is never touched.
func (m *memory) clear(from, to int) {
	for at := from; at < min(to, m.used); at += snapshotPageSize {
		if content := m.all[at : at+snapshotPageSize]; !bytes.Equal(content, zeroPage[:]) {
			clear(content)
		}
	}
}

// Reallocate implements experimental.LinearMemory.
func (m *memory) Reallocate(size uint64) []byte {
	switch {
	case m.process == nil && m.first > 0:
		size = uint64(m.first)
	case m.process == nil: // the instance is being made
	case size > uint64(m.process.memoryLimit()):
		m.process.starved = true
		return nil
	default:
		m.used, m.process.memory = max(m.used, int(size)), m.all[:size]
	}
	return m.all[:size:len(m.all)]
}

// Free implements experimental.LinearMemory.
func (m *memory) Free() {
	if m.all != nil {
		release(m.mapped)
		m.mapped, m.all = nil, nil
	}
}
