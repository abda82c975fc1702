// Package odd draws values of odd types for the tests of whoever reads values in place: with parts that have no size,
// structs and arrays around a single pointer, interfaces in interfaces.
package odd

import (
	"errors"
	"fmt"
	"reflect"
	"slices"

	"pgregory.net/rapid"
)

// Body is what odd values point to.
type Body struct{ N int }

type (
	direct struct {
		_    struct{}
		Body *Body
	}
	generic[T any] struct {
		_     [0]func()
		Value T
	}
	embedded struct {
		_ [0]int
		error
	}
	padded struct {
		B bool
		_ [7]byte
		N int64
		_ struct{}
	}
)

// Values are of types that the compiler laid out, which package reflect cannot make: with blank and unexported fields.
func Values() []any {
	b := &Body{7}
	return []any{
		*b, b, direct{Body: b}, direct{}, &direct{Body: b}, [1]direct{{Body: b}}, struct{ inner direct }{direct{Body: b}},
		generic[*Body]{Value: b}, generic[direct]{Value: direct{Body: b}}, generic[map[string]direct]{Value: map[string]direct{"a": {Body: b}}},
		generic[any]{Value: direct{Body: b}}, generic[any]{Value: generic[func()]{Value: func() {}}}, generic[chan int]{},
		embedded{error: errors.New("e")}, embedded{}, padded{B: true, N: 7},
		struct {
			Body *Body
			_    struct{}
		}{Body: b},
		map[direct]int{{}: 1}, []direct{{}, {Body: b}}, []any{direct{Body: b}, [1]*Body{b}, [0]*Body{}, struct{}{}, nil},
	}
}

// Draw draws a value.
func Draw(t *rapid.T) any {
	n := 7
	v := reflect.ValueOf(rapid.SampledFrom(append(Values(), &n, n, "text", func() {}, make(chan int), map[string]int{"a": 1}, []byte{1})).Draw(t, "core"))
	for range rapid.IntRange(0, 5).Draw(t, "depth") {
		switch rapid.IntRange(0, 6).Draw(t, "around") {
		case 0:
			outer := reflect.New(reflect.ArrayOf(rapid.IntRange(0, 2).Draw(t, "len"), v.Type())).Elem()
			for i := range outer.Len() {
				outer.Index(i).Set(v)
			}
			v = outer
		case 1:
			v = reflect.Append(reflect.MakeSlice(reflect.SliceOf(v.Type()), 0, 1), v)
		case 2:
			outer := reflect.New(v.Type())
			outer.Elem().Set(v)
			v = outer
		case 3:
			outer := reflect.MakeMap(reflect.MapOf(reflect.TypeFor[string](), v.Type()))
			outer.SetMapIndex(reflect.ValueOf("key"), v)
			v = outer
		default:
			v = inStruct(t, v)
		}
	}
	return v.Interface()
}

var sizeless = rapid.SampledFrom([]reflect.Type{
	reflect.TypeFor[struct{}](), reflect.TypeFor[[0]int](), reflect.TypeFor[[0]*int](), reflect.TypeFor[[3]struct{}](),
})

// inStruct is a struct with v, by itself or in an interface, between fields without size.
func inStruct(t *rapid.T, v reflect.Value) reflect.Value {
	typ := v.Type()
	if rapid.Bool().Draw(t, "dynamic") {
		typ = reflect.TypeFor[any]()
	}
	before := rapid.SliceOfN(sizeless, 0, 2).Draw(t, "before")
	var fields []reflect.StructField
	for _, f := range slices.Concat(before, []reflect.Type{typ}, rapid.SliceOfN(sizeless, 0, 1).Draw(t, "behind")) {
		fields = append(fields, reflect.StructField{Name: fmt.Sprintf("F%d", len(fields)), Type: f})
	}
	outer := reflect.New(reflect.StructOf(fields)).Elem()
	outer.Field(len(before)).Set(v)
	return outer
}
