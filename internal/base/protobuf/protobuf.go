// Package protobuf reads and copies protobuf messages by the methods that they offer: whoever imports it needs no protobuf
// module. In memory, messages hold more than they say, such as their type and their size when it was last asked for.
package protobuf

import (
	"cmp"
	"reflect"
	"slices"
	"strings"
	"unsafe"
)

// Is reports whether pointers to values of t are messages. A struct that embeds a message is none: it says more.
func Is(t reflect.Type) bool {
	if t.Kind() != reflect.Struct || !reflects(t) {
		return false
	}
	for i := range t.NumField() {
		if f := t.Field(i); f.Anonymous && reflects(f.Type) {
			return false
		}
	}
	return true
}

// reflects reports whether t, or a pointer to it, has the method by which messages are known.
func reflects(t reflect.Type) bool {
	if t.Kind() != reflect.Pointer && t.Kind() != reflect.Interface {
		t = reflect.PointerTo(t)
	}
	m, ok := t.MethodByName("ProtoReflect")
	if !ok || m.Type.NumOut() != 1 {
		return false
	}
	out := m.Type.Out(0)
	return out.Name() == "Message" && strings.HasSuffix(out.PkgPath(), "google.golang.org/protobuf/reflect/protoreflect")
}

// Plain reports whether a message of type t says what its fields hold that are not Internal. Others must be Read: they have
// fields that are decoded when first asked for, or were made from a descriptor.
func Plain(t reflect.Type) bool {
	_, generated := t.FieldByName("state")
	for _, name := range []string{"extensionFields", "weakFields", "XXX_lazyUnmarshalInfo"} {
		if _, has := t.FieldByName(name); has {
			return false
		}
	}
	return generated
}

// Internal reports whether a field with this name, of a Plain message or of a struct that older generators made of one, is
// none of what the message says.
func Internal(name string) bool {
	switch name {
	case "state", "sizeCache", "XXX_raceDetectHookData", "XXX_sizecache", "XXX_NoUnkeyedLiteral", "XXX_InternalExtensions":
		return true
	}
	return false
}

// Message is what a message says.
type Message struct {
	Name    string  // of its type, without its package
	Fields  []Field // that are set, by number
	Unknown []byte  // fields that its type does not have
}

// Field is a field that is set. Its value is a bool, a number, a string, a []byte, an Enum, a Message, a List or a Map.
type Field struct {
	Number int64
	Name   string
	Value  any
}

type (
	Enum struct {
		Number int64
		Name   string // empty for a number without one
	}
	List []any
	Map  []Entry // in the order of keys
	// Entry is that of a map.
	Entry struct{ Key, Value any }
)

// Read returns what the message of type t at p says. Its methods write to what is Internal, which may be read-only, or in use
// by others: so they are given a message without that.
func Read(t reflect.Type, p unsafe.Pointer) Message {
	m := reflect.New(t)
	for i := range t.NumField() {
		if f := t.Field(i); !Internal(f.Name) {
			to := reflect.NewAt(f.Type, unsafe.Add(m.UnsafePointer(), f.Offset)).Elem()
			to.Set(reflect.NewAt(f.Type, unsafe.Add(p, f.Offset)).Elem())
		}
	}
	return read(m.MethodByName("ProtoReflect").Call(nil)[0])
}

// What follows calls methods of the protobuf module's package protoreflect, whose documentation tells what they do. A
// method's name is written out where it is asked for: so the linker sees which ones it must keep.

// read reads a protoreflect.Message.
func read(m reflect.Value) (said Message) {
	said.Name = m.MethodByName("Descriptor").Call(nil)[0].MethodByName("Name").Call(nil)[0].String()
	each(m.MethodByName("Range"), func(descriptor, value reflect.Value) {
		f := Field{Number: descriptor.MethodByName("Number").Call(nil)[0].Int(), Value: readValue(descriptor, value)}
		if descriptor.MethodByName("IsExtension").Call(nil)[0].Bool() {
			f.Name = "[" + descriptor.MethodByName("FullName").Call(nil)[0].String() + "]"
		} else {
			f.Name = descriptor.MethodByName("Name").Call(nil)[0].String()
		}
		said.Fields = append(said.Fields, f)
	})
	slices.SortFunc(said.Fields, func(a, b Field) int { return cmp.Compare(a.Number, b.Number) })
	said.Unknown = m.MethodByName("GetUnknown").Call(nil)[0].Bytes()
	return said
}

// each calls a method Range, which takes a function of two arguments.
func each(method reflect.Value, visit func(a, b reflect.Value)) {
	goOn := []reflect.Value{reflect.ValueOf(true)}
	method.Call([]reflect.Value{reflect.MakeFunc(method.Type().In(0), func(args []reflect.Value) []reflect.Value {
		visit(args[0], args[1])
		return goOn
	})})
}

type (
	list    interface{ Truncate(n int) }
	mapping interface{ Len() int } // and no list
)

// readValue reads a protoreflect.Value of a field, or of an element of its list.
func readValue(descriptor, value reflect.Value) any {
	v := value.MethodByName("Interface").Call(nil)[0].Elem()
	switch v.Interface().(type) {
	case bool, int32, int64, uint32, uint64, float32, float64, string, []byte:
		return v.Interface()
	case list:
		all := List{}
		for i := range int(v.MethodByName("Len").Call(nil)[0].Int()) {
			all = append(all, readValue(descriptor, v.MethodByName("Get").Call([]reflect.Value{reflect.ValueOf(i)})[0]))
		}
		return all
	case mapping:
		all, of := Map{}, descriptor.MethodByName("MapValue").Call(nil)[0]
		each(v.MethodByName("Range"), func(key, value reflect.Value) {
			all = append(all, Entry{key.MethodByName("Interface").Call(nil)[0].Interface(), readValue(of, value)})
		})
		slices.SortFunc(all, func(a, b Entry) int { return compare(reflect.ValueOf(a.Key), reflect.ValueOf(b.Key)) })
		return all
	}
	if v.Kind() != reflect.Int32 {
		return read(v)
	}
	e := Enum{Number: v.Int()}
	values := descriptor.MethodByName("Enum").Call(nil)[0].MethodByName("Values").Call(nil)[0]
	if known := values.MethodByName("ByNumber").Call([]reflect.Value{v})[0]; !known.IsNil() {
		e.Name = known.MethodByName("Name").Call(nil)[0].String()
	}
	return e
}

// compare orders the keys of one map.
func compare(a, b reflect.Value) int {
	switch {
	case a.CanInt():
		return cmp.Compare(a.Int(), b.Int())
	case a.CanUint():
		return cmp.Compare(a.Uint(), b.Uint())
	case a.Kind() == reflect.Bool:
		return cmp.Compare(b2i(a.Bool()), b2i(b.Bool()))
	default:
		return cmp.Compare(a.String(), b.String())
	}
}

func b2i(b bool) int {
	if b {
		return 1
	}
	return 0
}

// Copy returns a pointer to a deep copy of a message, given a pointer to it that is not nil. Of messages that were made from
// a descriptor, a copy shares fields of type bytes.
func Copy(message any) any {
	from := reflect.ValueOf(message).MethodByName("ProtoReflect").Call(nil)[0]
	to := from.MethodByName("New").Call(nil)[0]
	merge(to, from)
	return to.MethodByName("Interface").Call(nil)[0].Interface()
}

// merge sets the fields of a new protoreflect.Message as they are in another one.
func merge(to, from reflect.Value) {
	if methods := from.MethodByName("ProtoMethods").Call(nil)[0]; !methods.IsNil() {
		if merge := methods.Elem().FieldByName("Merge"); !merge.IsNil() {
			in := reflect.New(merge.Type().In(0)).Elem()
			in.FieldByName("Source").Set(from)
			in.FieldByName("Destination").Set(to)
			if out := merge.Call([]reflect.Value{in})[0]; out.FieldByName("Flags").Uint() != 0 { // it is complete
				return
			}
		}
	}
	set := to.MethodByName("Set")
	each(from.MethodByName("Range"), func(descriptor, value reflect.Value) {
		set.Call([]reflect.Value{descriptor, copyValue(value, to.MethodByName("NewField").Call([]reflect.Value{descriptor})[0])})
	})
	to.MethodByName("SetUnknown").Call(from.MethodByName("GetUnknown").Call(nil))
}

// copyValue returns a copy of a protoreflect.Value: empty, filled, if it is no scalar.
func copyValue(value, empty reflect.Value) reflect.Value {
	from, to := value.MethodByName("Interface").Call(nil)[0].Elem(), empty.MethodByName("Interface").Call(nil)[0].Elem()
	switch from.Interface().(type) {
	case bool, int32, int64, uint32, uint64, float32, float64, string, []byte:
		return value
	case list:
		for i := range int(from.MethodByName("Len").Call(nil)[0].Int()) {
			element := from.MethodByName("Get").Call([]reflect.Value{reflect.ValueOf(i)})[0]
			to.MethodByName("Append").Call([]reflect.Value{copyValue(element, to.MethodByName("NewElement").Call(nil)[0])})
		}
	case mapping:
		each(from.MethodByName("Range"), func(key, element reflect.Value) {
			to.MethodByName("Set").Call([]reflect.Value{key, copyValue(element, to.MethodByName("NewValue").Call(nil)[0])})
		})
	default:
		if from.Kind() == reflect.Int32 { // an enum
			return value
		}
		merge(to, from)
	}
	return empty
}
