package wasm

import (
	"math"

	"github.com/seedbed-sim/seedbed/guest/internal/jit"
	"github.com/seedbed-sim/seedbed/guest/internal/x86"
)

// Emulate implements jit.Source, for the rare cases of floats. Saturating truncations come without their prefix.
func (*Module) Emulate(instruction int, x, y uint64) (uint64, error) {
	switch op := byte(instruction); {
	case op <= lastSaturating:
		to, kind := splitOpcode(op, 0, 4)
		saturated, _ := truncate(x, to, kind)
		return saturated, nil
	case op < wrap:
		size, operator := splitOpcode(op, floatOperators32, floatOperators64)
		return combineFloats(size, operator, x, y), nil
	case op < toFloat32:
		to, kind := splitOpcode(op, toInteger32, toInteger64)
		return truncate(x, to, kind)
	case op < toFloat64: // only unsigned integers of 64 bits get here
		return uint64(math.Float32bits(float32(x))), nil
	}
	return math.Float64bits(float64(x)), nil
}

func decodeFloat(size x86.Size, bits uint64) float64 {
	if size == x86.Long {
		return float64(math.Float32frombits(uint32(bits)))
	}
	return math.Float64frombits(bits)
}

func combineFloats(size x86.Size, operator byte, x, y uint64) uint64 {
	if sign := uint64(1) << (8*size - 1); operator == copySign {
		return x&^sign | y&sign
	}
	a, b := decodeFloat(size, x), decodeFloat(size, y)
	result := min(a, b)
	if operator == maximum {
		result = max(a, b)
	}
	if size == x86.Long {
		return uint64(math.Float32bits(float32(result)))
	}
	return math.Float64bits(result)
}

// truncate returns the saturated result, and the trap of the instruction that does not saturate.
func truncate(bits uint64, to x86.Size, kind byte) (uint64, error) {
	from, signed := describeConversion(kind)
	f, width, least := math.Trunc(decodeFloat(from, bits)), 8*int(to), int64(0)
	if signed {
		width--
		least = -1 << width
	}
	switch {
	case math.IsNaN(f):
		return 0, jit.InvalidConversion
	case f < float64(least):
		return uint64(least), jit.IntegerOverflow
	case f >= math.Ldexp(1, width):
		return 1<<width - 1, jit.IntegerOverflow
	case signed:
		return uint64(int64(f)), nil
	}
	return uint64(f), nil
}
