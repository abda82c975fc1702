package story

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/seedbed-sim/seedbed/internal/contract/fileop"
	"github.com/seedbed-sim/seedbed/internal/inspect/runlog"
	"github.com/seedbed-sim/seedbed/internal/inspect/unwind"
	"github.com/seedbed-sim/seedbed/trace"
)

// file reports an operation of n1 from a line of a.go.
func file(line int, e fileop.Event) action {
	e.Site = fmt.Sprint("a.go:", line)
	return func(r *recording) { r.ObserveFile(1, e) }
}

func create(line int, path string) action {
	return file(line, fileop.Event{Op: fileop.Create, Path: path})
}
func remove(line int, path string) action {
	return file(line, fileop.Event{Op: fileop.Remove, Path: path})
}

func failSync(line int, path string) action {
	return file(line, fileop.Event{Op: fileop.Sync, Path: path, Err: fileop.ErrIO})
}

func lose(line int, op fileop.Op, path string) action {
	return file(line, fileop.Event{Op: op, Path: path, Bytes: 5, Lost: true, Why: fileop.NeverSynced})
}

var syncDeleted = file(2, fileop.Event{Op: fileop.Sync, Path: "wal", Deleted: true})

func TestFileEvents(t *testing.T) {
	checkProposals(t, (*run).proposeFileEvents, map[string]proposalCase{
		"a sync of a deleted file": {
			script: script{remove(1, "old"), file(3, fileop.Event{Op: fileop.Sync, Path: "index"}), syncDeleted, syncDeleted},
			want:   []string{"likely [n1] sync wal (deleted) (and 1 more like it)"},
		},
		"a file that the violation names by its number": {
			outcome: trace.Outcome{Detail: "table 6 is missing"},
			script:  script{remove(1, "0006.sst"), remove(1, "0016.sst")},
			want:    []string{"likely [n1] remove 0006.sst"},
		},
		"that file on another node": {
			outcome: trace.Outcome{Detail: "table 6 is missing", Node: 2},
			script:  script{remove(1, "0006.sst")},
		},
		"the reaction to an error": {
			script: script{remove(1, "a"), failSync(2, "b"), remove(1, "c")},
			want:   []string{"essential [n1] sync b failed: input/output error", "likely [n1] then: remove c"},
		},
		"a late deletion is no reaction": {
			script: script{failSync(2, "b"), sleep(time.Second), remove(1, "c")},
			want:   []string{"essential [n1] sync b failed: input/output error"},
		},
		"nor is that of the next process": {
			script: script{failSync(2, "b"), start(1), remove(1, "c")},
			want:   []string{"essential [n1] sync b failed: input/output error"},
		},
		"errors of one call are counted": {
			script: script{failSync(2, "b"), sleep(time.Second), failSync(2, "c")},
			want:   []string{"essential [n1] sync b failed: input/output error (2 times until 1.000s)"},
		},
		"no lock file": {
			script: script{lose(1, fileop.Write, "db/LOCK"), lose(2, fileop.Write, "db/a")},
			want:   []string{"essential [n1] db/a: 5 unsynced bytes lost, never synced"},
		},
		"the file changed last is the likeliest loss": {
			script: script{create(1, "a"), create(2, "b"), crash(1), lose(1, fileop.Write, "a"), lose(2, fileop.Write, "b")},
			want: []string{
				"essential [n1] b: 5 unsynced bytes lost, never synced",
				"likely [n1] a: 5 unsynced bytes lost, never synced",
			},
		},
		"unless the violation names another": {
			outcome: trace.Outcome{Detail: "index is empty"},
			script:  script{create(2, "b"), crash(1), lose(2, fileop.Write, "b"), lose(1, fileop.Write, "index")},
			want: []string{
				"essential [n1] index: 5 unsynced bytes lost, never synced",
				"likely [n1] b: 5 unsynced bytes lost, never synced",
			},
		},
		"the latest crash matters most": {
			script: script{crash(1), lose(1, fileop.Write, "a"), crash(1), lose(2, fileop.Write, "b")},
			want: []string{
				"essential [n1] b: 5 unsynced bytes lost, never synced",
				"likely [n1] a: 5 unsynced bytes lost, never synced",
			},
		},
		"a loss before a disk error": {
			script: script{crash(1), lose(1, fileop.Write, "a"), start(1), failSync(2, "b")},
			want: []string{
				"essential [n1] sync b failed: input/output error",
				"plausible [n1] a: 5 unsynced bytes lost, never synced",
			},
		},
		"a lost removal restores data": {
			script: script{crash(1), lose(1, fileop.Write, "a"), lose(2, fileop.Remove, "a")},
			want:   []string{"background [n1] a: removal lost, never synced"},
		},
		"a temporary file is not missed": {
			script: script{crash(1), lose(1, fileop.Create, "a"), lose(2, fileop.Remove, "a")},
		},
		"a kill interrupts work": {
			script: script{create(1, "a"), exit(1, 137, "")},
			want:   []string{"plausible [n1] its last file operation: create a"},
		},
		"an exit that mentions a kill does not": {
			script: script{create(1, "a"), exit(1, 1, "child had code 137")},
		},
		"a crash of an idle program does not": {
			script: script{create(1, "a"), sleep(time.Second), crash(1)},
		},
		"nor one after its exit": {
			script: script{create(1, "a"), exit(1, 0, ""), crash(1)},
		},
		"the latest deletion, for want of anything else": {
			script: script{remove(1, "a"), remove(1, "b")},
			want:   []string{"background [n1] remove b (and 1 more like it)"},
		},
		"no deletion for a lack of progress": {
			outcome: noProgress,
			script:  script{remove(1, "a")},
		},
	})
}

func TestOnlyUnsyncedFilesOfLoggersAreTextLogs(t *testing.T) {
	by := func(function string, op fileop.Op, path string) entry {
		return entry{Entry: runlog.Entry{File: &fileop.Event{Op: op, Path: path}}, stack: unwind.Stack{{Function: function}}}
	}
	logs := findTextLogs([]entry{
		by("db.Infof", fileop.Write, "LOG"), by("db.append", fileop.Write, "1.log"),
		by("wal.Log", fileop.Write, "2.log"), by("wal.Log", fileop.Sync, "2.log"),
	})
	assert.Equal(t, map[string]bool{"LOG": true, "1.log": false}, logs)
}
