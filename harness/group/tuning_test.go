package group

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/nemesis"
)

func TestOddLimitsComeFromThePlan(t *testing.T) {
	p := elections.Calm(3)
	var o Options
	draws := harness.Scenario{Build: func(r *harness.Run) { o = Draw(r, LimitsOf(r.Plan)) }}
	require.Empty(t, draws.Run(p, harness.Options{}).Stack)
	require.Zero(t, o.Limit)

	p.Faults = []nemesis.Event{{At: 1, Fault: OddLimits{Size: 3}}}
	draws.Run(p, harness.Options{})
	require.Equal(t, 3, o.Limit)
	require.Equal(t, 3, o.MaxBatch)
	require.Equal(t, checkers.Valid, elections.Run(p, harness.Options{}).Verdict)
}

func TestReadsMayLimitTheirRecords(t *testing.T) {
	for arg, count := range map[string]uint64{"7": 16, "7+0": 0, "7+3": 3} {
		want := replicated.LogOp{Kind: replicated.LogRead, Offset: 7, Count: count}
		require.Equal(t, want, logOp(nemesis.Op{Kind: "scan", Arg: arg}))
	}
	for _, arg := range []string{"", "+3", "7+", "7+-1", "7+3+1"} {
		require.Error(t, validateOffsets(nemesis.Plan{Ops: []nemesis.Op{{Kind: "scan", Arg: arg}}}), arg)
	}
}
