package intrinsic

import (
	"crypto/sha256"
	"crypto/sha512"
	"encoding"
	"hash"
	"hash/crc32"
	"slices"
	"sync"
)

// shaBlocks computes the compression function of SHA-2, which the library exposes only through a marshaled state.
type shaBlocks struct {
	wordSize, rounds int
	hashers          sync.Pool
}

type hasher struct {
	hash.Hash
	state []byte // marshaled: four bytes for its type, and then the eight words
}

var (
	sha256Blocks = shaBlocks{4, 64, sync.Pool{New: func() any { return &hasher{Hash: sha256.New()} }}}
	sha512Blocks = shaBlocks{8, 80, sync.Pool{New: func() any { return &hasher{Hash: sha512.New()} }}}
)

// compute is blockGeneric(dig *Digest, p []byte).
func (s *shaBlocks) compute(c *Call) {
	words, data, blockSize := c.bytes(0, uint64(8*s.wordSize)), c.slice(1), 16*s.wordSize
	blocks := len(data) / blockSize
	if !c.accept(1 + blocks*(s.rounds+1)) {
		return
	}
	h := s.hashers.Get().(*hasher)
	defer s.hashers.Put(h)
	swapBytes(h.marshal()[:len(words)], words, s.wordSize)
	if err := h.Hash.(encoding.BinaryUnmarshaler).UnmarshalBinary(h.state); err != nil {
		panic(err)
	}
	h.Write(data[:blocks*blockSize])
	swapBytes(words, h.marshal(), s.wordSize)
}

// marshal returns the state from its words on.
func (h *hasher) marshal() []byte {
	h.state, _ = h.Hash.(encoding.BinaryAppender).AppendBinary(h.state[:0]) // which never fails
	return h.state[4:]
}

// swapBytes fills to with the words of from, in the other byte order.
func swapBytes(to, from []byte, wordSize int) {
	copy(to, from)
	for word := range slices.Chunk(to, wordSize) {
		slices.Reverse(word)
	}
}

// updateCRC is slicingUpdate(crc uint32, tab *slicing8Table, p []byte) uint32.
func updateCRC(c *Call) {
	const polynomialAt, shortestSliced = 4 * 128, 16
	table, data := c.bytes(1, polynomialAt+4), c.slice(2)
	turns := 1 + len(data)
	if len(data) >= shortestSliced {
		turns += 1 - (len(data)-1)/8*7 // one turn for eight bytes
	}
	if c.accept(turns) {
		le.PutUint32(c.frame(5), crc32.Update(uint32(c.word(0)), crc32.MakeTable(le.Uint32(table[polynomialAt:])), data))
	}
}
