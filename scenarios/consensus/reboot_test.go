package consensus

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// Drawn plans never have such syncs, but hand-written ones do by default.
func TestARebootWithInstantSyncsIsValid(t *testing.T) {
	for _, name := range []string{"consensus/vr", "consensus/zab"} {
		s, err := harness.NewRegistry(Scenarios()...).Find(name)
		require.NoError(t, err)
		p := s.Plan(1)
		p.Disk.SyncMin, p.Disk.SyncMax = 0, 0
		p.Faults = []nemesis.Event{{At: 2 * time.Second, Until: 3 * time.Second, Fault: nemesis.Crash{Target: nemesis.Target{Node: 1}}}}
		r := s.Run(p, harness.Options{})
		assert.Equal(t, checkers.Valid, r.Verdict, "%s: %s", name, r.Detail)
	}
}
