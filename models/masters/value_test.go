package masters

import (
	"maps"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/seedbed-sim/seedbed/clock"
	_ "github.com/seedbed-sim/seedbed/internal/testkit/rapidseed"
	"github.com/seedbed-sim/seedbed/sim"
)

// Two clients write at one master, and have not seen each other. Vectors that count by masters could not tell.
func TestSiblingsOfOneMaster(t *testing.T) {
	s := Siblings{}.Write(1, nil, "tea")
	read := s.Context
	s = s.Write(1, nil, "rice")
	require.Equal(t, "tea@1:1 rice@1:2 of {1:2}", s.String())
	require.Equal(t, "rice@1:2 milk@1:3 of {1:3}", s.Write(1, read, "milk").String(), "only what was read is replaced")
	require.Equal(t, "milk@2:1 of {1:2 2:1}", Siblings{}.Write(2, s.Context, "milk").Merge(s).String(), "at a master that has neither")
}

func TestTheLaterClockWins(t *testing.T) {
	early, late := Register{"tea", 1}, Overwrite{"rice"}.Apply(Register{}, 1, 2)
	require.Equal(t, late, early.Merge(late))
	require.Equal(t, late, Overwrite{"milk"}.Apply(late, 2, 1), "whoever writes after it")
	require.Equal(t, Register{"tea", 2}, late.Merge(Register{"tea", 2}))
}

// replica is a master's value, next to what a plain one would have: all that was ever written there or heard of, and what was replaced.
type replica[V any] struct {
	value         V
	has, replaced map[int]string // by number
}

func (r *replica[V]) merge(o *replica[V], value V) {
	r.value = value
	maps.Copy(r.has, o.has)
	maps.Copy(r.replaced, o.replaced)
}

// left is what nobody has replaced.
func (r *replica[V]) left() []string {
	left := map[string]bool{}
	for number, text := range r.has {
		if _, ok := r.replaced[number]; !ok {
			left[text] = true
		}
	}
	return slices.Sorted(maps.Keys(left))
}

// checkMerges has three masters update and merge at random. compare does so with a master's two values.
func checkMerges[V Value[V]](t *testing.T, compare func(t *rapid.T, r *replica[V]), update func(t *rapid.T, r *replica[V], at sim.NodeID, number int)) {
	rapid.Check(t, func(t *rapid.T) {
		var masters [3]*replica[V]
		for i := range masters {
			masters[i] = &replica[V]{has: map[int]string{}, replaced: map[int]string{}}
		}
		one := rapid.IntRange(0, 2)
		for number := range rapid.IntRange(0, 30).Draw(t, "steps") {
			at, from := one.Draw(t, "at"), one.Draw(t, "from")
			if r := masters[at]; at == from {
				update(t, r, sim.NodeID(at+1), number)
			} else {
				r.merge(masters[from], r.value.Merge(masters[from].value))
			}
			compare(t, masters[at])
		}
		a, b, c := masters[0].value, masters[1].value, masters[2].value
		same := func(v, w V) { require.Equal(t, sim.DeepHash(v), sim.DeepHash(w), "%v and %v", v, w) }
		same(a.Merge(a), a)
		same(a.Merge(b), b.Merge(a))
		same(a.Merge(b).Merge(b), a.Merge(b))
		same(a.Merge(b).Merge(c), a.Merge(b.Merge(c)))
	})
}

// compareTexts does so for versions.
func (r *replica[V]) compareTexts(t *rapid.T, versions []Version) {
	var got []string
	for _, v := range versions {
		got = append(got, v.Text)
	}
	slices.Sort(got)
	require.Equal(t, r.left(), slices.Compact(got))
}

func TestSiblingsAreWhatNobodyHasReplaced(t *testing.T) {
	type read struct {
		context clock.Vector
		texts   map[int]string
	}
	compare := func(t *rapid.T, r *replica[Siblings]) { r.compareTexts(t, r.value.Versions) }
	checkMerges(t, compare, func(t *rapid.T, r *replica[Siblings], at sim.NodeID, number int) {
		seen := read{texts: map[int]string{}}
		if rapid.Bool().Draw(t, "reads") {
			seen = read{r.value.Context, r.has}
		}
		text := string(rune('A' + number))
		r.value = r.value.Write(at, seen.context, text)
		maps.Copy(r.replaced, seen.texts)
		r.has[number] = text
	})
}

func TestAnAddWinsOverARemove(t *testing.T) {
	compare := func(t *rapid.T, r *replica[Cart]) { r.compareTexts(t, r.value.Items.Versions) }
	checkMerges(t, compare, func(t *rapid.T, r *replica[Cart], at sim.NodeID, number int) {
		item := rapid.SampledFrom([]string{"rice", "tea"}).Draw(t, "item")
		var u Update[Cart] = RemoveItem{item}
		if rapid.Bool().Draw(t, "adds") {
			u = AddItem{item}
		}
		r.value = u.Apply(r.value, at, 0)
		for n, text := range r.has {
			if text == item {
				r.replaced[n] = text
			}
		}
		if u == (AddItem{item}) {
			r.has[number] = item
		}
	})
}

func TestPointsAddUp(t *testing.T) {
	compare := func(t *rapid.T, r *replica[Cart]) {
		sum := 0
		for _, n := range r.has {
			points, _ := strconv.Atoi(n)
			sum += points
		}
		require.EqualValues(t, sum, r.value.Points.Sum())
	}
	checkMerges(t, compare, func(t *rapid.T, r *replica[Cart], at sim.NodeID, number int) {
		n := rapid.Int64Range(-9, 9).Draw(t, "points")
		r.value = AddPoints{n}.Apply(r.value, at, 0)
		r.has[number] = strconv.FormatInt(n, 10)
	})
}
