package main

import "github.com/tidwall/wal"

func main() {
	log := must(wal.Open("log", nil))
	check(log.Write(1, []byte("entry")))
	check(log.Close())
	log = must(wal.Open("log", nil))
	if string(must(log.Read(1))) == "entry" {
		works("an entry survives reopening the log")
	}
}
