package story

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/contract/fileop"
	"github.com/seedbed-sim/seedbed/internal/inspect/runlog"
)

func TestFileEventsThatMatter(t *testing.T) {
	for name, c := range map[string]struct {
		detail    string
		log, want []string
	}{
		"a sync of a deleted file": {
			log:  []string{"remove old, at a.go:1", "sync wal (deleted), at a.go:2", "sync wal (deleted), at a.go:2", "sync index, at a.go:3"},
			want: []string{"sync wal (deleted) (and 1 more like it)"},
		},
		"a file that the violation names by its number": {
			detail: "table 6 is missing",
			log:    []string{"remove 0006.sst, at a.go:1", "remove 0016.sst, at a.go:1"},
			want:   []string{"remove 0006.sst"},
		},
		"the reaction to an error": {
			log:  []string{"remove a, at a.go:1", "sync b failed: input/output error, at a.go:2", "remove c, at a.go:1"},
			want: []string{"sync b failed: input/output error", "then: remove c"},
		},
		"no lock file": {
			log:  []string{"db/LOCK: 4 unsynced bytes lost, written at a.go:1, never synced", "db/a: 5 unsynced bytes lost, written at a.go:2, never synced"},
			want: []string{"db/a: 5 unsynced bytes lost, never synced"},
		},
		"the latest deletion, for want of anything else": {
			log:  []string{"remove a, at a.go:1", "remove b, at a.go:1"},
			want: []string{"remove b (and 1 more like it)"},
		},
	} {
		r := &run{}
		r.header.Detail = c.detail
		for i, text := range c.log {
			f, ok := fileop.Parse(text)
			require.True(t, ok, text)
			r.log = append(r.log, entry{Entry: runlog.Entry{Kind: runlog.Disk, Node: "n1", File: &f}, index: i + 1})
		}
		var got []string
		for _, e := range r.proposeFileEvents() {
			got = append(got, e.Text)
		}
		assert.Equal(t, c.want, got, name)
	}
}
