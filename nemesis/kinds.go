package nemesis

import (
	"cmp"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"
	"unsafe"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/base/layout"
	"github.com/seedbed-sim/seedbed/sim"
)

// kinds are all kinds of faults, in order of their names.
var kinds []*kind

// byType has them by the types of their faults.
var byType = map[unsafe.Pointer]*kind{}

// kind is a Kind whose functions take faults of any type, and must be given those of its own.
type kind struct {
	Kind[Fault]
	text  string // how its faults print, up to the brace
	aimed bool
}

var kindName = regexp.MustCompile(`^[a-z][a-z0-9]*(_[a-z0-9]+)*$`)

// register keeps kinds in order of their names, so that it makes no difference who registers first.
func register[F Fault](k Kind[F]) {
	refuse := func(format string, args ...any) {
		panic(fmt.Sprintf("nemesis: the kind of fault %q: ", k.Name) + fmt.Sprintf(format, args...))
	}
	var zero F
	of := reflect.TypeFor[F]()
	switch {
	case !kindName.MatchString(k.Name):
		refuse("the name must be in snake case, such as clock_jump")
	case of.Kind() != reflect.Struct:
		refuse("%v is not a struct", of)
	case k.Fields == nil || k.Draw == nil && !k.Scripted && len(k.During) == 0 || k.Strike == nil:
		refuse("it lacks Fields, Draw or Strike")
	case len(k.During) > 0 && (k.Aim == nil || k.Usual.Window.Min == 0):
		refuse("During needs Aim and a Window")
	case (k.Crashes != nil || k.Pauses) && !of.Implements(reflect.TypeFor[aimed]()):
		refuse("a fault that crashes or pauses a node must embed a Target")
	case !strings.HasPrefix(zero.String(), of.Name()+"{"):
		refuse("it prints as %s, which does not begin with %s{", zero, of.Name())
	}
	added := &kind{k.eraseType(), of.Name(), of.Implements(reflect.TypeFor[aimed]())}
	for _, usual := range []FaultKind{{}, {brief: true}} {
		if err := usual.of(added).check(added.instant()); err != nil {
			refuse("%v", err)
		}
	}
	for _, other := range kinds {
		if other.Name == k.Name || other.text == of.Name() {
			refuse("it conflicts with %q, whose faults print as %s{…}", other.Name, other.text)
		}
	}
	kinds = append(kinds, added)
	slices.SortFunc(kinds, func(a, b *kind) int { return cmp.Compare(a.Name, b.Name) })
	byType[layout.TypeOf(zero)] = added
}

// eraseType is the kind with functions that take any Fault.
func (k Kind[F]) eraseType() Kind[Fault] {
	erased := Kind[Fault]{
		Name: k.Name, Nodes: max(k.Nodes, 1), FindsNodes: k.FindsNodes, Usual: k.Usual, Brief: k.Brief, Late: k.Late, OwnStream: k.OwnStream,
		Scripted: k.Scripted, StrikesDown: k.StrikesDown, Pauses: k.Pauses, Story: k.Story, During: k.During, ModelOnly: k.ModelOnly,
		Fields: func(f *Fault, c *Codec) {
			own, _ := (*f).(F) // nil while it is read
			if k.Fields(&own, c); c.in != nil {
				*f = own
			}
		},
		Draw: func(f *Fault, d *Drawing, from FaultKind) {
			var own F
			k.Draw(&own, d, from)
			*f = own
		},
		Strike: func(f Fault, on *Scene, id sim.NodeID, until time.Duration) (heal func()) {
			return k.Strike(f.(F), on, id, until)
		},
	}
	if k.Aim != nil {
		erased.Aim = func(t Target, d *Drawing) Fault { return k.Aim(t, d) }
	}
	if k.Crashes != nil {
		erased.Crashes = func(f Fault) bool { return k.Crashes(f.(F)) }
	}
	if k.Boots != nil {
		erased.Boots = func(f Fault) []sim.NodeID { return k.Boots(f.(F)) }
	}
	if k.Harms != nil {
		erased.Harms = func(f Fault, core []sim.NodeID) string { return k.Harms(f.(F), core) }
	} else if reflect.TypeFor[F]().Implements(reflect.TypeFor[aimed]()) {
		erased.Harms = func(f Fault, core []sim.NodeID) string { return f.(aimed).whom().harms(core) }
	}
	if k.Silences != nil {
		erased.Silences = func(f Fault, core []sim.NodeID) bool { return k.Silences(f.(F), core) }
	}
	return erased
}

// instant reports whether the faults have no window.
func (k *kind) instant() bool { return k.Usual.Window == Range[time.Duration]{} }

// forever is the Until of such a fault that is not healed.
func (k *kind) forever() time.Duration {
	if k.instant() {
		return 0
	}
	return Forever
}

// draw draws one.
func (k *kind) draw(d *Drawing, from FaultKind) (f Fault) {
	k.Draw(&f, d, from)
	return f
}

// stops reports whether a node that one strikes does nothing until it is healed.
func (k *kind) stops() bool { return k.Pauses || k.Crashes != nil }

// KindName is the name of a fault's kind, as in JSON: "clock_jump".
func KindName(f Fault) string { return registered(f).Name }

// Instant reports whether a fault is over at once: nothing of it is ever healed.
func Instant(f Fault) bool { return registered(f).instant() }

// Silences reports whether the core of a plan hears nothing of the nodes that a fault concerns, as long as it lasts. One that
// does not may leave them a voice there, but no ear.
func Silences(f Fault, core []sim.NodeID) bool {
	k := registered(f)
	if k.Silences == nil {
		return k.stops()
	}
	return k.Silences(f, core)
}

// TellingOf is how a story tells of a fault that prints like this. Those of kinds that this program does not know are told
// as most are.
func TellingOf(text string) Telling {
	name, _, _ := strings.Cut(text, "{")
	if i := slices.IndexFunc(kinds, func(k *kind) bool { return k.text == name }); i >= 0 {
		return kinds[i].Story
	}
	return TellFault
}

// FaultNames lists the names of all kinds of faults that can be drawn, in order.
func FaultNames() []string {
	names := make([]string, 0, len(kinds))
	for _, k := range kinds {
		if !k.Scripted {
			names = append(names, k.Name)
		}
	}
	return names
}

// IsModelOnly reports whether the kind of this name is registered with [Kind.ModelOnly].
func IsModelOnly(name string) bool {
	k := kindNamed(name)
	return k != nil && k.ModelOnly
}

// kindNamed returns nil if there is none.
func kindNamed(name string) *kind {
	return collect.Find(kinds, func(k *kind) bool { return k.Name == name })
}

// registered is the kind of a fault that must have one.
func registered(f Fault) *kind {
	k := kindOf(f)
	if k == nil {
		panic(fmt.Sprintf("nemesis: %T is not a registered kind of fault", f))
	}
	return k
}

// kindOf returns nil for a nil Fault, and for one of a kind that is not registered.
func kindOf(f Fault) *kind { return byType[layout.TypeOf(f)] }
