package world

import (
	"fmt"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
)

// The values of World.Filesystem.
const (
	ext4Rules  = "ext4"
	posixRules = "posix"
)

// otherRootSeeds is how many more times a plan is tried under ext4's rules. Other rules change the timing of a run, so a bug that
// does not depend on them may be missed by chance.
const otherRootSeeds = 4

// compareWithExt4 returns the Annotate of a scenario with POSIX's rules. ext4 is the same scenario with ext4's.
func compareWithExt4(ext4 *harness.Scenario) func(failed *harness.Result) string {
	return func(failed *harness.Result) string {
		if failed.Contents.Get("crashes") == 0 {
			return "also fails under ext4: no machine crashed, so the durability rules did not matter"
		}
		plan := failed.Plan
		for other := range uint64(1 + otherRootSeeds) {
			plan.Seed = failed.Plan.Seed + other
			r := ext4.Run(plan, harness.Options{})
			switch {
			case r.Verdict != checkers.Invalid || r.Signature() != failed.Signature():
			case other == 0:
				return "also fails under ext4"
			default:
				return fmt.Sprintf("also fails under ext4, with %d as the plan's seed", plan.Seed)
			}
		}
		return fmt.Sprintf("needs POSIX's rules: a directory was not synced (%d runs of this plan under ext4 did not fail this way)", 1+otherRootSeeds)
	}
}
