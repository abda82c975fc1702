package unwind

import (
	"bytes"
	"encoding/binary"
	"iter"
)

// memory is a program's address space. A program may have overwritten anything, so addresses outside of it read as zero.
type memory []byte

func (m memory) from(at uint64) []byte { return m[min(at, uint64(len(m))):] }

func (m memory) read8(at uint64) uint64 {
	if b := m.from(at); len(b) >= 1 {
		return uint64(b[0])
	}
	return 0
}

func (m memory) read32(at uint64) uint64 {
	if b := m.from(at); len(b) >= 4 {
		return uint64(binary.LittleEndian.Uint32(b))
	}
	return 0
}

func (m memory) read64(at uint64) uint64 {
	if b := m.from(at); len(b) >= 8 {
		return binary.LittleEndian.Uint64(b)
	}
	return 0
}

func (m memory) readString(at, length uint64) string {
	b := m.from(at)
	return string(b[:min(length, uint64(len(b)))])
}

func (m memory) readCString(at uint64) string {
	text, _, _ := bytes.Cut(m.from(at), []byte{0})
	return string(text)
}

// findAll yields the addresses at which a pattern occurs.
func (m memory) findAll(pattern []byte) iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		for at := 0; ; at++ {
			i := bytes.Index(m[at:], pattern)
			if at += i; i < 0 || !yield(uint64(at)) {
				return
			}
		}
	}
}

// findPointers yields the addresses of the pointers to a text.
func (m memory) findPointers(text string) iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		for target := range m.findAll([]byte(text)) {
			for at := range m.findAll(binary.LittleEndian.AppendUint64(nil, target)) {
				if at%8 == 0 && !yield(at) {
					return
				}
			}
		}
	}
}
