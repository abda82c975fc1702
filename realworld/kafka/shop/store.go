package main

import (
	"encoding/binary"
	"errors"
	"flag"
	"io/fs"
	"log"
	"os"

	bolt "go.etcd.io/bbolt"
)

var (
	noSync          = flag.Bool("no-sync", false, "bug: do not sync the store")
	noDeduplication = flag.Bool("no-deduplication", false, "bug: apply a redelivered record again")
)

// The buckets of the store.
var (
	journal = []byte("journal") // the effects, in order
	seen    = []byte("seen")    // the records that were applied
	outbox  = []byte("outbox")  // events that are not published yet
	state   = []byte("state")   // balances and offsets
)

// openStore opens the node's store and prints its journal, which tells a pipeline check what has survived.
func openStore() (*bolt.DB, error) {
	const file = "shop.db"
	if _, err := os.Stat(file); errors.Is(err, fs.ErrNotExist) {
		if err := createStore(file); err != nil {
			return nil, err
		}
	}
	db, err := bolt.Open(file, 0o600, &bolt.Options{NoSync: *noSync})
	if err != nil {
		return nil, err
	}
	// A process that was killed may have left its last transaction, or the file's name, in the page cache only.
	if err := errors.Join(db.Sync(), syncDirectory()); err != nil {
		return nil, err
	}
	err = db.View(func(tx *bolt.Tx) error {
		return tx.Bucket(journal).ForEach(func(_, entry []byte) error { return log.Output(1, string(entry)) })
	})
	log.Print("store recovered")
	return db, err
}

// createStore renames a complete file into place: bbolt cannot open one whose creation a crash has interrupted.
func createStore(file string) error {
	if err := os.RemoveAll(file + ".new"); err != nil {
		return err
	}
	db, err := bolt.Open(file+".new", 0o600, nil)
	if err != nil {
		return err
	}
	err = db.Update(func(tx *bolt.Tx) error {
		for _, name := range [][]byte{journal, seen, outbox, state} {
			if _, err := tx.CreateBucket(name); err != nil {
				return err
			}
		}
		return nil
	})
	if err := errors.Join(err, db.Close()); err != nil {
		return err
	}
	return os.Rename(file+".new", file)
}

func syncDirectory() error {
	dir, err := os.Open(".")
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

// applyOnce calls apply unless a record with this value was applied before.
func applyOnce(tx *bolt.Tx, value []byte, apply func() error) error {
	if tx.Bucket(seen).Get(value) != nil && !*noDeduplication {
		return nil
	}
	return errors.Join(tx.Bucket(seen).Put(value, []byte{1}), apply())
}

// addToJournal stores an effect, and prints it once it is durable.
func addToJournal(tx *bolt.Tx, entry string) error {
	tx.OnCommit(func() { log.Print(entry) })
	return appendValue(tx.Bucket(journal), entry)
}

func appendValue(b *bolt.Bucket, value string) error {
	n, err := b.NextSequence()
	if err != nil {
		return err
	}
	return b.Put(binary.BigEndian.AppendUint64(nil, n), []byte(value))
}
