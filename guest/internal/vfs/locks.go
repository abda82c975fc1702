package vfs

import (
	"math"
	"slices"

	"github.com/seedbed-sim/seedbed/internal/contract/volume"
)

// LockKind is the strength of an advisory lock.
type LockKind uint8

const (
	Unlocked LockKind = iota
	Shared
	Exclusive
)

// Lock is an advisory lock on a range of a file.
type Lock struct {
	Kind  LockKind
	Owner *Handle // nil for a POSIX record lock
	PID   int     // of the process that owns a POSIX record lock; 0 if there is an Owner
	Flock bool    // locks of flock and of fcntl do not see each other
	volume.Extent
}

// WholeFile is the range of a lock on all of a file, however it grows.
var WholeFile = volume.Extent{End: math.MaxInt64}

func (l Lock) sharesOwner(other Lock) bool { return l.Owner == other.Owner && l.PID == other.PID }

func (l Lock) overlaps(other Lock) bool {
	return l.Flock == other.Flock && l.Off < other.End && other.Off < l.End
}

// FindConflict returns a lock of another owner that prevents l.
func (n *Node) FindConflict(l Lock) (Lock, bool) {
	for _, held := range n.locks {
		if l.Kind != Unlocked && !held.sharesOwner(l) && held.overlaps(l) && (held.Kind == Exclusive || l.Kind == Exclusive) {
			return held, true
		}
	}
	return Lock{}, false
}

// SetLock replaces what the owner holds in the range of l. It reports false, and changes nothing, if there is a conflict.
func (n *Node) SetLock(l Lock) bool {
	if _, conflicts := n.FindConflict(l); conflicts {
		return false
	}
	var locks []Lock
	merged := l
	for _, held := range n.locks {
		switch {
		case !held.sharesOwner(l) || held.Flock != l.Flock || held.End < l.Off || l.End < held.Off:
			locks = append(locks, held)
		case held.Kind == l.Kind:
			merged.Extent = volume.Extent{Off: min(merged.Off, held.Off), End: max(merged.End, held.End)}
		default:
			before, after := held, held
			before.End, after.Off = l.Off, l.End
			locks = append(locks, before, after)
		}
	}
	n.locks = slices.DeleteFunc(append(locks, merged), func(l Lock) bool { return l.Kind == Unlocked || l.Off >= l.End })
	return true
}

// ReleaseLocks drops all locks of an owner.
func (n *Node) ReleaseLocks(owner *Handle) {
	n.locks = slices.DeleteFunc(n.locks, func(l Lock) bool { return l.Owner == owner })
}

// ReleaseRecordLocks drops the POSIX record locks of a process.
func (n *Node) ReleaseRecordLocks(pid int) {
	n.locks = slices.DeleteFunc(n.locks, func(l Lock) bool { return l.PID == pid })
}
