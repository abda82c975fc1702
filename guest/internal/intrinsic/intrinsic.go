// Package intrinsic computes hot functions of Go's library on the host: hashes, checksums, AES-GCM, and the arithmetic
// of curves and big numbers. Results are bit-exact on any CPU. Each function reports the turns that its WebAssembly
// would have counted, so a run is the same whichever side computes it. They are not constant-time.
package intrinsic

import (
	"encoding/binary"
	"strings"
)

// Function replaces a function of the library.
type Function struct {
	// Stack bounds the bytes that the original uses, with its callees. A call that might grow the stack must run it.
	Stack uint64
	// IsLeaf is set if the original has no stack check after its first turn, and so cannot be preempted.
	IsLeaf bool

	compute func(c *Call)
}

const fips = "crypto/internal/fips140/"

// ForRelease returns the functions by name. Signatures and turns are only known for some releases of Go.
func ForRelease(release string) map[string]*Function {
	gcm, feSquare := gcmCost126, "feSquareGeneric"
	switch {
	case strings.HasPrefix(release, "go1.26."):
	case strings.HasPrefix(release, "go1.27."):
		gcm, feSquare = gcmCost127, "feSquare"
	default:
		return nil
	}
	return map[string]*Function{
		fips + "sha256.blockGeneric":             {512, true, sha256Blocks.compute},
		fips + "sha512.blockGeneric":             {1024, true, sha512Blocks.compute},
		"hash/crc32.slicingUpdate":               {128, true, updateCRC},
		fips + "aes/gcm.sealGeneric":             {2048, false, gcm.seal},
		fips + "aes/gcm.openGeneric":             {2048, false, gcm.open},
		fips + "edwards25519/field.feMulGeneric": {1024, false, product.multiply25519},
		fips + "edwards25519/field." + feSquare:  {1024, false, square.multiply25519},
		fips + "nistec/fiat.p256Mul":             {1024, true, product.multiplyP256},
		fips + "nistec/fiat.p256Square":          {1024, true, square.multiplyP256},
		fips + "bigmod.addMulVVWWasm":            {128, true, addProductInPlace},
		"math/big.addMulVVWW_g":                  {128, true, addProductOfSlices},
	}
}

// Call is one call of a Function.
type Call struct {
	Memory    []byte
	Arguments uint32 // their address; the results follow them
	MostTurns int

	turns             int
	isInvalid, isDone bool
}

// Run performs the call, unless it is unusual or takes too many turns. In that case it leaves memory as it is.
func (c *Call) Run(f *Function) (turns int, ok bool) {
	f.compute(c)
	return c.turns, c.isDone
}

// accept must follow all calls of bytes, and precede all writes.
func (c *Call) accept(turns int) bool {
	c.turns, c.isDone = turns, !c.isInvalid && turns <= c.MostTurns
	return c.isDone
}

var le = binary.LittleEndian

func (c *Call) frame(word int) []byte { return c.Memory[int(c.Arguments)+8*word:] }
func (c *Call) word(i int) uint64     { return le.Uint64(c.frame(i)) }

// bytes returns the memory to which word i points. The original reports a bad pointer in its own way.
func (c *Call) bytes(i int, length uint64) []byte {
	at, size := c.word(i), uint64(len(c.Memory))
	if at == 0 && length > 0 || at > size || length > size-at {
		c.isInvalid = true
		return nil
	}
	return c.Memory[at : at+length : at+length]
}

// slice returns the []byte that begins at word i.
func (c *Call) slice(i int) []byte { return c.bytes(i, c.word(i+1)) }
