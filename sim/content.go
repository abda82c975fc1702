package sim

import (
	"math/big"
	"reflect"
	"strings"
	"time"
	"unsafe"

	"github.com/seedbed-sim/seedbed/internal/base/protobuf"
)

// Some values hold more in memory than they say: what is filled in when first
// asked for, what depends on the machine, locks. Two runs, or a message and its
// copy, may differ in that and still be equal. So DeepHash leaves it out, and
// Copy does not take it apart.

// contents returns what values of a type say where that is none of their fields,
// as a value that DeepHash can take; nil if their memory tells it.
func contents(t reflect.Type) func(p unsafe.Pointer) any {
	switch {
	case t == reflect.TypeFor[time.Time](): // the same instant elsewhere may be told in another zone
		return func(p unsafe.Pointer) any { at := (*time.Time)(p); return [2]int64{at.Unix(), int64(at.Nanosecond())} }
	case t == reflect.TypeFor[time.Location]():
		return func(p unsafe.Pointer) any { return (*time.Location)(p).String() }
	case t == bigInt: // its words have the size of the processor's
		return func(p unsafe.Pointer) any { return (*big.Int)(p).Text(16) }
	case t == typeOfTypes:
		return func(p unsafe.Pointer) any { return typeName(reflect.NewAt(t, p).Interface().(reflect.Type)) }
	case protobuf.Is(t) && !protobuf.Plain(t):
		return func(p unsafe.Pointer) any { return protobuf.Read(t, p) }
	}
	return nil
}

var (
	bigInt      = reflect.TypeFor[big.Int]()
	typeOfTypes = reflect.TypeOf(reflect.TypeFor[int]()).Elem() // what a reflect.Type points to
)

// isLock reports whether values of t are locks, or others that are made to be
// written to by many: what they hold at a moment says nothing.
func isLock(t reflect.Type) bool {
	return t.Kind() == reflect.Struct && (t.PkgPath() == "sync" || t.PkgPath() == "sync/atomic")
}

// contentFields returns the fields that are part of what a struct says. == leaves blank
// ones out, too. Those that are not exported beside a lock are what it guards, as
// a result that is worked out once, by whoever asks for it first. Asides are for
// readers of recordings, and no part of the protocol.
func contentFields(t reflect.Type) (fields []reflect.StructField) {
	if isLock(t) {
		return nil
	}
	guarded := false
	for i := range t.NumField() {
		guarded = guarded || t.Field(i).Type.PkgPath() == "sync"
	}
	for i := range t.NumField() {
		if f := t.Field(i); f.Name != "_" && f.Tag.Get("sim") != "aside" && !isProtobufInternal(t, f) && (f.IsExported() || !guarded) {
			fields = append(fields, f)
		}
	}
	return fields
}

// isProtobufInternal reports whether a field is one that a protobuf message has for itself.
func isProtobufInternal(t reflect.Type, f reflect.StructField) bool {
	return protobuf.Internal(f.Name) && (strings.HasPrefix(f.Name, "XXX_") || protobuf.Is(t))
}

// detachedFields returns the indices of the fields that a copy of a struct has for
// itself. It shares all else: locks, types, time zones.
func detachedFields(t reflect.Type) (fields []int) {
	if isLock(t) || contents(t) != nil && t != bigInt {
		return nil
	}
	for i := range t.NumField() {
		if !isProtobufInternal(t, t.Field(i)) {
			fields = append(fields, i)
		}
	}
	return fields
}

// copyFuncFor returns what copies a value of t behind a pointer, where that is not
// done field by field; nil otherwise.
func copyFuncFor(t reflect.Type) func(pointer reflect.Value) reflect.Value {
	switch {
	case t == reflect.TypeFor[time.Location](), t == typeOfTypes: // they are known by their addresses
		return func(pointer reflect.Value) reflect.Value { return pointer }
	case protobuf.Is(t) && !protobuf.Plain(t):
		return func(pointer reflect.Value) reflect.Value {
			return reflect.ValueOf(protobuf.Copy(pointer.Interface())).Convert(pointer.Type())
		}
	}
	return nil
}
