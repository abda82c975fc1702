//go:build bugs

package native

import (
	"os"
	"testing"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
)

// storeEntries opens the log, and appends an entry of each size.
func storeEntries(t *testing.T, dir string, sizes ...int) error {
	log, err := wal.Open(dir, wal.WithSegmentSize(4096))
	check(t, err)
	defer log.Close()
	for _, size := range sizes {
		last, err := log.LastIndex()
		check(t, err)
		if err := log.StoreLog(&raft.Log{Index: last + 1, Data: make([]byte, size)}); err != nil {
			return err
		}
	}
	return nil
}

func TestRaftWALSealed(t *testing.T) {
	// The first entry fills the segment, and the second waits for the rotation.
	dir, strace := prepareChild(t, func(dir string) { check(t, storeEntries(t, dir, 4096, 1)) })
	check(t, storeEntries(t, dir, 1))
	strace("-P", dir+"/wal-meta.db", "--inject=pwrite64:error=EINTR:signal=KILL")
	if err := storeEntries(t, dir, 1); err != nil {
		t.Fatal("BUG: StoreLog fails:", err)
	}
}

func TestRaftWALSealedByTruncation(t *testing.T) {
	dir := t.TempDir()
	log, err := wal.Open(dir)
	check(t, err)
	check(t, log.StoreLogs([]*raft.Log{{Index: 1}, {Index: 2}}))
	metadata, err := os.ReadFile(dir + "/wal-meta.db")
	check(t, err)
	check(t, log.DeleteRange(2, 2))
	check(t, log.Close())
	check(t, os.WriteFile(dir+"/wal-meta.db", metadata, 0o600)) // as after a kill between the seal and the metadata's commit
	log, err = wal.Open(dir)
	check(t, err)
	defer log.Close()
	last, err := log.LastIndex()
	check(t, err)
	if err := log.StoreLog(&raft.Log{Index: last + 1}); err != nil {
		t.Fatal("BUG: StoreLog fails:", err)
	}
}
