package compose

import (
	"cmp"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
)

const (
	kafkaKind    = "kafka"
	postgresKind = "postgres"
	redisKind    = "redis"
	s3Kind       = "s3"
)

// serverKind says how to recognize and translate one kind of server.
type serverKind struct {
	name      string
	port      int
	images    *regexp.Regexp // matches the last element of a repository
	starts    *regexp.Regexp // matches a command that starts the server, whose image also runs its client tools
	configure func(*translator, *container, *Service)
}

// serverKinds are in the order of the spec. PostgreSQL is last, so that its checks can be appended to the file.
var serverKinds = []serverKind{
	{s3Kind, 9000, regexp.MustCompile(`^minio$`), regexp.MustCompile(`^server |minio server`), (*translator).configureMinIO},
	{
		kafkaKind, 9092, regexp.MustCompile(`^(kafka|kafka-native|cp-kafka|cp-server|cp-enterprise-kafka|confluent-local|redpanda|fast-data-dev)$`),
		regexp.MustCompile(`kafka-server-start|start-kafka|docker/run|redpanda start|^start\b`), (*translator).configureKafka,
	},
	{
		redisKind, 6379, regexp.MustCompile(`^(redis|valkey)(-stack|-stack-server|-sentinel)?$`),
		regexp.MustCompile(`(redis|valkey)-(stack-)?(server|sentinel)|^\S+\.conf\b`), (*translator).configureRedis,
	},
	{
		postgresKind, 5432, regexp.MustCompile(`^(postgres|postgresql|postgis|pgvector|timescaledb(-ha)?)$`),
		regexp.MustCompile(`^(exec )?(\S*/)?postgres( |$)|pg_basebackup`), (*translator).configurePostgres,
	},
}

// defaultStart matches a command line that leaves the start to the image's own scripts.
var defaultStart = regexp.MustCompile(`^$|^-|docker-entrypoint\.sh|/opt/bitnami/scripts/\S*run\.sh`)

func (k serverKind) matches(c *container) bool {
	return c.program == nil && c.GetScale() > 0 && k.images.MatchString(path.Base(c.repository())) &&
		slices.ContainsFunc(c.commands, func(line command) bool {
			return defaultStart.MatchString(line.String()) || k.starts.MatchString(line.String())
		})
}

func (t *translator) addServices() {
	for _, kind := range serverKinds {
		servers := collect.Filter(t.containers, kind.matches)
		for _, c := range servers {
			if !c.isReplica() {
				t.addService(kind, c)
			}
		}
		for _, c := range collect.Filter(servers, (*container).isReplica) {
			t.addReplica(kind, c)
		}
	}
}

func (t *translator) addService(kind serverKind, c *container) {
	s := t.findCluster(c)
	if s == nil {
		s = &Service{Name: c.Name, Kind: kind.name, Settings: map[string]string{}, Topics: map[string]topic{}, Databases: map[string]database{}}
		t.Services = append(t.Services, s)
	}
	c.service = s
	s.Aliases = append(s.Aliases, t.listHostNames(c)...)
	kind.configure(t, c, s)
	s.port = cmp.Or(s.port, kind.port)
	if s.port != kind.port {
		s.Port = s.port
	}
}

var replicaCommand = regexp.MustCompile(`--(replicaof|slaveof)|pg_basebackup`)

func (c *container) isSentinel() bool {
	return strings.Contains(c.repository()+slices.Concat(c.commands...).String(), "-sentinel")
}

var monitorDirective = regexp.MustCompile(`sentinel monitor ([\w.-]+)`)

func (c *container) findMasterName() string {
	text := slices.Concat(c.commands...).String() + collect.Join(c.mounts, "\n", func(target string) string { return readText(c.files[target]) })
	if match := monitorDirective.FindStringSubmatch(text); match != nil {
		return match[1]
	}
	return c.env["REDIS_MASTER_SET"]
}

func (c *container) isReplica() bool {
	mode := c.findVariable("POSTGRESQL_REPLICATION_MODE", "REDIS_REPLICATION_MODE")
	return mode == "slave" || mode == "replica" || c.isSentinel() || replicaCommand.MatchString(slices.Concat(c.commands...).String())
}

// addReplica folds a standby, replica or sentinel into the service of its primary.
func (t *translator) addReplica(kind serverKind, c *container) {
	s := t.findTarget(c, kind.name)
	if s == nil {
		return
	}
	c.service = s
	address := fmt.Sprintf("%s-read:%d", s.Name, s.port)
	switch {
	case c.isSentinel():
		const sentinelPort = 26379
		kind.port = sentinelPort
		address = fmt.Sprintf("%s:%d", s.Name, sentinelPort)
		s.MasterName = cmp.Or(s.MasterName, c.findMasterName())
	case kind.name == redisKind:
		s.Replicas += c.GetScale()
		address = s.address()
	default:
		s.Standbys += c.GetScale()
		s.Replication = "asynchronous" // as PostgreSQL's is by default
	}
	for _, host := range t.listHostNames(c) {
		t.moved[fmt.Sprintf("%s:%d", host, kind.port)] = address
	}
	t.notef(c.Name, "is part of the service %s, at %s", s.Name, address)
}

// findTarget returns the service of a kind that a container works on, or nil.
func (t *translator) findTarget(c *container, kind string) *Service {
	servers := collect.Filter(t.containers, func(other *container) bool { return other.service != nil && other.service.Kind == kind })
	if mentioned := collect.Filter(servers, func(other *container) bool { return t.mentions(c, other) }); len(mentioned) > 0 {
		servers = mentioned
	}
	if len(servers) == 0 {
		return nil
	}
	return cmp.Or(collect.Find(servers, c.dependsOn), servers[0]).service
}

var (
	// hostSetting matches the settings that the service manages, or that name files of the container.
	hostSetting = regexp.MustCompile(`^(ssl.*|\w+_(file|directory|directories)|archive_\w+|logging_collector|log_destination|lc_\w+|include\w*|` +
		`synchronous_standby_names|primary_conninfo)$`)
	settingLine = regexp.MustCompile(`(?m)^[ \t]*([\w.]+)[ \t=]+(?:'([^']*)'|([^\s#]+))`)
	initFile    = regexp.MustCompile(`\.(sql|sql\.gz|sh)$`)
)

func (t *translator) configurePostgres(c *container, s *Service) {
	s.User = c.findVariable("POSTGRES_USER", "POSTGRESQL_USERNAME")
	s.Database = c.findVariable("POSTGRES_DB", "POSTGRESQL_DATABASE")
	if c.env["POSTGRES_HOST_AUTH_METHOD"] != "trust" {
		s.Password = c.findVariable("POSTGRES_PASSWORD", "POSTGRESQL_PASSWORD")
	}
	t.chooseBinaries(c, s, strings.HasPrefix(path.Base(c.repository()), "postgres"))
	line := c.commands[len(c.commands)-1]
	assignments := line.listValues("c")
	for _, word := range line {
		if len(word) > 2 && (word[:2] == "--" || word[:2] == "-c") {
			assignments = append(assignments, strings.TrimSpace(word[2:]))
		}
	}
	for _, count := range line.listValues("N") {
		s.Settings["max_connections"] = count
	}
	for _, assignment := range assignments {
		name, value, _ := strings.Cut(assignment, "=")
		s.Settings[strings.ReplaceAll(name, "-", "_")] = value
	}
	// Flags take precedence over the file, and its later lines over earlier ones.
	for _, match := range slices.Backward(settingLine.FindAllStringSubmatch(readText(c.findOnHost(s.Settings["config_file"])), -1)) {
		s.Settings[match[1]] = cmp.Or(s.Settings[match[1]], match[2]+match[3])
		delete(s.Settings, "config_file")
	}
	s.port = parseNumber(cmp.Or(line.findValue("p"), s.Settings["port"], c.findVariable("PGPORT", "POSTGRESQL_PORT_NUMBER")))
	delete(s.Settings, "port")
	delete(s.Settings, "listen_addresses")
	t.dropSettings(s, "the service manages them", hostSetting.MatchString)
	t.dropSettings(s, "crashes would lose commits", func(name string) bool {
		return slices.Contains([]string{"fsync", "full_page_writes", "synchronous_commit"}, name) && s.Settings[name] != "on"
	})
	for _, target := range sortedKeys(c.files) {
		if rest, isBelow := cutDir(target, "/docker-entrypoint-initdb.d"); isBelow && (rest == "." || initFile.MatchString(rest)) {
			s.Init = append(s.Init, t.translateInit(c, c.files[target])...)
		}
	}
	for _, name := range splitList(c.env[databaseList]) {
		s.addMigrations(name)
	}
}

// databaseList is the variable of a widely copied init script, which the field databases replaces.
const databaseList = "POSTGRES_MULTIPLE_DATABASES"

// translateInit returns the entries of init for a mounted file or directory. It names a directory only if that has nothing to skip: the
// image does not descend into other directories, and the service would.
func (t *translator) translateInit(c *container, source string) []string {
	files := slices.DeleteFunc(listInitFiles(source), func(file string) bool {
		return path.Ext(file) == ".sh" && strings.Contains(readText(file), databaseList)
	})
	for _, file := range files {
		for name := range c.env {
			isProvided := slices.Contains([]string{"POSTGRES_USER", "POSTGRES_PASSWORD", "POSTGRES_DB", "PGDATA"}, name)
			if !isProvided && path.Ext(file) == ".sh" && strings.Contains(readText(file), name) {
				t.notef(c.Name, "%s does not get the variable %s", t.relativize(file), name)
			}
		}
	}
	if entries, _ := os.ReadDir(source); len(files) > 0 && len(files) == len(entries) {
		files = []string{source}
	}
	return collect.Map(files, t.relativize)
}

func listInitFiles(source string) (files []string) {
	entries, _ := os.ReadDir(source)
	for _, entry := range entries {
		if initFile.MatchString(entry.Name()) && !strings.HasSuffix(entry.Name(), ".down.sql") {
			files = append(files, filepath.Join(source, entry.Name()))
		}
	}
	if isFile(source) {
		return []string{source}
	}
	return files
}

// chooseBinaries prefers the host's server, which needs no download, unless the image adds extensions to it.
func (t *translator) chooseBinaries(c *container, s *Service, isPlain bool) {
	if isPlain {
		s.optionalImage = c.base
	} else {
		s.Image = c.base
	}
	if c.Build != nil {
		t.notef(c.Name, "its Dockerfile is not built; if that installs extensions, docker save the image and set image")
	}
}

func (t *translator) dropSettings(s *Service, reason string, isDropped func(name string) bool) {
	names := collect.Filter(sortedKeys(s.Settings), isDropped)
	for _, name := range names {
		delete(s.Settings, name)
	}
	if len(names) > 0 {
		t.notef(s.Name, "settings left out, since %s: %s", reason, strings.Join(names, ", "))
	}
}

var (
	managedRedisSetting = regexp.MustCompile(`^(bind|dir|daemonize|supervised|protected-mode|include|loadmodule|masterauth|user|unixsocket.*|` +
		`(tls|cluster)-.*|.*file(name)?)$`)
	redisDurability = []string{"appendonly", "appendfsync", "save"}
)

func (t *translator) configureRedis(c *container, s *Service) {
	t.chooseBinaries(c, s, !strings.Contains(c.repository(), "-stack"))
	var directives []command
	for _, word := range slices.Concat(c.commands[len(c.commands)-1], strings.Fields(c.findVariable("REDIS_ARGS", "REDIS_EXTRA_FLAGS"))) {
		switch name, isFlag := strings.CutPrefix(word, "--"); {
		case isFlag && strings.TrimSpace(name) != "":
			directives = append(directives, strings.Fields(name))
		case len(directives) > 0:
			directives[len(directives)-1] = append(directives[len(directives)-1], word)
		case path.Ext(word) == ".conf":
			directives = splitRedisConfig(readText(c.findOnHost(word)))
		}
	}
	for _, directive := range directives {
		t.applyRedisDirective(s, strings.ToLower(directive[0]), directive[1:])
	}
	if strings.Contains(c.base, "bitnami") { // the official image ignores the variable
		s.Password = cmp.Or(s.Password, c.findVariable("REDIS_PASSWORD", "VALKEY_PASSWORD"))
	}
	s.port = parseNumber(cmp.Or(s.Settings["port"], c.env["REDIS_PORT_NUMBER"]))
	delete(s.Settings, "port")
	t.dropSettings(s, "the service manages them", managedRedisSetting.MatchString)
	t.dropSettings(s, "the service syncs every write", func(name string) bool { return slices.Contains(redisDurability, name) })
}

func (t *translator) applyRedisDirective(s *Service, name string, args command) {
	value := collect.Join(args, " ", quoteRedisWord)
	switch earlier := s.Settings[name]; {
	case name == "requirepass":
		s.Password = args.String()
	case name == "client-output-buffer-limit": // one line may have several classes
		s.Settings[name] = strings.TrimSpace(earlier + " " + args.String())
	case name == "rename-command" && earlier != "":
		t.notef(s.Name, "rename-command %s is left out: a setting has one value", value)
	default:
		s.Settings[name] = value
	}
}

var redisWord = regexp.MustCompile(`"(\\.|[^"\\])*"|'(\\'|[^'])*'|\S+`)

// splitRedisConfig returns the directives of a redis.conf. Unlike in a shell, only quotes and comments are special.
func splitRedisConfig(text string) (directives []command) {
	for line := range strings.Lines(text) {
		words := redisWord.FindAllString(line, -1)
		if comment := slices.Index(words, "#"); comment >= 0 {
			words = words[:comment]
		}
		if len(words) > 0 && words[0][0] != '#' {
			directives = append(directives, collect.Map(words, unquoteRedisWord))
		}
	}
	return directives
}

func unquoteRedisWord(word string) string {
	if word[0] == '\'' {
		return strings.ReplaceAll(strings.TrimSuffix(word[1:], "'"), `\'`, "'")
	}
	if unquoted, err := strconv.Unquote(word); word[0] == '"' && err == nil {
		return unquoted
	}
	return word
}

func quoteRedisWord(word string) string {
	if word == "" || strings.ContainsAny(word, " \t\n'\"") {
		return strconv.Quote(word)
	}
	return word
}

func (t *translator) configureMinIO(c *container, s *Service) {
	_, port, _ := strings.Cut(cmp.Or(slices.Concat(c.commands...).findValue("address"), c.env["MINIO_ADDRESS"]), ":")
	s.port = parseNumber(cmp.Or(port, c.env["MINIO_API_PORT_NUMBER"]))
	for _, bucket := range splitList(c.env["MINIO_DEFAULT_BUCKETS"]) {
		name, _, _ := strings.Cut(bucket, ":") // a policy may follow
		s.Buckets = collect.AppendUnique(s.Buckets, name)
	}
	for _, line := range c.commands {
		dirs, _ := line.cutAfter("mkdir")
		s.addBuckets(dirs.listOperands())
	}
}

// addBuckets takes paths such as ALIAS/BUCKET, s3://BUCKET and /data/BUCKET, and reports whether they all name one.
func (s *Service) addBuckets(paths []string) bool {
	for _, name := range paths {
		elements := strings.FieldsFunc(name, func(r rune) bool { return r == '/' })
		if len(elements) < 2 {
			return false
		}
		s.Buckets = collect.AppendUnique(s.Buckets, elements[1])
	}
	return len(paths) > 0
}

func splitList(list string) []string { return strings.Fields(strings.ReplaceAll(list, ",", " ")) }
