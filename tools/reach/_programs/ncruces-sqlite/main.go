package main

import (
	"database/sql"

	_ "github.com/ncruces/go-sqlite3/driver"
)

func main() {
	db := must(sql.Open("sqlite3", "file:data.db?nolock=1"))
	must(db.Exec("CREATE TABLE texts (text); INSERT INTO texts VALUES ('value')"))
	var text string
	check(db.QueryRow("SELECT text FROM texts").Scan(&text))
	if text == "value" {
		works("with nolock=1, a row is written and read")
	}
}
