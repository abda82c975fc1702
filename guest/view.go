package guest

import "encoding/binary"

// view is the memory that a program has now, for its calls. The runtime has the same behind an interface, which costs a call for each
// number. What is outside of it reads as nothing, and is not written.
type view []byte

func (v view) read(at, length uint32) ([]byte, bool) {
	end := uint64(at) + uint64(length)
	if end > uint64(len(v)) {
		return nil, false
	}
	return v[at:end:end], true
}

func (v view) write(at uint32, data []byte) {
	if to, ok := v.read(at, uint32(len(data))); ok {
		copy(to, data)
	}
}

func (v view) read32(at uint32) uint32 {
	if b, ok := v.read(at, 4); ok {
		return binary.LittleEndian.Uint32(b)
	}
	return 0
}

func (v view) read64(at uint32) uint64 {
	if b, ok := v.read(at, 8); ok {
		return binary.LittleEndian.Uint64(b)
	}
	return 0
}

func (v view) write32(at, number uint32) {
	if b, ok := v.read(at, 4); ok {
		binary.LittleEndian.PutUint32(b, number)
	}
}

func (v view) write64(at uint32, number uint64) {
	if b, ok := v.read(at, 8); ok {
		binary.LittleEndian.PutUint64(b, number)
	}
}
