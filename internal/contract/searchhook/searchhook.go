// Package searchhook declares how an exhaustive search takes over the decisions that a run otherwise draws from its seed.
// It decides nothing itself: sim and disksim implement its interfaces, and internal/search/searchfault uses them.
package searchhook

import "github.com/seedbed-sim/seedbed/clock"

// World controls a sim.World. ID is sim.NodeID, which this package cannot import.
type World[ID any] interface {
	// OnPoint calls visit at every crash point from now on. If visit crashes the node, the effect does not happen.
	OnPoint(visit func(node ID, before Effect))
	// Departed returns the number of disk mutations that have left the node.
	Departed(node ID) uint64
	// Capture hands the packets in flight to take, and then every packet that is sent. Nil ends the capture.
	Capture(take func(Packet[ID]))
	// IsCapturing reports whether a capture is under way.
	IsCapturing() bool
	// AfterInstant calls f at time t, once nothing else is due at t.
	AfterInstant(t clock.Time, f func())
	// NextInstant returns a time before which nothing is due.
	NextInstant() clock.Time
}

// Effect is the kind of effect that a crash point precedes.
type Effect uint8

// A node has a crash point before each effect that its disk, another node or a checker can observe.
const (
	Write Effect = iota + 1 // any mutation of the disk
	Sync                    // the completion of a sync
	Send
	Fact
)

// ChangesDisk reports whether a crash can leave other disk states after the effect than before it.
func (e Effect) ChangesDisk() bool { return e == Write || e == Sync }

// Packet is a captured packet.
type Packet[ID any] struct {
	From, To ID
	Number   uint64 // unique among the sender's packets
	Message  any
	Deliver  func() // makes a copy arrive at this instant
	Drop     func() // records the loss as a step
}

// Disk controls a disksim.Disk.
type Disk interface {
	// Snapshot copies the disk as a crash would find it, after so many mutations have departed.
	Snapshot(departed uint64) Snapshot
	// Version is comparable. It changes when the disk does without a Write or a Sync: by damage, say, or a reboot.
	Version() any
	// SetLoss decides the outcome of the next crash.
	SetLoss(Loss)
	// Spare keeps all later crashes from losing some changes, to find out which loss a failure needs.
	Spare(Spared)
	// OrderAppends has later crashes leave a prefix of a file's unsynced appends: torn perhaps, but without holes.
	OrderAppends()
}

// Spared is a class of unsynced changes.
type Spared uint8

const (
	SpareContent Spared = iota + 1 // the data and sizes of files, but not their names
	SpareAll
)

// Snapshot is a disk at a crash point. Its unsynced changes consist of parts, which a crash keeps or loses: sectors of
// writes, changes of size, and directory operations.
type Snapshot interface {
	// Parts counts the parts. The changes come first, in program order. Each of the last sizeRules parts belongs to a
	// file that was resized: if it is lost, the file ends with its surviving data, whatever size was recorded.
	Parts() (changes, sizeRules int)
	// Digest hashes the names and contents of the files that a crash with this loss leaves.
	Digest(Loss) uint64
}
