package main

import "github.com/dgraph-io/badger/v4"

func main() {
	small := badger.DefaultOptions("data").WithMemTableSize(16 << 20).WithValueLogFileSize(16 << 20) // it maps these into memory
	db := must(badger.Open(small))
	check(db.Update(func(tx *badger.Txn) error { return tx.Set([]byte("key"), []byte("value")) }))
	check(db.Close())
	db = must(badger.Open(small))
	check(db.View(func(tx *badger.Txn) error {
		if string(must(must(tx.Get([]byte("key"))).ValueCopy(nil))) == "value" {
			works("a value survives reopening the database")
		}
		return nil
	}))
}
