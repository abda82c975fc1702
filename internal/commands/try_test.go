package commands

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

func TestTryWarnsOfAPortOnLoopback(t *testing.T) {
	testtier.Long(t)
	var stdout, stderr strings.Builder
	_, err := runTry([]string{
		"../../guest/world/testdata/habits", "--ldflags", "-X main.version=beta", "--", "listen=:80", "listen=localhost:81", "print-version",
	}, &stdout, &stderr)
	require.NoError(t, err)
	assert.Contains(t, stdout.String(), "port 81 is bound to loopback")
	assert.NotContains(t, stdout.String(), "port 80 is bound")
	assert.Contains(t, stdout.String(), "version beta")
}
