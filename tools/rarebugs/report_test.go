package main

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/mutants"
)

func TestCappedSearchesCountInFull(t *testing.T) {
	capped, found := repetition{Seeds: 100, CPU: 3}, repetition{Seeds: 20, CPU: 1, Seed: 7}
	report := formatReport([]result{
		{bug{Name: "a"}, map[string][]repetition{"blind": {capped, found}, "default": {found, found}}},
		{bug{Name: "b"}, map[string][]repetition{"blind": {found}, "default": {found}}},
		{bug{Name: "c"}, map[string][]repetition{"blind": {capped}, "default": {capped}}},
	}, []string{"blind", "default"})
	assert.Contains(t, report, "| 120 / 4.00 (1) | 20 / 1.00 (2) | 4.00 |")
	assert.Contains(t, report, "| > 100 / 3.00 (0) | unknown |")
	assert.Contains(t, report, "| geometric mean | tuning, default faults |  |  | **2.00** |")
}

func TestBugsOfModelsAreMutants(t *testing.T) {
	all, err := mutants.Load("../..", "seedbed")
	require.NoError(t, err)
	for _, b := range bugs {
		known := slices.ContainsFunc(all, func(m *mutants.Mutant) bool { return m.Name == b.Name && m.Scenario == b.Scenario })
		assert.True(t, known || b.isProgram(), b.Name)
	}
}
