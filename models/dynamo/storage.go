package dynamo

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/wal"
)

// record is one of the log. It has one of these.
type record struct {
	Entry *Entry `json:",omitempty"` // what a key has from there on,
	Name  int32  `json:",omitempty"` // and the name under which the node writes it

	Dropped *string      `json:",omitempty"` // a key that the node has no more
	Turns   clock.Vector `json:",omitempty"` // of the ring
	Lives   int32        `json:",omitempty"` // where the log begins anew: see compact
}

// keep merges entries with what the node has, and puts what is new on the disk. Nobody may hear of it before. It is false if the disk fails.
func (n *Node) keep(env sim.Env, why Why, entries ...Entry) bool {
	var news []Entry
	for _, e := range entries {
		has := n.keys[e.Key]
		if has != nil {
			e.Object = n.c.Versions.merge(has.Object, e.Object)
			if same(e.Object, has.Object) {
				continue
			}
		} else if n.expired(env, e.Object) || len(e.Object.Context)+len(e.Object.Versions) == 0 {
			continue // it would be dropped at once
		}
		if err := n.save(record{Entry: &e, Name: n.nameFor(e.Key)}); err != nil {
			n.stop(env, err)
			return false
		}
		n.bury(env, &e)
		news = append(news, e)
	}
	if len(news) == 0 {
		return true
	}
	err := n.compact()
	if err == nil {
		err = n.log.Sync()
	}
	if err != nil {
		n.stop(env, err)
		return false
	}
	for _, e := range news {
		env.Emit(Kept{e, why})
		if !n.handing && !n.ring.Owns(n.self, n.ring.Partition(e.Key)) {
			n.maybeHandOver(env)
		}
	}
	return true
}

// drop forgets a key. That need not be durable: if a crash brings it back, it is dropped again.
func (n *Node) drop(env sim.Env, h *held, why string) {
	if err := n.save(record{Dropped: &h.Key}); err != nil {
		n.stop(env, err)
		return
	}
	env.Emit(Dropped{h.Key, why})
}

// adopt goes on with a ring. It is false if the disk fails.
func (n *Node) adopt(env sim.Env, ring *Ring) bool {
	if n.ring.Same(ring) {
		return true
	}
	n.ring = ring
	err := n.save(record{Turns: ring.Turns})
	if err == nil {
		err = n.log.Sync()
	}
	if err != nil {
		n.stop(env, err)
		return false
	}
	env.Emit(Turned{ring})
	n.maybeHandOver(env)
	return true
}

// save appends a record, and does in memory what it says.
func (n *Node) save(r record) error {
	b, err := json.Marshal(r)
	if err != nil {
		return err
	}
	lsn, err := n.log.Append(b)
	if err != nil {
		return err
	}
	n.take(r, lsn)
	return nil
}

// take is the only writer of what the node has.
func (n *Node) take(r record, lsn uint64) {
	switch {
	case r.Entry != nil:
		key := r.Entry.Key
		p, h := n.part(n.ring.Partition(key)), n.keys[key]
		if h == nil {
			h = new(held)
			n.keys[key], p.keys = h, slices.Insert(p.keys, p.place(key), h)
		} else {
			p.tree.Flip(key, h.hash())
		}
		*h = held{Entry: *r.Entry, name: r.Name, change: lsn}
		p.tree.Flip(key, h.hash())
	case r.Dropped != nil:
		key := *r.Dropped
		if h := n.keys[key]; h != nil {
			p := n.part(n.ring.Partition(key))
			p.tree.Flip(key, h.hash())
			i := p.place(key)
			p.keys = slices.Delete(p.keys, i, i+1)
			delete(n.keys, key)
			n.lives++
		}
	case r.Lives > 0:
		n.lives = r.Lives
	}
}

// compact begins the log anew, once it has eight times as many records as there are keys. The next sync makes that durable.
func (n *Node) compact() error {
	first := n.log.Next()
	if first-n.log.First() <= 8*uint64(len(n.keys)+2) {
		return nil
	}
	records := []record{{Lives: n.lives}, {Turns: n.ring.Turns}}
	for _, p := range n.parts {
		for _, h := range p.keys {
			records = append(records, record{Entry: &h.Entry, Name: h.name})
		}
	}
	for _, r := range records {
		if err := n.save(r); err != nil {
			return err
		}
	}
	return n.log.TruncatePrefix(first)
}

// recover reads back what is on the disk.
func (n *Node) recover(env sim.Env) (err error) {
	if n.log, err = wal.Open(env.Disk(), "dynamo", wal.Options{}); err != nil {
		return err
	}
	lsn := n.log.First() - 1
	err = n.log.Replay(func(rec string) error {
		lsn++
		var r record
		if err := json.Unmarshal([]byte(rec), &r); err != nil {
			return fmt.Errorf("dynamo: malformed record %d: %w", lsn, err)
		}
		if r.Turns != nil {
			if n.ring, err = ringOf(n.ring.Shape, r.Turns); err != nil {
				return err
			}
		}
		n.take(r, lsn)
		return nil
	})
	if err != nil {
		return err
	}
	for _, p := range n.parts {
		for _, h := range p.keys {
			n.bury(env, &h.Entry)
		}
	}
	slices.SortFunc(n.graves, func(a, b grave) int { return cmp.Compare(a.deleted, b.deleted) })
	n.onCollect(env)
	return nil
}
