package report_test

import (
	"encoding/json"
	"net/http/httptest"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/report"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// A page has what the violation names, and where each of it comes from; one that is served tells that of any value.
func TestValues(t *testing.T) {
	const path = "testdata/mistakes/raft-commit-beyond-new.trace"
	file, err := os.ReadFile(path)
	require.NoError(t, err)
	about, err := report.Describe(opened(t, file))
	require.NoError(t, err)
	require.Len(t, about.Values, 2)
	require.Equal(t, []string{"9/1", "9/2"}, []string{about.Values[0].Value, about.Values[1].Value})
	require.Contains(t, about.Values[0].Story[0].Text, "n3 persists entry 9 (term 1)")

	r, err := os.Open(path)
	require.NoError(t, err)
	defer r.Close()
	h, err := report.Handler(r, int64(len(file)), about, "example.com")
	require.NoError(t, err)
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequest("GET", "/value?of=9%2F1", nil))
	var got report.Value
	require.NoError(t, json.Unmarshal(w.Body.Bytes(), &got))
	require.Equal(t, about.Values[0], got)
}

// A value is followed where nobody states facts, too: by what nodes log and keep, and lose when they crash.
func TestTrailWithoutFacts(t *testing.T) {
	put := deliver(1, 3, 1, "put v7")
	put.Changes = []trace.Change{{Path: "values[x]", Old: "v6", New: "v7"}}
	copied := deliver(2, 1, 2, "copy v7")
	copied.Logs = []trace.Log{{Node: 2, Text: "got v7"}}
	lost := again(1)
	lost.Changes = []trace.Change{{Path: "values[x]", Old: "v7"}}
	require.Equal(t, `c1 invokes put v7 (#0).
n1 receives put v7 from c1, and stores v7 in values[x], replacing v6.
n2 receives copy v7 from n1, and logs got v7.
n1 crashes, and at 0.005s it restarts as incarnation 2.
n1 has lost v7 from values[x].
`, told(t, "v7", step(sim.KindInvoke, 3, "#0 put v7"), put, copied, step(sim.KindCrash, 1, ""), lost))
	require.Empty(t, told(t, "v", put), "a part of a word is no value")
	require.Empty(t, told(t, "v7", deliver(1, 2, 0, "All{v5 v6 v7 v8}")), "nor is it told of where it is one of many")
}

// told is where a value comes from in a run as tale has it.
func told(t *testing.T, value string, steps ...trace.Step) string {
	story, err := report.Trail(recorded(t, trace.Outcome{Verdict: "valid"}, steps...), value)
	require.NoError(t, err)
	text := ""
	for _, s := range story {
		text += s.Text + "\n"
	}
	return text
}
