package sim

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"unsafe"

	"github.com/seedbed-sim/seedbed/internal/base/layout"
)

// maxDepth bounds how far DeepHash and Copy follow pointers: a message that is
// deeper is cyclic. Long lists are not.
const maxDepth = 100_000

// DeepHash returns a hash of v's content: equal contents of equal types have
// equal hashes over runs, builds and processors. Maps are taken in key order.
// Functions and channels count by being nil or not. A time counts by its instant,
// and a protobuf message by what it says. Locks do not count, nor do unexported
// fields beside one, as they may be filled in later. Fields with the tag
// `sim:"aside"` do not count, either: they tell readers of a recording what the
// protocol does not know. It panics on cycles.
func DeepHash(v any) uint64 {
	if v == nil {
		return 0
	}
	s, in := shapeOf(v), (*layout.Interface)(unsafe.Pointer(&v))
	switch {
	case !s.direct:
		return s.hash(s.id, in.Data, 0)
	case s.kind == reflect.Pointer && in.Data != nil: // most messages
		return s.elem.hash(Mix(s.id^2), in.Data, 1)
	default:
		held := *in
		return s.hash(s.id, held.Value(true), 0)
	}
}

// A shape is how values of one type lie in memory, found by reflection once
// per process: hashing then reads them in place. Nothing is ever written.
type shape struct {
	typ    reflect.Type
	kind   reflect.Kind // Invalid if there is content
	size   uintptr
	direct bool   // see layout.Direct
	id     uint64 // hash of the type's stable name
	name   uint64 // hash of the name that interfaces are hashed with
	parts  []part // of a struct
	elem   *shape // of a pointer, slice, array or map
	key    *shape // of a map
	len    int    // of an array

	// Of a struct, see the functions that return them.
	content  func(p unsafe.Pointer) any
	copied   func(pointer reflect.Value) reflect.Value
	detached []int
}

// part is a field of a struct.
type part struct {
	*shape
	offset uintptr
}

// shapes remembers shapes by type for all worlds of the process, and met by the first word of an interface, which is faster: both are pure
// functions. Nothing ever leaves met, so workers only read it once they have seen their types.
var (
	shapes  sync.Map   //seedbed:ok sync only a memory of a pure function
	meeting sync.Mutex //seedbed:ok sync held by whoever writes to met
	met     [1 << metBits]metType
)

const (
	metBits  = 11
	metTries = 8 // slots that a type may be in
)

// metType is a slot of met. The other fields are set before typ is, and never again.
type metType struct {
	typ   atomic.Pointer[byte] //seedbed:ok sync see shapes
	id    uint64               // that of the shape: each step asks for it
	shape *shape
}

func (m *metType) is() unsafe.Pointer { return unsafe.Pointer(m.typ.Load()) } //seedbed:ok sync see shapes

// shapeOf returns the shape of what v holds, which is not nil.
func shapeOf(v any) *shape {
	typ := layout.TypeOf(v)
	if s := known(typ); s != nil {
		return s
	}
	return meet(typ, reflect.TypeOf(v))
}

func slot(typ unsafe.Pointer) uint64 {
	return uint64(uintptr(typ)) * 0x9e3779b97f4a7c15 >> (64 - metBits) //seedbed:ok address chooses a cache slot, never a value
}

// known returns the shape for the first word of an interface if met has it, or nil.
func known(typ unsafe.Pointer) *shape {
	for i := range uint64(metTries) {
		if m := &met[slot(typ)^i]; m.is() == typ {
			return m.shape
		}
	}
	return nil
}

// meet returns the shape of a type that was not known, and enters it in met if there is room.
func meet(typ unsafe.Pointer, t reflect.Type) *shape {
	s := newShape(t)
	meeting.Lock()         //seedbed:ok sync see shapes
	defer meeting.Unlock() //seedbed:ok sync see shapes
	for i := range uint64(metTries) {
		m := &met[slot(typ)^i]
		if m.is() == nil {
			m.id, m.shape = s.id, s
			m.typ.Store((*byte)(typ)) //seedbed:ok sync see shapes
		}
		if m.is() == typ {
			break
		}
	}
	return s
}

func newShape(t reflect.Type) *shape {
	if s, ok := shapes.Load(t); ok { //seedbed:ok sync see shapes
		return s.(*shape)
	}
	s := new(shape)
	s.read(t, map[reflect.Type]*shape{t: s})
	shapes.Store(t, s) //seedbed:ok sync see shapes
	return s
}

// read fills in the shape of t. Above has those of the types that led here, for
// types that hold themselves.
func (s *shape) read(t reflect.Type, above map[reflect.Type]*shape) {
	of := func(t reflect.Type) *shape {
		inner := above[t]
		if inner == nil {
			inner = new(shape)
			above[t] = inner
			inner.read(t, above)
		}
		return inner
	}
	*s = shape{
		typ: t, kind: t.Kind(), size: t.Size(), direct: layout.Direct(t), id: stringHash(typeName(t)), name: stringHash(shortName(t)),
	}
	switch s.kind {
	case reflect.Struct:
		s.detached, s.copied = detachedFields(t), copyFuncFor(t)
		if s.content = contents(t); s.content != nil {
			s.kind = reflect.Invalid
			return
		}
		for _, f := range contentFields(t) {
			s.parts = append(s.parts, part{of(f.Type), f.Offset})
		}
	case reflect.Array:
		s.elem, s.len = of(t.Elem()), t.Len()
	case reflect.Slice, reflect.Pointer:
		s.elem = of(t.Elem())
	case reflect.Map:
		s.key, s.elem = of(t.Key()), of(t.Elem())
	}
}

// hash adds the value at p to h.
func (s *shape) hash(h uint64, p unsafe.Pointer, depth int) uint64 {
	if depth > maxDepth {
		panic(fmt.Sprintf("sim: %s nests deeper than %d: a cycle?", s.typ, maxDepth))
	}
	switch s.kind {
	case reflect.Bool, reflect.Uint8:
		return Mix(h ^ uint64(*(*uint8)(p)))
	case reflect.Int:
		return Mix(h ^ uint64(*(*int)(p)))
	case reflect.Uint, reflect.Uintptr:
		return Mix(h ^ uint64(*(*uint)(p)))
	case reflect.Int64, reflect.Uint64:
		return Mix(h ^ *(*uint64)(p))
	case reflect.Int32:
		return Mix(h ^ uint64(*(*int32)(p)))
	case reflect.Uint32:
		return Mix(h ^ uint64(*(*uint32)(p)))
	case reflect.Int16:
		return Mix(h ^ uint64(*(*int16)(p)))
	case reflect.Uint16:
		return Mix(h ^ uint64(*(*uint16)(p)))
	case reflect.Int8:
		return Mix(h ^ uint64(*(*int8)(p)))
	case reflect.String:
		text := *(*string)(p)
		return Mix(h ^ stringHash(text) + uint64(len(text)))
	case reflect.Slice:
		first, n := layout.Elements(p)
		if s.elem.kind == reflect.Uint8 {
			return bytesHash(h, unsafe.Slice((*byte)(first), n))
		}
		return s.elem.list(h, first, n, depth)
	case reflect.Array:
		return s.elem.list(h, p, s.len, depth)
	case reflect.Struct:
		for i := range s.parts {
			f := &s.parts[i]
			at := unsafe.Add(p, f.offset)
			if f.kind == reflect.Uint64 { // what messages are mostly made of
				h = Mix(h ^ *(*uint64)(at))
				continue
			}
			h = f.hash(h, at, depth+1)
		}
		return h
	case reflect.Interface:
		in := (*layout.Interface)(p)
		if in.Type == nil {
			return Mix(h)
		}
		held := known(in.Type)
		if held == nil {
			held = meet(in.Type, reflect.NewAt(s.typ, p).Elem().Elem().Type())
		}
		return held.hash(Mix(h^held.name), in.Value(held.direct), depth+1)
	case reflect.Pointer:
		to := *(*unsafe.Pointer)(p)
		if to == nil {
			return Mix(h)
		}
		return s.elem.hash(Mix(h^2), to, depth+1)
	case reflect.Map:
		return s.entries(h, p, depth)
	case reflect.Func, reflect.Chan, reflect.UnsafePointer:
		if *(*unsafe.Pointer)(p) == nil {
			return Mix(h)
		}
		return Mix(h ^ 3)
	case reflect.Invalid:
		return Mix(h ^ DeepHash(s.content(p)))
	default: // floats and complex numbers
		v := reflect.NewAt(s.typ, p).Elem()
		if v.CanFloat() {
			return bytesHash(h, fmt.Append(nil, v.Float())) //seedbed:ok float read and printed, never computed with
		}
		return bytesHash(h, fmt.Append(nil, v.Complex())) //seedbed:ok float read and printed, never computed with
	}
}

// list adds n values behind one another.
func (s *shape) list(h uint64, p unsafe.Pointer, n, depth int) uint64 {
	h = Mix(h ^ uint64(n))
	for i := range n {
		h = s.hash(h, unsafe.Add(p, uintptr(i)*s.size), depth+1)
	}
	return h
}

type mapEntry struct {
	hash  uint64 // of the key
	value reflect.Value
}

// entries adds a map, in an order that depends on its content alone.
func (s *shape) entries(h uint64, p unsafe.Pointer, depth int) uint64 {
	m := reflect.NewAt(s.typ, p).Elem()
	h = Mix(h ^ uint64(m.Len()))
	if m.Len() == 0 {
		return h
	}
	es := make([]mapEntry, 0, m.Len())
	key := reflect.New(s.key.typ)
	for it := m.MapRange(); it.Next(); { //seedbed:ok reflect-map sorted below
		key.Elem().SetIterKey(it) //seedbed:ok reflect-map as above
		value := reflect.New(s.elem.typ)
		value.Elem().SetIterValue(it) //seedbed:ok reflect-map as above
		es = append(es, mapEntry{s.key.hash(hashStart, key.UnsafePointer(), depth+1), value})
	}
	valueHash := func(h uint64, e *mapEntry) uint64 { return s.elem.hash(h, e.value.UnsafePointer(), depth+1) }
	slices.SortFunc(es, func(a, b mapEntry) int {
		if a.hash != b.hash {
			return cmp.Compare(a.hash, b.hash)
		}
		// Keys of equal content: pointers, or NaNs.
		return cmp.Compare(valueHash(hashStart, &a), valueHash(hashStart, &b))
	})
	for i := range es {
		h = valueHash(Mix(h^es[i].hash), &es[i])
	}
	return h
}

func bytesHash(h uint64, p []byte) uint64 {
	h ^= uint64(len(p))
	for ; len(p) >= 8; p = p[8:] {
		h = Mix(h ^ (uint64(p[0]) | uint64(p[1])<<8 | uint64(p[2])<<16 | uint64(p[3])<<24 |
			uint64(p[4])<<32 | uint64(p[5])<<40 | uint64(p[6])<<48 | uint64(p[7])<<56))
	}
	for _, b := range p {
		h = (h ^ uint64(b)) * 0x100000001b3
	}
	return Mix(h)
}

// Copy returns a deep copy of a message, unexported fields included. Pointers
// that are shared inside the message come apart; functions, channels, locks'
// contents and time zones stay.
// It panics on cycles.
func Copy(v any) any {
	if v == nil {
		return nil
	}
	src := reflect.ValueOf(v)
	dst := reflect.New(src.Type()).Elem()
	dst.Set(src)
	detach(dst, 0)
	return dst.Interface()
}

// detach replaces everything that addressable v shares with its original.
func detach(v reflect.Value, depth int) {
	if depth > maxDepth {
		panic(fmt.Sprintf("sim: %s nests deeper than %d: a cycle?", v.Type(), maxDepth))
	}
	if !v.CanSet() { // an unexported field
		v = reflect.NewAt(v.Type(), unsafe.Pointer(v.UnsafeAddr())).Elem() //seedbed:ok address only to write there
	}
	switch v.Kind() {
	case reflect.Struct:
		for _, i := range newShape(v.Type()).detached {
			detach(v.Field(i), depth+1)
		}
	case reflect.Array:
		for i := range v.Len() {
			detach(v.Index(i), depth+1)
		}
	case reflect.Slice:
		if v.IsNil() {
			return
		}
		c := reflect.MakeSlice(v.Type(), v.Len(), v.Len())
		reflect.Copy(c, v)
		for i := range c.Len() {
			if !flat(c.Type().Elem()) {
				detach(c.Index(i), depth+1)
			}
		}
		v.Set(c)
	case reflect.Pointer:
		if v.IsNil() {
			return
		}
		if copied := newShape(v.Type().Elem()).copied; copied != nil {
			v.Set(copied(v))
			return
		}
		c := reflect.New(v.Type().Elem())
		c.Elem().Set(v.Elem())
		detach(c.Elem(), depth+1)
		v.Set(c)
	case reflect.Interface:
		if v.IsNil() {
			return
		}
		c := reflect.New(v.Elem().Type()).Elem()
		c.Set(v.Elem())
		detach(c, depth+1)
		v.Set(c)
	case reflect.Map:
		if v.IsNil() {
			return
		}
		c := reflect.MakeMapWithSize(v.Type(), v.Len())
		for it := v.MapRange(); it.Next(); { //seedbed:ok reflect-map the order of insertion does not show
			e := reflect.New(v.Type().Elem()).Elem()
			e.Set(it.Value())
			detach(e, depth+1)
			c.SetMapIndex(it.Key(), e)
		}
		v.Set(c)
	}
}

// flat reports whether values of t share nothing when assigned.
func flat(t reflect.Type) bool {
	k := t.Kind()
	return k <= reflect.Complex128 || k == reflect.String
}
