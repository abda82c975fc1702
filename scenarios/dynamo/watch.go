package dynamo

import (
	"fmt"
	"math/big"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/dynamo"
	"github.com/seedbed-sim/seedbed/sim"
)

// watcher is what is known of a store, whatever happens to its nodes.
type watcher struct {
	past
	run    *harness.Run
	setup  setup
	config dynamo.Config
	keys   []string
	had    map[place]*big.Int // what a node has had on its disk of a key, and what came before that
	acked  []ack
	ring   clock.Vector // all changes of the ring that a node has had on its disk

	written, quorum      *checkers.Property // always
	apart, stays, buried *checkers.Property // always; nil: not promised
	own, again           *checkers.Property // likewise
	turned               *checkers.Property // likewise
	merged               func()             // a situation
	replicas             *replicas          // nil in demonstrations
}

type place struct {
	node sim.NodeID
	key  string
}

// ack is a write that was acknowledged.
type ack struct {
	key string
	request
	seen *big.Int
}

func newWatcher(r *harness.Run, c setup, config dynamo.Config) *watcher {
	w := &watcher{
		past: newPast(), run: r, setup: c, config: config, keys: keysOf(r.Plan), had: make(map[place]*big.Int),
		written: r.Checks.Always("nothing appears that nobody wrote"),
		quorum:  r.Checks.Always("an acknowledged write is on as many disks as it has to be"),
		merged:  r.Situation("a client merges siblings"),
	}
	if c.versions != dynamo.LastWriter {
		w.apart = r.Checks.Always(apart)
	}
	if c.grace == 0 {
		w.stays = r.Checks.Always(stays)
	} else {
		w.buried = r.Checks.Always(buried)
	}
	if c.turns {
		w.turned = r.Checks.Always("a change of the ring stays")
	}
	if slices.Contains(c.sessions, ownReads) {
		w.own = r.Checks.Always(ownReads)
	}
	if slices.Contains(c.sessions, again) {
		w.again = r.Checks.Always(again)
	}
	r.World.Watch(func(s *sim.Step) {
		switch f := s.Payload.(type) {
		case dynamo.Accepted:
			w.recordWrite(f)
		case dynamo.Kept:
			w.checkStored(s.Node, f.Entry)
		case dynamo.Recovered:
			for _, e := range f.Entries {
				w.checkStored(s.Node, e)
			}
		case dynamo.Turned:
			w.ring = w.ring.Merge(f.Ring.Turns)
		}
	})
	if r.Scenario.Anomaly == "" {
		w.watchRepairs()
		if c.versions == dynamo.Dotted && c.grace == 0 { // other settings drop writes by design
			w.replicas = watchReplicas(w)
		}
	}
	return w
}

// watchRepairs shows that what the store has for bad times is needed, and works.
func (w *watcher) watchRepairs() {
	r := w.run
	siblings := r.Checks.Sometimes("writes met, and are siblings")
	handed := r.Checks.Sometimes("a node handed over what others own")
	why := map[dynamo.Why]*checkers.Property{
		dynamo.Hinted:       r.Checks.Sometimes("a node stood in for an owner"),
		dynamo.ReadRepaired: r.Checks.Sometimes("a read repaired an owner"),
		dynamo.AntiEntropy:  r.Checks.Sometimes("a comparison repaired an owner"),
	}
	var moving *checkers.Property
	if w.setup.turns {
		moving = r.Checks.Sometimes("a key was written while it got another owner")
	}
	foreign := r.Situation("a node that does not own a key coordinates a write")
	latest := w.config.Ring
	r.World.Watch(func(s *sim.Step) {
		switch f := s.Payload.(type) {
		case dynamo.Accepted:
			ring := w.node(s.Node).Ring()
			if !ring.Owns(s.Node, ring.Partition(f.Key)) {
				foreign()
			}
			moving.HoldIf(moving != nil && !slices.Equal(ring.OwnersOf(f.Key), latest.OwnersOf(f.Key)))
		case dynamo.Kept:
			if p := why[f.Why]; p != nil {
				p.Hold()
			}
			siblings.HoldIf(len(f.Object.Versions) > 1)
		case dynamo.Dropped:
			handed.Hold()
		case dynamo.Turned:
			latest = f.Ring
		}
	})
}

func (w *watcher) node(id sim.NodeID) *dynamo.Node { return w.run.World.Node(id).(*dynamo.Node) }

// checkStored looks at what a node has on its disk.
func (w *watcher) checkStored(at sim.NodeID, e dynamo.Entry) {
	all, ok := w.historyOf(e.Key, e.Object)
	if w.written.Check(ok, func() string { return fmt.Sprintf("%v has %v in %s", at, e.Object, e.Key) }); !ok {
		return
	}
	if w.apart != nil && len(e.Object.Versions) > 1 {
		replaced := w.findSuperseded(e.Key, e.Object)
		w.apart.Check(replaced == "", func() string {
			return fmt.Sprintf("%v has %v in %s, although one of them supersedes %s", at, e.Object, e.Key, replaced)
		})
	}
	node := place{at, e.Key}
	if had := w.had[node]; had != nil {
		all.Or(all, had)
	}
	w.had[node] = all
}

// recordMerge is told what a client has read before it writes.
func (w *watcher) recordMerge(o dynamo.Object) {
	if len(o.Versions) > 1 {
		w.merged()
	}
}

// checkSessionRead holds a client to what it has written and read before.
func (w *watcher) checkSessionRead(c *client, key string, all *big.Int) {
	s := c.session(key)
	if w.own != nil {
		for _, r := range s.written {
			w.own.Check(w.containsWrite(all, r), func() string {
				return fmt.Sprintf("%v reads %s without its own write %s; the read returned %s", w.run.Name(c.ID()), key, nameOf(w.text[r]), w.formatSet(all))
			})
		}
	}
	if w.again != nil && s.read.Sign() != 0 {
		lost := new(big.Int).AndNot(s.read, all)
		w.again.Check(lost.Sign() == 0, func() string {
			return fmt.Sprintf("%v reads %s without %s, which it has read before", w.run.Name(c.ID()), key, w.formatSet(lost))
		})
	}
	s.read.Or(s.read, all)
}

// checkAck is told that a client knows that its write is safe.
func (w *watcher) checkAck(key string, r request, seen *big.Int) {
	w.acked = append(w.acked, ack{key, r, seen})
	nodes := w.run.Servers()
	if !w.setup.sloppy && !w.setup.turns {
		nodes = w.config.Ring.OwnersOf(key)
	}
	disks := 0
	for _, id := range nodes {
		if had := w.had[place{id, key}]; had != nil && w.containsWrite(had, r) {
			disks++
		}
	}
	// A later one may have won before it was there, or it was a delete that was too old by then.
	moot := w.setup.versions == dynamo.LastWriter || w.setup.grace > 0 && w.text[r] == ""
	if moot && disks < w.config.W {
		return
	}
	w.quorum.Check(disks >= w.config.W, func() string {
		return fmt.Sprintf("%s in %s is acknowledged, but is on %d disks instead of %d", nameOf(w.text[r]), key, disks, w.config.W)
	})
}

// requireConvergence demands that all owners come to have the same, and nobody else anything, once clients are idle. Then there is nothing left that
// could bring back what is missing.
func (w *watcher) requireConvergence(idle func() bool) {
	r := w.run
	r.Liveness("all owners have the same, and nobody else has anything", harness.Progress{
		// Each pair of owners compares each partition in a cycle. A packet in a hundred is lost, and a comparison takes six.
		Budget:  (tries+1)*patience + longestThought + 10*time.Duration(w.config.Ring.Partitions*w.config.Ring.N)*slowestRepair,
		Nothing: r.Unanswered,
		Await: func() (progress uint64, done bool) {
			differing := len(w.describeDivergence())
			if differing == 0 && idle() {
				w.checkFinalState()
				return 0, true
			}
			return uint64(len(w.keys) + 2*r.Plan.Nodes - differing), false
		},
		Waiting: func() string { return strings.Join(w.describeDivergence(), "; ") },
	})
}

// describeDivergence says what is not yet as it should be.
func (w *watcher) describeDivergence() (list []string) {
	ring := w.node(1).Ring()
	for _, id := range w.run.Servers() {
		if n := w.node(id); !n.Ring().Same(ring) {
			list = append(list, fmt.Sprintf("%v has the ring %v instead of %v", id, n.Ring(), ring))
		} else if n.Foreign() > 0 {
			list = append(list, fmt.Sprintf("%v holds %d keys that it does not own", id, n.Foreign()))
		}
	}
	for _, key := range w.keys {
		owners := ring.OwnersOf(key)
		first := w.node(owners[0]).Look(key).String()
		if slices.ContainsFunc(owners, func(id sim.NodeID) bool { return w.node(id).Look(key).String() != first }) {
			list = append(list, "owners differ in "+key)
		}
	}
	return list
}

// checkFinalState looks at what is left of all acknowledged writes.
func (w *watcher) checkFinalState() {
	if ring := w.node(1).Ring(); w.turned != nil && w.ring.Compare(nil) != clock.Equal {
		w.turned.Check(ring.Turns.Merge(w.ring).Compare(ring.Turns) == clock.Equal, func() string {
			return fmt.Sprintf("the ring is %v after the changes %v, but a node had %v", ring, ring.Turns, w.ring)
		})
	}
	for _, a := range w.acked {
		o := w.node(w.node(1).Ring().OwnersOf(a.key)[0]).Look(a.key)
		left, ok := w.historyOf(a.key, o)
		if !ok {
			continue // that was found before
		}
		if w.stays != nil {
			w.stays.Check(w.containsWrite(left, a.request), func() string {
				return fmt.Sprintf("%s of %v was acknowledged, but %s has %v", nameOf(w.text[a.request]), w.run.Name(a.client), a.key, o)
			})
			continue
		}
		for _, v := range o.Versions {
			if w.text[a.request] != "" {
				break // it was no delete
			}
			back := v.Text != "" && a.seen.Bit(w.number[dot{a.key, v.Dot}]) == 1
			w.buried.Check(!back, func() string {
				return fmt.Sprintf("%s has %s, which %v had deleted", a.key, v.Text, w.run.Name(a.client))
			})
		}
	}
}
