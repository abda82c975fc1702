package main

import (
	"database/sql"

	_ "github.com/ncruces/go-sqlite3/driver"
)

func main() {
	db := must(sql.Open("sqlite3", "file:data.db?_pragma=journal_mode(wal)"))
	must(db.Exec("CREATE TABLE texts (text); INSERT INTO texts VALUES ('value')"))
	var text string
	check(db.QueryRow("SELECT text FROM texts").Scan(&text))
	if text == "value" {
		works("in WAL mode, a row is written and read")
	}
}
