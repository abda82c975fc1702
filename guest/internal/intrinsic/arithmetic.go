package intrinsic

import "math/bits"

// WebAssembly has neither a full product nor a carry, so these functions are the slowest of the library.

// secondFactor is the argument that has it, in (product, x, y *element). A square has no y.
type secondFactor int

const (
	square  secondFactor = 1
	product secondFactor = 2
)

// readElements returns elements of a prime field, whose least significant limb comes first.
func (f secondFactor) readElements(c *Call, limbs uint64) (out, x, y []byte, ok bool) {
	return c.bytes(0, 8*limbs), c.bytes(1, 8*limbs), c.bytes(int(f), 8*limbs), c.accept(0)
}

func limb(element []byte, i int) uint64 { return le.Uint64(element[8*i:]) }

// multiplyAdd returns x×y + a + b, which always fits.
func multiplyAdd(x, y, a, b uint64) (high, low uint64) {
	high, low = bits.Mul64(x, y)
	low, first := bits.Add64(low, a, 0)
	low, second := bits.Add64(low, b, 0)
	return high + first + second, low
}

type wideSum struct{ high, low uint64 }

func (s wideSum) plus(x, y uint64) wideSum {
	high, low := bits.Mul64(x, y)
	s.low, low = bits.Add64(s.low, low, 0)
	s.high, _ = bits.Add64(s.high, high, low)
	return s
}

// multiply25519 multiplies modulo 2²⁵⁵−19 with limbs of 51 bits. Like the library, it propagates carries exactly twice.
func (f secondFactor) multiply25519(c *Call) {
	const limbs, width, mask = 5, 51, 1<<51 - 1
	out, x, y, ok := f.readElements(c, limbs)
	if !ok {
		return
	}
	x, y = x[:8*limbs], y[:8*limbs]
	var sums [limbs]uint64
	var carry uint64
	y0, y1, y2, y3, y4 := limb(y, 0), 19*limb(y, 4), 19*limb(y, 3), 19*limb(y, 2), 19*limb(y, 1) // the factors of column 0
	for column := range sums {
		if column > 0 {
			y0, y1, y2, y3, y4 = limb(y, column), y0, y1, y2, y3
		}
		s := wideSum{}.plus(limb(x, 0), y0).plus(limb(x, 1), y1).plus(limb(x, 2), y2).plus(limb(x, 3), y3).plus(limb(x, 4), y4)
		sums[column], carry = s.low&mask+carry, s.high<<(64-width)|s.low>>width
	}
	sums[0] += 19 * carry
	carry = 19 * (sums[4] >> width)
	for i := range sums {
		le.PutUint64(out[8*i:], sums[i]&mask+carry)
		carry = sums[i] >> width
	}
}

var primeP256 = [5]uint64{1<<64 - 1, 1<<32 - 1, 0, 1<<64 - 1<<32 + 1}

// multiplyP256 is Montgomery's multiplication. The prime is −1 modulo 2⁶⁴, so each quotient is the sum's lowest limb.
func (f secondFactor) multiplyP256(c *Call) {
	const limbs = 4
	out, x, y, ok := f.readElements(c, limbs)
	if !ok {
		return
	}
	x, y = x[:8*limbs], y[:8*limbs]
	var s0, s1, s2, s3, s4, carry, top, quotient uint64
	for i := range limbs {
		factor := limb(x, i)
		carry, quotient = multiplyAdd(factor, limb(y, 0), s0, 0)
		carry, s1 = multiplyAdd(factor, limb(y, 1), s1, carry)
		carry, s2 = multiplyAdd(factor, limb(y, 2), s2, carry)
		top, s3 = multiplyAdd(factor, limb(y, 3), s3, carry)
		s0, carry = bits.Add64(s1, quotient<<32, 0) // the prime's three lowest limbs are 2⁹⁶−1
		s1, carry = bits.Add64(s2, quotient>>32, carry)
		carry, s2 = multiplyAdd(quotient, primeP256[3], s3, carry)
		s3, s4 = bits.Add64(top, carry, s4)
	}
	sum, reduced, borrow := [...]uint64{s0, s1, s2, s3, s4}, [limbs + 1]uint64{}, uint64(0)
	for i := range sum {
		reduced[i], borrow = bits.Sub64(sum[i], primeP256[i], borrow)
	}
	for i := range limbs {
		le.PutUint64(out[8*i:], sum[i]&-borrow|reduced[i]&^-borrow)
	}
}

// addProductInPlace is addMulVVWWasm(z, x *uint, y uint, n uintptr) (carry uint).
func addProductInPlace(c *Call) {
	size := 8 * c.word(3)
	if z, x := c.bytes(0, size), c.bytes(1, size); c.accept(1 + len(z)/8) {
		le.PutUint64(c.frame(4), addProduct(z, z, x, c.word(2), 0))
	}
}

// addProductOfSlices is addMulVVWW_g(z, x, y []Word, m, a Word) (carry Word).
func addProductOfSlices(c *Call) {
	z, x, y := c.bytes(0, 8*c.word(1)), c.bytes(3, 8*c.word(4)), c.bytes(6, 8*c.word(7))
	if len(x) == len(z) && len(y) == len(z) && c.accept(1+len(z)/8) {
		le.PutUint64(c.frame(11), addProduct(z, x, y, c.word(9), c.word(10)))
	}
}

// addProduct sets z to x + y×factor + carry, and returns the next word.
func addProduct(z, x, y []byte, factor, carry uint64) uint64 {
	for i := 0; i < len(z); i += 8 {
		var low uint64
		carry, low = multiplyAdd(le.Uint64(y[i:]), factor, le.Uint64(x[i:]), carry)
		le.PutUint64(z[i:], low)
	}
	return carry
}
