package nemesis

import (
	"time"

	"github.com/seedbed-sim/seedbed/sim"
)

// Fault is one thing that can be done to a world: a plain value, which prints itself as its type and what it is about, such
// as "Crash{n1}". Its type is one of this package, or of another module that has registered it. A fault does not change once
// it is in a plan.
type Fault interface{ String() string }

// Register adds a kind of faults: F is the type of its values, a struct. Call it while the program begins, as in
//
//	func init() { nemesis.Register(nemesis.Kind[Deaf]{Name: "deaf", …}) }
//
// From then on spaces can name the kind, plans hold it, and stories and pages tell of it; the example of this function shows
// a whole one. Register panics if the kind is not complete, or if its name or its type is taken.
func Register[F Fault](k Kind[F]) { register(k) }

// Kind says all there is to know of one kind of faults. Name, Fields, Draw and Strike must be there.
//
// A type F that embeds Target is aimed: it strikes one node, which plans name by its number or by a role.
type Kind[F Fault] struct {
	Name string // as in plans: "clock_jump"
	// Usual has the ranges that faults are drawn from where a Space does not say: Window, Rate, By and Stretch. Faults
	// without a Window strike and are over: nothing heals them.
	Usual FaultKind

	// Fields names the fields of f, each by a call of c. That is the JSON form, read and written, and the check of what is
	// valid. When a plan shrinks, these numbers become simpler.
	Fields func(f *F, c *Codec)
	// Draw sets the fields. All chance must come from d. k is Usual with what the Space has said.
	Draw func(f *F, d *Drawing, k FaultKind)
	// Strike does the deed. First it calls on.Struck, or on.Moot where there is nothing to do, so that traces have causes
	// before effects. It returns what heals the fault, which on.Healing makes; nil if nothing does. Healing undoes what this
	// strike did and no more, since faults overlap.
	//
	// The node is the one that an aimed fault strikes, and is up; other faults get Nobody. The fault is healed at until.
	Strike func(f F, on *Scene, node sim.NodeID, until time.Duration) (heal func())

	// Most kinds need none of what follows.

	// Aim returns a fault of the target to follow an event, for automatic aiming: see Space.Aim. Nil means that the kind
	// is never aimed.
	Aim func(t Target, d *Drawing) F
	// During lists the events, by their first words, inside which alone the fault has an effect. Only aiming draws such a kind,
	// so it needs Aim and a Window, but no Draw.
	During []string
	// Nodes is the least size of a cluster for which the kind is drawn.
	Nodes int
	// Brief has the ranges that Always, Often and Seldom draw from, where they differ from Usual.
	Brief FaultKind
	// Late has the kind drawn after all others. So a space that gets it keeps the rest of the plans of its seeds.
	Late bool
	// OwnStream has Space.Draw add the kind to the finished plan, from a random stream of its own. The rest of a seed's plan, even
	// its aimed faults, is then the same with and without the kind, which should have no Aim. Space.Generator omits it.
	OwnStream bool
	// Scripted says that a search writes such faults into plans, within what the space tolerates. They are never drawn, so
	// the kind needs no Draw, and FaultNames omits it.
	Scripted bool
	// ModelOnly marks a kind that acts on particular models, and means nothing to real programs.
	ModelOnly bool
	// StrikesDown says that the fault strikes nodes that are down, too. Others are moot there.
	StrikesDown bool
	// FindsNodes says that the fault names no nodes, and that its Strike passes over those that Scene.Exempts.
	FindsNodes bool

	// What the kind keeps down. A plan is refused if its faults contradict each other: if one boots or strikes a node that
	// another one has taken out for ever, say.

	// Crashes says that the fault takes its node down until it is healed: at once, or at some later point of its window. Nil
	// means that it never does.
	Crashes func(f F) (atOnce bool)
	// Pauses says that the fault stops its node until it is healed.
	Pauses bool
	// Boots lists the nodes that the fault starts, besides one that it has taken down itself.
	Boots func(f F) []sim.NodeID
	// Harms says how the fault would harm a core if it lasted for ever; empty means that it would not. core is in order. Nil
	// means that an aimed fault harms its node only, and that others must have an end.
	Harms func(f F, core []sim.NodeID) (how string)
	// Silences says whether the core hears nothing of the nodes that the fault strikes. Nil means that it does if the fault
	// stops them.
	Silences func(f F, core []sim.NodeID) bool

	// Story is how stories tell of the fault.
	Story Telling
}

// Telling is how a story tells of a fault.
type Telling uint8

const (
	TellFault  Telling = iota // as being in force, or as striking
	TellCut                   // likewise, and before others, because the fault keeps nodes from each other
	TellSteps                 // not at all, because what it does are steps of their own, such as crashes
	TellDamage                // with the next crash of its node, which does more harm by the fault
	TellAction                // as a deed of an operator, which may concern all nodes for the rest of the run
)
