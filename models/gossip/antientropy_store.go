package gossip

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/wal"
)

// active returns the entries that are not dormant and that which accepts, by key; all if it is nil.
func (s *EntropySite) active(which func(e *entropyHeld) bool) []EntropyEntry {
	var list []EntropyEntry
	for i, key := range s.keys {
		if e := s.db[key]; !e.dormant && (which == nil || which(e)) {
			if list == nil && which == nil { // most of them are active
				list = make([]EntropyEntry, 0, len(s.keys)-i)
			}
			list = append(list, e.EntropyEntry)
		}
	}
	return list
}

// newer returns the active entries, of those that which accepts, that a list lacks or has older.
func (s *EntropySite) newer(list []EntropyEntry, which func(e *entropyHeld) bool) []EntropyEntry {
	return s.active(func(e *entropyHeld) bool {
		if which != nil && !which(e) {
			return false
		}
		i := slices.IndexFunc(list, func(l EntropyEntry) bool { return l.Key == e.Key })
		return i < 0 || list[i].Stamp.Before(e.Stamp) || list[i].Stamp == e.Stamp && list[i].Woken < e.Woken
	})
}

// merge takes what another site has sent, and puts it on the disk. It is false if that has failed.
func (s *EntropySite) merge(env sim.Env, entries []EntropyEntry) bool {
	for _, e := range entries {
		s.hlc = s.hlc.Witness(env.Now(), e.Stamp.Hybrid)
		s.consider(env, e)
	}
	return s.persist(env)
}

// consider takes an entry if it is news. The later stamp wins; see certificates.go for what is said of the dead.
func (s *EntropySite) consider(env sim.Env, e EntropyEntry) {
	old := s.db[e.Key]
	switch {
	case old == nil:
		if e.Dead && s.expired(env, &e) && !e.keptBy(env.ID()) {
			return // as it would be dropped at once
		}
	case old.Stamp == e.Stamp:
		if e.Woken <= old.Woken {
			return
		}
	case e.Stamp.Before(old.Stamp):
		if old.Dead && !e.Dead {
			s.met(e.Stamp, old.Stamp, e.Key)
			s.wake(env, old)
		}
		return
	case e.Dead && !old.Dead:
		s.met(old.Stamp, e.Stamp, e.Key)
	}
	s.store(env, e)
}

// store makes an entry that of its key, in memory and in the log.
func (s *EntropySite) store(env sim.Env, e EntropyEntry) {
	s.put(&entropyHeld{EntropyEntry: e, dormant: e.Dead && s.expired(env, &e) && e.keptBy(env.ID())})
	s.log(env, entropyRecord{Entry: &e})
	s.facts = append(s.facts, EntropyStored{e})
}

// put is the only writer of the database: with its checksum and tree.
func (s *EntropySite) put(e *entropyHeld) {
	i, found := slices.BinarySearch(s.keys, e.Key)
	if !found {
		s.keys = slices.Insert(s.keys, i, e.Key)
	}
	s.count(s.db[e.Key])
	s.db[e.Key] = e
	s.count(e)
}

// drop takes a key out of the database.
func (s *EntropySite) drop(key string) {
	s.count(s.db[key])
	delete(s.db, key)
	i, _ := slices.BinarySearch(s.keys, key)
	s.keys = slices.Delete(s.keys, i, i+1)
}

// count adds an entry to the checksum and the tree, or takes it out: it is its own inverse.
func (s *EntropySite) count(e *entropyHeld) {
	if e == nil || e.dormant {
		return
	}
	h := e.hash()
	s.sum ^= h
	s.tree.flip(merkleLeaf(e.Key), h)
}

// entropyRecord is a record of the log: an entry that a key has from then on, or a key that has none.
type entropyRecord struct {
	Entry   *EntropyEntry `json:",omitempty"`
	Dropped string        `json:",omitempty"`
	Stamp   *EntropyStamp `json:",omitempty"` // of what was dropped
}

func (s *EntropySite) log(env sim.Env, r entropyRecord) {
	rec, err := json.Marshal(r)
	if err == nil {
		_, err = s.wal.Append(rec)
	}
	if err != nil {
		s.becomeHalted(env, err)
		return
	}
	s.dirty = true
}

// persist syncs what was changed, and tells it then. Nothing that depends on a change may be sent before. False means that
// the disk has failed.
func (s *EntropySite) persist(env sim.Env) bool {
	if s.dirty && !s.halted {
		if err := s.wal.Sync(); err != nil {
			s.becomeHalted(env, err)
			return false
		}
		s.dirty = false
	}
	for _, f := range s.facts {
		env.Emit(f)
	}
	s.facts = s.facts[:0]
	return !s.halted
}

// recover reads back what the log has.
func (s *EntropySite) recover(env sim.Env) error {
	w, err := wal.Open(env.Disk(), "anti-entropy", wal.Options{})
	if err != nil {
		return err
	}
	s.wal = w
	return w.Replay(func(rec string) error {
		var r entropyRecord
		if err := json.Unmarshal([]byte(rec), &r); err != nil {
			return fmt.Errorf("anti-entropy: malformed record %q: %w", rec, err)
		}
		if r.Entry != nil {
			if h := r.Entry.Stamp.Hybrid; s.hlc.Before(h) {
				s.hlc = h
			}
			s.put(&entropyHeld{EntropyEntry: *r.Entry})
		} else if s.db[r.Dropped] != nil {
			s.drop(r.Dropped)
		}
		return nil
	})
}

func (s *EntropySite) becomeHalted(env sim.Env, err error) {
	s.halted, s.facts = true, nil
	env.StopTimer(entropyTimer)
	env.Emit(EntropyStopped{err.Error()})
}
