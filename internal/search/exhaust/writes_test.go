package exhaust_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/search/exhaust"
	"github.com/seedbed-sim/seedbed/nemesis"
)

func TestCrashPlansHaveEachKindOfWrite(t *testing.T) {
	s := &harness.Scenario{Name: "store", Space: nemesis.DefaultSpace("store")}
	s.Space.OpKinds = []nemesis.OpKind{{Kind: "get", Weight: 8}, {Kind: "put", Weight: 2}, {Kind: "delete", Weight: 1}}
	s.Space.Writes, s.Space.Stores = []string{"put", "delete"}, []string{"put"}
	for seed := range uint64(30) {
		for ops, want := range map[int][]string{1: s.Space.Stores, 20: s.Space.Writes} {
			var kinds []string
			for _, op := range exhaust.CrashPlan(s, s.Plan(seed), ops, 0).Ops {
				kinds = append(kinds, op.Kind)
			}
			assert.Subset(t, kinds, want, "seed %d", seed)
		}
	}
}
