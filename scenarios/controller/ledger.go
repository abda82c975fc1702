package controller

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/models/controller"
	"github.com/seedbed-sim/seedbed/sim"
)

// ledger is an independent copy of the store's history, built from its Written facts. The store's answers, the servers' lists
// and watches, and the managers' views are checked against it.
type ledger struct {
	store    sim.NodeID
	changes  []controller.Change                    // that of version v is at v-1
	versions map[controller.Key][]controller.Change // in order
	sizes    []int                                  // the number of objects, by version
	requests map[uint64]*controller.Request         // by ID
	answered map[uint64]int                         // by ID of a write: the number of writes answered before it
	results  int                                    // writes answered
	settled  controller.Version                     // the version at the store's last answer

	answers, views *checkers.Property
}

// answersKept is how many answers the store remembers. A copy of an older request is a new request.
const answersKept = 1000

func newLedger(checks *checkers.Set, store sim.NodeID) *ledger {
	return &ledger{
		store: store, versions: make(map[controller.Key][]controller.Change), sizes: []int{0},
		requests: make(map[uint64]*controller.Request), answered: make(map[uint64]int),
		answers: checks.Always("the store applies a request once, or refuses it for a reason"),
		views:   checks.Always("a view is the store as of one version, and never goes back"),
	}
}

func (l *ledger) version() controller.Version { return controller.Version(len(l.changes)) }

func (l *ledger) current(key controller.Key) *controller.Object { return l.objectAt(key, l.version()) }

// objectAt returns an object as of a version, or nil.
func (l *ledger) objectAt(key controller.Key, version controller.Version) *controller.Object {
	changes := l.versions[key]
	i, _ := slices.BinarySearchFunc(changes, version+1, func(c controller.Change, v controller.Version) int {
		return cmp.Compare(c.Object.Version, v)
	})
	if i == 0 || changes[i-1].Gone {
		return nil
	}
	return changes[i-1].Object
}

// recordChange appends a change, and checks that the store has made it.
func (l *ledger) recordChange(c controller.Change, stored *controller.Objects) {
	key, size := c.Object.Key, l.sizes[len(l.sizes)-1]
	if l.current(key) == nil {
		size++
	}
	if c.Gone {
		size--
	}
	l.changes, l.versions[key], l.sizes = append(l.changes, c), append(l.versions[key], c), append(l.sizes, size)
	if has := stored.Get(key.Kind, key.Name); c.Object.Version != l.version() || !sameObject(has, l.current(key)) {
		l.answers.Violatef("write %d of the store announces %v as version %d, but the store has %v", l.version(), c.Object, c.Object.Version, has)
	}
}

func sameObject(a, b *controller.Object) bool {
	if a == b || a == nil || b == nil {
		return a == b
	}
	return a.Key == b.Key && a.UID == b.UID && a.Version == b.Version && a.Owner == b.Owner && a.Deleting == b.Deleting &&
		a.Body == b.Body && slices.Equal(a.Holds, b.Holds)
}

func (l *ledger) onSend(p *sim.Packet) {
	switch m := p.Msg.(type) {
	case *controller.Request:
		if l.requests[m.ID] == nil { // from its author, before a server forwards it
			l.requests[m.ID] = m
		}
	case *controller.Result:
		if p.From == l.store {
			l.checkResult(l.requests[m.ID], m)
		}
	case *controller.Listing:
		l.checkView(p.From, m.Version, m.Objects)
	case *controller.News:
		l.checkNews(p.From, m)
	}
}

// checkResult compares the store's answer, and the changes since its last answer, with the request.
func (l *ledger) checkResult(r *controller.Request, result *controller.Result) {
	before, written := l.objectAt(r.Object.Key, l.settled), l.changes[l.settled:]
	l.settled = l.version()
	if earlier, copied := l.answered[r.ID]; copied && l.results-earlier <= answersKept {
		l.answers.Check(len(written) == 0, func() string { return fmt.Sprintf("the store applies a duplicate of %v", r) })
		return
	}
	if r.Verb != controller.Read {
		l.answered[r.ID] = l.results
		l.results++
	}
	want, refusal := outcomeOf(r, before, l.version())
	if result.Refused != "" && refusal == "" && !isConflict(result.Refused) {
		want, refusal = nil, result.Refused // the object is invalid, which users.end rules out for the changes of users
	}
	switch now := l.current(r.Object.Key); {
	case result.Refused != refusal:
		l.answers.Violatef("the store has %v, but answers %v with %q instead of %q", before, r, result.Refused, refusal)
	case want == nil && len(written) > 0:
		l.answers.Violatef("the store has %v, and writes %v for %v, which should change nothing", before, written[0].Object, r)
	case want != nil && (len(written) != 1 || !sameObject(written[0].Object, want)):
		l.answers.Violatef("the store acknowledges %v, but has %v", r, now)
	case want != nil && written[0].Gone != (want.Deleting && len(want.Holds) == 0):
		l.answers.Violatef("the store has %v after %v, with the finalizers %v", now, r, want.Holds)
	case result.Version != l.version() || !sameObject(result.Object, now):
		l.answers.Violatef("the store answers %v with %v, but has %v as of %d", r, result, now, l.version())
	case before != nil || want != nil:
		l.answers.Hold()
	}
}

func isConflict(r controller.Refusal) bool {
	return r == controller.Exists || r == controller.Missing || r == controller.Changed
}

// outcomeOf specifies the store: the object that a request writes as the given version, or nil and the refusal, if any.
func outcomeOf(r *controller.Request, before *controller.Object, version controller.Version) (*controller.Object, controller.Refusal) {
	asked := r.Object
	switch {
	case r.Verb == controller.Read:
		return nil, ""
	case r.Verb == controller.Create && before == nil:
		return &controller.Object{Key: asked.Key, UID: version, Version: version, Owner: asked.Owner, Holds: asked.Holds, Body: asked.Body}, ""
	case r.Verb == controller.Create:
		return nil, controller.Exists
	case before == nil:
		return nil, controller.Missing
	case cmp.Or(asked.UID, before.UID) != before.UID || cmp.Or(asked.Version, before.Version) != before.Version:
		return nil, controller.Changed
	case r.Verb == controller.Delete && before.Deleting:
		return nil, ""
	}
	after := *before
	after.Version = version
	if r.Verb == controller.Delete {
		after.Deleting = true
	} else {
		after.Holds, after.Body = asked.Holds, asked.Body
	}
	return &after, ""
}

// checkView checks that a node's objects are exactly those of a version.
func (l *ledger) checkView(node sim.NodeID, version controller.Version, objects []*controller.Object) {
	if version > l.version() || len(objects) != l.sizes[version] {
		l.views.Violatef("%v shows %d objects as of version %d, a state that the store never had", node, len(objects), version)
		return
	}
	for _, o := range objects {
		if want := l.objectAt(o.Key, version); !sameObject(o, want) {
			l.views.Violatef("%v shows %v as of version %d, when the store had %v", node, o, version, want)
			return
		}
	}
	l.views.HoldIf(len(objects) > 0)
}

// checkNews checks that a watch delivers every change of the range that it claims.
func (l *ledger) checkNews(node sim.NodeID, n *controller.News) {
	same := func(a, b controller.Change) bool { return a.Gone == b.Gone && sameObject(a.Object, b.Object) }
	switch {
	case n.After > n.Version || n.Version > l.version() || !slices.EqualFunc(n.Changes, l.changes[n.After:n.Version], same):
		l.views.Violatef("%v sends %v, which are not the store's changes between these versions", node, n)
	case len(n.Changes) > 0:
		l.views.Hold()
	}
}

func (l *ledger) checkForward(node sim.NodeID, from, to controller.Version) {
	if to < from {
		l.views.Violatef("the view of %v goes back from version %d to %d", node, from, to)
	}
}
