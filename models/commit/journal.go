package commit

import (
	"encoding/binary"
	"fmt"

	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/wal"
)

// journal is the log of a node. It is never cut. If the disk fails, the node does nothing until it is booted again.
type journal struct{ log *wal.Log } // nil: the disk has failed

// kind is what a record says of a transaction.
type kind byte

const (
	booted    kind = iota // nothing: its place in the log is the number of a boot
	promised              // a party will commit, if that is what is decided; its changes follow
	committed             // a coordinator's record has the parties that must hear of it
	aborted
	ended // all parties have heard of it
	alone // a party has aborted it by itself
	prepared
)

// open hands all records to redo, in their order.
func (j *journal) open(env sim.Env, redo func(k kind, tx Tx, f *replicated.Fields)) {
	log, err := wal.Open(env.Disk(), "commit", wal.Options{})
	if err != nil {
		j.fail(env, err)
		return
	}
	err = log.Replay(func(record string) error {
		f := replicated.FieldsOf(record)
		k, tx := kind(f.Byte()), Tx(f.Uint())
		redo(k, tx, &f)
		if !f.Whole() {
			panic(fmt.Sprintf("commit: this is no record: %x", record))
		}
		return nil
	})
	if err != nil {
		j.fail(env, err)
		return
	}
	j.log = log
}

// record is how a record begins.
func record(k kind, tx Tx) []byte { return binary.AppendUvarint([]byte{byte(k)}, uint64(tx)) }

// note adds a record, which may get lost in a crash: R* says that it is not forced.
func (j *journal) note(env sim.Env, record []byte) bool {
	if _, err := j.log.Append(record); err != nil {
		j.fail(env, err)
	}
	return j.log != nil
}

// force adds a record that no crash takes away: all that the node does after it leaves the node when the disk is done.
func (j *journal) force(env sim.Env, record []byte) bool {
	if !j.note(env, record) {
		return false
	}
	if err := j.log.Sync(); err != nil {
		j.fail(env, err)
	}
	return j.log != nil
}

// boot returns a number that no other boot of this node has; 0: the disk has failed.
func (j *journal) boot(env sim.Env) uint64 {
	if j.log == nil || !j.force(env, record(booted, 0)) {
		return 0
	}
	return j.log.Next() - 1
}

func (j *journal) fail(env sim.Env, err error) {
	j.log = nil
	env.Emit(replicated.Stopped{Err: err.Error()})
}
