package main

import (
	"github.com/syndtr/goleveldb/leveldb"
	"github.com/syndtr/goleveldb/leveldb/opt"
)

func main() {
	db := must(leveldb.OpenFile("data", nil))
	check(db.Put([]byte("key"), []byte("value"), &opt.WriteOptions{Sync: true}))
	check(db.Close())
	db = must(leveldb.OpenFile("data", nil))
	if string(must(db.Get([]byte("key"), nil))) == "value" {
		works("a value survives reopening the database")
	}
}
