package main

import "go.etcd.io/bbolt"

func main() {
	bucket, key := []byte("bucket"), []byte("key")
	db := must(bbolt.Open("bolt.db", 0o644, &bbolt.Options{PageSize: 4096}))
	check(db.Update(func(tx *bbolt.Tx) error {
		return must(tx.CreateBucket(bucket)).Put(key, []byte("value"))
	}))
	check(db.Close())
	db = must(bbolt.Open("bolt.db", 0o644, nil))
	check(db.View(func(tx *bbolt.Tx) error {
		if string(tx.Bucket(bucket).Get(key)) == "value" {
			works("a value survives reopening the database")
		}
		return nil
	}))
}
