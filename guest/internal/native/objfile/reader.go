package objfile

import (
	"bytes"
	"encoding/binary"
)

// maxStringBytes bounds the cost of a name in a table without terminators.
const maxStringBytes = 4096

// A Reader decodes the numbers of DWARF. After an error, Failed is set, Rest is empty and every read returns zero.
type Reader struct {
	Rest    []byte
	Address uint64 // of Rest[0]
	Failed  bool
}

func (r *Reader) Fail() {
	r.Rest = nil
	r.Failed = true
}

func (r *Reader) Bytes(n uint64) []byte {
	if n > uint64(len(r.Rest)) {
		r.Fail()
		return nil
	}
	b := r.Rest[:n]
	r.Rest = r.Rest[n:]
	r.Address += n
	return b
}

// Unsigned reads a little-endian number of 1 to 8 bytes.
func (r *Reader) Unsigned(size uint64) uint64 {
	var b [wordBytes]byte
	copy(b[:], r.Bytes(size))
	return le.Uint64(b[:])
}

// Signed is like Unsigned, but extends the sign. The result is unsigned for the sake of address arithmetic.
func (r *Reader) Signed(size uint64) uint64 { return extendSign(r.Unsigned(size), 8*size) }

func (r *Reader) Byte() byte     { return byte(r.Unsigned(1)) }
func (r *Reader) Uint32() uint32 { return uint32(r.Unsigned(4)) }
func (r *Reader) Uint64() uint64 { return r.Unsigned(8) }

func (r *Reader) ULEB128() uint64 {
	value, _ := r.readLEB128()
	return value
}

func (r *Reader) SLEB128() uint64 { return extendSign(r.readLEB128()) }

func (r *Reader) readLEB128() (value, width uint64) {
	for range binary.MaxVarintLen64 {
		b := r.Byte()
		value |= uint64(b&0x7f) << width
		width += 7
		if b&0x80 == 0 {
			return value, min(width, 64)
		}
	}
	r.Fail()
	return 0, 64
}

// split moves the next n bytes to a reader of their own.
func (r *Reader) split(n uint64) Reader {
	address := r.Address
	b := r.Bytes(n)
	return Reader{Rest: b, Address: address, Failed: r.Failed}
}

func extendSign(value, width uint64) uint64 { return uint64(int64(value<<(64-width)) >> (64 - width)) }

// The accessors below clip to their table, and return zero for an index outside it.

func skip(b []byte, n uint64) []byte { return b[min(n, uint64(len(b))):] }

func cut(b []byte, offset, length uint64) []byte {
	b = skip(b, offset)
	return b[:min(length, uint64(len(b)))]
}

func wordAt(table []byte, index uint64) uint64 {
	if index >= uint64(len(table)/wordBytes) {
		return 0
	}
	return le.Uint64(table[index*wordBytes:])
}

func uint32At(table []byte, index uint64) uint32 {
	if index >= uint64(len(table)/4) {
		return 0
	}
	return le.Uint32(table[index*4:])
}

func stringAt(table []byte, offset uint32) string {
	s, _, _ := bytes.Cut(cut(table, uint64(offset), maxStringBytes), []byte{0})
	return string(s)
}
