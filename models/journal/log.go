// Package journal is what members of a group keep of a replicated log: in memory, on their disks, and as far as their service has it.
//
// Begin with [Log], for protocols whose logs have no gaps. [Records] are below it, for those that have something else to keep. Neither knows
// who leads, or when an entry is committed: that is for the protocol to say.
package journal

import (
	"bytes"
	"encoding/binary"
	"errors"

	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/sim"
)

// Log is a member's copy of the log, with a few numbers of its protocol that no crash may take from it. A member has one inside, which tells of
// its entries, and whether the disk has failed: see replicated.Entries and replicated.Halting.
//
// Entries and numbers change in memory first, and Save makes all of it durable at once.
type Log struct {
	Service  *replicated.Server // gets what is committed
	InMemory bool               // the disk gets the numbers only, and a crash takes the entries

	entries   replicated.History // no element is ever overwritten: messages share them
	committed uint64
	halted    bool

	disk    *Records
	numbers []byte // that the disk has,
	kept    uint64 // how many entries it has, and that they are those of the log up to same
	same    uint64
}

// errSenseless tells of a record that is whole but makes no sense.
var errSenseless = errors.New("journal: senseless record")

// Open reads back what was saved under a name, and returns the numbers; all are zero if there is nothing. False means that the disk has failed.
func (l *Log) Open(env sim.Env, name string) (numbers replicated.Fields, ok bool) {
	disk, torn, err := OpenRecords(env, name, l.redo)
	if err != nil {
		l.halt(env, err)
		return numbers, false
	}
	l.disk = disk
	numbers = replicated.FieldsOf(string(l.numbers))
	first := numbers
	env.Emit(replicated.Recovered{Term: first.Uint(), LastIndex: l.Last(), TornBytes: torn})
	l.tell(env)
	return numbers, true
}

func (l *Log) redo(f *replicated.Fields) error {
	l.numbers = append(l.numbers[:0], f.Text()...)
	if l.entries = l.entries.Redo(f); f.Bad() {
		return errSenseless
	}
	return nil
}

// Extend adds what the log does not have of the entries behind an index. What it has of them is the same.
func (l *Log) Extend(after uint64, more replicated.History) {
	if has := l.Last() - after; has < uint64(len(more)) {
		l.entries = append(l.entries, more[has:]...)
	}
}

// Replace has the log go on behind an index as another one does. What both have stays.
func (l *Log) Replace(after uint64, log replicated.History) {
	for len(log) > 0 && l.TermOf(after+1) == log[0].Term {
		after, log = after+1, log[1:]
	}
	l.same = min(l.same, after)
	if after < l.Last() {
		l.entries = l.entries[:after:after] // so that append copies: old elements may be under way in messages
	}
	l.entries = append(l.entries, log...)
}

// Save makes the log durable, and these numbers, of which the first one is the member's term. Then it states what of the log is new. False means
// that the disk has failed: what the member has promised can no longer be kept.
//
// All is in one record. In two, a crash could leave the member with the numbers of a term and a part of its log.
func (l *Log) Save(env sim.Env, numbers ...uint64) bool {
	var scratch [32]byte
	now := scratch[:0]
	for _, n := range numbers {
		now = binary.AppendUvarint(now, n)
	}
	same, news := l.same, l.entries[l.same:]
	if l.InMemory {
		same, news = 0, nil
	}
	if !bytes.Equal(now, l.numbers) || !l.InMemory && l.same < max(l.kept, l.Last()) {
		l.numbers = append(l.numbers[:0], now...)
		record := append(binary.AppendUvarint(l.disk.buf[:0], uint64(len(now))), now...)
		l.disk.append(news.Encode(record, same))
		if err := l.disk.Sync(); err != nil {
			l.halt(env, err)
			return false
		}
	}
	l.tell(env)
	return true
}

// tell states what of the log is new.
func (l *Log) tell(env sim.Env) {
	if l.same < l.kept {
		env.Emit(replicated.Truncated{From: l.same + 1})
	}
	for ; l.same < l.Last(); l.same++ {
		env.Emit(replicated.Appended{Entry: &l.entries[l.same]})
	}
	l.kept = l.same
}

// Commit hands the entries up to an index to the service. The term is the one that the member is in.
func (l *Log) Commit(env sim.Env, index, term uint64) {
	if index <= l.committed {
		return
	}
	env.Emit(replicated.Committed{Index: index, Term: l.TermOf(index), In: term})
	for l.committed < index {
		e := &l.entries[l.committed]
		l.committed++
		env.Emit(replicated.Applied{Entry: e})
		l.Service.Apply(env, e.Cmd)
	}
}

// Rewind has the service go back to its state without any entry, and takes none for committed. Only protocols need it that may lose what was.
func (l *Log) Rewind(env sim.Env, blank string) {
	l.Service.Restore(env, blank)
	l.committed = 0
}

// Behind is all of the log behind an index.
func (l *Log) Behind(index uint64) replicated.History { return l.entries[index:l.Last():l.Last()] }

// At is the entry at an index; nil if there is none.
func (l *Log) At(index uint64) *replicated.Entry {
	if index == 0 || index > l.Last() {
		return nil
	}
	return &l.entries[index-1]
}

// TermOf implements replicated.Entries.
func (l *Log) TermOf(index uint64) uint64 { return l.entries.TermOf(index) }

// Last implements replicated.Entries.
func (l *Log) Last() uint64 { return uint64(len(l.entries)) }

// Committed implements replicated.Member.
func (l *Log) Committed() uint64 { return l.committed }

// Halted implements replicated.Halting.
func (l *Log) Halted() bool { return l.halted }

func (l *Log) halt(env sim.Env, err error) {
	l.halted = true
	env.Emit(replicated.Stopped{Err: err.Error()})
}
