package junit

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestWriteFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "report.xml")
	require.NoError(t, WriteFile(path, []Suite{
		{Name: "kv", Cases: []Case{
			{Name: "passes", ClassName: "kv", Time: Duration(1500 * time.Millisecond), Output: "\x1b[1m\x00\xff"},
			{Name: "fails", ClassName: "kv", Failures: []Problem{{Message: "\"a\" < b\a", Type: "always", Text: "one\n]]>\x01"}, {Message: "two"}}},
		}},
		{Name: "log", Cases: []Case{
			{Name: "skipped", ClassName: "log", Skipped: &Problem{Message: "short"}},
			{Name: "broken", ClassName: "log", Time: Duration(time.Second), Errors: []Problem{{Message: "build failed"}}},
		}},
	}))
	written, err := os.ReadFile(path)
	require.NoError(t, err)
	assert.Equal(t, `<?xml version="1.0" encoding="UTF-8"?>
<testsuites tests="4" failures="1" errors="1" time="2.500">
  <testsuite name="kv" tests="2" failures="1" errors="0" time="1.500" skipped="0">
    <testcase name="passes" classname="kv" time="1.500">
      <system-out>�[1m��</system-out>
    </testcase>
    <testcase name="fails" classname="kv" time="0.000">
      <failure message="&#34;a&#34; &lt; b�" type="always">one&#xA;]]&gt;�</failure>
      <failure message="two"></failure>
    </testcase>
  </testsuite>
  <testsuite name="log" tests="2" failures="0" errors="1" time="1.000" skipped="1">
    <testcase name="skipped" classname="log" time="0.000">
      <skipped message="short"></skipped>
    </testcase>
    <testcase name="broken" classname="log" time="1.000">
      <error message="build failed"></error>
    </testcase>
  </testsuite>
</testsuites>
`, string(written))
}
