package raft

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/wal"
)

// The durable state is one write-ahead log of two kinds of records. A ballot replaces the ballot before it. An entry
// replaces the entries at its index and behind it. So the log is only ever appended to, and each handler's changes
// become durable with one sync.
const (
	ballotRecord = 'B' // term, vote
	entryRecord  = 'E' // index, term, command
	// A snapshot replaces all before it: ballot, last entry covered, checksum, state, and the entries that are still there. It may take
	// several records: parts, and the rest. Each begins with its place in the whole.
	partRecord     = 'P'
	snapshotRecord = 'S'
)

// ErrCorrupt tells of a write-ahead log that is whole but makes no sense. The member stops.
var ErrCorrupt = errors.New("raft: senseless record")

// persist makes the durable state durable, and tells the facts that are true from then on. Nothing that depends on the
// state may be sent before it. False means that the disk failed and the member has halted.
func (r *Raft) persist(env sim.Env) bool {
	r.regroup()
	if r.ballot == r.saved && r.stable == r.last() {
		return r.role != Halted
	}
	if err := r.save(); err != nil {
		r.becomeHalted(env, err)
		return false
	}
	if r.ballot != r.saved && r.vote != sim.Nobody {
		env.Emit(Voted{Term: r.term, For: r.vote})
	}
	if r.cut != 0 {
		env.Emit(Truncated{From: r.cut})
	}
	for i := r.stable + 1; i <= r.last(); i++ {
		env.Emit(Appended{Entry: r.at(i)})
	}
	r.saved, r.stable, r.cut = r.ballot, r.last(), 0
	r.stateMembers(env)
	return true
}

// save appends what is not saved yet, and syncs.
func (r *Raft) save() error {
	if r.ballot != r.saved {
		b := append(r.buf[:0], ballotRecord)
		b = binary.AppendUvarint(b, r.term)
		b = binary.AppendUvarint(b, uint64(r.vote))
		r.buf = b
		if _, err := r.wal.Append(b); err != nil {
			return err
		}
	}
	for _, e := range r.part(r.stable+1, r.last()+1) {
		b := append(r.buf[:0], entryRecord)
		b = binary.AppendUvarint(b, e.Index)
		b = binary.AppendUvarint(b, e.Term)
		b = append(b, e.Cmd...)
		r.buf = b
		if _, err := r.wal.Append(b); err != nil {
			return err
		}
	}
	return r.wal.Sync()
}

// recover reads back what was saved. False means that it could not, and the member has halted.
func (r *Raft) recover(env sim.Env) bool {
	w, err := wal.Open(env.Disk(), r.c.Log, wal.Options{})
	if err == nil {
		err = r.replay(w)
	}
	if err == nil && r.snapshot != nil && r.c.Restore == nil {
		err = errors.New("the log begins with a snapshot, and there is no Config.Restore to take it")
	}
	if err != nil {
		r.becomeHalted(env, err)
		return false
	}
	r.wal, r.saved, r.stable = w, r.ballot, r.last()
	r.recoverGroup()
	env.Emit(Recovered{Term: r.term, LastIndex: r.last(), TornBytes: w.Recovery().TornBytes})
	if r.snapshot != nil {
		r.restore(env)
		return true
	}
	for i := r.dropped + 1; i <= r.last(); i++ {
		env.Emit(Appended{Entry: r.at(i)})
	}
	r.stateMembers(env)
	return true
}

func (r *Raft) replay(w *wal.Log) error {
	r.list = slices.Grow(r.list, int(w.Next()-w.First())+64) // and room for what comes
	return w.Replay(r.redo)
}

// redo applies one record to the state.
func (r *Raft) redo(rec string) error {
	f := replicated.FieldsOf(rec)
	switch kind := f.Byte(); kind {
	case ballotRecord:
		b := ballot{term: f.Uint(), vote: sim.NodeID(f.Uint())}
		if !f.Whole() || b.term < r.term {
			return fmt.Errorf("%w: ballot for term %d after %d", ErrCorrupt, b.term, r.term)
		}
		r.ballot = b
	case entryRecord:
		e := Entry{Index: f.Uint(), Term: f.Uint(), Cmd: f.Rest()}
		if f.Bad() || e.Index == 0 || e.Index > r.last()+1 || e.Term < r.at(e.Index-1).Term {
			return fmt.Errorf("%w: entry %d/%d after %d", ErrCorrupt, e.Index, e.Term, r.last())
		}
		r.list = append(r.list[:e.Index-r.dropped], e)
	case partRecord, snapshotRecord:
		return r.redoPart(&f, kind == snapshotRecord)
	default:
		return fmt.Errorf("%w: kind %d", ErrCorrupt, kind)
	}
	return nil
}
