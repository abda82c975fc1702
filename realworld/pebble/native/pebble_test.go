//go:build bugs

// Package native reproduces bugs of Pebble without seedbed. Each test fails with "BUG:" while its bug exists.
package native

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/seedbed-sim/seedbed/realworld/engines/native/inject"
)

var (
	check          = inject.Check
	oldKey, newKey = []byte("old"), []byte("new")
)

func TestCheckpointAfterKilledOpen(t *testing.T) {
	dir, killedDir, checkpointDir := t.TempDir(), t.TempDir(), filepath.Join(t.TempDir(), "checkpoint")
	createDatabase(t, vfs.Default, dir)
	fs := observeOperations(vfs.Default, func(operation string) {
		if strings.HasPrefix(operation, "create") && strings.HasSuffix(operation, ".log") {
			check(t, copyDatabase(killedDir, dir)) // the files that a kill would leave now
		}
	})
	check(t, openDatabase(t, fs, dir).Close())

	db := openDatabase(t, vfs.Default, killedDir)
	check(t, db.Set(newKey, nil, pebble.Sync))
	check(t, db.Checkpoint(checkpointDir, pebble.WithFlushedWAL()))
	check(t, db.Close())

	checkpoint, err := pebble.Open(checkpointDir, nil)
	if err != nil {
		t.Fatalf("BUG: Checkpoint returned nil, but Open returns: %v", err)
	}
	check(t, checkpoint.Close())
}

// copyDatabase starts over if Pebble deletes an obsolete file in the background meanwhile.
func copyDatabase(to, from string) (err error) {
	for range 10 {
		if err = errors.Join(os.RemoveAll(to), os.CopyFS(to, os.DirFS(from))); !errors.Is(err, os.ErrNotExist) {
			break
		}
	}
	return err
}

// The crashes are those of Pebble's own test file system, which keeps a random subset of unsynced directory entries.
func TestMarkerWithoutManifest(t *testing.T) {
	disk := vfs.NewCrashableMem()
	createDatabase(t, disk, "db")
	crash := vfs.CrashCloneCfg{UnsyncedDataPercent: 50, RNG: rand.New(rand.NewPCG(1, 1))}
	var crashedDisks []vfs.FS
	rotateManifest(t, disk, "db", func(operation string) {
		if isMarkerOperation(operation, "close") {
			for range 100 {
				crashedDisks = append(crashedDisks, disk.CrashClone(crash))
			}
		}
	})
	for _, crashed := range crashedDisks {
		db, err := pebble.Open("db", &pebble.Options{FS: crashed})
		if err != nil {
			t.Fatalf("BUG: %v", err)
		}
		check(t, db.Close())
	}
}

// CrashClone never keeps an unsynced removal, so this test checks the order of operations and builds the state itself.
func TestMarkerLost(t *testing.T) {
	dir := t.TempDir()
	createDatabase(t, vfs.Default, dir)
	var markerUnsynced, removedEarly bool
	rotateManifest(t, vfs.Default, dir, func(operation string) {
		switch {
		case isMarkerOperation(operation, "create"):
			markerUnsynced = true
		case operation == "sync: "+dir:
			markerUnsynced = false
		case isMarkerOperation(operation, "remove"):
			removedEarly = markerUnsynced
		}
	})
	if !removedEarly {
		return
	}
	check(t, os.Remove(findFiles(t, dir, "marker.manifest.*")[0]))

	db := openDatabase(t, vfs.Default, dir)
	defer func() { check(t, db.Close()) }()
	db.TestOnlyWaitForCleaning()
	_, closer, err := db.Get(oldKey)
	if errors.Is(err, pebble.ErrNotFound) {
		t.Fatalf("BUG: Open succeeds without a marker, the key is gone, and %d tables are left",
			len(findFiles(t, dir, "*.sst")))
	}
	check(t, err)
	check(t, closer.Close())
}

func openDatabase(t *testing.T, fs vfs.FS, dir string) *pebble.DB {
	db, err := pebble.Open(dir, &pebble.Options{FS: fs, DisableAutomaticCompactions: true})
	check(t, err)
	return db
}

// createDatabase leaves a closed database with oldKey in its only table.
func createDatabase(t *testing.T, fs vfs.FS, dir string) {
	db := openDatabase(t, fs, dir)
	check(t, db.Set(oldKey, nil, pebble.Sync))
	check(t, db.Flush())
	check(t, db.Close())
}

// rotateManifest relies on Open, which starts a new manifest when it has replayed a WAL.
func rotateManifest(t *testing.T, fs vfs.FS, dir string, observe func(operation string)) {
	db := openDatabase(t, observeOperations(fs, observe), dir)
	db.TestOnlyWaitForCleaning()
	check(t, db.Close())
}

// observeOperations calls observe before each file operation.
func observeOperations(fs vfs.FS, observe func(operation string)) vfs.FS {
	return vfs.WithLogging(fs, func(format string, args ...any) { observe(fmt.Sprintf(format, args...)) })
}

func isMarkerOperation(operation, verb string) bool {
	return strings.HasPrefix(operation, verb) && strings.Contains(operation, "marker.manifest.")
}

func findFiles(t *testing.T, dir, pattern string) []string {
	paths, err := filepath.Glob(filepath.Join(dir, pattern))
	check(t, err)
	return paths
}
