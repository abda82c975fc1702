//go:build bugs

package native

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/dgraph-io/badger/v4"
)

func badgerOptions(dir string) badger.Options {
	return badger.DefaultOptions(dir).WithSyncWrites(true).WithLoggingLevel(badger.WARNING)
}

func openBadger(t *testing.T, options badger.Options) *badger.DB {
	db, err := badger.Open(options)
	check(t, err)
	return db
}

func setKey(db *badger.DB, size int) error {
	return db.Update(func(tx *badger.Txn) error { return tx.Set([]byte("key"), make([]byte, size)) })
}

func TestBadgerCompaction(t *testing.T) {
	options := badgerOptions(t.TempDir())
	db := openBadger(t, options)
	check(t, setKey(db, 100_000))
	check(t, db.Close()) // writes a table

	db = openBadger(t, options.WithCompactL0OnClose(true))
	var closeErr error
	limitFileSize(t, 1000, func() { closeErr = db.Close() }) // enough for the manifest, but not for the new table

	db = openBadger(t, options)
	defer db.Close()
	tx := db.NewTransaction(false)
	defer tx.Discard()
	_, err := tx.Get([]byte("key"))
	if errors.Is(err, badger.ErrKeyNotFound) {
		t.Fatalf("BUG: the key is gone, %d tables are left, and Close returned %v", len(db.Tables()), closeErr)
	}
	check(t, err)
}

func TestBadgerFailedSync(t *testing.T) {
	_, strace := prepareChild(t, func(dir string) {
		db := openBadger(t, badgerOptions(dir).WithValueThreshold(100))
		for range 100 { // the writer may change threads, which shifts strace's count
			fmt.Println("Update returned", setKey(db, 1000))
		}
	})
	// Each write syncs the value log and then the memtable's log.
	output := strace("--inject=msync:error=EIO:when=1+2")
	if strings.Contains(output, "Error while curlf sync: input/output error\nUpdate returned <nil>") {
		t.Fatal("BUG: Update returned nil after the value log's msync failed")
	}
}

func TestBadgerMissingTable(t *testing.T) {
	dir, strace := prepareChild(t, func(dir string) {
		db := openBadger(t, badgerOptions(dir))
		check(t, setKey(db, 1))
		check(t, db.Close()) // writes a table
	})
	strace("-P", dir+"/MANIFEST", "--inject=fsync:error=EIO:when=1")
	checkBadgerOpens(t, dir)
}

func TestBadgerEmptyFile(t *testing.T) {
	dir, strace := prepareChild(t, func(dir string) { openBadger(t, badgerOptions(dir)) })
	strace("-P", dir+"/00001.mem", "--inject=ftruncate:error=EINTR:signal=KILL")
	checkBadgerOpens(t, dir)
}

func checkBadgerOpens(t *testing.T, dir string) {
	db, err := badger.Open(badgerOptions(dir))
	if err != nil {
		t.Fatal("BUG: Open fails:", err)
	}
	check(t, db.Close())
}
