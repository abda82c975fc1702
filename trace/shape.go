package trace

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"time"
	"unsafe"

	"github.com/seedbed-sim/seedbed/internal/base/layout"
	"github.com/seedbed-sim/seedbed/internal/base/protobuf"
	"github.com/seedbed-sim/seedbed/sim"
)

// Limits of what is rendered of a value, and looked at to see whether it changed.
const (
	maxDepth   = 8    // levels of structs, pointers and collections; deeper ones show as "…"
	maxEntries = 32   // of a map; a larger one shows its size
	maxFirst   = 4    // elements of a slice that show if there are more than these and
	maxLast    = 12   // these
	maxValue   = 256  // bytes of text of one value in a state
	maxLook    = 4096 // bytes of one string or []byte looked at for changes: half at each end
	maxValues  = 4096 // values looked at in one state; what lies behind them is taken to be unchanged
	maxTexts   = 1024 // texts remembered of one type; a power of two
)

// A shape is how values of one type are read: compiled once per type, so that only maps and interfaces cost reflection.
// Values are read in place, unexported fields included, and never written.
type shape struct {
	typ    reflect.Type
	kind   reflect.Kind
	form   form
	direct bool   // see layout.Direct
	word   bool   // is an integer, a float or a bool
	id     uint64 // of this recording
	size   uintptr
	name   string                           // without packages; empty for predeclared and unnamed types
	fields []field                          // of a struct
	elem   *shape                           // of a pointer, slice, array or map
	key    *shape                           // of a map
	sum    func(addr unsafe.Pointer) uint64 // of a map, see sumOf
	hiding uint8                            // see hides: 0 for unknown, 1 for no, 2 for yes
	free   []reflect.Value                  // room for what cannot be read in place: elements of maps
	texts  memo                             // of payloads and verbal values
}

// field is a field of a struct.
type field struct {
	*shape
	name   string
	offset uintptr
}

// form is how a value shows.
type form uint8

const (
	plain   form = iota // by its kind
	verbal              // by its Error or String method
	node                // a sim.NodeID, by its name
	message             // a protobuf message
	raw                 // a []byte or a [n]byte
	timer               // a sim.Timer
	scoped              // a sim.Scoped
	hidden              // not at all: functions, channels, addresses, and ports of the engine
)

var (
	errorType    = reflect.TypeFor[error]()
	stringerType = reflect.TypeFor[fmt.Stringer]()

	formsOf = map[reflect.Type]form{
		reflect.TypeFor[sim.NodeID](): node,
		reflect.TypeFor[sim.Timer]():  timer,
		reflect.TypeFor[sim.Scoped](): scoped,
		// What a node holds of the engine is none of its state.
		reflect.TypeFor[sim.Env]():    hidden,
		reflect.TypeFor[sim.Disk]():   hidden,
		reflect.TypeFor[sim.File]():   hidden,
		reflect.TypeFor[*rand.Rand](): hidden,
		reflect.TypeFor[*rand.PCG]():  hidden,
		reflect.TypeFor[*sim.World](): hidden,
	}
)

// shapes is a cache by type, which is known by its address.
type shapes struct {
	all    map[unsafe.Pointer]*shape
	recent [64]recentShape // by the first words of interfaces; saves most lookups
}

// recentShape is the shape of what an interface with this first word holds: a type's address, or that of its methods.
type recentShape struct {
	word unsafe.Pointer
	*shape
}

func newShapes() *shapes { return &shapes{all: make(map[unsafe.Pointer]*shape)} }

// holds returns the shape of what an interface holds, which is not nil; value tells its type where it is not known.
func (c *shapes) holds(in *layout.Interface, value func() reflect.Type) *shape {
	known := &c.recent[uint64(uintptr(in.Type))*0x9e3779b97f4a7c15>>58]
	if known.word != in.Type {
		*known = recentShape{in.Type, c.of(value())}
	}
	return known.shape
}

// open returns the shape of what v holds, or of what v points to, and where that is; nil if v is nil.
func (c *shapes) open(v any) (*shape, unsafe.Pointer) {
	in := (*layout.Interface)(unsafe.Pointer(&v))
	if in.Type == nil {
		return nil, nil
	}
	s := c.holds(in, func() reflect.Type { return reflect.TypeOf(v) })
	switch {
	case !s.direct:
		return s, in.Data
	case s.kind == reflect.Pointer && in.Data != nil && s.form == plain:
		return s.elem, in.Data
	default:
		held := *in
		return s, held.Value(true)
	}
}

// inside returns the shape of what the interface at addr holds, and where that is; nil if it is nil.
func (c *shapes) inside(s *shape, addr unsafe.Pointer) (*shape, unsafe.Pointer) {
	in := (*layout.Interface)(addr)
	if in.Type == nil {
		return nil, nil
	}
	inner := c.holds(in, func() reflect.Type { return s.at(addr).Elem().Type() })
	return inner, in.Value(inner.direct)
}

func (c *shapes) of(t reflect.Type) *shape {
	id := (*layout.Interface)(unsafe.Pointer(&t)).Data
	if s := c.all[id]; s != nil {
		return s
	}
	s := &shape{typ: t, kind: t.Kind(), form: formOf(t), direct: layout.Direct(t), id: uint64(len(c.all)), size: t.Size(), name: typeName(t)}
	s.word = s.kind >= reflect.Bool && s.kind <= reflect.Float64 && s.form != hidden
	c.all[id] = s
	if s.form == hidden || s.form == message {
		return s
	}
	switch s.kind {
	case reflect.Struct:
		for i := range t.NumField() {
			if f := t.Field(i); f.Name != "_" && !(strings.HasPrefix(f.Name, "XXX_") && protobuf.Internal(f.Name)) {
				s.fields = append(s.fields, field{c.of(f.Type), f.Name, f.Offset})
			}
		}
	case reflect.Map:
		s.key, s.elem = c.of(t.Key()), c.of(t.Elem())
		s.sum = sumOf(s.key, s.elem)
	case reflect.Pointer, reflect.Slice, reflect.Array:
		s.elem = c.of(t.Elem())
	}
	return s
}

// hides tells whether values of a type may hold what sim.DeepHash does not tell apart, but a text may: what does not show,
// which a String method may make use of, and, in interfaces, values of types that share a short name.
func (s *shape) hides() bool {
	if s.hiding == 0 {
		s.hiding = 1
		if s.leads(new([]*shape)) {
			s.hiding = 2
		}
	}
	return s.hiding == 2
}

// leads tells whether a hidden type can be come to by types not met before.
func (s *shape) leads(met *[]*shape) bool {
	if s == nil || slices.Contains(*met, s) {
		return false
	}
	*met = append(*met, s)
	return s.form == hidden || s.kind == reflect.Interface || lazy(s.typ) || s.elem.leads(met) || s.key.leads(met) ||
		slices.ContainsFunc(s.fields, func(f field) bool { return f.leads(met) })
}

// lazy reports whether sim.DeepHash leaves out some of a value of t, or of what lies beside it: the zone of a time, locks and
// what they guard.
func lazy(t reflect.Type) bool {
	return t == reflect.TypeFor[time.Time]() || t.PkgPath() == "sync" || t.PkgPath() == "sync/atomic"
}

func formOf(t reflect.Type) form {
	if f, ok := formsOf[t]; ok {
		return f
	}
	switch {
	case t.Kind() == reflect.Func, t.Kind() == reflect.Chan, t.Kind() == reflect.UnsafePointer, t.Kind() == reflect.Uintptr:
		return hidden
	case t.Kind() == reflect.Pointer, t.Kind() == reflect.Interface:
		return plain // their methods are those of what they lead to
	case protobuf.Is(t):
		return message
	case reflect.PointerTo(t).Implements(errorType), reflect.PointerTo(t).Implements(stringerType):
		return verbal
	case (t.Kind() == reflect.Slice || t.Kind() == reflect.Array) && t.Elem().Kind() == reflect.Uint8:
		return raw
	default:
		return plain
	}
}

// typeName is the name of a type without its packages, those of type arguments included.
func typeName(t reflect.Type) string {
	if t.PkgPath() == "" {
		return ""
	}
	var out []byte
	word := 0 // where the name at hand begins in out
	for _, c := range []byte(t.Name()) {
		switch c {
		case '[', ']', '*', ',', ' ', '{', '}', '(', ')':
			out = append(out, c)
			word = len(out)
		case '.', '/':
			out = out[:word]
		default:
			out = append(out, c)
		}
	}
	return string(out)
}

// place returns room for a value; out gives it back.
func (s *shape) place() reflect.Value {
	if n := len(s.free); n > 0 {
		place := s.free[n-1]
		s.free = s.free[:n-1]
		return place
	}
	return reflect.New(s.typ).Elem()
}

func (s *shape) out(place reflect.Value) {
	place.SetZero()
	s.free = append(s.free, place)
}

// at returns the value at p, which is a pointer, map or interface.
func (s *shape) at(p unsafe.Pointer) reflect.Value { return reflect.NewAt(s.typ, p).Elem() }

// elems returns where the elements of the slice or array at p are, and how many.
func (s *shape) elems(p unsafe.Pointer) (unsafe.Pointer, int) {
	if s.kind == reflect.Array {
		return p, s.typ.Len()
	}
	return layout.Elements(p)
}

func (s *shape) bytes(p unsafe.Pointer) []byte {
	data, n := s.elems(p)
	return unsafe.Slice((*byte)(data), n)
}

// integer reads an integer, a bool or the bits of a float. Negative numbers keep their sign.
func (s *shape) integer(p unsafe.Pointer) uint64 {
	switch s.kind {
	case reflect.Bool, reflect.Uint8:
		return uint64(*(*uint8)(p))
	case reflect.Int:
		return uint64(*(*int)(p))
	case reflect.Uint:
		return uint64(*(*uint)(p))
	case reflect.Int8:
		return uint64(*(*int8)(p))
	case reflect.Int16:
		return uint64(*(*int16)(p))
	case reflect.Int32:
		return uint64(*(*int32)(p))
	case reflect.Int64, reflect.Uint64, reflect.Float64:
		return *(*uint64)(p)
	case reflect.Uint16:
		return uint64(*(*uint16)(p))
	default:
		return uint64(*(*uint32)(p))
	}
}
