package cluster

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/guest/world/internal/executable"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/inspect/runlog"
	"github.com/seedbed-sim/seedbed/internal/inspect/stacks"
)

// Scenario compiles the cluster's programs, and returns it as a scenario of this name.
func (c *Cluster) Scenario(ctx context.Context, name string, builder *executable.Builder) (*harness.Scenario, error) {
	if err := c.openPrograms(ctx, builder); err != nil {
		return nil, err
	}
	nodes := c.NodeOptions()
	for _, o := range nodes {
		fmt.Fprintf(builder.Digest, "%q", o.Files) // in the order of the keys
	}
	s := c.Describe(name)
	s.Digest = fmt.Sprintf("%x", builder.Digest.Sum(nil)[:6])
	s.Programs = builder.Provenance
	c.describeAssertions(s)
	s.Build = func(r *harness.Run) { c.NewRun(r).build(nodes) }
	if c.Machine.POSIX {
		s.Annotate = c.compareWithExt4(*s, slices.Clone(nodes))
	}
	runlog.AnnotateFailures(s)
	annotateHangs(s)
	c.annotateCertificateDates(s)
	return s, nil
}

// Describe returns the part of the scenario that needs no compiled program: its plans, its evidence and its final checks.
func (c *Cluster) Describe(name string) *harness.Scenario {
	s := &harness.Scenario{
		Name: name, Doc: c.Doc, Space: c.faultSpace(), Fits: c.checkPlan, Tail: tail, Memory: shared,
		Facts: []string{"Started", "Ended"}, Events: programEvents, Tripwires: c.tripwires(), Review: c.reviewSweep,
		// Each part of a spec that could go unexercised states its evidence: see TestEveryFieldStatesItsEvidence.
		Evidence: slices.Concat(c.stateContactEvidence(), c.stateRuleEvidence(), c.stateActionEvidence(), c.stateProcessKillEvidence()),
	}
	if !c.Plain || slices.ContainsFunc(c.Bystanders, func(b *Bystander) bool { return !b.Autonomous }) {
		s.Names = c.nameMachines
	}
	for _, l := range c.Loads {
		l.Describe(s)
	}
	s.Evidence = slices.Concat(s.Evidence, c.stateServiceEvidence(), c.stateUpgradeEvidence(), c.stateSettingEvidence(), c.stateSidecarEvidence())
	s.Evidence = append(s.Evidence, c.stateNetworkEvidence()...)
	c.extendWithServices(s)
	c.addPreemption(&s.Space)
	addDiskRules(&s.Space)
	return s
}

// shared is enough for the machine code of programs, and for their snapshots.
const shared = 1 << 30

// tail is the quiet time in which clients ask for the last time.
const tail = 10 * time.Second

// annotateHangs adds the goroutines that matter to a scenario's notes on failures.
func annotateHangs(s *harness.Scenario) {
	earlier := s.Annotate
	s.Annotate = func(failed *harness.Result) string {
		note := ""
		if earlier != nil {
			note = earlier(failed)
		}
		return strings.TrimSpace(note + "\n" + stacks.Annotate(s, failed))
	}
}
