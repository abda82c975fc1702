//go:build bugs

package native

import (
	"testing"

	"github.com/syndtr/goleveldb/leveldb"
)

func startLevelDB(dir string) error {
	db, err := leveldb.OpenFile(dir, nil)
	if err != nil {
		return err
	}
	return db.Close()
}

func TestLevelDBCurrentLost(t *testing.T) {
	dir, strace := prepareChild(t, func(dir string) { check(t, startLevelDB(dir)) })
	check(t, startLevelDB(dir))
	strace("-P", dir, "--inject=fsync:error=EIO:when=2") // the directory's sync after CURRENT is renamed
	strace("--inject=fsync:error=EIO")
	if err := startLevelDB(dir); err != nil {
		t.Fatal("BUG: OpenFile fails:", err)
	}
}

func TestLevelDBFirstStart(t *testing.T) {
	dir, strace := prepareChild(t, func(dir string) { check(t, startLevelDB(dir)) })
	strace("--inject=fsync:signal=KILL")
	if err := startLevelDB(dir); err != nil {
		t.Fatal("BUG: OpenFile fails:", err)
	}
}
