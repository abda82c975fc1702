package harness

import (
	"fmt"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Coverage tells what never came in a sweep, though it can: a check that holds has shown nothing of it. Without a word of the
// scenario it has the types of facts that servers state, each kind of operation, and whether operations ended well or not.
// What else there is to a model the scenario names as a Situation.

// Covered is something that can come in a scenario's runs, and how often it did in those of a sweep.
type Covered struct {
	Name  string
	Times int64
	Runs  int64 // in which it came
}

// Situation declares that something can come in the runs of the scenario, and returns what counts each time that it does. A
// sweep tells of those that never came. That is no failure: what must come is a Sometimes of Checks.
func (r *Run) Situation(name string) (came func()) {
	c := r.declareCoverage(name)
	return func() { c.N++ }
}

// declareCoverage is the count of something that can come.
func (r *Run) declareCoverage(name string) *Count {
	for _, c := range r.covered {
		if c.Name == name {
			return c
		}
	}
	c := &Count{Name: name}
	r.covered = append(r.covered, c)
	return c
}

// coverFacts counts the declared types of facts that servers state.
func (r *Run) coverFacts() {
	declared := r.Scenario.factNames()
	if len(declared) == 0 {
		return
	}
	for _, fact := range declared {
		r.declareCoverage(fact)
	}
	r.World.WatchTypes(func(first sim.Fact) func(*sim.Step) {
		if _, named := sim.Unscoped(first).(sim.Named); named { // each has a name of its own
			return func(s *sim.Step) {
				if name := sim.FactName(s.Payload); int(s.Node) <= r.Plan.Nodes && slices.Contains(declared, name) {
					r.declareCoverage(name).N++
				}
			}
		}
		if !slices.Contains(declared, sim.FactName(first)) {
			return nil
		}
		count := r.declareCoverage(sim.FactName(first))
		return func(s *sim.Step) {
			if int(s.Node) <= r.Plan.Nodes {
				count.N++
			}
		}
	})
}

// roleCoverageName is what coverage calls it that somebody has a role.
func roleCoverageName(role string) string { return "role " + role }

// coverRoles counts how often somebody gets one of the declared roles.
func (r *Run) coverRoles() {
	r.had = make(map[string]*Count)
	for _, role := range r.Scenario.roleNames() {
		r.had[role] = r.declareCoverage(roleCoverageName(role))
	}
}

// coverOps counts the plan's operations by kind, and how they ended. The history does not say which of them one is, but most
// begin at the very time that the plan has for them. One that does not wait for that, since its client is late, begins when the
// one before it ends. That may be one that the history does not have, and the times may be the same by chance: so a single
// operation is no sign that the history has its kind at all.
func (r *Run) coverOps() {
	kinds, ops := r.Scenario.Space.OpKinds, r.Plan.Ops
	came := collect.Map(kinds, func(k nemesis.OpKind) *Count { return r.declareCoverage(k.Kind) })
	kindOf := make([]int, len(ops)) // its place in kinds, or -1
	for j := range ops {
		if kindOf[j] = indexOfOpKind(kinds, ops[j].Kind); kindOf[j] >= 0 && clock.Time(ops[j].At) <= r.World.Now() {
			came[kindOf[j]].N++
		}
	}
	ends := make([][2]int64, len(kinds))          // well, and not
	free := make([]clock.Time, r.World.Nodes()+1) // by client: when it had done the one before
	next := 0                                     // the first of ops that is not past
	for _, done := range r.World.History() {
		late := free[done.Client] == done.Invoked
		free[done.Client] = done.Ended
		for next < len(ops) && clock.Time(ops[next].At) < done.Invoked {
			next++
		}
		kind, due := -1, 0
		for j := next; j < len(ops) && clock.Time(ops[j].At) == done.Invoked; j++ {
			if r.Plan.ClientNode(ops[j].Client) == done.Client {
				kind = kindOf[j]
				due++
			}
		}
		switch {
		case late || due != 1 || kind < 0:
		case done.Outcome == sim.OK:
			ends[kind][0]++
		default:
			ends[kind][1]++
		}
	}
	for i, k := range kinds {
		if ends[i][0]+ends[i][1] < 2 {
			continue
		}
		if !k.Fails {
			r.declareCoverage(k.Kind + ": ok").N += ends[i][0]
		}
		r.declareCoverage(k.Kind + ": not ok").N += ends[i][1]
	}
}

// indexOfOpKind finds a kind of operation, or returns -1. slices.IndexFunc would copy each kind for each operation.
func indexOfOpKind(kinds []nemesis.OpKind, name string) int {
	for i := range kinds {
		if kinds[i].Kind == name {
			return i
		}
	}
	return -1
}

// collectCoverage is all that can come, with a zero for what did not.
func (r *Run) collectCoverage() Contents {
	list := make(Contents, len(r.covered))
	for i, c := range r.covered {
		list[i] = *c
	}
	slices.SortFunc(list, func(a, b Count) int { return strings.Compare(a.Name, b.Name) })
	return list
}

// mergeCoverage takes in what came in a run, or in some.
func (t *Tally) mergeCoverage(c Covered) {
	i, ok := slices.BinarySearchFunc(t.covered, c.Name, func(e Covered, name string) int { return strings.Compare(e.Name, name) })
	if !ok {
		t.covered = slices.Insert(t.covered, i, Covered{Name: c.Name})
	}
	t.covered[i].Times += c.Times
	t.covered[i].Runs += c.Runs
}

// Coverage is what can come in the scenario's runs, by name.
func (t *Tally) Coverage() []Covered { return slices.Clone(t.covered) }

// Uncovered is what of that never came.
func (t *Tally) Uncovered() (names []string) {
	for _, c := range t.covered {
		if c.Times == 0 {
			names = append(names, c.Name)
		}
	}
	return names
}

// unreachedTargets are the facts and roles that faults of the Space wait for, or strike, and that never came: a name that is
// misspelt changes nothing else. Each is said as a property that never held is.
func (t *Tally) unreachedTargets() (names []string) {
	never := t.Uncovered()
	for _, fact := range t.Scenario.Space.Facts {
		if slices.Contains(never, fact) {
			names = append(names, fmt.Sprintf("a fact %q, which is declared in Space.Facts", fact))
		}
	}
	for _, role := range t.Scenario.roleNames() {
		if slices.Contains(never, roleCoverageName(role)) {
			names = append(names, fmt.Sprintf("a node with SetRole(%q), which is declared in Space.Roles", role))
		}
	}
	return names
}
