package fileop

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	_ "github.com/seedbed-sim/seedbed/internal/testkit/rapidseed"
)

// Traces hold these texts, so they must stay readable.
var texts = map[string]Event{
	"create data/, at main.go:7":                       {Op: Create, Path: "data/", Site: "main.go:7"},
	"write index: 1 byte at offset 4":                  {Op: Write, Path: "index", Bytes: 1, Offset: 4},
	"write db (deleted): 2 bytes at offset 4":          {Op: Write, Path: "db", Deleted: true, Bytes: 2, Offset: 4},
	"truncate log to 0 bytes, discarding 12 bytes":     {Op: Truncate, Path: "log", Discarded: 12},
	`rename "a b" to 5, discarding 1 byte`:             {Op: Rename, Path: "a b", To: "5", Discarded: 1},
	"sync all files, but the disk ignores syncs":       {Op: Sync, Why: SyncIgnored},
	"sync wal failed: input/output error, at wal.go:9": {Op: Sync, Path: "wal", Err: ErrIO, Site: "wal.go:9"},
	"x: creation lost with its 5 bytes, never synced":  {Lost: true, Op: Create, Path: "x", Bytes: 5, Why: NeverSynced},
	"x: removal lost, the sync of its directory entry had not finished": {
		Lost: true, Op: Remove, Path: "x", Why: EntrySyncUnfinished,
	},
	"x: truncation to 3 bytes lost, its sync had failed": {Lost: true, Op: Truncate, Path: "x", Bytes: 3, Why: SyncFailed},
	"index: 5 unsynced bytes lost, written at store.go:41, never synced": {
		Lost: true, Op: Write, Path: "index", Bytes: 5, Site: "store.go:41", Why: NeverSynced,
	},
	"wal: 512 of 700 unsynced bytes lost from offset 1024 in a torn write, never synced": {
		Lost: true, Op: Write, Path: "wal", Bytes: 512, Survived: 188, Offset: 1024, Torn: true, Why: NeverSynced,
	},
	"x: rename from x.tmp lost, renamed at a.go:1, its directory was not synced": {
		Lost: true, Op: Rename, Path: "x.tmp", To: "x", Site: "a.go:1", Why: DirectoryUnsynced,
	},
}

func TestTextsAreParsedBack(t *testing.T) {
	for text, event := range texts {
		assert.Equal(t, text, event.String())
		parsed, ok := Parse(text)
		assert.True(t, ok, text)
		assert.Equal(t, event, parsed)
	}
}

func TestNoPathPassesForAnotherEvent(t *testing.T) {
	paths := rapid.OneOf(rapid.StringN(1, 20, -1), rapid.SampledFrom([]string{"all", allFiles, "`a`", "'a'", "\xff\x1b[2J", `a": creation lost, x`, "to"}))
	rapid.Check(t, func(t *rapid.T) {
		path := paths.Draw(t, "path")
		for _, e := range texts {
			if e.Path = path; e.To != "" {
				e.To = path
			}
			parsed, _ := Parse(e.String())
			require.Equal(t, e, parsed)
		}
	})
}
