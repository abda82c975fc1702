package commands

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// testMixed runs the command on testdata/mixed. It returns the reports, each up to its again: line, and the summary behind them.
func testMixed(t *testing.T, wantCode int, args ...string) (reports []string, summary string) {
	var stdout, stderr strings.Builder
	code, err := runTest(append([]string{"./testdata/mixed"}, args...), &stdout, &stderr)
	require.NoError(t, err)
	require.Equal(t, wantCode, code, "%s%s", &stdout, &stderr)
	report := regexp.MustCompile(`(?ms)^--- FAIL.*?^  again: .*?\n`)
	return report.FindAllString(stdout.String(), -1), report.ReplaceAllString(stdout.String(), "")
}

// requireReports demands one report for each pattern, and no others.
func requireReports(t *testing.T, reports []string, patterns ...string) {
	t.Helper()
	require.Len(t, reports, len(patterns), "%s", strings.Join(reports, ""))
	for _, pattern := range patterns {
		assert.Regexp(t, `(?m)^--- FAIL: `+pattern, strings.Join(reports, ""))
	}
}

func TestEachFailingTestIsReported(t *testing.T) {
	reports, summary := testMixed(t, 1, "--seeds", "1-60", "--env", "CASE=seeds")
	for _, message := range []string{"heads", "one in eight", "each time", "a rare row"} {
		assert.Contains(t, strings.Join(reports, ""), message)
	}
	require.LessOrEqual(t, len(reports), 4, "a failure is shown once")
	for _, report := range reports {
		m := regexp.MustCompile(`^--- FAIL: (\w+) .* seed=(\d+)\n(?s:.*)  again: seedbed test \./testdata/mixed (.*)\n$`).FindStringSubmatch(report)
		require.NotNil(t, m, report)
		assert.Equal(t, "--seeds "+m[2]+" --env CASE=seeds", m[3])
		if m[1] == "TestRarely" {
			assert.Regexp(t, `TestRarely fails with \d+ seeds, first with seed `+m[2]+"\n", summary)
			again, _ := testMixed(t, 1, strings.Fields(m[3])...)
			assert.Contains(t, again, report)
		}
	}
}

func TestAssertionsFailTheirTests(t *testing.T) {
	reports, _ := testMixed(t, 1, "--env", "CASE=assert")
	const owes = ` +assertion failed: Always "nobody owes anything" at mixed_test\.go:\d+, in mixed\.withdraw: `
	requireReports(t, reports,
		`TestSleeper .*\n`+owes+`\{"balance":-1\}\n  again: `,
		`TestNested .*\n    --- FAIL: TestNested/inner .*\n`+owes+`\{"balance":-3\}\n  again: `,
		`TestTimer .*\n +assertion failed: Unreachable "a timer fires"`)

	reports, _ = testMixed(t, 1, "--env", "CASE=sdk")
	requireReports(t, reports,
		`TestAlways .*\n +assertion failed: Always "it holds" at sdk_test\.go`,
		`TestLess .*\n +assertion failed: Always "it is short" at .*"left":1`)

	reports, _ = testMixed(t, 1, "--env", "CASE=main")
	requireReports(t, reports, `the program violated an assertion outside all tests  seed=1\n +assertion failed: Always "the setup works"`)
}

func TestUnmetAssertionsAreListed(t *testing.T) {
	_, summary := testMixed(t, 0)
	assert.Regexp(t, `^ok .*
      assertion Sometimes "somebody is rich" never held
      assertion Reachable "a bonus is paid" was never reached
      assertion Sometimes "it happens" never held
$`, summary)
}

func TestCrashesSpareBystanders(t *testing.T) {
	for name, pattern := range map[string]string{
		"panic":           `TestSleeper .*\npanic: oops`,
		"goroutine panic": `TestSleeper .*\npanic: oops`,
		"hang":            `TestNested .*\n    --- FAIL: TestNested/inner .*\n    panic: test timed out`,
	} {
		reports, _ := testMixed(t, 1, "--seeds", "1-3", "--env", "CASE="+name)
		requireReports(t, reports, pattern)
	}
}
