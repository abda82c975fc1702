package lease

import (
	"encoding/binary"
	"fmt"

	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/wal"
)

// Access asks a Store for the number under a key, which the lock of that name guards. It is sent as a pointer, and again until there is
// an answer.
type Access struct {
	Key        string
	Generation uint64 // of the lock's holder
	Seq        uint64 // counts what the holder has asked for, from 1
	Write      bool   // else it reads
	Value      uint64 // to write
}

// Answer answers an Access.
type Answer struct {
	Generation uint64
	Seq        uint64
	Refused    bool   // there is a later holder
	Value      uint64 // that is there
}

func (m *Access) String() string {
	if m.Write {
		return fmt.Sprintf("Access{%s=%d by %d/%d}", m.Key, m.Value, m.Generation, m.Seq)
	}
	return fmt.Sprintf("Access{%s by %d/%d}", m.Key, m.Generation, m.Seq)
}

// The facts of a Store.
type (
	// Written tells that a holder has put a new number in the place of the one that was there.
	Written struct {
		Key        string
		Generation uint64
		Was, Value uint64
	}
	// Fenced tells that somebody was refused, since there is a later holder.
	Fenced struct {
		Key        string
		Generation uint64
		Latest     uint64
	}
)

// Store is what locks guard, a sim.Node: numbers by their keys, on a disk. It knows nothing of the lock service.
type Store struct {
	fences bool
	log    *wal.Log // nil: the disk has failed
	cells  map[string]cell
}

// cell is a number, and who was there last. Reads count, too: who has read a number relies on it, so that nobody before may write then.
type cell struct {
	generation uint64
	seq        uint64
	value      uint64
}

// NewStore returns a store. One that fences refuses holders of a lock once it has heard of a later one.
func NewStore(fences bool) *Store { return &Store{fences: fences, cells: make(map[string]cell)} }

// Start implements sim.Node.
func (s *Store) Start(env sim.Env) {
	var err error
	if s.log, err = wal.Open(env.Disk(), "store", wal.Options{}); err != nil {
		s.log = nil
		return
	}
	err = s.log.Replay(func(record string) error {
		f := replicated.FieldsOf(record)
		s.cells[f.Text()] = cell{f.Uint(), f.Uint(), f.Uint()}
		return nil
	})
	if err != nil { // with a generation missing, the store would accept a stale holder
		s.log = nil
	}
}

// Receive implements sim.Node.
func (s *Store) Receive(env sim.Env, from sim.NodeID, msg sim.Message) {
	a, ok := msg.(*Access)
	if !ok || s.log == nil {
		return
	}
	was := s.cells[a.Key]
	if s.fences && a.Generation < was.generation {
		env.Emit(Fenced{a.Key, a.Generation, was.generation})
		env.Send(from, &Answer{Generation: a.Generation, Seq: a.Seq, Refused: true})
		return
	}
	if a.Generation == was.generation && a.Seq < was.seq {
		return // a copy that comes late: its holder has gone on
	}
	if a.Generation != was.generation || a.Seq != was.seq { // else it has been done
		now := cell{a.Generation, a.Seq, was.value}
		if a.Write {
			now.value = a.Value
		}
		if !s.keep(a.Key, now) {
			return
		}
		if a.Write {
			env.Emit(Written{a.Key, a.Generation, was.value, a.Value})
		}
	}
	env.Send(from, &Answer{Generation: a.Generation, Seq: a.Seq, Value: s.cells[a.Key].value})
}

// Timeout implements sim.Node; a store sets no timers.
func (s *Store) Timeout(sim.Env, sim.Timer) {}

// keep has the disk have a cell before anybody hears of it. It is false if the disk has failed.
func (s *Store) keep(key string, c cell) bool {
	b := replicated.AppendString(nil, key)
	b = binary.AppendUvarint(b, c.generation)
	b = binary.AppendUvarint(b, c.seq)
	b = binary.AppendUvarint(b, c.value)
	if _, err := s.log.Append(b); err != nil || s.log.Sync() != nil {
		s.log = nil
		return false
	}
	s.cells[key] = c
	return true
}
