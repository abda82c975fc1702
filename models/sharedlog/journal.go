package sharedlog

import (
	"encoding/binary"

	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/wal"
)

// journal is the disk of a node. The node's memory runs ahead of it, so answers wait until all that was written before them is
// on disk: whatever they tell outlives a crash. Those that wait share a sync.
type journal struct {
	log     *wal.Log // nil: the disk has failed, and until the next boot nothing is certain
	syncing bool
	owed    []owed
	buf     []byte
}

// owed is an answer that waits for the disk.
type owed struct {
	after  uint64 // the last record that must be on disk
	to     sim.NodeID
	answer *Response
	facts  []sim.Fact
}

var syncTimer = sim.Timer{Name: "sync"}

// open reads what is on disk.
func (j *journal) open(env sim.Env, replay func(n note)) {
	log, err := wal.Open(env.Disk(), "log", wal.Options{MaxRecord: maxJournal})
	if err != nil {
		j.fail(env, err)
		return
	}
	err = log.Replay(func(record string) error {
		replay(decodeNote([]byte(record)))
		return nil
	})
	if err != nil {
		j.fail(env, err)
		return
	}
	j.log = log
}

// maxJournal is the size of the longest record that a journal takes.
const maxJournal = 1 << 22

// write adds a note.
func (j *journal) write(env sim.Env, n note) {
	if j.log == nil {
		return
	}
	j.buf = n.encode(j.buf[:0])
	if _, err := j.log.Append(j.buf); err != nil {
		j.fail(env, err)
	}
}

// shorten writes the node's state again, and drops what is before it, if that is most of the journal. A crash keeps a prefix of what
// was written. So all notes of a state must say what is so already: some of them behind the old ones change nothing.
func (j *journal) shorten(env sim.Env, state []note) {
	long := j.log != nil && j.log.Next()-j.log.First() >= 2*uint64(len(state))+shortJournal
	if j.log == nil || !long && !sim.Buggify(env, "sharedlog: a journal is shortened early") {
		return
	}
	begin := j.log.Next()
	for _, n := range state {
		j.write(env, n)
	}
	if j.log == nil {
		return
	}
	if err := j.log.TruncatePrefix(begin); err != nil {
		j.fail(env, err)
	}
}

// shortJournal is a number of notes that is not worth the trouble.
const shortJournal = 16

// answer sends an answer, and emits facts, once all that was written so far is on disk.
func (j *journal) answer(env sim.Env, to sim.NodeID, answer *Response, facts ...sim.Fact) {
	if j.log == nil {
		return
	}
	o := owed{j.log.Next() - 1, to, answer, facts}
	if j.log.Durable() >= o.after {
		o.settle(env)
		return
	}
	j.owed = append(j.owed, o)
	j.sync(env)
}

func (o owed) settle(env sim.Env) {
	for _, fact := range o.facts {
		env.Emit(fact)
	}
	env.Send(o.to, o.answer)
}

func (j *journal) sync(env sim.Env) {
	if j.syncing || len(j.owed) == 0 {
		return
	}
	if err := j.log.StartSync(syncTimer); err != nil {
		j.fail(env, err)
		return
	}
	j.syncing = true
}

// synced takes in that a sync is over.
func (j *journal) synced(env sim.Env) {
	if j.log == nil {
		return
	}
	if err := j.log.Synced(syncTimer); err != nil {
		j.fail(env, err)
		return
	}
	j.syncing = false
	n := 0
	for ; n < len(j.owed) && j.owed[n].after <= j.log.Durable(); n++ {
		j.owed[n].settle(env)
	}
	j.owed = append(j.owed[:0], j.owed[n:]...)
	j.sync(env)
}

func (j *journal) fail(env sim.Env, err error) {
	j.log, j.owed = nil, nil
	env.Emit(Stopped{err.Error()})
}

// note is a record of a storage node's journal: a kind, numbers, and texts.
type note struct {
	kind       byte
	at, id, by uint64
	records    []string
}

// The kinds of notes.
const (
	noteWrite   = 'w' // at a position, the entry of an id, by an epoch
	noteBridge  = 'b' // the same, of a bridge
	noteSeal    = 's' // an epoch; the contents of an attempt were taken since
	noteTrim    = 't' // below a position; bridges below it have ended the epochs before one
	noteReplace = 'r' // what follows is in the place of all before it
	noteAttempt = 'a' // so far goes what an attempt has put in the place
)

func (n note) encode(buf []byte) []byte {
	buf = binary.AppendUvarint(append(buf, n.kind), n.at)
	buf = binary.AppendUvarint(buf, n.id)
	buf = binary.AppendUvarint(buf, n.by)
	for _, r := range n.records {
		buf = append(binary.AppendUvarint(buf, uint64(len(r))), r...)
	}
	return buf
}

// decodeNote reads what encode has written; the journal has checked that it is what it was.
func decodeNote(record []byte) note {
	n := note{kind: record[0]}
	number := func() uint64 {
		v, size := binary.Uvarint(record)
		record = record[size:]
		return v
	}
	record = record[1:]
	n.at, n.id, n.by = number(), number(), number()
	for len(record) > 0 {
		size := number()
		n.records = append(n.records, string(record[:size]))
		record = record[size:]
	}
	return n
}
