package cli

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
	"github.com/seedbed-sim/seedbed/internal/host/parallel"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// Which faults a violation needs is a matter of how often it comes with and without them: one run without a fault may miss it by
// chance.

const (
	mostChances = 400       // other root seeds that a plan gets
	fewChances  = 10        // that it gets, however long it takes
	chanceSteps = 5_000_000 // of all runs together, else: some seconds
	oftenEnough = 5         // times that a violation came, from which on it tells something that it did not come without a fault
)

// tryOtherSeeds counts how often the violation occurs with other root seeds, with all faults and without each that made it go away.
func (d *differ) tryOtherSeeds(all *eachJSON, t *cmdline.Table) {
	if all.Needed == 0 {
		return
	}
	longest := all.Steps
	for _, one := range all.Without {
		if one.sideJSON != nil {
			longest = max(longest, one.Steps)
		}
	}
	all.Chances = countTrials(all.Needed+1, longest)
	plan := d.Plan
	all.Came = d.countViolations(plan, all.Property, all.Chances)
	for i := range all.Without {
		one := &all.Without[i]
		if one.sideJSON == nil || one.Property == all.Property {
			continue
		}
		came := d.countViolations(removeFault(plan, one.Number-1), all.Property, all.Chances)
		one.Came = &came
		t.Rows[i] = append(t.Rows[i], fmt.Sprintf("%d of %d", came, all.Chances))
	}
}

// countTrials is how many chances each of some plans gets, by the steps of their longest run.
func countTrials(plans int, steps uint64) int {
	return min(mostChances, max(fewChances, chanceSteps/(plans*int(max(steps, 1)))))
}

// chancesJSON is how often a violation came with other root seeds, with and without some faults.
type chancesJSON struct {
	Chances int `json:"runs"` // of either plan
	With    int `json:"with"`
	Without int `json:"without"`
}

func pronounFor(n int) string {
	if n == 1 {
		return "it"
	}
	return "them"
}

// removeFault returns the plan without its i-th fault.
func removeFault(p nemesis.Plan, i int) nemesis.Plan {
	p.Faults = slices.Delete(slices.Clone(p.Faults), i, i+1)
	return p
}

// countViolations counts the root seeds, from 1 on, with which a plan violates a property.
func (d *differ) countViolations(p nemesis.Plan, property string, chances int) int {
	violated := parallel.Map(context.Background(), 0, chances, func(i int) string {
		reseeded := p
		reseeded.Seed = uint64(i + 1)
		return d.Scenario.Run(reseeded, harness.Options{}).Property
	})
	return collect.Count(violated, func(name string) bool { return name == property })
}

// tableHeader heads the table of runs that each lack one fault.
func (e *eachJSON) tableHeader() []string {
	head := []string{"without", "", "", "diverges at", "verdict"}
	if e.Chances > 0 {
		head = append(head, "same violation with other seeds")
	}
	return head
}

// describeNecessity says how many of a plan's faults the violation needs.
func (e *eachJSON) describeNecessity(of int) string {
	needed := collect.Count(e.Without, func(one leftOutJSON) bool { return one.Came != nil && *one.Came == 0 })
	faults := "the fault"
	if of > 1 {
		faults = "all " + strconv.Itoa(of) + " faults"
	}
	with := fmt.Sprintf("with %s it occurred in %d of %d runs with other seeds", faults, e.Came, e.Chances)
	switch {
	case e.Needed == 0 && of == 1:
		return "the violation does not need the fault: it also occurs without it"
	case e.Needed == 0:
		return fmt.Sprintf("the violation needs none of the %d faults: it also occurs without any one of them", of)
	case e.Came < oftenEnough:
		return "the violation is too rare to tell which faults it needs: " + with
	case needed == 0 && of == 1:
		return "the violation does not need the fault: " + with + ", and without it, too"
	case needed == 0:
		return fmt.Sprintf("the violation needs none of the %d faults: %s, and without any one of them, too", of, with)
	case of == 1:
		return "the violation needs the fault: " + with + ", and without it in none"
	case needed == 1:
		return fmt.Sprintf("the violation needs one of the %d faults: %s, and without that one in none", of, with)
	}
	return fmt.Sprintf("the violation needs %d of the %d faults: %s, and without any one of these in none", needed, of, with)
}
