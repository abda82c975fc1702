package durable

import (
	"encoding/binary"
	"fmt"

	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/wal"
)

// OneCopy is a log with a single copy, on package wal: its node leads whenever it runs. Commands that come while the disk syncs
// share the next sync. It writes a snapshot from time to time, and drops what came before. A disk that fails stops it until the
// next boot.
type OneCopy struct {
	server *replicated.Server
	every  uint64 // commands between two snapshots; 0: there are none

	wal      *wal.Log
	self     sim.NodeID
	ready    bool
	waiting  []command // for a sync, in their order
	syncing  bool
	applied  uint64 // the last LSN
	snapshot uint64 // LSN of the one that is not known to be on the disk; 0 if there is none
	covers   uint64 // the last command that a snapshot has
	size     int    // of that snapshot
	since    int    // bytes of the commands behind it
	buf      []byte
}

// command is one that is in the log.
type command struct {
	lsn  uint64
	text string
}

// NewOneCopy returns the log of a server: see replicated.NewServer.
func NewOneCopy(every uint64) func(s *replicated.Server) replicated.Log {
	return func(s *replicated.Server) replicated.Log { return &OneCopy{server: s, every: every} }
}

// What a record of the log is, by its first byte.
const (
	isCommand  = 'c'
	isSnapshot = 's' // and the last LSN that it covers
)

var syncTimer = sim.Timer{Name: "sync"}

// Start implements sim.Node.
func (l *OneCopy) Start(env sim.Env) {
	l.self = env.ID()
	w, err := wal.Open(env.Disk(), "log", wal.Options{MaxRecord: 16<<20 - 1})
	if err != nil {
		l.stop(env, err)
		return
	}
	l.wal = w
	snapshot := ""
	err = w.Replay(func(record string) error {
		if record[0] == isSnapshot {
			f := replicated.FieldsOf(record[1:])
			l.covers, snapshot = f.Uint(), f.Rest()
		}
		return nil
	})
	if err != nil {
		l.stop(env, err)
		return
	}
	if l.applied = l.covers; snapshot != "" {
		l.server.Restore(env, snapshot)
	}
	lsn := w.First() - 1
	err = w.Replay(func(record string) error {
		if lsn++; lsn <= l.covers {
			return nil
		}
		if record[0] == isCommand {
			l.server.Apply(env, record[1:])
		}
		l.applied = lsn
		return nil
	})
	if err != nil {
		l.stop(env, err)
		return
	}
	l.ready = true
}

// Receive implements sim.Node: there is nobody to hear of.
func (l *OneCopy) Receive(sim.Env, sim.NodeID, sim.Message) {}

// Timeout implements sim.Node: a sync is over.
func (l *OneCopy) Timeout(env sim.Env, t sim.Timer) {
	if t != syncTimer || !l.ready {
		return
	}
	if err := l.wal.Synced(t); err != nil {
		l.stop(env, err)
		return
	}
	l.syncing = false
	if l.snapshot != 0 && l.snapshot <= l.wal.Durable() {
		l.snapshot = 0
		if err := l.wal.TruncatePrefix(l.covers + 1); err != nil {
			l.stop(env, err)
			return
		}
	}
	done := 0
	for done < len(l.waiting) && l.waiting[done].lsn <= l.wal.Durable() {
		done++
	}
	durable := l.waiting[:done:done]
	l.waiting = l.waiting[done:]
	l.sync(env)
	for _, c := range durable {
		l.server.Apply(env, c.text)
		l.applied = c.lsn
	}
	l.save(env)
}

// save writes a snapshot, if it is time for one. A large one has to wait until it replaces as much as it adds, so that snapshots
// take no more than a share of the log. Commands behind those that it covers may be in the log before it.
func (l *OneCopy) save(env sim.Env) {
	if l.every == 0 || l.snapshot != 0 || l.applied < l.covers+l.every || l.since < l.size {
		return
	}
	l.buf = binary.AppendUvarint(append(l.buf[:0], isSnapshot), l.applied)
	l.buf = append(l.buf, l.server.Snapshot()...)
	l.size, l.since = len(l.buf), 0
	lsn, err := l.wal.Append(l.buf)
	if err != nil {
		l.stop(env, err)
		return
	}
	l.snapshot, l.covers = lsn, l.applied
	l.sync(env)
}

// Propose implements replicated.Log.
func (l *OneCopy) Propose(env sim.Env, text string) error {
	if !l.ready {
		return replicated.ErrStopped
	}
	l.buf = append(append(l.buf[:0], isCommand), text...)
	lsn, err := l.wal.Append(l.buf)
	if err != nil {
		l.stop(env, err)
		return replicated.ErrStopped
	}
	l.since += len(text)
	l.waiting = append(l.waiting, command{lsn, text})
	l.sync(env)
	return nil
}

// sync starts a sync of what waits, unless one is under way.
func (l *OneCopy) sync(env sim.Env) {
	if l.syncing || !l.ready || len(l.waiting) == 0 && l.snapshot == 0 {
		return
	}
	if err := l.wal.StartSync(syncTimer); err != nil {
		l.stop(env, err)
		return
	}
	l.syncing = true
}

func (l *OneCopy) stop(env sim.Env, err error) {
	l.ready = false
	env.Emit(replicated.Stopped{Err: fmt.Sprint(err)})
}

// Term implements replicated.Member: there is nobody else who could lead.
func (l *OneCopy) Term() uint64 { return 1 }

// Leads implements replicated.Member.
func (l *OneCopy) Leads() bool { return l.ready }

// Leader implements replicated.Member.
func (l *OneCopy) Leader() sim.NodeID { return l.self }

// Committed implements replicated.Member.
func (l *OneCopy) Committed() uint64 { return l.applied }

// Halted implements replicated.Halting.
func (l *OneCopy) Halted() bool { return !l.ready }

var _ interface {
	replicated.Log
	replicated.Halting
} = (*OneCopy)(nil)
