package monitor

import (
	"slices"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// DiskHasFailed reports whether a server's disk has returned an error or was damaged, at any time of the run so far.
func DiskHasFailed(r *harness.Run, id sim.NodeID) bool {
	return mayHaveLostData(r, id) || r.Disk(id).Stats().Refused > 0
}

// mayHaveLostData reports whether a server's disk has had a fault whose effects can outlast a reboot.
func mayHaveLostData(r *harness.Run, id sim.NodeID) bool {
	disk := r.Disk(id).Stats()
	return disk.SyncErrors+disk.ReadErrors+disk.ReadOnly > 0 || disk.Damaged()
}

// Reboots reports whether a plan crashes a node that boots again. Invariants about recovery are waived in other plans.
func Reboots(p nemesis.Plan) bool {
	return slices.ContainsFunc(p.Faults, func(e nemesis.Event) bool {
		_, crash := e.Fault.(nemesis.Crash)
		return crash && e.Until != nemesis.Forever
	})
}

// Losses tells when a server is excused for forgetting what it had synced.
type Losses struct {
	run   *harness.Run
	wipes []int // by server, up to its latest boot
}

// NewLosses returns the excuses of one check.
func NewLosses(r *harness.Run) *Losses { return &Losses{run: r, wipes: make([]int, r.Plan.Nodes+1)} }

// AtBoot reports whether a fault may have destroyed synced data that the server needs for this boot; call it once per boot.
// Damaged sectors can surface at any later boot. A wipe excuses only the next one: the new disk is as reliable as the old.
func (l *Losses) AtBoot(id sim.NodeID) bool {
	disk := l.run.Disk(id).Stats()
	wiped := disk.Wiped > l.wipes[id]
	l.wipes[id] = disk.Wiped
	return wiped || disk.Rotten+disk.Misdirected+disk.Spoiled > 0
}
