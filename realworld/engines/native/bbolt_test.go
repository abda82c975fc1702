//go:build bugs

package native

import (
	"bytes"
	"os"
	"testing"

	"go.etcd.io/bbolt"
)

const pageSize = 4096

func openBolt(dir string) (*bbolt.DB, error) {
	return bbolt.Open(dir+"/db", 0o600, &bbolt.Options{PageSize: pageSize, InitialMmapSize: 1 << 20})
}

// fillBuckets commits a value to each bucket in turn, large enough that the bucket has a page of its own.
func fillBuckets(t *testing.T, dir string, names string) {
	db, err := openBolt(dir)
	check(t, err)
	defer db.Close()
	for _, name := range []byte(names) {
		if err := db.Update(func(tx *bbolt.Tx) error {
			bucket, err := tx.CreateBucketIfNotExists([]byte{name})
			if err != nil {
				return err
			}
			return bucket.Put([]byte{name}, bytes.Repeat([]byte{name}, pageSize/2))
		}); err != nil {
			t.Error(err)
		}
	}
}

// loseMetaPages runs commits that never sync a meta page. It then emulates a power failure in which the data pages
// have reached the disk and the meta pages have not, and reads a value that was committed before.
func loseMetaPages(t *testing.T, dir string, commit func()) {
	fillBuckets(t, dir, "ab")
	durable, err := os.ReadFile(dir + "/db")
	check(t, err)
	commit()
	cached, err := os.ReadFile(dir + "/db")
	check(t, err)
	copy(cached, durable[:2*pageSize])
	check(t, os.WriteFile(dir+"/db", cached, 0o600))

	defer func() {
		if p := recover(); p != nil {
			t.Fatal("BUG: panic:", p)
		}
	}()
	db, err := openBolt(dir)
	check(t, err)
	defer db.Close()
	check(t, db.View(func(tx *bbolt.Tx) error {
		if bucket := tx.Bucket([]byte("a")); bucket == nil || bucket.Get([]byte("a")) == nil {
			t.Error("BUG: a committed key is gone")
		}
		return nil
	}))
}

func TestBoltFailedSync(t *testing.T) {
	dir, strace := prepareChild(t, func(dir string) { fillBuckets(t, dir, "ab") })
	loseMetaPages(t, dir, func() { strace("--inject=fdatasync:error=EIO:when=2+") })
}

func TestBoltKilledCommit(t *testing.T) {
	dir, strace := prepareChild(t, func(dir string) { fillBuckets(t, dir, os.Getenv("BUCKET")) })
	loseMetaPages(t, dir, func() {
		// The process is killed before it syncs the meta page, and the power fails at its successor's first sync.
		strace("-E", "BUCKET=a", "--inject=fdatasync:error=EINTR:signal=KILL:when=2")
		strace("-E", "BUCKET=b", "--inject=fsync,fdatasync:error=EINTR:signal=KILL")
	})
}

func TestBoltFirstStart(t *testing.T) {
	dir := t.TempDir()
	limitFileSize(t, pageSize, func() {
		if _, err := openBolt(dir); err == nil {
			t.Fatal("the first write was not cut short")
		}
	})
	db, err := openBolt(dir)
	if err != nil {
		t.Fatal("BUG: Open fails:", err)
	}
	check(t, db.Close())
}
