//go:build bugs

package native

import (
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/objstorage/objstorageprovider"
	"github.com/cockroachdb/pebble/v2/sstable/blob"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/seedbed-sim/seedbed/realworld/engines/native/inject"
)

func TestBlobWriterPanics(t *testing.T) {
	file, err := vfs.Default.Create(filepath.Join(t.TempDir(), "blob"), vfs.WriteCategoryUnspecified)
	check(t, err)
	writer := blob.NewFileWriter(1, objstorageprovider.NewFileWritable(file), blob.FileWriterOptions{})
	writer.AddValue([]byte("value"))
	var panicked any
	inject.LimitFileSize(t, 0, func() {
		defer func() { panicked = recover() }()
		_, _ = writer.Close()
	})
	if panicked != nil {
		t.Fatalf("BUG: Close panics: %v", panicked)
	}
}

// The panic comes from a background goroutine, so Open runs in a child process.
func TestFailedOpenPanics(t *testing.T) {
	dir, strace := inject.PrepareChild(t, func(dir string) {
		_, err := pebble.Open(dir, &pebble.Options{L0CompactionThreshold: 1})
		t.Log("Open:", err)
		time.Sleep(time.Second)
	})
	db := openDatabase(t, vfs.Default, dir)
	check(t, db.Set(oldKey, nil, pebble.Sync))
	check(t, db.Flush())
	check(t, db.Set(oldKey, nil, pebble.Sync)) // the next Open flushes this write, which triggers a compaction
	check(t, db.Close())

	output := strace("-e", "inject=/^rename:error=ENOSPC") // of the new OPTIONS file
	if message := regexp.MustCompile(`panic: .*`).FindString(output); message != "" {
		t.Fatalf("BUG: a failed Open ends the process: %s", message)
	}
}
