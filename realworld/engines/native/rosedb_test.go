//go:build bugs

package native

import (
	"bytes"
	"testing"

	"github.com/rosedblabs/wal"
)

// appendAfterShortWrite cuts an entry short, reopens the log, and checks that it returns the next entry.
func appendAfterShortWrite(t *testing.T, size int, written uint64) {
	options := wal.DefaultOptions
	options.DirPath, options.Sync = t.TempDir(), true
	log, err := wal.Open(options)
	check(t, err)
	limitFileSize(t, written, func() { _, err = log.Write(bytes.Repeat([]byte("x"), size)) })
	if err == nil {
		t.Fatal("the write was not cut short")
	}
	check(t, log.Close())

	log, err = wal.Open(options)
	check(t, err)
	defer log.Close()
	const entry = "acknowledged"
	_, err = log.Write([]byte(entry))
	check(t, err)
	if data, _, err := log.NewReader().Next(); string(data) != entry {
		t.Fatalf("BUG: the only complete entry has %d bytes, but Next returns %d, and error %v", len(entry), len(data), err)
	}
}

func TestRoseDBTornWrite(t *testing.T) { appendAfterShortWrite(t, 100, 50) }

func TestRoseDBJoinedEntries(t *testing.T) { appendAfterShortWrite(t, 40_000, 32<<10) }
