package guest

import (
	"bytes"
	"fmt"
	"os"
	"slices"
)

// pageSize is the unit in which memory grows.
const pageSize = 1 << 16

type segment struct {
	at   uint32
	data []byte
}

// memory is what one process after the other has for its own: address space for all that it may ever use, so that it stays where it is
// when it grows. The system gives pages when they are first touched, which costs more than copying them does, so memory is used again.
type memory struct {
	all    []byte
	shared int // bytes that it has in common with all processes, from the beginning
	used   int // bytes that may be other than zero
	first  int // bytes that its process begins with

	process *process // nil until it has begun
}

func newMemory() (memory, error) {
	all, err := reserve(MostMemory)
	if err != nil {
		return memory{}, fmt.Errorf("cannot allocate memory for a program: %w", err)
	}
	return memory{all: all}, nil
}

// restore has the memory be that of a snapshot, and zero behind it. The file has what all processes share.
func (m *memory) restore(s *snapshot, file *os.File) (err error) {
	if m.shared > s.shared {
		err = blank(m.all[:m.shared])
	}
	if s.shared > 0 && err == nil { // anew each time: what a process has written there goes with it
		err = show(m.all[:s.shared], file)
	}
	if err != nil {
		return fmt.Errorf("cannot allocate memory for a program: %w", err)
	}
	done := s.shared
	for _, part := range s.memory {
		m.clear(done, int(part.at))
		done = int(part.at) + copy(m.all[part.at:], part.data)
	}
	m.clear(done, m.used)
	m.shared, m.used, m.first = s.shared, s.size, s.size
	return nil
}

// clear makes a part of the memory zero. It does not touch what nobody has used, so the system need not give pages for that.
func (m *memory) clear(from, to int) {
	if to = min(to, m.used); from < to {
		clear(m.all[from:to])
	}
}

// copyNonzeroRanges returns copies of the parts of memory behind a place that are not zero. Most of a Go program's variables are, before main.
func copyNonzeroRanges(memory []byte, from int) (parts []segment) {
	var zeros [4096]byte
	for at := from; at < len(memory); at += len(zeros) {
		begin := at
		for at < len(memory) && !bytes.Equal(memory[at:at+len(zeros)], zeros[:]) {
			at += len(zeros)
		}
		if at > begin {
			parts = append(parts, segment{at: uint32(begin), data: slices.Clone(memory[begin:at])})
		}
	}
	return parts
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
		release(m.all)
		m.all = nil
	}
}
