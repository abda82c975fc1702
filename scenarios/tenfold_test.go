package scenarios_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/scenarios"
)

// What holds in small runs holds in large ones: nothing in a scenario knows how much clients have to do.
func TestTenTimesTheWork(t *testing.T) {
	testtier.Nightly(t)
	const all = "@operations=10x@clients=10x@duration=10x"
	for name, seeds := range map[string][]uint64{
		"raft/kv@operations=10x":     {9, 10}, // clients are busy long after the tail
		"raft/kv" + all:              {9, 16}, // they ask again sooner than a group commits
		"raft/log" + all:             {16},    // likewise, on one log
		"olep/log-raft" + all:        {16},    // likewise, on a log for each partition
		"olep/stream@operations=10x": {39},    // a table takes longer to restore than a session lasts
		"olep/one-log" + all:         {2, 7},  // there are more clients than letters
		"disk/wal" + all:             {11},    // a disk has a queue, though it is well
	} {
		t.Run(name, func(t *testing.T) {
			s, err := scenarios.Catalogue().Find(name)
			require.NoError(t, err)
			for _, seed := range seeds {
				r := s.RunSeed(seed, harness.Options{})
				require.Equal(t, checkers.Valid, r.Verdict, "seed %d: %s: %s", seed, r.Property, r.Detail)
			}
		})
	}
}
