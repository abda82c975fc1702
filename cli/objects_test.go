package cli_test

import (
	"bytes"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/cli"
	"github.com/seedbed-sim/seedbed/scenarios"
)

func TestObjects(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, test := range []struct {
		line, want string
		code       int
	}{
		{"run objectlog/fenced --seed 1 --trace 1.trace", "valid", 0},
		{"objects 1.trace --extract out", "log/manifest", 0},
		{"objects 1.trace --extract out", "out already exists", 2},
		{"objects 1.trace --at 0s --json", `"objects": ?\[\]`, 0},
		{"objects objectlog/fenced --seed 1 --history log/manifest", `PutObject log/manifest If-None-Match:\* from n\d: 200`, 0},
		{"objects 1.trace --history manifest", "give bucket/key", 2},
		{"objects 1.trace --node n1", "choose one of s3", 2},
		{"objects disk/wal --seed 1", "has no object store", 2},
	} {
		var out bytes.Buffer
		require.Equal(t, test.code, cli.Run(strings.Fields(test.line), &out, &out, scenarios.Catalogue()), "%s: %s", test.line, &out)
		require.Regexp(t, test.want, out.String(), test.line)
	}
	require.FileExists(t, "out/log/manifest")
}
