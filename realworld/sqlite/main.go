// Command sqlite is a key-value service on SQLite's write-ahead log. Its driver needs cgo.
package main

import (
	"database/sql"
	"flag"
	"io"
	"log"
	"net/http"

	_ "github.com/mattn/go-sqlite3"
)

const (
	createTable = `create table if not exists keys (key text primary key, value text)`
	getKey      = `select coalesce((select value from keys where key = ?1), '')`
	putKey      = `insert into keys values (?1, ?2) on conflict do update set value = ?2`
	appendKey   = `insert into keys values (?1, ?2) on conflict do update set value = value || ?2`
)

func main() {
	address := flag.String("listen", "localhost:8080", "the `address` to listen on")
	synchronous := flag.String("synchronous", "full", "SQLite's `level` of durability: full, normal or off")
	flag.Parse()
	db, err := sql.Open("sqlite3", "keys.db?_journal_mode=wal&_synchronous="+*synchronous)
	if err != nil {
		log.Fatal(err)
	}
	if _, err := db.Exec(createTable); err != nil {
		log.Fatal(err)
	}
	http.Handle("POST /get", handleRead(db))
	http.Handle("POST /put", handleWrite(db, putKey))
	http.Handle("POST /append", handleWrite(db, appendKey))
	log.Fatal(http.ListenAndServe(*address, nil))
}

func handleRead(db *sql.DB) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var value string
		if err := db.QueryRow(getKey, r.FormValue("key")).Scan(&value); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		_, _ = io.WriteString(w, value) // the client retries
	}
}

func handleWrite(db *sql.DB, statement string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if _, err := db.Exec(statement, r.FormValue("key"), r.FormValue("value")); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	}
}
