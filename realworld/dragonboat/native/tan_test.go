//go:build bugs

// Package native reproduces Dragonboat's open bugs without seedbed. Each test fails while its bug exists.
package native

import (
	"testing"

	"github.com/lni/dragonboat/v4/config"
	"github.com/lni/dragonboat/v4/plugin/tan"
	"github.com/lni/dragonboat/v4/raftio"
	"github.com/lni/dragonboat/v4/raftpb"
	"github.com/lni/vfs"
)

// TestTanIndex uses Dragonboat's own model of a power failure, the strict in-memory file system.
func TestTanIndex(t *testing.T) {
	for _, ending := range []string{"kill", "close"} {
		fs := vfs.NewStrictMem()
		db := openTan(t, fs)
		update := raftpb.Update{ShardID: 1, ReplicaID: 1, State: raftpb.State{Term: 5, Vote: 2}}
		update.EntriesToSave = []raftpb.Entry{{Index: 1, Term: 5}}
		check(t, db.SaveRaftState([]raftpb.Update{update}, 1))
		update.EntriesToSave, update.Commit = nil, 1 // Tan does not sync a mere commit index
		check(t, db.SaveRaftState([]raftpb.Update{update}, 1))
		if ending == "close" {
			check(t, db.Close())
		} else {
			_, err := openTan(t, fs).ReadRaftState(1, 1, 0) // the next process recovers the log
			check(t, err)
		}

		fs.ResetToSyncedState()
		got, err := openTan(t, fs).ReadRaftState(1, 1, 0)
		check(t, err)
		if got.State.Term != 5 || got.State.Vote != 2 {
			t.Errorf("BUG: after a %s and a power failure, term 5 and vote 2 read as %d and %d", ending, got.State.Term, got.State.Vote)
		}
	}
}

func openTan(t *testing.T, fs vfs.FS) raftio.ILogDB {
	c := config.NodeHostConfig{Expert: config.ExpertConfig{FS: fs, LogDB: config.GetTinyMemLogDBConfig()}}
	db, err := tan.Factory.Create(c, nil, []string{"/data"}, nil)
	check(t, err)
	return db
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
