package main

import (
	"os"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
)

func main() {
	check(os.Mkdir("log", 0o755))
	log := must(wal.Open("log"))
	check(log.StoreLog(&raft.Log{Index: 1, Data: []byte("entry")}))
	check(log.Close())
	log = must(wal.Open("log"))
	var entry raft.Log
	check(log.GetLog(1, &entry))
	if string(entry.Data) == "entry" {
		works("an entry survives reopening the log")
	}
}
