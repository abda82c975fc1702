package report_test

import (
	"bytes"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/report"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// A story finds its subject by the identifiers in the violation's detail. This ties the details that checks write today to that
// reader: each must lead to facts that a detail without identifiers does not.
func TestDetailsLeadStoriesToTheirSubjects(t *testing.T) {
	testtier.Long(t)
	for _, name := range []string{"disk/naive-lose-unsynced", "olep/dual-writes", "aurora/unfenced", "sharedlog/skipped-holes", "controller/by-name"} {
		t.Run(name, func(t *testing.T) {
			s, seed := scenario(t, name), uint64(1)
			for ; s.RunSeed(seed, harness.Options{}).Property == ""; seed++ {
				require.Less(t, seed, uint64(harness.MinSeeds), "no seed fails")
			}
			r := opened(t, record(t, s, s.Plan(seed), harness.Options{}))
			require.NotSubset(t, factsOfStory(t, withDetail(t, r, "something is wrong")), factsOfStory(t, r), r.Header().Detail)
		})
	}
}

func factsOfStory(t *testing.T, r *trace.Reader) (facts []uint64) {
	story, err := report.Story(r)
	require.NoError(t, err)
	for _, s := range all(t, r) {
		if s.Kind == sim.KindFact && slices.ContainsFunc(story, func(e report.Sentence) bool { return e.Step == s.N }) {
			facts = append(facts, s.N)
		}
	}
	return facts
}

func withDetail(t *testing.T, r *trace.Reader, detail string) *trace.Reader {
	h := r.Header()
	outcome := h.Outcome
	h.Outcome, outcome.Detail = trace.Outcome{}, detail
	var file bytes.Buffer
	w, err := trace.NewWriter(&file, h)
	require.NoError(t, err)
	for _, s := range all(t, r) {
		require.NoError(t, w.Write(&s))
	}
	require.NoError(t, w.Close(outcome))
	return opened(t, file.Bytes())
}
