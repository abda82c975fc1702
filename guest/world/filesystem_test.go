package world

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/harness"
)

func TestAFindingThatAlsoFailsUnderExt4SaysSo(t *testing.T) {
	const spec = "args: -commit-delay 300ms -skip-start-sync\nfilesystem: "
	for rules, want := range map[string]bool{posixRules: true, ext4Rules: false} {
		s := openStore(t, spec+rules)
		failed := s.Run(interruptCommit(s, Kill{Target: firstNode}), harness.Options{})
		require.Contains(t, failed.Property, "linearizable")
		assert.Equal(t, want, strings.Contains(reportOf(t, s, &failed), "\n  also fails under ext4\n"), rules)
	}
}
