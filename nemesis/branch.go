package nemesis

import (
	"fmt"
	"strings"
)

// Branch makes a run diverge from that of its plan. Up to Step, and to the end of that step's handler, the run is exactly the
// plan's. From then on it has other random draws and other faults. The plan's operations go on.
type Branch struct {
	Step uint64 // 0 branches before the first step
	Seed uint64 // of all later draws
	// Faults replace those of the plan that have not been injected by then; faults in force heal as planned. Those of the branch that are due
	// earlier are ignored. None lasts forever, because scenarios choose their configuration by the plan's own lasting faults.
	Faults []Event
}

func (b *Branch) String() string {
	var text strings.Builder
	fmt.Fprintf(&text, "branch  after step %d, seed %d, with %s\n", b.Step, b.Seed, count(len(b.Faults), "fault"))
	for _, e := range b.Faults {
		fmt.Fprintf(&text, "        %s  %s\n", e.When(), e)
	}
	return text.String()
}

func (p *Plan) branchFields(c *Codec) {
	if c.in != nil {
		p.Branch = new(Branch)
	}
	b := p.Branch
	c.object(func() {
		c.field("step", func() {
			step := int64(b.Step)
			if integer(c, &step, 0, 1<<53); c.in != nil {
				b.Step = uint64(step)
			}
		})
		c.field("seed", func() { c.seed(&b.Seed) })
		c.field("faults", func() {
			future := *p
			future.Faults = b.Faults
			if future.faultFields(c); c.in != nil {
				b.Faults = future.Faults
			}
			for _, e := range future.Faults {
				if e.Until == Forever {
					c.fail("%s lasts forever; a fault of a branch needs an end", e.Fault)
				}
			}
		})
	})
}

// scheduleBranch schedules the plan's faults for the steps before its branch, and the branch's for those after it. Events that
// inject nothing are no steps, so the prefix is that of the plan without the branch.
func (on *Scene) scheduleBranch(b *Branch) {
	on.scheduleFaults(on.plan.Faults, func() bool { return !on.Branched() })
	on.scheduleFaults(b.Faults, on.Branched)
}
