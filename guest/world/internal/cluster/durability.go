package cluster

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/contract/fileop"
	"github.com/seedbed-sim/seedbed/internal/contract/searchhook"
	"github.com/seedbed-sim/seedbed/internal/inspect/runlog"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// addDiskRules has new plans record ext4's default options, and half of those with failing syncs evict pages. Plans for POSIX's
// rules record them too, since a user may replay those under ext4. The draw comes last, so a seed's faults do not depend on it.
func addDiskRules(s *nemesis.Space) {
	earlier := s.Extend
	s.Extend = func(p *nemesis.Plan, d *nemesis.Drawing) {
		if earlier != nil {
			earlier(p, d)
		}
		p.Disk.Ext4Defaults = true
		if slices.ContainsFunc(p.Faults, isSyncError) && d.Below(2) == 0 {
			p.Disk.Aftermath = disksim.EvictPages
		}
	}
}

func isSyncError(e nemesis.Event) bool {
	_, is := e.Fault.(nemesis.SyncError)
	return is
}

// comparedSeeds is how often a plan is tried under other rules. They change the timing of a run, so a bug that does not depend on
// them may be missed by chance.
const comparedSeeds = 5

// compareWithExt4 returns the Annotate of a scenario with POSIX's rules. It takes copies of the scenario and of the nodes' options.
func (c *Cluster) compareWithExt4(posix harness.Scenario, nodes []guest.Options) func(failed *harness.Result) string {
	for i := range nodes {
		nodes[i].POSIX = false
	}
	ext4 := posix
	ext4.Build = func(r *harness.Run) { c.NewRun(r).build(nodes) }
	return func(failed *harness.Result) string {
		trouble := findDiskTrouble(&posix, failed.Plan)
		if failed.Contents.Get("crashes") == 0 && trouble == (diskTrouble{}) {
			return "also fails under ext4: no machine crashed, so the durability rules did not matter"
		}
		plan := failed.Plan
		plan.Disk.Ext4Defaults = true
		seed, fails := findFailingSeed(&ext4, plan, failed)
		switch {
		case fails && seed == plan.Seed:
			return "also fails under ext4"
		case fails:
			return fmt.Sprintf("also fails under ext4, with %d as the plan's seed", seed)
		}
		runs := fmt.Sprintf("%d runs of this plan under ext4 did not fail this way", comparedSeeds)
		difference := trouble.nameDifference(func(s searchhook.Spared) bool { return failsDespite(posix, failed, s) })
		if difference == "" {
			return fmt.Sprintf("may also fail under ext4: it needs no loss of unsynced changes (but %s)", runs)
		}
		return fmt.Sprintf("needs POSIX's rules: %s (%s)", difference, runs)
	}
}

// findFailingSeed returns the first root seed, from the plan's own on, with which it fails as an earlier run did.
func findFailingSeed(s *harness.Scenario, plan nemesis.Plan, failed *harness.Result) (seed uint64, found bool) {
	for range comparedSeeds {
		if r := s.Run(plan, harness.Options{}); r.Verdict == checkers.Invalid && r.Signature() == failed.Signature() {
			return plan.Seed, true
		}
		plan.Seed++
	}
	return 0, false
}

// failsDespite reports whether a failure also occurs if crashes spare a class of changes.
func failsDespite(s harness.Scenario, failed *harness.Result, spared searchhook.Spared) bool {
	build := s.Build
	s.Build = func(r *harness.Run) {
		build(r)
		for _, d := range r.Disks {
			d.Control().Spare(spared)
		}
	}
	_, fails := findFailingSeed(&s, failed.Plan, failed)
	return fails
}

// diskTrouble lists the events of a run in which POSIX's rules can differ from ext4's.
type diskTrouble struct {
	lostName     bool
	lostUnsynced bool // content that no sync had covered
	lostFailed   bool // content whose sync had failed
	syncFailed   bool
	full         bool
}

func findDiskTrouble(s *harness.Scenario, plan nemesis.Plan) (t diskTrouble) {
	noteRefusals := func(r *harness.Run) { // a short write is no failed operation
		t.full = slices.ContainsFunc(r.Disks, func(d *disksim.Disk) bool { return d.Stats().Refused > 0 })
	}
	runlog.Replay(s, plan, harness.Options{Finished: noteRefusals}, func(e runlog.Entry) {
		switch f := e.File; {
		case f == nil:
		case !f.Lost:
			t.syncFailed = t.syncFailed || f.Op == fileop.Sync && f.Err == fileop.ErrIO
		case f.Op != fileop.Write && f.Op != fileop.Truncate:
			t.lostName = true
		case f.Why == fileop.SyncFailed:
			t.lostFailed = true
		default:
			t.lostUnsynced = true
		}
	})
	return t
}

// nameDifference returns the rule that a failure needs, or "". Most losses are harmless, such as that of a text log, so one is
// blamed only if the failure goes away without it.
func (t diskTrouble) nameDifference(failsDespite func(searchhook.Spared) bool) string {
	const unreportedError = "only one descriptor reported a failed sync"
	lostContent := t.lostUnsynced || t.lostFailed
	needsLoss := (t.lostName || lostContent) && !failsDespite(searchhook.SpareAll)
	switch {
	case !needsLoss && t.full:
		return "the disk was full inside a block"
	case !needsLoss && t.syncFailed:
		return unreportedError
	case !needsLoss:
		return ""
	case t.lostName && (!lostContent || failsDespite(searchhook.SpareContent)):
		return "a directory was not synced"
	case !t.lostFailed:
		return "a file was not synced"
	case t.lostUnsynced:
		return "a file was not synced, or " + unreportedError
	}
	return unreportedError
}
