package suite

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestExitCodeZeroIsNotEnough(t *testing.T) {
	const failed = "failed"
	for events, want := range map[string]string{
		"=== RUN A;--- PASS: A (0s);PASS": "",
		"=== RUN A;--- PASS: A (0s)":      "",
		"=== RUN A;--- FAIL: A (0s);FAIL": failed,
		"=== RUN A":                       failed,
		"":                                "the tests never ran",
		"PASS":                            "no tests to run",
		"=== RUN A;=== RUN A/b;--- SKIP: A/b (0s);--- PASS: A (0s);PASS": "every test was skipped",
	} {
		r := &Run{}
		for event := range strings.SplitSeq(events, ";") {
			r.handleTestEvent(event)
		}
		r.blameEnd()
		tally := newTally("a.test", 0)
		tally.Add(r)
		var reasons []string
		if !r.Passed() {
			reasons = append(reasons, failed)
		}
		for _, gap := range tally.Gaps() {
			reasons = append(reasons, gap.Summary)
		}
		assert.Equal(t, want, strings.Join(reasons, ", "), events)
	}
}
