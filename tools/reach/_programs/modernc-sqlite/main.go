package main

import (
	"database/sql"

	_ "modernc.org/sqlite"
)

func main() {
	db := must(sql.Open("sqlite", "data.db"))
	must(db.Exec("CREATE TABLE texts (text); INSERT INTO texts VALUES ('value')"))
	var text string
	check(db.QueryRow("SELECT text FROM texts").Scan(&text))
	if text == "value" {
		works("a row is written and read")
	}
}
