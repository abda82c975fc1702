package lease

import "github.com/seedbed-sim/seedbed/checkers"

// guarded is a lock with the number that it guards.
type guarded struct {
	granted uint64 // the generation of the last holder
	latest  uint64 // that the store has heard of
	value   uint64
}

// guardedNumber is what clients may see of a lock with fencing tokens and its store: generations grow from holder to holder, and once a
// holder has been at the store, those before it are refused.
func guardedNumber() checkers.Model {
	return checkers.Model{
		Name: "a lock with fencing",
		Key: func(input any) string {
			switch o := input.(type) {
			case acquire:
				return o.Lock
			case read:
				return o.Lock
			case write:
				return o.Lock
			case recall:
				return o.Lock
			case look:
				return o.Lock
			}
			panic("lease: not a lock operation")
		},
		Init: guarded{},
		Step: func(state, input, output any) (any, bool) {
			s := state.(guarded)
			_, unseen := output.(checkers.Unseen)
			switch o := input.(type) {
			case look:
				if unseen || output.(uint64) == 0 {
					return s, true
				}
				there := output.(uint64) >= s.granted
				s.granted = output.(uint64)
				return s, there
			case recall:
				return s, unseen || output.(uint64) == s.value
			case acquire:
				if unseen {
					return s, true
				}
				later := output.(uint64) > s.granted
				s.granted = output.(uint64)
				return s, later
			case read:
				return s.access(o.Generation, s.value, output, unseen)
			default:
				w := o.(write)
				return s.access(w.Generation, w.Value, output, unseen)
			}
		},
	}
}

// access is one of the holder of this generation, after which the store has this value.
func (s guarded) access(generation, value uint64, output any, unseen bool) (any, bool) {
	if generation < s.latest {
		return s, unseen || output == any(refused{})
	}
	s.latest, s.value = generation, value
	return s, unseen || output == any(value)
}
