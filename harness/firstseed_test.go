package harness

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
)

func TestFirstSeedSurvivesSavingAndMerging(t *testing.T) {
	merged := NewTally(nil)
	for _, run := range []struct {
		seed   uint64
		panics int64
	}{{9, 1}, {2, 0}, {5, 3}, {7, 1}} {
		part := NewTally(nil)
		part.addResult(&Result{
			Seed: run.seed, Verdict: checkers.Valid, Checks: new(checkers.Set), Contents: Contents{{"panics", run.panics}},
		})
		data, err := json.Marshal(part)
		require.NoError(t, err)
		var saved Tally
		require.NoError(t, json.Unmarshal(data, &saved))
		merged.Merge(&saved)
	}
	require.Equal(t, uint64(5), merged.FirstSeed("panics"))
	require.Zero(t, merged.FirstSeed("crashes"))
}
