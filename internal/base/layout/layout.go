// Package layout is how Go lays out values in memory, for packages that read them in place. Only it knows. Where releases
// of Go differ it asks the runtime, and its tests ask about the rest.
package layout

import (
	"reflect"
	"unsafe"
)

// Interface is how a value of any interface type lies in memory.
type Interface struct {
	Type unsafe.Pointer // of what it holds or, if the interface has methods, a table for that type; nil if it holds nothing
	Data unsafe.Pointer // the value itself if its type is Direct, or else its address
}

// Value returns the address of what the interface holds, which must not be written to.
func (i *Interface) Value(direct bool) unsafe.Pointer {
	if direct {
		return unsafe.Pointer(&i.Data)
	}
	return i.Data
}

// TypeOf is the address of the type of what v holds; nil if it holds nothing. As a key it is faster than a reflect.Type.
func TypeOf(v any) unsafe.Pointer { return (*Interface)(unsafe.Pointer(&v)).Type }

// Direct reports whether interfaces hold values of t themselves: those that are a pointer and nothing else. Which structs
// and arrays count as one differs between releases of Go, so an interface that holds a zero value tells: its word is nil
// if it is the value, and never nil if it is an address.
func Direct(t reflect.Type) bool {
	if t.Kind() == reflect.Interface || t.Size() != unsafe.Sizeof(uintptr(0)) {
		return false
	}
	zero := reflect.Zero(t).Interface()
	return (*Interface)(unsafe.Pointer(&zero)).Data == nil
}

// Elements returns the address of the first element of the slice at p, which may be of any type, and their number.
func Elements(p unsafe.Pointer) (unsafe.Pointer, int) {
	s := *(*[]struct{})(p)
	return unsafe.Pointer(unsafe.SliceData(s)), len(s)
}

// MapLen is the length of the map at p, which may be of any type.
func MapLen(p unsafe.Pointer) int { return len(*(*map[int]int)(p)) }

// Unsigned are the words that Words reads maps as.
type Unsigned interface{ uint8 | uint32 | uint64 }

// Words returns the map at p, whose keys are integers or bools and whose elements may be floats as well, as one of unsigned
// words of the same sizes. It may only be walked over.
func Words[K, V Unsigned](p unsafe.Pointer) map[K]V { return *(*map[K]V)(p) }

// ByType remembers something for each type of values. The zero value has nothing yet.
type ByType[T any] struct{ known []typed[T] } // what is asked for often is near the front

type typed[T any] struct {
	typ unsafe.Pointer
	of  T
}

// Of returns what there is for the type of v. The first time, find tells.
func (b *ByType[T]) Of(v any, find func(v any) T) T {
	typ := TypeOf(v)
	for i := range b.known {
		if b.known[i].typ != typ {
			continue
		}
		found := b.known[i].of
		if i > 0 {
			b.known[i-1], b.known[i] = b.known[i], b.known[i-1]
		}
		return found
	}
	found := find(v)
	b.known = append(b.known, typed[T]{typ, found})
	return found
}
