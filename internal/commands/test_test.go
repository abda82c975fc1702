package commands

import (
	"encoding/json"
	"encoding/xml"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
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
	testtier.Long(t)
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

func TestStartTimeDatesTheTests(t *testing.T) {
	testtier.Long(t)
	reports, _ := testMixed(t, 1, "--env", "CASE=date", "--start-time", "2029-01-01")
	requireReports(t, reports, `TestOften(?s:.*)clocks start on 2029-01-01; set --start-time(?s:.*)again: .* --start-time 2029-01-01`)
	testMixed(t, 0, "--env", "CASE=date", "--start-time", "2030-01-01", "--run", "TestOften")
}

func TestAssertionsFailTheirTests(t *testing.T) {
	testtier.Long(t)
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
	testtier.Long(t)
	_, summary := testMixed(t, 0)
	assert.Regexp(t, `^ok .*
      assertion Sometimes "somebody is rich" never held
      assertion Reachable "a bonus is paid" was never reached
      assertion Sometimes "it happens" never held
$`, summary)
}

func TestCrashesSpareBystanders(t *testing.T) {
	testtier.Long(t)
	for name, pattern := range map[string]string{
		"panic":           `TestSleeper .*\npanic: oops`,
		"goroutine panic": `TestSleeper .*\npanic: oops`,
		"hang":            `TestNested .*\n    --- FAIL: TestNested/inner .*\n    panic: test timed out`,
	} {
		reports, _ := testMixed(t, 1, "--seeds", "1-3", "--env", "CASE="+name)
		requireReports(t, reports, pattern)
	}
}

func TestJSONAndJUnitAgree(t *testing.T) {
	testtier.Long(t)
	file := filepath.Join(t.TempDir(), "report.xml")
	var stdout, stderr strings.Builder
	code, err := runTest([]string{"./testdata/mixed", "--env", "CASE=assert", "-json", "--out", file}, &stdout, &stderr)
	require.NoError(t, err)
	require.Equal(t, 1, code)

	var report struct{ Packages []packageResult }
	require.NoError(t, json.Unmarshal([]byte(stdout.String()), &report))
	require.Len(t, report.Packages, 1)
	assert.Equal(t, outcomeFail, report.Packages[0].Outcome)
	outcomes, inJSON := map[string]int{}, map[string]string{}
	for _, test := range report.Packages[0].Tests {
		outcomes[test.Outcome]++
		for _, f := range test.Failures {
			assert.Equal(t, "seedbed test ./testdata/mixed --seeds 1 --env CASE=assert", f.Again)
			assert.Contains(t, stderr.String(), f.String())
			inJSON[test.Name] = f.String()
		}
	}
	assert.Equal(t, 3, outcomes[outcomeFail])
	assert.Positive(t, outcomes[outcomePass])

	var junit struct {
		Cases []struct {
			Name    string `xml:"name,attr"`
			Failure string `xml:"failure"`
		} `xml:"testsuite>testcase"`
	}
	data, err := os.ReadFile(file)
	require.NoError(t, err)
	require.NoError(t, xml.Unmarshal(data, &junit))
	require.Len(t, junit.Cases, len(report.Packages[0].Tests)+1)
	for _, c := range junit.Cases {
		assert.Equal(t, inJSON[c.Name], c.Failure, c.Name)
	}
}

func TestJUnitReportsProblemsOfThePackage(t *testing.T) {
	broken := &packageResult{Package: "p", Outcome: outcomeError, Error: "undefined: x"}
	assert.Equal(t, "undefined: x", broken.toJUnit().Cases[0].Errors[0].Text)
	assert.Equal(t, 1, broken.exitCode())

	unstable := &packageResult{Package: "p", Outcome: outcomeFail, Nondeterminism: "seed 1 is nondeterministic"}
	assert.Equal(t, unstable.Nondeterminism, unstable.toJUnit().Cases[0].Failures[0].Message)
	assert.Equal(t, 3, unstable.exitCode())
}
