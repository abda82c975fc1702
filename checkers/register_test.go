package checkers

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/sim"
)

// TestOnceAgreesWithTheSearch judges registers of few values and several clients at a time, in all ways.
func TestOnceAgreesWithTheSearch(t *testing.T) {
	testtier.Long(t)
	found := make(map[string]int)
	for seed := range tries(20_000) {
		clients, values := 2+int(seed%5), 2+int(seed/5%3)
		ops := realistic(seed, 6+int(seed%9), clients, int(seed%4), func(r *rand.Rand, _ int, unknown bool) any {
			text := func() string { return fmt.Sprint(r.IntN(values)) }
			value := func() Value {
				if r.IntN(3) == 0 {
					return Value{}
				}
				return Value{text(), true}
			}
			switch k := r.IntN(8); {
			case k < 3 && !unknown:
				return Get{}
			case k < 5:
				return Put{"", text()}
			case k == 5:
				return CAS{"", text(), text()}
			case k == 6:
				return Replace{"", value(), value()}
			}
			return Delete{}
		})
		spoil(ops, seed, int(seed%3))
		m := KVModel()
		for _, p := range partition(&m, ops) {
			s := newSearch(&m, p.calls)
			s.budget = 1e7
			valid, _ := s.runPorcupine(false)
			require.Positive(t, s.budget)
			agreeOnce(t, s, valid, found)
			require.Equal(t, valid, Linearizable(m, ops).Verdict == Valid, "%v", ops)
		}
	}
	t.Log(found)
	for _, name := range []string{"fewest, a way", "exact, a way", "exact, no way", "lavish, no way"} {
		require.Greater(t, uint64(found["once, "+name]), tries(500), name)
	}
}

// TestTwentyClients judges one register of few values that twenty clients use at a time, where a search that goes back and
// forth does not come to an end.
func TestTwentyClients(t *testing.T) {
	testtier.Nightly(t)
	for _, swaps := range []bool{false, true} {
		for seed := range tries(100) {
			load := func() []*sim.Op {
				return realistic(seed, 500, 20, 20, func(r *rand.Rand, _ int, unknown bool) any {
					text := func() string { return fmt.Sprint(r.IntN(5)) }
					switch k := r.IntN(4); {
					case k < 2 && !unknown:
						return Get{}
					case k == 2 && swaps:
						return CAS{"", text(), text()}
					}
					return Put{"", text()}
				})
			}
			ops := load()
			start := time.Now()
			r := Linearizable(CASRegisterModel(), ops)
			require.Equal(t, Valid, r.Verdict, "seed %d: %s", seed, r.Detail)
			spoil(ops, seed, 20)
			r = Linearizable(CASRegisterModel(), ops)
			t.Log(swaps, seed, r.Verdict, time.Since(start))
			require.NotEqual(t, Unknown, r.Verdict, "seed %d: %s", seed, r.Detail)
		}
	}
}

// TestRegistersThatBegin holds a text before the first operation.
func TestRegistersThatBegin(t *testing.T) {
	for _, c := range []struct {
		model         Model
		ops           string
		absent, zero  Verdict // of keys that hold nothing at first, and 0
		anomalyOfZero string
	}{
		{RegisterModel(), "1-2 n1 get x -> 0", Invalid, Valid, ""},
		{RegisterModel(), "1-2 n1 get x -> _", Valid, Invalid, "not linearizable"},
		{RegisterModel(), "1-2 n1 put x 1\n 3-4 n1 get x -> 0", Invalid, Invalid, "stale read"},
		{RegisterModel(), "1-2 n1 put x 0\n 3-4 n1 get x -> 0", Valid, Valid, ""},
		{CASRegisterModel(), "1-2 n1 cas x 0 1 -> swapped\n 3-4 n1 get x -> 1", Invalid, Valid, ""},
		{KVModel(), "1-2 n1 append x 1;\n 3-4 n1 get x -> 01;", Invalid, Valid, ""},
		{KVModel(), "1- n2 put x 0 info\n 2-3 n1 put x 1\n 4-5 n1 get x -> 1\n 6-7 n1 get x -> 0", Valid, Valid, ""},
	} {
		ops := history(t, c.ops)
		require.Equal(t, c.absent, Linearizable(c.model, ops).Verdict, c.ops)
		r := Linearizable(c.model.Holding("0"), ops)
		require.Equal(t, c.zero, r.Verdict, "%s\n%v", c.ops, r)
		require.Equal(t, c.anomalyOfZero, r.Anomaly)
	}
	require.Panics(t, func() { LogModel().Holding("0") })
}

// TestFortyClients judges keys and logs that work, as forty clients of a replicated service leave them behind: values of their
// own, and many unknown outcomes that stay possible for ever. Then some reads are spoilt.
func TestFortyClients(t *testing.T) {
	testtier.Nightly(t)
	for _, c := range []struct {
		model        Model
		ops, clients int // on one key, or one log
		inputs       func(r *rand.Rand, i int, unknown bool) any
	}{
		{KVModel(), 400, 16, mixedInputs},
		{LogModel(), 1200, 40, logInputs},
	} {
		for seed := range tries(50) {
			ops := realistic(seed, c.ops, c.clients, c.ops/12, c.inputs)
			r := Linearizable(c.model, ops)
			require.Equal(t, Valid, r.Verdict, "%s, seed %d: %s", c.model.Name, seed, r.Detail)
			spoil(ops, seed, 3)
			r = Linearizable(c.model, ops)
			require.NotEqual(t, Unknown, r.Verdict, "%s, seed %d: %s", c.model.Name, seed, r.Detail)
		}
	}
}
