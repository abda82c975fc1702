// Package fileop describes what a program did to its files, and what a crash undid of that.
//
// Events exist only in observed runs. They are not steps, and no hash covers them.
package fileop

import "github.com/seedbed-sim/seedbed/sim"

// Observer is a sim.Observer that also receives file events. Each belongs to the latest step.
type Observer interface {
	ObserveFile(node sim.NodeID, e Event)
}

// Op is a kind of file operation.
type Op string

const (
	Create     Op = "create" // also of a directory or a link
	Write      Op = "write"
	Truncate   Op = "truncate"
	Allocate   Op = "allocate"
	Deallocate Op = "deallocate"
	Rename     Op = "rename"
	Remove     Op = "remove"
	Sync       Op = "sync"  // reported when it completes
	Map        Op = "map"   // into memory; reported only if the disk is too full for it
	Read       Op = "read"  // reported only if the disk fails it
	Evict      Op = "evict" // the page cache drops data whose sync failed, so reads return the older content
)

// Reasons why an operation was not durable at a crash.
const (
	NeverSynced         = "never synced"
	DirectoryUnsynced   = "its directory was not synced"
	SyncUnfinished      = "its sync had not finished"
	SyncFailed          = "its sync had failed"
	EntrySyncUnfinished = "the sync of its directory entry had not finished"
	EntrySyncFailed     = "the sync of its directory entry had failed"
	SyncIgnored         = "the disk ignores syncs"
)

// Event is a file operation or, if Lost is set, its loss in a crash. A crash reports all lost writes of a file as one event.
type Event struct {
	Op   Op     `json:"op"`
	Path string `json:"path,omitempty"` // from the root; a directory's ends in a slash; empty for a sync of all files
	To   string `json:"to,omitempty"`   // the target of a rename

	Deleted bool `json:"deleted,omitempty"` // the file is open but has no name; Path is its last one, which another file may have now

	Offset    int64 `json:"offset,omitempty"`
	Bytes     int64 `json:"bytes,omitempty"`     // written or lost; of a truncation, the new size
	Discarded int64 `json:"discarded,omitempty"` // bytes that a truncation, a removal or a rename destroyed

	Site string `json:"site,omitempty"` // the program's call, as in "store.go:41", perhaps with its callers; empty if unknown
	Err  string `json:"error,omitempty"`

	Lost     bool   `json:"lost,omitempty"`
	Survived int64  `json:"survived,omitempty"` // unsynced bytes of the file that were not lost
	Torn     bool   `json:"torn,omitempty"`     // part of one write survived
	Why      string `json:"why,omitempty"`      // one of the reasons above
}

// The values of Event.Err that a faulty disk causes. Others, such as a missing file, occur on healthy disks too.
const (
	ErrIO       = "input/output error"
	ErrFull     = "no space left on device"
	ErrReadOnly = "read-only file system"
)

// IsDiskError reports whether the operation failed because of the disk.
func (e Event) IsDiskError() bool { return e.Err == ErrIO || e.Err == ErrFull || e.Err == ErrReadOnly }

// IsDestructive reports whether the operation removed a file, or discarded data.
func (e Event) IsDestructive() bool {
	return !e.Lost && e.Err == "" && (e.Op == Remove || e.Discarded > 0)
}

// IsTrouble reports whether the event is a loss or a disk error. Logs show the others only on request.
func (e Event) IsTrouble() bool { return e.Lost || e.Op == Evict || e.IsDiskError() }

// Quota bounds the events that a trace keeps of one step. Failures and losses count apart, so that no burst of writes hides them.
type Quota struct{ ordinary, failed int }

// Take counts an event, and returns the room that is left. At 0 a note on the omission replaces the event; below, it is dropped.
func (q *Quota) Take(e Event) (left int) {
	const maxEvents = 128
	count := &q.ordinary
	if e.Lost || e.Err != "" {
		count = &q.failed
	}
	*count++
	return maxEvents - *count
}
