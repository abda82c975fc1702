package sweep

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/cli/internal/app"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
)

// maxDetailedScenarios is the number of scenarios whose tables still fit one screen.
const maxDetailedScenarios = 8

// familyOf returns the first element of a scenario's name: raft for raft/kv@5.
func familyOf(s *harness.Scenario) string {
	return s.Name[:strings.IndexAny(s.Name+"/", "/@")]
}

// families groups the results by family, in order of first appearance.
func (s *sweep) families() (names []string, parts map[string][]*part) {
	parts = make(map[string][]*part)
	for _, p := range s.parts {
		name := familyOf(p.Scenario)
		if parts[name] = append(parts[name], p); len(parts[name]) == 1 {
			names = append(names, name)
		}
	}
	return names, parts
}

// isOverview reports whether the sweep is summarized by family.
func (s *sweep) isOverview() bool {
	names, _ := s.families()
	return !s.verbose && len(s.parts) > maxDetailedScenarios && len(names) > 1
}

func (p *part) failed() bool { return !p.AsExpected() || p.diverged() }

// printFamilies prints a row for each family. It counts failed seeds rather than invalid ones, which demonstrations have
// on purpose.
func (s *sweep) printFamilies() {
	t := cmdline.Table{Right: 6}
	t.Add("family", "scenarios", "seeds", "failed", "demonstrations", "steps", "virtual time")
	var sum totals
	var shown, demonstrations int
	addRow := func(name string, parts []*part) {
		sum, shown, demonstrations = totals{}, 0, 0
		failedSeeds, failedScenarios := int64(0), 0
		for _, p := range parts {
			sum.add(p.totals())
			if failedSeeds += p.Seeds - p.Expected; p.failed() {
				failedScenarios++
			}
			if p.Scenario.Anomaly != "" {
				demonstrations++
			}
			if slices.ContainsFunc(p.findings, func(f *found) bool { return f.Expected }) {
				shown++
			}
		}
		outcome := "as expected"
		if failedScenarios > 0 {
			outcome = "FAILED: " + app.Plural(failedScenarios, "scenario")
		}
		t.Add(name, strconv.Itoa(len(parts)), strconv.FormatInt(sum.seeds, 10), strconv.FormatInt(failedSeeds, 10),
			ratio(shown, demonstrations), short(float64(sum.steps)), sum.virtual.Round(time.Second).String(), outcome)
	}
	names, parts := s.families()
	for _, name := range names {
		addRow(name, parts[name])
	}
	addRow("all", s.parts) // which leaves the totals of the whole sweep
	fmt.Fprint(s.Stdout, t.String(), s.describeTime(sum.wall))
	if demonstrations > 0 {
		fmt.Fprintf(s.Stdout, "Demonstrations are scenarios that are broken on purpose; %d of %d have shown their bug so far.\n", shown, demonstrations)
	}
}

// countWarnings returns one line in place of the warnings of all scenarios, or none.
func (s *sweep) countWarnings() []string {
	uncovered, low := 0, 0
	for _, p := range s.parts {
		if p.Seeds >= harness.MinSeeds {
			uncovered, low = uncovered+len(p.Uncovered()), low+len(p.BelowFloor())
		}
	}
	if uncovered+low == 0 {
		return nil
	}
	how := "-v"
	if len(s.merged) == 1 { // a campaign prints its summary this way, and has no such flag itself
		how = fmt.Sprintf("%s merge %s -v", s.Again, cmdline.Quote(s.merged[0]))
	}
	return []string{fmt.Sprintf("warning: %s not reached, %s below the floor; %s lists them",
		app.Plural(uncovered, "coverage point"), app.Plural(low, "median"), how)}
}

// suggestDetails returns arguments that print more tables: of the first scenario that failed, or else of any.
func (s *sweep) suggestDetails() (arguments, description string) {
	if i := slices.IndexFunc(s.parts, (*part).failed); i >= 0 {
		return s.parts[i].sweepArguments(), "details of the first failed scenario"
	}
	return fmt.Sprintf("sweep %s --for 10s", cmdline.Quote(s.parts[0].Scenario.Name)), "properties and coverage of one scenario"
}
