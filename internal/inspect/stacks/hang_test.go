package stacks_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/inspect/stacks"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

func TestHangDoesNotDependOnItsMessage(t *testing.T) {
	for detail, endless := range map[string]bool{"it spins": true, `n1 printed "it computes without a pause"`: false} {
		s := &harness.Scenario{Build: func(r *harness.Run) {
			r.Diagnose(harness.Diagnosis{Endless: endless})
			r.Checks.Always("limits").Violatef("%s", detail)
		}}
		result := s.Run(tenSeconds, harness.Options{})
		assert.Equal(t, endless, stacks.IsHang(&result), detail)
	}
}

func TestEndlessComputationInAClusterIsAHang(t *testing.T) {
	testtier.Long(t)
	for _, spec := range []string{"testdata/spin/server.yaml", "testdata/spin/workload.yaml"} {
		result := openSpec(t, spec).Run(tenSeconds, harness.Options{})
		assert.True(t, result.Endless, result.Line())
	}
}
