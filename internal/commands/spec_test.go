package commands

import (
	"io"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

const twoSettings = "env: {MODE: '{sync} {batch}'}\nsettings: {sync: always, batch: 1..64}"

func TestAPlanKeepsTheSettingsOfItsScenarioName(t *testing.T) {
	testtier.Long(t)
	enterSpec(t, "habits", twoSettings)
	registry := harness.NewRegistry()
	registry.OpenFiles(func(file string) (*harness.Scenario, error) { return OpenSpec(file, io.Discard) })
	s, err := registry.Find("seedbed.yaml@sync=never@duration=3s@batch=100")
	require.NoError(t, err)
	plan := s.Plan(1)
	assert.Equal(t, map[string]string{"sync": "never", "batch": "100"}, plan.Settings)

	again, err := registry.Find(plan.Scenario)
	require.NoError(t, err)
	assert.Equal(t, plan, again.Plan(1))
	plain, err := registry.Find("seedbed.yaml")
	require.NoError(t, err)
	assert.Equal(t, "always", plain.Plan(1).Settings["sync"])
}

func TestSuffixesOfASpecName(t *testing.T) {
	enterSpec(t, "habits", twoSettings)
	spec, err := readSpec("seedbed.yaml@against=HEAD@{1}@sync=never")
	require.NoError(t, err)
	assert.Equal(t, "HEAD@{1}", spec.Against)
	assert.EqualValues(t, []string{"never"}, spec.Settings["sync"])

	_, err = readSpec("seedbed.yaml@synk=never")
	assert.ErrorContains(t, err, `the spec has no setting "synk"; it has batch, sync`)
	_, err = readSpec("seedbed.yaml@sync=")
	assert.ErrorContains(t, err, "the setting needs a value")
}
