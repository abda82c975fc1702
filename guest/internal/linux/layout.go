package linux

import "encoding/binary"

// Encode writes a structure of fixed size to the start of b, which must be long enough. Its fields must spell out all
// padding. Encode uses reflection, so the structures of frequent calls have methods instead.
func Encode[T any](b []byte, structure T) {
	if _, err := binary.Encode(b, binary.LittleEndian, structure); err != nil {
		panic(err)
	}
}

// Append is Encode at the end of b.
func Append[T any](b []byte, structure T) []byte {
	start := len(b)
	b = append(b, make([]byte, binary.Size(structure))...)
	Encode(b[start:], structure)
	return b
}

// Decode is the inverse of Encode. It returns false and zeros if b is too short.
func Decode[T any](b []byte) (structure T, ok bool) {
	_, err := binary.Decode(b, binary.LittleEndian, &structure)
	return structure, err == nil
}
