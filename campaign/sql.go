package campaign

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"

	_ "github.com/jackc/pgx/v5/stdlib" // the driver pgx
	_ "github.com/ncruces/go-sqlite3/driver"
)

// migrations make the tables. Each is run once, in this order: add to the end, and change none.
var migrations = []string{
	`CREATE TABLE seedbed_findings (
		id TEXT PRIMARY KEY, scenario TEXT NOT NULL, signature TEXT NOT NULL, about TEXT NOT NULL, state TEXT NOT NULL,
		runs BIGINT NOT NULL, first_seed TEXT NOT NULL, last_seed TEXT NOT NULL, found TEXT NOT NULL, seen TEXT NOT NULL,
		since_build TEXT NOT NULL, seen_build TEXT NOT NULL, entry TEXT NOT NULL)`,
	`CREATE TABLE seedbed_files (finding TEXT NOT NULL, name TEXT NOT NULL, content BYTEA NOT NULL, PRIMARY KEY (finding, name))`,
}

// sqlLedger is a ledger in PostgreSQL or SQLite. The column entry has all of an entry as JSON; the others are for queries.
type sqlLedger struct{ db *sql.DB }

// database is where a SQL ledger is.
type database struct {
	driver, source string
	file           string // of SQLite
	// lock makes other transactions that migrate wait. SQLite needs no statement: its transactions begin with a write lock.
	lock string
}

func parseDatabase(url string) (database, error) {
	scheme, rest, _ := strings.Cut(url, ":")
	switch file := strings.TrimPrefix(rest, "//"); {
	case scheme == "postgres", scheme == "postgresql":
		return database{driver: "pgx", source: url, lock: `SELECT pg_advisory_xact_lock(x'5eedbed'::bigint)`}, nil
	case scheme == "sqlite" && file != "":
		source := "file:" + file + "?_pragma=busy_timeout(10000)&_txlock=immediate"
		return database{driver: "sqlite3", source: source, file: file}, nil
	}
	return database{}, fmt.Errorf("--ledger: %q is not a database URL; use postgres://HOST/NAME or sqlite:FILE", scheme)
}

// openSQL opens a ledger for a campaign, and creates or migrates its tables.
func openSQL(ctx context.Context, url string) (*sqlLedger, error) {
	return connectSQL(url, func(d database, db *sql.DB) error { return d.migrate(ctx, db) })
}

// readSQL opens a ledger that must exist, and changes nothing: a misspelled name must not read as "no findings".
func readSQL(ctx context.Context, url string) (*sqlLedger, error) {
	return connectSQL(url, func(d database, db *sql.DB) error {
		if _, err := os.Stat(d.file); d.file != "" && err != nil {
			return err
		}
		if err := db.PingContext(ctx); err != nil {
			return err
		}
		version, err := schemaVersion(ctx, db.QueryRowContext)
		if err != nil && version == 0 {
			return fmt.Errorf("this database has no readable ledger: %w", err)
		}
		return err
	})
}

func connectSQL(url string, prepare func(d database, db *sql.DB) error) (*sqlLedger, error) {
	d, err := parseDatabase(url)
	if err != nil {
		return nil, err
	}
	db, err := sql.Open(d.driver, d.source)
	if err != nil { // the drivers leave passwords out
		return nil, fmt.Errorf("--ledger: %w", err)
	}
	if err := prepare(d, db); err != nil {
		db.Close()
		return nil, fmt.Errorf("--ledger: %w", err)
	}
	return &sqlLedger{db}, nil
}

func schemaVersion(ctx context.Context, query func(context.Context, string, ...any) *sql.Row) (version int, err error) {
	err = query(ctx, `SELECT COALESCE(MAX(version), 0) FROM seedbed_schema`).Scan(&version)
	if version > len(migrations) {
		err = fmt.Errorf("its schema has version %d, but this build supports only up to %d", version, len(migrations))
	}
	return version, err
}

// migrate brings the tables up to date in one transaction, so that campaigns can start at the same time.
func (d database) migrate(ctx context.Context, db *sql.DB) error {
	if version, err := schemaVersion(ctx, db.QueryRowContext); version >= len(migrations) {
		return err
	}
	tx, err := db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	defer func() { _ = tx.Rollback() }() // does nothing after the commit
	if d.lock != "" {
		if _, err := tx.ExecContext(ctx, d.lock); err != nil {
			return err
		}
	}
	if _, err := tx.ExecContext(ctx, `CREATE TABLE IF NOT EXISTS seedbed_schema (version BIGINT PRIMARY KEY)`); err != nil {
		return err
	}
	version, err := schemaVersion(ctx, tx.QueryRowContext)
	if err != nil {
		return err
	}
	for i := version; i < len(migrations); i++ {
		if _, err := tx.ExecContext(ctx, migrations[i]); err != nil {
			return err
		}
		if _, err := tx.ExecContext(ctx, `INSERT INTO seedbed_schema (version) VALUES ($1)`, i+1); err != nil {
			return err
		}
	}
	return tx.Commit()
}

func (l *sqlLedger) entries(ctx context.Context) (list []*Entry, err error) {
	rows, err := l.db.QueryContext(ctx, `SELECT id, entry FROM seedbed_findings`)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for rows.Next() {
		var id, text string
		if err := rows.Scan(&id, &text); err != nil {
			return nil, err
		}
		e, err := decodeEntry(id, []byte(text))
		if err != nil {
			return nil, err
		}
		list = append(list, e)
	}
	sortEntries(list)
	return list, rows.Err()
}

func (l *sqlLedger) load(ctx context.Context, id string) (e *Entry, at revision, err error) {
	err = l.db.QueryRowContext(ctx, `SELECT entry FROM seedbed_findings WHERE id = $1`, id).Scan(&at.text)
	if errors.Is(err, sql.ErrNoRows) {
		return nil, at, nil
	}
	if err == nil {
		e, err = decodeEntry(id, []byte(at.text))
	}
	return e, at, err
}

// swap is a single statement that matches no row if the entry has changed.
func (l *sqlLedger) swap(ctx context.Context, id string, from revision, e *Entry) error {
	result, err := l.write(ctx, id, from, e)
	if err != nil {
		return err
	}
	rows, err := result.RowsAffected()
	if err == nil && rows == 0 {
		return errConflict
	}
	return err
}

func (l *sqlLedger) write(ctx context.Context, id string, from revision, e *Entry) (sql.Result, error) {
	if e == nil {
		return l.db.ExecContext(ctx, `DELETE FROM seedbed_findings WHERE id = $1 AND entry = $2`, id, from.text)
	}
	text, err := json.Marshal(e)
	if err != nil {
		return nil, err
	}
	const day = "2006-01-02T15:04:05Z"
	row := []any{
		e.Scenario, e.Signature, e.About, string(e.State), e.Runs, fmt.Sprint(e.First), fmt.Sprint(e.Last),
		e.Found.UTC().Format(day), e.Seen.UTC().Format(day), e.Since, e.Build, string(text), id,
	}
	if from == (revision{}) {
		return l.db.ExecContext(ctx, `INSERT INTO seedbed_findings
			(scenario, signature, about, state, runs, first_seed, last_seed, found, seen, since_build, seen_build, entry, id)
			VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13) ON CONFLICT (id) DO NOTHING`, row...)
	}
	return l.db.ExecContext(ctx, `UPDATE seedbed_findings SET scenario = $1, signature = $2, about = $3, state = $4,
		runs = $5, first_seed = $6, last_seed = $7, found = $8, seen = $9, since_build = $10, seen_build = $11, entry = $12
		WHERE id = $13 AND entry = $14`, append(row, from.text)...)
}

func (l *sqlLedger) file(ctx context.Context, id, name string) (data []byte, err error) {
	err = l.db.QueryRowContext(ctx, `SELECT content FROM seedbed_files WHERE finding = $1 AND name = $2`, id, name).Scan(&data)
	if errors.Is(err, sql.ErrNoRows) {
		return nil, nil
	}
	return data, err
}

func (l *sqlLedger) putFile(ctx context.Context, id, name string, data []byte) error {
	_, err := l.db.ExecContext(ctx, `INSERT INTO seedbed_files (finding, name, content) VALUES ($1, $2, $3)
		ON CONFLICT (finding, name) DO UPDATE SET content = excluded.content`, id, name, data)
	return err
}

func (l *sqlLedger) close() error { return l.db.Close() }
