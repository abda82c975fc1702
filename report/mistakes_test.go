package report_test

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/report"
	"github.com/seedbed-sim/seedbed/trace"
)

// mistakes are recordings of planted mistakes, and what their stories must say: at which step the mistake was made, and which
// value or promise it broke. "go run ./tools/mistakes" makes the recordings, and with -check sees to it that they are still true.
var mistakes = []struct {
	file string // as the mutant is called
	step uint64 // of the sentence; 0: it is a conclusion, at no step
	says string
}{
	// A member votes, and forgets it.
	{"raft-vote-forgotten", 36, "n1 has forgotten its vote for n1 in term 1"},
	// A member gives its vote, and does not write it down.
	{"raft-vote-not-synced", 50, "n1 grants n2 its vote in term 1 without persisting it"},
	// A follower commits an entry that it has not compared.
	{"raft-commit-beyond-new", 848, "n3 commits entry 9 (term 1)"},
	// A leader counts itself among those who have an entry, and then has it not.
	{"raft-leader-not-synced", 0, "n3 restarts at 0.201s and has lost the record from 0.153s (step 37), when it commits entry 1 (term 1)"},
	// A command that comes again runs again.
	{"raft-session-duplicates-run", 0, "n1 applies entries 2, 3, 4, 5, 6 and 7 (term 1)."},
	// A delete is told, and leaves nothing that an earlier one could be compared with.
	{"gossip-antientropy-no-certificate", 10, "n2 was asked to delete b, but stores nothing for it"},
	// The dead are taken for alive in the incarnation in which they died.
	{"gossip-swim-alive-overrides-dead", 173, "n3 learns that n1 is alive in incarnation 2"},
	// A site knows an owner up to a version that the message had no room for.
	{"gossip-scuttlebutt-advances-past-the-cut", 84, "n2 learns key 4 of n3: v63, version 1, and knows n3 up to version 2"},
	// A record is acknowledged before it is on the disk.
	{"olep-ack-before-sync", 0, "n1 restarts at 2.100s and has lost the record from 0.100s (step 65), when it appends record 7 to partition 0: x/d deleted."},
	// A payment that is there twice is posted twice.
	{"olep-payment-posted-again", 10190, "n6 posts 1 to account f for payment a1, record 10"},
	// A store forgets which transactions it has executed.
	{"olep-transaction-id-forgotten", 0, "n3 executes #36, records 44 and 66; so do n2 and n4."},
}

func TestStoriesNameTheMistake(t *testing.T) {
	files, err := filepath.Glob("testdata/mistakes/*.trace")
	require.NoError(t, err)
	require.Len(t, files, len(mistakes), "each recording has its sentence here")
	for _, m := range mistakes {
		t.Run(m.file, func(t *testing.T) {
			r := inWordsOfToday(t, m.file)
			story, err := report.Story(r)
			require.NoError(t, err)
			var text strings.Builder
			require.NoError(t, report.WriteStory(&text, story))
			said := false
			for _, s := range story {
				said = said || s.Step == m.step && strings.Contains(s.Text, m.says)
			}
			assert.True(t, said, "%q at step %d is not in\n%s", m.says, m.step, text.String())
			assert.LessOrEqual(t, len(story), 20, text.String())
		})
	}
}

// inWordsOfToday is a recording with the words that its scenario has now, so that it need not be made anew when these change.
func inWordsOfToday(t *testing.T, file string) *trace.Reader {
	old, err := trace.OpenFile("testdata/mistakes/" + file + ".trace")
	require.NoError(t, err)
	defer old.Close()
	h := old.Header()
	data, err := os.ReadFile("testdata/mistakes/" + file + ".json")
	require.NoError(t, err)
	plan, err := nemesis.ReadPlan(file, data)
	require.NoError(t, err)
	want, err := json.Marshal(plan)
	require.NoError(t, err)
	require.JSONEq(t, string(want), string(h.Plan), "it is of another plan; make it anew: go run ./tools/mistakes")
	outcome := h.Outcome
	h.Outcome, h.Words = trace.Outcome{}, scenario(t, h.Scenario).Words
	var renewed bytes.Buffer
	w, err := trace.NewWriter(&renewed, h)
	require.NoError(t, err)
	for s, err := range old.All() {
		require.NoError(t, err)
		require.NoError(t, w.Write(&s))
	}
	require.NoError(t, w.Close(outcome))
	return opened(t, renewed.Bytes())
}
