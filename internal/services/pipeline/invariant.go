package pipeline

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/guest/service"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
)

// Invariants are queries that must return no row, by the name of their property.
type Invariants map[string]Invariant

// Invariant has exactly one of Always and Eventually.
type Invariant struct {
	Always     string `yaml:"always" spec:"short" example:"select id from accounts where balance < 0" doc:"A query that never returns a row."`
	Eventually string `yaml:"eventually" example:"select id from jobs where not done" doc:"A query whose rows go away after the faults."`
	Database   string `yaml:"database" example:"billing" doc:"Default: the database that programs connect to."`
}

const invariantsField = "invariants."

func (list Invariants) names() []string { return slices.Sorted(maps.Keys(list)) }

// Validate returns a *service.FieldError, or nil.
func (list Invariants) Validate() error {
	for _, name := range list.names() {
		if name == "" || (list[name].Always == "") == (list[name].Eventually == "") {
			return service.Errorf(invariantsField+name, "needs a name and one query; for example: all jobs end: {eventually: select id from jobs}")
		}
	}
	return nil
}

// StateEvidence returns the evidence of a service's invariants.
func (list Invariants) StateEvidence(owner string) (evidence []harness.Evidence) {
	for _, name := range list.names() {
		field := owner + "." + invariantsField + name
		property := checkers.Tally{Quantifier: checkers.Always, Name: name}
		if list[name].Always == "" {
			property.Quantifier = checkers.Eventually
		}
		evidence = append(evidence, stateFinalRead(field), harness.Evidence{
			Point: nameDataSeen(field), Given: nameFinalRead(field), Summary: "an invariant had no data", Properties: []string{property.String()},
			Detail: "services." + field + ": its tables were always empty, or no program wrote anything, so it checked nothing; " +
				"correct the query, or add a load",
		})
	}
	return evidence
}

// AddInvariants registers their properties.
func (c *Checks) AddInvariants(list Invariants) {
	var always []*watch
	for _, name := range list.names() {
		spec := list[name]
		v := &invariant{}
		query := &Endpoint{SQL: cmp.Or(spec.Always, spec.Eventually), Database: spec.Database, Service: c.Service}
		v.watch = c.addWatch(invariantsField+name, query, v.checkSnapshot)
		v.probeData = true
		if spec.Always != "" {
			v.always = c.run.Checks.Always(name)
			always = append(always, v.watch)
		} else {
			c.run.Await(name, v.awaitNoRows())
		}
	}
	if len(always) > 0 {
		finalRead := harness.Progress{Await: func() (uint64, bool) { return 0, true }, Waiting: describeShortRecovery}
		c.run.Await("the final state of "+c.Service+" is checked", newHorizon(c.run, always...).guard(finalRead))
	}
}

// invariant is an Invariant in one run.
type invariant struct {
	*watch
	always *checkers.Property // nil for Eventually
}

func (v *invariant) checkSnapshot() {
	rows := v.latest.rows
	if v.latest.HasData || len(rows) > 0 {
		v.probeData = false
	}
	hasData := !v.probeData && v.store.written
	if hasData {
		v.owner.run.Situation(nameDataSeen(v.field))()
	}
	if v.always != nil && (hasData || len(rows) > 0) {
		v.always.Check(len(rows) == 0, func() string { return v.describeRows(rows) })
	}
}

// awaitNoRows waits only for the rows that exist at the horizon, since a load that never stops may always have some under way.
// Computed values, such as a sum, identify nothing: they may change and stay wrong, so such a result must become empty.
func (v *invariant) awaitNoRows() harness.Progress {
	var waiting []*sightedRow
	var total, examined int
	return newHorizon(v.owner.run, v.watch).guard(harness.Progress{
		Await: func() (uint64, bool) {
			switch {
			case examined == v.latest.number:
			case examined == 0 || !v.latest.Keyed:
				waiting = v.latest.rows
			default:
				waiting = intersectByID(v.latest.rows, waiting)
			}
			examined = v.latest.number
			total = cmp.Or(total, len(waiting))
			return uint64(max(total-len(waiting), 0)), len(waiting) == 0
		},
		Waiting: func() string {
			if len(waiting) == 0 {
				return describeShortRecovery()
			}
			return v.describeRows(waiting)
		},
	})
}

func intersectByID(rows, others []*sightedRow) []*sightedRow {
	ids := map[string]bool{}
	for _, row := range others {
		ids[row.id()] = true
	}
	return collect.Filter(rows, func(row *sightedRow) bool { return ids[row.id()] })
}

func (v *invariant) describeRows(rows []*sightedRow) string {
	const maxCited = 3
	text := fmt.Sprintf("%v returns %v", v.endpoint, rows[0].Row)
	if len(rows) > 1 {
		text += fmt.Sprintf(" and %d more", len(rows)-1)
	}
	var way Way
	for _, row := range rows[:min(len(rows), maxCited)] {
		row.trace(&way)
	}
	return text + way.sort().format()
}
