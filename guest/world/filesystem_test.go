package world

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

func TestAMissingDirectorySyncNeedsPOSIX(t *testing.T) {
	testtier.Long(t)
	buggy := openStore(t, "filesystem: posix\nargs: -skip-dir-sync")
	failed := findViolation(buggy, 100)
	require.NotNil(t, failed)
	assert.Contains(t, failed.Property, "linearizable")
	assert.Contains(t, reportOf(t, buggy, failed), "\n  needs POSIX's rules: a directory was not synced")

	for _, spec := range []string{"filesystem: posix", "filesystem: ext4\nargs: -skip-dir-sync"} {
		if failed := findViolation(openStore(t, spec), 100); failed != nil {
			t.Errorf("%q, seed %d: %s", spec, failed.Seed, failed.Line())
		}
	}
}

func TestAFindingThatAlsoFailsUnderExt4SaysSo(t *testing.T) {
	testtier.Long(t)
	const spec = "args: -commit-delay 300ms -skip-start-sync\nfilesystem: "
	for rules, want := range map[string]bool{posixRules: true, ext4Rules: false} {
		s := openStore(t, spec+rules)
		failed := s.Run(interruptCommit(s, Kill{Target: firstNode}), harness.Options{})
		require.Contains(t, failed.Property, "linearizable")
		assert.Equal(t, want, strings.Contains(reportOf(t, s, &failed), "\n  also fails under ext4\n"), rules)
	}
}
