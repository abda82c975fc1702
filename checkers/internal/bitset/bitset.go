// Package bitset is a dense set of small integers.
package bitset

// Set is a set of small numbers.
type Set []uint64

func (b Set) Has(i int32) bool { return int(i/64) < len(b) && b[i/64]>>(i%64)&1 != 0 }

// Add puts a number in, and tells whether it was not.
func (b *Set) Add(i int32) bool {
	for int(i/64) >= len(*b) {
		*b = append(*b, 0)
	}
	added := !b.Has(i)
	(*b)[i/64] |= 1 << (i % 64)
	return added
}
