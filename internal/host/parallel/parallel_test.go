package parallel

import (
	"context"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestResultsAreInOrder(t *testing.T) {
	for workers := range 5 {
		assert.Equal(t, []string{"0", "1", "2"}, Map(t.Context(), workers, 3, strconv.Itoa))
	}
}

func TestCancellationLeavesAPrefix(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	results := Map(ctx, 1, 10, func(i int) int {
		if i == 2 {
			cancel()
		}
		return i
	})
	assert.Equal(t, []int{0, 1, 2}, results)
}
