package main

import (
	"github.com/hashicorp/raft"
	"github.com/hashicorp/raft-boltdb/v2"
)

func main() {
	store := must(raftboltdb.NewBoltStore("raft.db"))
	check(store.StoreLog(&raft.Log{Index: 1, Data: []byte("entry")}))
	check(store.Close())
	store = must(raftboltdb.NewBoltStore("raft.db"))
	var entry raft.Log
	check(store.GetLog(1, &entry))
	if string(entry.Data) == "entry" {
		works("an entry survives reopening the log")
	}
}
