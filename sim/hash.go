package sim

import (
	"cmp"
	"math/bits"
	"path"
	"reflect"
)

// hashStart is the hash of a run without steps.
const hashStart = 0x243f6a8885a308d3

// hashStep folds one step into the running hash: two products of independent
// words, so that the chain from step to step is one multiplication long.
func hashStep(h, at, who, packet, lamport, typ uint64) uint64 {
	h1, l1 := bits.Mul64(at^0x13198a2e03707344, who^0xa4093822299f31d0)
	h2, l2 := bits.Mul64(packet^0x082efa98ec4e6c89, (lamport+typ)^0x452821e638d01377)
	return (bits.RotateLeft64(h, 29)^h1^l2)*0xbe5466cf34e90c6d ^ l1 ^ h2
}

// TypeName returns the stable name of v's type, package path included.
func TypeName(v any) string {
	if v == nil {
		return "nil"
	}
	return typeName(reflect.TypeOf(v))
}

func typeName(t reflect.Type) string {
	prefix, t := pointed(t)
	if t.Name() == "" || t.PkgPath() == "" {
		return prefix + t.String()
	}
	return prefix + cmp.Or(cameFrom[t.PkgPath()], t.PkgPath()) + "." + t.Name()
}

// shortName is t.String(), by which values in interfaces are hashed.
func shortName(t reflect.Type) string {
	if prefix, named := pointed(t); cameFrom[named.PkgPath()] != "" {
		return prefix + path.Base(cameFrom[named.PkgPath()]) + "." + named.Name()
	}
	return t.String()
}

// cameFrom has packages whose types came from another one. Hashes know these by the names that they had there, so that runs which
// were recorded before are still the same.
var cameFrom = map[string]string{
	"github.com/seedbed-sim/seedbed/models/replicated": "github.com/seedbed-sim/seedbed/models/raft",

	"github.com/seedbed-sim/seedbed/guest/world/internal/cluster": "github.com/seedbed-sim/seedbed/guest/world",
	"github.com/seedbed-sim/seedbed/guest/world/internal/load":    "github.com/seedbed-sim/seedbed/guest/world",
	"github.com/seedbed-sim/seedbed/guest/world/internal/stall":   "github.com/seedbed-sim/seedbed/guest/internal/stall",

	// A move needs an entry only if a type is the dynamic type of a hashed value: the types of fields do not count, and traces omit
	// packages. These three have clients' operations, the fact Preempted, and the faults of searches.
	"github.com/seedbed-sim/seedbed/internal/check/workload":       "github.com/seedbed-sim/seedbed/internal/workload",
	"github.com/seedbed-sim/seedbed/internal/contract/preemptplan": "github.com/seedbed-sim/seedbed/internal/preempt",
	"github.com/seedbed-sim/seedbed/internal/search/searchfault":   "github.com/seedbed-sim/seedbed/internal/scripted",
}

// pointed returns what pointers without a name point to, and a star for each.
func pointed(t reflect.Type) (stars string, to reflect.Type) {
	for t.Kind() == reflect.Pointer && t.Name() == "" {
		stars += "*"
		t = t.Elem()
	}
	return stars, t
}
