package postgres

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
)

// migration is a SQL file or a shell script.
type migration struct{ path, text string }

var (
	migrationFile = regexp.MustCompile(`\.(sql|sql\.gz|sh)$`)
	// downFile matches the names by which golang-migrate, sqlx, Diesel, Postgrator, yoyo and Flyway undo a migration.
	downFile = regexp.MustCompile(`(^|\.)(down|undo|rollback)\.|^U[\d._]+__`)
	// These begin the sections of goose, sql-migrate, dbmate, tern and MyBatis.
	downMarker = regexp.MustCompile(`(?i)^\s*(--\s*(\+goose\s+down|\+migrate\s+down|migrate:down|//@undo)\b|---- create above / drop below ----)`)
	upMarker   = regexp.MustCompile(`(?i)^\s*--\s*(\+goose\s+up|\+migrate\s+up|migrate:up)\b`)
	digits     = regexp.MustCompile(`\d+`)
)

// readMigrations returns a file, or the up migrations in and below a directory in the order of their versions.
func readMigrations(files fs.FS, source string) ([]migration, error) {
	var paths []string
	err := fs.WalkDir(files, source, func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir():
			if name != source && (entry.Name() == "down" || entry.Name()[0] == '.') {
				return fs.SkipDir
			}
		case name == source || migrationFile.MatchString(name) && !isDownMigration(files, name):
			paths = append(paths, name)
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("%w; name a file or a directory relative to this file, for example: schema.sql", err)
	}
	if len(paths) == 0 {
		return nil, fmt.Errorf("%s has no up migration; their names end in .sql, .sql.gz or .sh", source)
	}
	slices.SortStableFunc(paths, func(a, b string) int { return strings.Compare(makeSortKey(a), makeSortKey(b)) })
	var migrations []migration
	for _, name := range paths {
		text, err := readText(files, name)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		migrations = append(migrations, migration{name, blankDownSections(text)})
	}
	return migrations, nil
}

// isDownMigration takes a name such as 3_cool_down.sql for one only if it has a counterpart.
func isDownMigration(files fs.FS, name string) bool {
	if stem, found := strings.CutSuffix(name, "down.sql"); found {
		if _, err := fs.Stat(files, stem+"up.sql"); err == nil {
			return true
		}
	}
	return downFile.MatchString(path.Base(name))
}

// makeSortKey orders numbers by value. As in Flyway, V1__a precedes V1.1__b, and repeatable migrations come last.
func makeSortKey(name string) string {
	key := digits.ReplaceAllStringFunc(name, func(number string) string { return fmt.Sprintf("%020s", number) })
	if strings.HasPrefix(path.Base(name), "R__") {
		return "\xff" + key
	}
	return strings.ReplaceAll(key, "__", " ")
}

func readText(files fs.FS, name string) (string, error) {
	const maxBytes = 256 << 20
	content, err := fs.ReadFile(files, name)
	if err != nil || path.Ext(name) != ".gz" {
		return string(content), err
	}
	unzipped, err := gzip.NewReader(bytes.NewReader(content))
	if err != nil {
		return "", err
	}
	content, err = io.ReadAll(io.LimitReader(unzipped, maxBytes+1))
	if len(content) > maxBytes {
		return "", fmt.Errorf("it unpacks to more than %d MiB; use a smaller dump", maxBytes>>20)
	}
	return string(content), err
}

// blankDownSections keeps the numbers of the other lines.
func blankDownSections(text string) string {
	var kept strings.Builder
	down := false
	for line := range strings.Lines(text) {
		down = downMarker.MatchString(line) || down && !upMarker.MatchString(line)
		if down {
			line = "\n"
		}
		kept.WriteString(line)
	}
	return kept.String()
}
