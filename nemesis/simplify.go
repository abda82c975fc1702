package nemesis

import (
	"cmp"
	"slices"
	"time"
)

// Simplify makes the numbers of a failing plan simpler, as far as it still fails: 0 is simpler than all others, few digits
// that are not 0 are simpler than many, and small digits simpler than large ones. Times are told by the gaps between them,
// so what is in order stays so. What it returns is p, or the last candidate that the oracle chose; at is as for Shrink.
//
// rapid could do this, too, but its settings are those of the whole process: other tests would check less meanwhile.
func (p Plan) Simplify(at time.Duration, fails Oracle) Plan {
	s := &shrinking{plan: p, at: at, fails: fails}
	for simplified := true; simplified; {
		before := s.shrunk
		for _, simpler := range simplifications {
			s.simplifyNumbers(simpler)
		}
		simplified = s.shrunk > before
	}
	return s.plan
}

// simplifications make a number that is not negative simpler, or leave it as it is.
var simplifications = []func(n int64) int64{
	func(int64) int64 { return 0 },
	func(n int64) int64 { return roundDigits(n, 1) },
	func(n int64) int64 { return roundDigits(n, 2) },
	func(n int64) int64 { return roundDigits(n, (significantDigits(n)+1)/2) },
	halveDigits,
}

// roundDigits is n with 0 for all digits behind its first ones.
func roundDigits(n int64, digits int) int64 {
	unit := int64(1)
	for rest := n; rest >= power(digits); rest /= 10 {
		unit *= 10
	}
	return n / unit * unit
}

// significantDigits is how many digits n has up to the last that is not 0.
func significantDigits(n int64) (digits int) {
	for ; n > 0; n /= 10 {
		if digits > 0 || n%10 != 0 {
			digits++
		}
	}
	return digits
}

// halveDigits is n with the half of each digit, unless that is 0.
func halveDigits(n int64) int64 {
	low, unit := int64(0), int64(1)
	for rest := n; rest > 0; rest /= 10 {
		low += rest % 10 / 2 * unit
		unit *= 10
	}
	return cmp.Or(low, n)
}

// simplifyNumbers makes numbers simpler in one way: all at once, then halves of them, quarters, and so on down to single ones.
func (s *shrinking) simplifyNumbers(simpler func(int64) int64) {
	for size := len(s.plan.numbers()); size > 0; size /= 2 {
		for from := 0; from < len(s.plan.numbers()); {
			chunks := s.simplifyChunks(simpler, from, size)
			i := s.try(len(chunks), func(i int) Plan { return chunks[i].plan })
			if i < 0 {
				break
			}
			from = chunks[i].end
		}
	}
}

// chunk is a plan of which some numbers are simpler, up to the one before end.
type chunk struct {
	plan Plan
	end  int
}

// simplifyChunks makes size numbers simpler at a time, of those from one on that can be.
func (s *shrinking) simplifyChunks(simpler func(int64) int64, from, size int) (all []chunk) {
	was := s.plan.numbers()
	is, changed := slices.Clone(was), 0
	for i := from; i < len(was); i++ {
		if was[i] < 0 {
			is[i] = -simpler(-was[i])
		} else {
			is[i] = simpler(was[i])
		}
		if is[i] != was[i] {
			changed++
		}
		if changed == size || changed > 0 && i == len(was)-1 {
			// A window of no length gets one, so a plan may be the one that it was.
			if p, ok := s.plan.withNumbers(is); ok && !slices.Equal(p.numbers(), was) {
				all = append(all, chunk{p, i + 1})
			}
			copy(is, was)
			changed = 0
		}
	}
	return all
}
