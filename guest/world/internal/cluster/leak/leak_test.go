package leak

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/seedbed-sim/seedbed/harness"
)

func TestTrendsFollowRequestsAndNotTime(t *testing.T) {
	requests := []int{0, 30, 30, 60, 90, 90, 90}
	assert.Equal(t, growing, series{5, 15, 15, 25, 35, 35, 35}.classify(requests))
	assert.Equal(t, bounded, series{5, 25, 25, 32, 32, 32, 32}.classify(requests))
	assert.Equal(t, unclear, series{5, 15, 15, 25, 35, 35, 6}.classify(requests), "released after recovery")
	assert.Equal(t, unclear, series{5, 20, 5, 5, 35, 35, 35}.classify(requests), "one burst")
	assert.Equal(t, unclear, series{0, 10, 20, 30}.classify([]int{0, 10, 20, 30}), "a short life")
	assert.Equal(t, growing, series{0, 5, 10, 60}.classify([]int{0, 5, 10, 60}), "most requests at once")
	assert.Equal(t, unclear, series{0, 0, 20}.classify([]int{0, 0, 60}), "all requests at once")
}

func TestABoundInOneSeedExcusesGrowthBelowIt(t *testing.T) {
	tally := harness.NewTally(&harness.Scenario{})
	addSeed := func(trend trend, held int) {
		s := &harness.Scenario{Name: "leak", Build: func(r *harness.Run) {
			Watch(r, nil, nil).record("files", trend, series{held}, "")
		}}
		result := s.Run(s.Calm(0), harness.Options{})
		tally.Add(&result)
	}
	addSeed(growing, 50)
	assert.Len(t, Review(tally), 1)
	addSeed(bounded, 64)
	assert.Empty(t, Review(tally))
	addSeed(growing, 120)
	assert.Len(t, Review(tally), 1)
}
