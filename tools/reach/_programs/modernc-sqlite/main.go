package main

import (
	"database/sql"

	_ "modernc.org/sqlite"
)

func main() {
	open := func() *sql.DB { return must(sql.Open("sqlite", "data.db?_pragma=journal_mode(wal)")) }
	count := func(db *sql.DB) (rows int) {
		check(db.QueryRow("SELECT count(*) FROM texts").Scan(&rows))
		return rows
	}
	writer, reader := open(), open()
	must(writer.Exec("CREATE TABLE texts (text)"))
	tx := must(writer.Begin())
	must(tx.Exec("INSERT INTO texts VALUES ('value')"))
	before := count(reader)
	check(tx.Commit())
	after := count(reader)
	check(writer.Close())
	check(reader.Close())
	if before == 0 && after == 1 && count(open()) == 1 {
		works("in WAL mode, a second connection sees a row once it is committed, and the row survives reopening the database")
	}
}
