package journal

import (
	"encoding/binary"

	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/wal"
)

// Records are what a member has on its disk: each adds to those before it, so that any first part of them makes sense. A crash leaves
// such a part, which has all that was there at the latest Sync. After an error of the disk, nothing is written any more.
type Records struct {
	wal *wal.Log
	err error
	buf []byte
}

// OpenRecords hands all records of this name to redo, in their order, each as its fields. It returns how many bytes of others were torn.
func OpenRecords(env sim.Env, name string, redo func(f *replicated.Fields) error) (r *Records, torn int64, err error) {
	log, err := wal.Open(env.Disk(), name, wal.Options{MaxRecord: 1<<24 - 1}) // a snapshot, or a whole log, is one record
	if err != nil {
		return nil, 0, err
	}
	var f replicated.Fields // one for all: redo may keep it, as far as the compiler knows
	err = log.Replay(func(record string) error {
		f = replicated.FieldsOf(record)
		return redo(&f)
	})
	if err != nil {
		return nil, 0, err
	}
	return &Records{wal: log}, log.Recovery().TornBytes, nil
}

// Write adds a record of numbers, and a text behind them.
func (r *Records) Write(text string, numbers ...uint64) {
	r.buf = r.buf[:0]
	for _, n := range numbers {
		r.buf = binary.AppendUvarint(r.buf, n)
	}
	r.append(append(r.buf, text...))
}

func (r *Records) append(record []byte) {
	r.buf = record
	if r.err == nil {
		_, r.err = r.wal.Append(record)
	}
}

// Sync returns once all records are on the disk, or the first error since they were opened.
func (r *Records) Sync() error {
	if r.err == nil {
		r.err = r.wal.Sync()
	}
	return r.err
}

// Err returns the first error since the records were opened, for a writer that does not sync.
func (r *Records) Err() error { return r.err }

// Rewrite has the records that write adds take the place of all before them. Until the next Sync is over, a crash may leave the old ones, too.
func (r *Records) Rewrite(write func()) {
	first := r.wal.Next()
	write()
	if r.err == nil {
		r.err = r.wal.TruncatePrefix(first)
	}
}
