package wasm

import "encoding/binary"

// Reader reads WebAssembly's encoding. It panics at the end.
type Reader struct{ rest []byte }

// Read returns a reader of code.
func Read(code []byte) *Reader { return &Reader{code} }

// Rest is what has not been read.
func (r *Reader) Rest() []byte { return r.rest }

// Byte reads one byte.
func (r *Reader) Byte() byte {
	b := r.rest[0]
	r.rest = r.rest[1:]
	return b
}

// Bytes reads n bytes.
func (r *Reader) Bytes(n int) []byte {
	b := r.rest[:n]
	r.rest = r.rest[n:]
	return b
}

// Number reads a number without a sign.
func (r *Reader) Number() int {
	v, n := binary.Uvarint(r.rest)
	r.rest = r.rest[max(n, 1):]
	return int(v)
}

// Signed reads a number with a sign.
func (r *Reader) Signed() (v int64) {
	for shift := 0; ; {
		b := r.Byte()
		v |= int64(b&0x7f) << shift
		shift += 7
		if b&0x80 == 0 {
			if b&0x40 != 0 && shift < 64 {
				v |= -1 << shift
			}
			return v
		}
	}
}

// appendSigned adds a number with a sign.
func appendSigned(b []byte, v int64) []byte {
	for {
		low := byte(v & 0x7f)
		v >>= 7
		if v == 0 && low&0x40 == 0 || v == -1 && low&0x40 != 0 {
			return append(b, low)
		}
		b = append(b, low|0x80)
	}
}
