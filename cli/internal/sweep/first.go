package sweep

import (
	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/cli/internal/findings"
	"github.com/seedbed-sim/seedbed/harness"
)

// stopAtMatch reports whether a run is the failure that --first waits for. That run then represents its finding, since
// earlier seeds with the same signature did not match.
func (s *sweep) stopAtMatch(r *harness.Result) bool {
	if r.Verdict == checkers.Valid {
		return false
	}
	// The bare property is for expressions that are anchored to its end. The message tells apart failures that have no
	// symptom, as many of linearizability do.
	matches := s.until.MatchString
	if !matches(r.Signature()) && !matches(r.Property) && !matches(r.Property+": "+r.Detail) {
		return false
	}
	s.match = r
	if k := (findings.Key{Scenario: r.Scenario, Signature: r.Signature()}); s.folder.Kept[k] != nil {
		s.folder.ReplaceRun(s.App, r, k)
	}
	return true
}

// selectSeed returns the seed that represents a finding.
func (s *sweep) selectSeed(scenario *harness.Scenario, f harness.Finding) uint64 {
	if m := s.match; m != nil && m.Scenario == scenario.Name && m.Signature() == f.Signature {
		return m.Seed
	}
	return f.Seeds[0]
}
