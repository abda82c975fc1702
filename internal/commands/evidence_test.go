package commands

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

func TestTestsPassOnlyWithEvidence(t *testing.T) {
	testtier.Long(t)
	for _, c := range []struct {
		args   string // separated by commas
		code   int
		output string
	}{
		{"--seeds=1-200,./testdata/hollow/library", 0, `"a call is retried" never held`},
		{"--seeds=1-200,--env=CASE=never", 1, `never observed: sometimes "it happens"`},
		{"-run=Misspelled", 1, "no tests to run"},
		{"-run=Hollow/misspelled", 1, "no tests to run"},
		{"-run=Often,./testdata/mixed", 0, "no tests to run"},
		{"--env=CASE=mute", 0, "ok "},
		{"--env=CASE=mute all", 0, "ok "},
		{"--env=CASE=skip", 1, "every test was skipped"},
		{"--env=CASE=no run,./testdata/mixed", 1, "TestMain must call m.Run"},
		{"--env=CASE=swallow", 1, "--- FAIL: TestHollow/inner"},
		{"--env=CASE=exit", 1, "in the middle of its tests"},
		{"--env=ANTITHESIS_SDK_LOCAL_OUTPUT=/tmp/sdk.json", 1, "assertions of hollow.test were not heard"},
		{"--env=CASE=fill,--limits=disk=1MB", 1, "more than 1 MiB on its disk"},
	} {
		var output strings.Builder
		file := filepath.Join(t.TempDir(), "junit.xml")
		code, err := runTest(append(strings.Split(c.args, ","), "./testdata/hollow", "--out", file), &output, &output)
		require.NoError(t, err, c.args)
		assert.Equal(t, c.code, code, "%s: %s", c.args, &output)
		assert.Contains(t, output.String(), c.output, c.args)
		report, err := os.ReadFile(file)
		require.NoError(t, err)
		assert.Equal(t, c.code != 0, strings.Contains(string(report), "<failure"), c.args)
	}
}
