package compose

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
)

// absorbJob turns a container that creates topics, buckets or tables into settings of their service, and reports whether it did.
func (t *translator) absorbJob(c *container) bool {
	if c.program != nil {
		return false
	}
	others := slices.DeleteFunc(slices.Clone(c.commands), func(line command) bool { return t.absorbCommand(c, line) })
	if len(others) == len(c.commands) {
		return false
	}
	t.noteCommands(c, others)
	return true
}

func (t *translator) absorbCommand(c *container, line command) bool {
	if s := t.findTarget(c, kafkaKind); s != nil && s.addTopics(line) {
		return true
	}
	if s := t.findTarget(c, s3Kind); s != nil {
		if args, found := line.cutAfter("mb"); found {
			return s.addBuckets(args.listOperands("region", "endpoint-url"))
		}
	}
	s := t.findTarget(c, postgresKind)
	settings := slices.Concat(line, collect.Map(sortedKeys(c.env), func(name string) string { return c.env[name] })).String()
	sources := c.findMigrations(line)
	if s == nil || len(sources) == 0 || otherDatabaseURL.MatchString(settings) {
		return false
	}
	name := c.env["PGDATABASE"]
	if match := databaseName.FindStringSubmatch(settings); match != nil {
		name = match[1]
	}
	s.addMigrations(name, collect.Map(sources, t.relativize)...)
	return true
}

var (
	migrationTool    = regexp.MustCompile(`^(migrate|goose(-docker)?|dbmate|flyway|atlas|tern|sql-migrate)$`)
	databaseName     = regexp.MustCompile(`(?:(?:postgres(?:ql)?|pgx\d?)://[^/\s]*/|dbname[= ]|psql .*-d )([\w-]+)(?:[?\s]|$)`)
	otherDatabaseURL = regexp.MustCompile(`\b(mysql|mariadb|clickhouse|mongodb|cassandra|sqlserver)://`)
)

// findMigrations returns the host's SQL files or directories that a command applies.
func (c *container) findMigrations(line command) []string {
	var targets []string
	isTool := migrationTool.MatchString(path.Base(c.repository())) || migrationTool.MatchString(path.Base(cmp.Or(line...)))
	if args, found := line.cutAfter("psql"); found {
		targets = args.listValues("f", "file")
	} else if isTool && !slices.Contains(line, "down") && (len(line) == 0 || !idleCommand.MatchString(line.String())) {
		targets = line.listValues("path", "source", "dir", "migrations-dir", "locations")
		if len(targets) == 0 {
			for _, target := range sortedKeys(c.files) {
				below := path.Join(target, "migrations") // dbmate keeps a dump of the schema beside it
				if c.findOnHost(below) != "" {
					target = below
				}
				if isDir(c.findOnHost(target)) {
					targets = append(targets, target)
				}
			}
		}
	}
	sources := collect.Map(targets, func(target string) string {
		return c.findOnHost(strings.TrimPrefix(strings.TrimPrefix(target, "file://"), "filesystem:"))
	})
	return collect.Filter(sources, func(source string) bool { return len(listInitFiles(source)) > 0 })
}

// addMigrations takes the empty name for the main database.
func (s *Service) addMigrations(name string, sources ...string) {
	if name != "" && name != cmp.Or(s.Database, s.User, "postgres") {
		s.Databases[name] = database{Init: append(s.Databases[name].Init, sources...)}
		return
	}
	for _, source := range sources {
		s.Init = collect.AppendUnique(s.Init, source)
	}
}
