package layout

import (
	"math"
	"reflect"
	"testing"
	"unsafe"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/seedbed-sim/seedbed/internal/base/layout/odd"
	_ "github.com/seedbed-sim/seedbed/internal/testkit/rapidseed"
)

// check compares what Value leads to with the same value in memory of its own.
func check(t require.TestingT, v any) {
	typ := reflect.TypeOf(v)
	own := reflect.New(typ)
	own.Elem().Set(reflect.ValueOf(v))
	at := (*Interface)(unsafe.Pointer(&v)).Value(Direct(typ))
	want := unsafe.Slice((*byte)(own.UnsafePointer()), typ.Size())
	require.Equal(t, want, unsafe.Slice((*byte)(at), typ.Size()), typ)
}

// The value that an interface holds lies where Value says, whatever its type.
func TestValueIsWhereItLies(t *testing.T) {
	n := 7
	for _, v := range append(odd.Values(),
		&n, map[int]int{1: 1}, make(chan int), func() {}, unsafe.Pointer(&n), (*int)(nil), [1]struct{ p [1]*int }{{[1]*int{&n}}},
		n, uint8(n), uintptr(n), uint64(n), [1]int{n}, [2]*int{&n}, struct{}{}, [0]*int{}, "text", []int{n}, struct{ any }{n}) {
		check(t, v)
	}
	require.False(t, Direct(reflect.TypeFor[any]()), "interfaces hold no interfaces")
	rapid.Check(t, func(t *rapid.T) { check(t, odd.Draw(t)) }) // of types made at run time
}

func TestElements(t *testing.T) {
	names := []string{"a", "b", "c"}
	first, n := Elements(unsafe.Pointer(&names))
	require.Equal(t, unsafe.Pointer(&names[0]), first)
	require.Equal(t, 3, n)
	names = nil
	_, n = Elements(unsafe.Pointer(&names))
	require.Zero(t, n)
}

type id int32

// Maps of words of all kinds can be read as unsigned ones, small ones and those that have grown.
func TestMapsOfWords(t *testing.T) {
	for _, n := range []int{0, 1, 8, 9, 100, 5000} {
		ids, floats, flags := map[id]int64{}, map[uint64]float64{}, map[int]bool{}
		for i := range n {
			ids[id(-i)], floats[uint64(i)], flags[i] = int64(i), float64(i), true
		}
		require.Equal(t, n, MapLen(unsafe.Pointer(&ids)))
		require.Equal(t, n, MapLen(unsafe.Pointer(&floats)))
		seen := 0
		for k, v := range Words[uint32, uint64](unsafe.Pointer(&ids)) {
			require.Equal(t, -int64(v), int64(int32(k)))
			seen++
		}
		for k, v := range Words[uint64, uint64](unsafe.Pointer(&floats)) {
			require.Equal(t, float64(k), math.Float64frombits(v))
			seen++
		}
		if unsafe.Sizeof(0) == 8 {
			for _, v := range Words[uint64, uint8](unsafe.Pointer(&flags)) {
				require.Equal(t, uint8(1), v)
				seen++
			}
		} else {
			seen += n
		}
		require.Equal(t, 3*n, seen)
	}
}

func TestByType(t *testing.T) {
	var names ByType[string]
	asked := 0
	find := func(v any) string {
		asked++
		return reflect.TypeOf(v).String()
	}
	for range 3 {
		for _, v := range []any{id(1), 2, "x", id(3), &asked} {
			require.Equal(t, reflect.TypeOf(v).String(), names.Of(v, find))
		}
	}
	require.Equal(t, 4, asked, "once for each type")
}
