// Package postgres is the service of the kind postgres: real PostgreSQL servers behind a proxy that follows their protocol. The proxy
// routes connections to the current primary, reports statements, and injects faults at commits. It executes no SQL itself.
package postgres

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/guest/service"
	"github.com/seedbed-sim/seedbed/internal/services/pipeline"
	"github.com/seedbed-sim/seedbed/internal/services/realserver"
)

func init() {
	service.Register(service.Kind{
		Name: "postgres", Doc: "A real PostgreSQL server, optionally with standbys.", Faults: ownFaults,
		NewConfig: func() service.Config { return &Config{User: defaultName, Port: serverPort, Replication: synchronous} },
	})
}

const (
	defaultName = "postgres" // of the superuser, and of the database that initdb creates
	adminUser   = "seedbed"  // the superuser of the proxy's own queries, and of standbys
	serverPort  = 5432
	synchronous = "synchronous"
	readSuffix  = "-read" // of the read endpoint's host name
)

// Config has the fields of the service in a spec.
type Config struct {
	Init       []string            `yaml:"init" example:"schema.sql" doc:"SQL files, shell scripts or directories of migrations that initialize the database."`
	User       string              `yaml:"user" example:"app" doc:"The superuser that programs connect as. Default: postgres."`
	Password   string              `yaml:"password" example:"secret" doc:"The user's password. Default: any is accepted."`
	Database   string              `yaml:"database" example:"shop" doc:"The database that programs connect to. Default: the user's name."`
	Users      map[string]User     `yaml:"users" example:"{relay: secret}" doc:"Further users, by name."`
	Databases  map[string]Database `yaml:"databases" example:"{billing: {init: billing.sql}}" doc:"Further databases, by name."`
	Extensions []string            `yaml:"extensions" example:"pgcrypto" doc:"Installed extensions to create in each database."`
	Settings   map[string]string   `yaml:"settings" example:"{max_connections: 20}" doc:"Server settings, as in postgresql.conf."`
	Port       uint16              `yaml:"port" range:"1..65535" doc:"The TCP port. Default: 5432."`

	Standbys    int    `yaml:"standbys" range:"0..4" doc:"The number of streaming standbys."`
	Replication string `yaml:"replication" choices:"synchronous asynchronous" doc:"Whether commits wait for a standby. Default: synchronous."`

	Pipelines  []pipeline.Config   `yaml:"pipelines" example:"[{from: select id from orders, to: select id from invoices}]" doc:"Guarantees to check."`
	Invariants pipeline.Invariants `yaml:"invariants" example:"{no debt: select id from accounts where balance < 0}" doc:"Queries that must return no row."`

	Root  string `yaml:"root" example:"./rootfs" doc:"A directory with PostgreSQL and a shell. Default: the host's installation."`
	Image string `yaml:"image" example:"postgres:17" doc:"A container image, in place of root."`
}

// User is a role that can log in.
type User struct {
	Password string `yaml:"password" spec:"short" example:"secret" doc:"Default: any is accepted."`
	Options  string `yaml:"options" example:"replication createdb" doc:"Options of CREATE ROLE."`
}

// Database is a further database.
type Database struct {
	Owner string   `yaml:"owner" example:"app" doc:"The user who owns it, and runs its init. Default: the superuser."`
	Init  []string `yaml:"init" example:"schema.sql" doc:"As the service's init."`
}

// Open implements service.Config.
func (c *Config) Open(name string) (*service.Service, error) {
	if err := cmp.Or(c.checkFields(), pipeline.Validate(c.Pipelines), c.Invariants.Validate()); err != nil {
		return nil, err
	}
	s := &service.Service{Nodes: []string{name}, Suffers: realserver.ProxySuffers, Evidence: c.stateEvidence(name)}
	s.Review = pipeline.ReviewSweep(name, c.Pipelines)
	s.Env = map[string]string{
		"DATABASE_URL": c.formatURL(name), "PGHOST": name, "PGPORT": strconv.Itoa(int(c.Port)), "PGSSLMODE": "disable",
		"PGUSER": c.User, "PGPASSWORD": c.clientPassword(), "PGDATABASE": c.mainDatabase(),
	}
	if c.Standbys > 0 {
		s.Nodes = append(s.Nodes, name+readSuffix)
		s.Env["DATABASE_READ_URL"] = c.formatURL(name + readSuffix)
	}
	return s, nil
}

func (c *Config) checkFields() error {
	if err := cmp.Or(checkUserName("user", c.User), checkName("database", c.mainDatabase())); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(c.Users)) {
		if name == c.User {
			return service.Errorf("users."+name, "is the service's superuser; set its password with the field password")
		}
		if err := checkUserName("users."+name, name); err != nil {
			return err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.Databases)) {
		if name == c.mainDatabase() {
			return service.Errorf("databases."+name, "is the service's main database; initialize it with the field init")
		}
		if err := checkName("databases."+name, name); err != nil {
			return err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.Settings)) {
		if field := managedSettings[strings.ToLower(name)]; field != "" {
			return service.Errorf("settings."+name, "the service sets this itself; use its field %s", field)
		}
	}
	if c.Replication != synchronous && c.Standbys == 0 {
		return service.Errorf("replication", "there is no standby to replicate to; for example: standbys: 1")
	}
	return nil
}

// managedSettings has the field that replaces each.
var managedSettings = map[string]string{"port": "port", "synchronous_standby_names": "replication", "primary_conninfo": "standbys"}

func checkUserName(field, name string) error {
	if name == adminUser {
		return service.Errorf(field, "the service itself connects as %s; choose another name", name)
	}
	return checkName(field, name)
}

func checkName(field, name string) error {
	const maxNameBytes = 63
	if name == "" || len(name) > maxNameBytes || strings.ContainsAny(name, "\"=\n\x00") {
		return service.Errorf(field, "%q is not a name of 1 to %d bytes without double quotes or =; for example: shop", name, maxNameBytes)
	}
	return nil
}

func (c *Config) mainDatabase() string { return cmp.Or(c.Database, c.User) }

// clientPassword is never empty, since many applications insist on one.
func (c *Config) clientPassword() string { return cmp.Or(c.Password, defaultName) }

func (c *Config) isSynchronous() bool { return c.Standbys > 0 && c.Replication == synchronous }

func (c *Config) formatURL(host string) string {
	u := url.URL{
		Scheme: "postgres", User: url.UserPassword(c.User, c.clientPassword()), Host: fmt.Sprintf("%s:%d", host, c.Port),
		Path: "/" + c.mainDatabase(), RawQuery: "sslmode=disable",
	}
	return u.String()
}
