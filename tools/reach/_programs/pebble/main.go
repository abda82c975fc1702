package main

import "github.com/cockroachdb/pebble/v2"

func main() {
	db := must(pebble.Open("data", &pebble.Options{}))
	check(db.Set([]byte("key"), []byte("value"), pebble.Sync))
	check(db.Close())
	db = must(pebble.Open("data", &pebble.Options{}))
	value, _, err := db.Get([]byte("key"))
	check(err)
	if string(value) == "value" {
		works("a value survives reopening the database")
	}
}
