package main

import "github.com/rosedblabs/wal"

func main() {
	options := wal.DefaultOptions
	options.DirPath = "log"
	log := must(wal.Open(options))
	must(log.Write([]byte("entry")))
	check(log.Close())
	log = must(wal.Open(options))
	if data, _, err := log.NewReader().Next(); err == nil && string(data) == "entry" {
		works("an entry survives reopening the log")
	}
}
