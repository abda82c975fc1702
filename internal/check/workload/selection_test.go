package workload

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestModelsThatShareLevelsCanHaveDifferentOnes(t *testing.T) {
	s, err := Select(Choices{Models: []string{"log", "queue"}, Levels: []string{"exactly-once", "at-least-once"}})
	require.NoError(t, err)
	assert.Equal(t, "exactly-once", s[0].Level().Name)
	assert.Equal(t, "at-least-once", s[1].Level().Name)
}
