package histories

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/check/topic"
)

// sends3 puts 1, 2 and 3 into k.
var sends3 = []string{"invoke 0 send [[:send k 1] [:send k 2] [:send k 3]]", "ok 0 send [[:send k [0 1]] [:send k [1 2]] [:send k [2 3]]]"}

func polls(process, got string) []string {
	return []string{"invoke " + process + " poll [[:poll]]", "ok " + process + " poll [[:poll {k [" + got + "]}]]"}
}

func joined(parts ...[]string) (all []string) {
	for _, p := range parts {
		all = append(all, p...)
	}
	return all
}

// TestAnomaliesOfLogs has each by its name, and beside it what looks like it and is none.
func TestAnomaliesOfLogs(t *testing.T) {
	readToEnd, readUncommitted := Options{ReadToEnd: true}, Options{Level: checkers.ReadUncommitted}
	for _, c := range []struct {
		name    string
		options Options
		anomaly string // none: it is valid
		rows    []string
	}{
		{"a record that comes before it is sent", Options{}, "unexpected record, G1c-realtime", joined(polls("1", "[0 1] [1 2] [2 3]"), sends3)},
		{"or while it is sent", Options{}, "", joined(sends3[:1], polls("1", "[0 1]"), sends3[1:])},
		{"which one process does itself", Options{}, "unexpected record, G1c-process", joined(polls("0", "[0 1] [1 2] [2 3]"), sends3)},

		{"two records at one offset", Options{}, "inconsistent offsets", []string{
			"invoke 0 send [[:send k 1]]", "ok 0 send [[:send k [7 1]]]", "invoke 1 send [[:send k 2]]", "ok 1 send [[:send k [7 2]]]"}},
		{"one of which was perhaps never there", Options{}, "", []string{
			"invoke 0 send [[:send k 1] [:send j 1]]", "info 0 send [[:send k [7 1]] [:send j 1]]", "invoke 1 send [[:send k 2]]", "ok 1 send [[:send k [7 2]]]"}},
		{"but it was, since another record of the operation is", Options{}, "inconsistent offsets", []string{
			"invoke 0 send [[:send k 1] [:send j 1]]", "info 0 send [[:send k [7 1]] [:send j 1]]", "invoke 1 send [[:send k 2]]", "ok 1 send [[:send k [7 2]]]",
			"invoke 2 poll [[:poll]]", "ok 2 poll [[:poll {j [[0 1]]}]]"}},

		{"a record at two offsets", Options{}, "duplicate", joined(sends3, polls("1", "[0 1] [1 2] [2 3] [5 3]"))},
		{"which at least once allows", Options{AtLeastOnce: true}, "", joined(sends3, polls("1", "[0 1] [1 2] [2 3] [5 3]"))},
		{"a failed poll tells of it", Options{}, "duplicate", joined(sends3, []string{"invoke 1 poll [[:poll]]", "fail 1 poll [[:poll {k [[0 1] [1 2] [2 3] [5 3]]}]]"})},

		{"nor does somebody who sends again what may be there", Options{}, "", []string{"invoke 0 send [[:send k 1]]", "info 0 send [[:send k 1]]",
			"invoke 0 send [[:send k 1]]", "ok 0 send [[:send k [2 1]]]", "invoke 1 poll [[:poll]]", "ok 1 poll [[:poll {k [[0 1] [2 1]]}]]"}},
		{"but what failed is not there", Options{}, "duplicate", []string{"invoke 0 send [[:send k 1]]", "fail 0 send [[:send k 1]]",
			"invoke 0 send [[:send k 1]]", "ok 0 send [[:send k [2 1]]]", "invoke 1 poll [[:poll]]", "ok 1 poll [[:poll {k [[0 1] [2 1]]}]]"}},

		{"a record that failed", Options{}, "aborted read (G1a)", []string{"invoke 0 send [[:send k 1] [:send k 2]]", "fail 0 send [[:send k 1] [:send k 2]]",
			"invoke 1 poll [[:poll]]", "ok 1 poll [[:poll {k [[0 2]]}]]"}},
		{"which a failed poll must not see either", Options{}, "aborted read (G1a)", []string{"invoke 0 send [[:send k 1]]", "fail 0 send nil",
			"invoke 1 txn [[:poll] [:send k 3]]", "fail 1 txn [[:poll {k [[0 1]]}] [:send k 3]]"}},
		{"read uncommitted may", readUncommitted, "", []string{"invoke 0 txn [[:send k 1] [:poll]]", "fail 0 txn [[:send k [0 1]] [:poll {k [[0 1]]}]]",
			"invoke 1 poll [[:poll]]", "ok 1 poll [[:poll {k [[0 1]]}]]"}},

		{"a transaction that polls its own record", Options{}, "precommitted read", []string{"invoke 0 txn [[:send k 1] [:poll]]", "ok 0 txn [[:send k [0 1]] [:poll {k [[0 1]]}]]"}},
		{"whatever becomes of it", Options{}, "precommitted read", []string{"invoke 0 txn [[:poll] [:send k 1]]", "info 0 txn [[:poll {k [[0 1]]}] [:send k 1]]"}},

		{"transactions that see each other", Options{}, "G1c", []string{
			"invoke 0 txn [[:send k 1] [:poll]]", "invoke 1 txn [[:send j 2] [:poll]]",
			"ok 0 txn [[:send k [0 1]] [:poll {j [[0 2]]}]]", "ok 1 txn [[:send j [0 2]] [:poll {k [[0 1]]}]]"}},
		{"or see what comes later by way of another", Options{}, "G1c-realtime", []string{
			"invoke 1 txn [[:send j 2] [:poll]]", "invoke 2 poll [[:poll]]", "ok 2 poll [[:poll {j [[0 2]]}]]",
			"invoke 0 send [[:send k 1]]", "ok 0 send [[:send k [0 1]]]", "ok 1 txn [[:send j [0 2]] [:poll {k [[0 1]]}]]"}},
		{"sends may cross", Options{}, "", []string{
			"invoke 0 send [[:send k 1] [:send j 1]]", "invoke 1 send [[:send k 2] [:send j 2]]",
			"ok 0 send [[:send k [0 1]] [:send j [1 1]]]", "ok 1 send [[:send k [1 2]] [:send j [0 2]]]"}},
		{"unless they are isolated", Options{Isolated: true}, "G0", []string{
			"invoke 0 send [[:send k 1] [:send j 1]]", "invoke 1 send [[:send k 2] [:send j 2]]",
			"ok 0 send [[:send k [0 1]] [:send j [1 1]]]", "ok 1 send [[:send k [1 2]] [:send j [0 2]]]"}},
		{"which they may be with polls between them", Options{Isolated: true}, "G1c", []string{
			"invoke 0 txn [[:send k 1] [:send j 3]]", "invoke 1 txn [[:poll] [:send j 2]]",
			"ok 0 txn [[:send k [0 1]] [:send j [2 3]]]", "ok 1 txn [[:poll {k [[0 1]]}] [:send j [1 2]]]"}},
		{"offsets in another order than time", Options{Isolated: true, Level: checkers.StrictSerializable}, "G0-realtime", []string{
			"invoke 0 send [[:send k 1]]", "ok 0 send [[:send k [1 1]]]", "invoke 1 send [[:send k 2]]", "ok 1 send [[:send k [0 2]]]"}},
		{"which only that level excludes", Options{Isolated: true}, "", []string{
			"invoke 0 send [[:send k 1]]", "ok 0 send [[:send k [1 1]]]", "invoke 1 send [[:send k 2]]", "ok 1 send [[:send k [0 2]]]"}},

		{"a record that readers passed by", Options{}, "lost write", joined(sends3, polls("1", "[1 2] [2 3]"))},
		{"but one that failed has seen it", Options{}, "", joined(sends3, []string{"invoke 2 poll [[:poll]]", "fail 2 poll [[:poll {k [[0 1]]}]]"}, polls("1", "[1 2] [2 3]"))},
		{"or one that has not come back", Options{}, "", joined(sends3, []string{"invoke 2 poll [[:poll]]", "info 2 poll [[:poll]]"}, polls("1", "[1 2] [2 3]"))},
		{"who was gone before it was sent", Options{}, "lost write", joined([]string{"invoke 2 poll [[:poll]]", "info 2 poll [[:poll]]"}, sends3, polls("1", "[1 2] [2 3]"))},
		{"and somebody else went past it", Options{}, "lost write, internal poll skip", joined(sends3, []string{"invoke 2 poll [[:poll]]", "info 2 poll [[:poll]]"}, polls("1", "[0 1]"), polls("3", "[0 1] [2 3]"))},
		{"one of a transaction whose outcome shows", Options{}, "lost write", []string{"invoke 0 send [[:send k 1] [:send j 1]]", "info 0 send [[:send k [0 1]] [:send j 1]]",
			"invoke 1 send [[:send k 2]]", "ok 1 send [[:send k [1 2]]]", "invoke 2 poll [[:poll]]", "ok 2 poll [[:poll {j [[0 1]], k [[1 2]]}]]"}},

		{"a tail that nobody polled", readToEnd, "unseen record", joined(sends3, polls("1", "[0 1] [1 2]"))},
		{"because nobody came so far", Options{}, "", joined(sends3, polls("1", "[0 1] [1 2]"))},
		{"wherever it may be", readToEnd, "unseen record", joined([]string{"invoke 0 send [[:send k 1]]", "ok 0 send [[:send k [nil 1]]]"}, polls("1", ""))},

		{"back within a poll", Options{}, "internal nonmonotonic poll", joined(sends3, polls("1", "[0 1] [1 2] [2 3] [1 2]"))},
		{"back from poll to poll of one operation", Options{}, "internal nonmonotonic poll", joined(sends3, []string{
			"invoke 1 poll [[:poll] [:poll]]", "ok 1 poll [[:poll {k [[0 1] [1 2] [2 3]]}] [:poll {k [[2 3]]}]]"})},
		{"a gap from poll to poll of one operation", Options{}, "internal poll skip", joined(sends3, []string{
			"invoke 1 poll [[:poll] [:poll]]", "ok 1 poll [[:poll {k [[0 1]]}] [:poll {k [[2 3]]}]]"}, polls("2", "[0 1] [1 2]"))},
		{"offsets have gaps of their own", Options{}, "", []string{"invoke 0 send [[:send k 1] [:send k 2]]", "ok 0 send [[:send k [3 1]] [:send k [9 2]]]",
			"invoke 1 poll [[:poll]]", "ok 1 poll [[:poll {k [[3 1] [9 2]]}]]"}},

		{"back to where it was", Options{}, "nonmonotonic poll", joined(sends3, polls("1", "[0 1] [1 2]"), polls("1", "[1 2] [2 3]"))},
		{"it is assigned the same", Options{}, "nonmonotonic poll", joined(sends3, polls("1", "[0 1] [1 2]"), []string{"invoke 1 assign [j k]", "ok 1 assign [j k]"}, polls("1", "[1 2] [2 3]"))},
		{"it was assigned something else", Options{}, "", joined(sends3, polls("1", "[0 1] [1 2]"), []string{"invoke 1 assign [j]", "ok 1 assign [j]",
			"invoke 1 assign [k]", "ok 1 assign [k]"}, polls("1", "[1 2] [2 3]"))},
		{"which failed", Options{}, "nonmonotonic poll", joined(sends3, polls("1", "[0 1] [1 2]"), []string{"invoke 1 assign [j]", "fail 1 assign [j]"}, polls("1", "[1 2] [2 3]"))},
		{"or perhaps did", Options{}, "", joined(sends3, polls("1", "[0 1] [1 2]"), []string{"invoke 1 assign [j]", "info 1 assign [j]"}, polls("1", "[1 2] [2 3]"))},
		{"a group moves who was in it until then", Options{}, "", joined(sends3, []string{"invoke 1 subscribe [k]", "ok 1 subscribe [k]"}, polls("1", "[0 1] [1 2]"),
			[]string{"invoke 1 assign [k]", "ok 1 assign [k]"}, polls("1", "[0 1] [1 2] [2 3]"))},
		{"over a record that others get", Options{}, "poll skip", joined(sends3, polls("2", "[0 1] [1 2]"), polls("1", "[0 1]"), polls("1", "[2 3]"))},

		{"after a failure it begins again", Options{}, "", joined(sends3, polls("1", "[0 1]"), []string{
			"invoke 1 txn [[:poll]]", "fail 1 txn [[:poll {k [[1 2] [2 3]]}]]"}, polls("1", "[1 2] [2 3]"))},
		{"and does not go on", Options{}, "poll skip", joined(sends3, polls("1", "[0 1]"), []string{
			"invoke 1 txn [[:poll]]", "fail 1 txn [[:poll {k [[1 2]]}]]"}, polls("1", "[2 3]"))},
		{"what failed is bound, too", Options{}, "poll skip", joined(sends3, polls("2", "[0 1] [1 2]"), polls("1", "[0 1]"), []string{
			"invoke 1 txn [[:poll]]", "fail 1 txn [[:poll {k [[2 3]]}]]"})},

		{"offsets that a process gets back", Options{}, "nonmonotonic send", []string{"invoke 0 send [[:send k 1]]", "ok 0 send [[:send k [4 1]]]",
			"invoke 0 send [[:send k 2]]", "ok 0 send [[:send k [2 2]]]"}},
		{"or an operation, as a poll shows", Options{}, "internal nonmonotonic send", []string{"invoke 0 send [[:send k 1] [:send k 2]]", "ok 0 send [[:send k [nil 1]] [:send k 2]]",
			"invoke 1 poll [[:poll]]", "ok 1 poll [[:poll {k [[0 2] [1 1]]}]]"}},

		{"an offset that nobody has committed", Options{}, "uncommitted offset", []string{"invoke 0 commit_offsets {k 3}", "ok 0 commit_offsets nil",
			"invoke 1 list_committed_offsets [j k]", "ok 1 list_committed_offsets {k 5}"}},
		{"or that somebody is about to", Options{}, "", []string{"invoke 0 commit_offsets {k 3}", "invoke 1 list_committed_offsets [j k]",
			"ok 1 list_committed_offsets {j 0, k 3}", "ok 0 commit_offsets nil"}},

		{"between two others sends", Options{}, "", []string{"invoke 0 send [[:send k 1] [:send k 3]]", "invoke 1 send [[:send k 2]]", "ok 1 send [[:send k [1 2]]]",
			"ok 0 send [[:send k [0 1]] [:send k [2 3]]]"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, r, err := check(t, "log", rows(c.rows...), c.options)
			require.NoError(t, err)
			require.Equal(t, c.anomaly, r.Anomaly, r)
			require.Equal(t, c.anomaly != "", r.Verdict == checkers.Invalid, r)
			polled := slices.ContainsFunc(c.rows, func(row string) bool { return strings.Contains(row, "poll") })
			require.Equal(t, c.anomaly == "" && !polled, r.Verdict == checkers.Unknown, r)
		})
	}
}

// TestRequestsToLogs reads what clients send to a server in Maelstrom's workload kafka, and shorter ways to say the same.
func TestRequestsToLogs(t *testing.T) {
	for _, c := range []struct {
		name    string
		anomaly string
		rows    []string
	}{
		{"keys", "lost write", []string{"invoke 0 send [k 8]", "ok 0 send [k 0]", "invoke 0 send [k 9]", "ok 0 send [k [1 9]]",
			"invoke 1 poll [k]", "ok 1 poll {k [[1 9]]}"}},
		{"messages", "nonmonotonic poll", []string{`invoke 0 send {"key" k "msg" 8}`, `ok 0 send {"offset" 0}`, `invoke 0 send {"key" k "msg" 9}`, `ok 0 send {"offset" 1}`,
			`invoke 1 poll {"offsets" {k 1}}`, `ok 1 poll {"msgs" {k [[0 8] [1 9]]}}`}},
		{"polls that begin where they want", "", []string{"invoke 0 send [k 8]", "ok 0 send [k 3]", "invoke 0 send [k 9]", "ok 0 send [k 5]",
			"invoke 1 poll {k 4}", "ok 1 poll {k [[5 9]]}", "invoke 1 poll {k 0}", "ok 1 poll {k [[3 8] [5 9]]}"}},
		{"and not behind it", "poll skip", []string{"invoke 0 send [k 8]", "ok 0 send [k 3]", "invoke 0 send [k 9]", "ok 0 send [k 5]",
			"invoke 1 poll {k 4}", "ok 1 poll {k [[5 9]]}", "invoke 1 poll {k 0}", "ok 1 poll {k [[5 9]]}", "invoke 2 poll {k 0}", "ok 2 poll {k [[3 8]]}"}},
		{"one log without a name", "nonmonotonic poll", []string{"invoke 0 send 8", "ok 0 send 0", "invoke 1 poll nil", "ok 1 poll [[0 8]]", "invoke 1 poll nil", "ok 1 poll [[0 8]]"}},
		{"records without offsets", "", []string{"invoke 0 send 8", "ok 0 send 8", "invoke 0 send [k 9]", "ok 0 send [k 9]", "invoke 1 poll nil", "ok 1 poll [[4 8]]"}},
		{"what is said of failures", "", []string{"invoke 0 send 8", "info 0 send :timeout", "invoke 1 poll nil", `fail 1 poll ["no connection" 3]`, "invoke 1 poll nil", "ok 1 poll [[4 8]]"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, r, err := check(t, "log", rows(c.rows...), Options{})
			require.NoError(t, err)
			require.Equal(t, c.anomaly, r.Anomaly, r)
			require.Equal(t, c.anomaly == "", r.Verdict == checkers.Valid, r)
		})
	}
}

// TestWhatIsAllowedIsTold has notes in a verdict that is valid.
func TestWhatIsAllowedIsTold(t *testing.T) {
	_, r, err := check(t, "log", rows(joined(sends3, polls("1", "[0 1] [5 1]"))...), Options{AtLeastOnce: true})
	require.NoError(t, err)
	require.Equal(t, checkers.Invalid, r.Verdict, r) // it has skipped something
	_, r, err = check(t, "log", rows(joined(sends3, polls("1", "[0 1] [1 2]"), polls("2", "[0 1] [1 2] [2 3] [5 1]"))[:4]...), Options{})
	require.NoError(t, err)
	require.Equal(t, checkers.Valid, r.Verdict, r)
	require.Equal(t, "unseen: no consumer polled [2 3] of k; this is a violation if consumers read to the end (--read-to-end)", r.Detail)
	_, r, err = check(t, "log", rows(joined(sends3, polls("2", "[0 1] [1 2] [2 3] [5 1]"))...), Options{AtLeastOnce: true})
	require.NoError(t, err)
	require.Equal(t, checkers.Valid, r.Verdict, r)
	require.Equal(t, "permitted duplicates: 1", r.Detail)
}

// TestLogsInJSON has keys that are numbers in one place and texts in another, and fields that only logs have.
func TestLogsInJSON(t *testing.T) {
	const sent = `{"type":"invoke","process":0,"f":"send","value":[["send",0,1],["send",0,2]]}
{"type":"ok","process":0,"f":"send","value":[["send",0,[0,1]],["send",0,[1,2]]]}
{"type":"invoke","process":1,"f":"poll","value":[["poll"]]}
{"type":"ok","process":1,"f":"poll","value":[["poll",{"0":[[0,1],[1,2],[0,1]]}]]`
	for more, anomaly := range map[string]string{
		`}`:                                  topic.InternalPollBack,
		`,"rebalance-log":[{"keys":[0]}]}`:   "",
		`,"rebalance-log":[{"keys":["1"]}]}`: topic.InternalPollBack,
	} {
		_, r, err := check(t, "log", sent+more, Options{})
		require.NoError(t, err)
		require.Equal(t, anomaly, r.Anomaly, r)
	}
	for seek, anomaly := range map[string]string{"true": "", "false": topic.PollBack} {
		assign := `,"process":1,"f":"assign","value":["0"],"seek-to-beginning?":` + seek + "}\n"
		poll := `{"type":"invoke","process":1,"f":"poll","value":[["poll"]]}
{"type":"ok","process":1,"f":"poll","value":[["poll",{"0":[[0,1],[1,2]]}]]}
`
		_, r, err := check(t, "log", strings.Join(strings.SplitAfter(sent, "\n")[:2], "")+poll+`{"type":"invoke"`+assign+`{"type":"ok"`+assign+poll, Options{})
		require.NoError(t, err)
		require.Equal(t, anomaly, r.Anomaly, r)
	}
}

// FuzzLogs judges any file as a log: nothing panics, and what is wrong has a name and a reason.
func FuzzLogs(f *testing.F) {
	for seed := range uint64(4) {
		f.Add(strings.Join(strings.SplitAfter(worksAsBroker(seed, ""), "\n")[:12], ""))
	}
	f.Add(rows("invoke 0 send [k 8]", "ok 0 send [k 3]", "invoke 1 poll {k 4}", "ok 1 poll {k [[5 9]]}"))
	f.Add(rows("invoke 0 append [k a]", "ok 0 append [k 3]", "invoke 1 read nil", "ok 1 read {k [a]}"))
	f.Add(rows("invoke 0 commit_offsets {k 3}", "ok 0 commit_offsets nil", "invoke 1 list_committed_offsets [j k]", "ok 1 list_committed_offsets {k 5}"))
	m, err := FindModel("log")
	require.NoError(f, err)
	f.Fuzz(func(t *testing.T, text string) {
		for _, o := range []Options{{Budget: 1000}, {Budget: 1000, ReadToEnd: true, Isolated: true, Level: checkers.StrictSerializable}} {
			_, r, err := Check(strings.NewReader(text), m, o)
			if err == nil && (r.Verdict != checkers.Valid && r.Detail == "" || r.Verdict == checkers.Invalid && r.Anomaly == "") {
				t.Fatalf("%v has no reason or name", r)
			}
		}
	})
}
