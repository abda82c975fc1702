package logline

import (
	"cmp"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestLevelsOfLibraries(t *testing.T) {
	samples, err := os.ReadFile("testdata/levels.txt")
	require.NoError(t, err)
	for line := range strings.Lines(string(samples)) {
		want, escaped, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		if want == "#" {
			continue
		}
		raw := strings.NewReplacer(`\x1b`, "\x1b", `\t`, "\t").Replace(escaped)
		for _, text := range []string{raw, Clean(raw), FromTrace(escaped)} {
			assert.Equal(t, want, cmp.Or(LevelOf(text).String(), "none"), text)
		}
		assert.Equal(t, Clean(raw), FromTrace(escaped))
	}
}

func TestTemplatesMaskWhatVaries(t *testing.T) {
	for template, lines := range map[string][]string{
		"[ERR] dial #: refused": {
			"2000/01/01 00:00:12 [ERR] dial 10.0.0.2:4222: refused", "2000/01/02 10:00:13.5 [ERR] dial n3:80: refused",
		},
		"peer # is behind by #":      {"peer 8e9e05c52164694d is behind by 12ms", "peer deadbeef is behind by -1.5s", "peer yrzKKRBu is behind by 3"},
		`AppendEntries to [#] fails`: {"AppendEntries to [1 2 3] fails", "AppendEntries to [a] fails"},
	} {
		for _, line := range lines {
			assert.Equal(t, template, Template(line), line)
		}
	}
	assert.NotEqual(t, Template("sync 1: no space"), Template("sync 1: input/output error"))
}

func TestCleanLeavesOnlyText(t *testing.T) {
	assert.Equal(t, "red\t\\x1b]0;title\\a\\x1b[2J\\r\\u009b\\u202e\uFFFD <b>é'\\", Clean("\x1b[31mred\x1b[0m\t\x1b]0;title\a\x1b[2J\r\u009b\u202e\xff <b>é'\\\r"))
}

func TestTrimTime(t *testing.T) {
	for line, want := range map[string]string{
		"[100] 2000/01/01 00:00:03.123456 [ERR] x":             "[ERR] x",
		"2000-01-01T00:00:03.458Z [WARN]  x":                   "[WARN]  x",
		`time="2000-01-01T00:00:03Z" level=error`:              "level=error",
		`{"level":"warn","ts":946684803.4,"msg":"took 00:01"}`: `{"level":"warn","msg":"took 00:01"}`,
		"3 errors": "3 errors",
	} {
		assert.Equal(t, want, TrimTime(line))
	}
}
