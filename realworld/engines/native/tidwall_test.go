//go:build bugs

package native

import (
	"os"
	"testing"

	"github.com/tidwall/wal"
)

func TestTidwallTornWrite(t *testing.T) {
	dir := t.TempDir()
	log, err := wal.Open(dir, nil)
	check(t, err)
	check(t, log.Write(1, []byte("entry")))
	check(t, log.Close())
	// Emulates a power failure in the next write: the file's new size is durable, but its data is not.
	check(t, os.Truncate(dir+"/00000000000000000001", 100))

	log, err = wal.Open(dir, nil)
	check(t, err)
	defer log.Close()
	last, err := log.LastIndex()
	check(t, err)
	if last != 1 {
		t.Fatalf("BUG: the log has %d entries, but 1 was written", last)
	}
}
