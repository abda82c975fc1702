package postgres

import (
	"cmp"
	_ "embed" // for the scripts
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/guest/service"
	"github.com/seedbed-sim/seedbed/internal/services/realserver"
)

var (
	//go:embed scripts/setup.sh
	setupScript string
	//go:embed scripts/start.sh
	startScript string
	//go:embed scripts/postgresql.conf
	defaultSettings string
)

// standbySettings have standbys stream through the proxy, so that they follow a failover. All WAL is kept, since a server is rebuilt
// from the disk of the setup.
const standbySettings = `
primary_conninfo = 'host=%s port=%d user=%s sslmode=disable gssencmode=disable'
wal_keep_size = 1TB
wal_retrieve_retry_interval = 1s
wal_receiver_status_interval = 2s
hot_standby_feedback = on
`

// Deploy implements realserver.Config.
func (c *Config) Deploy(name string, files fs.FS) (*realserver.Deployment, error) {
	b := groupBuilder{config: c, specFiles: files, Group: realserver.Group{
		Command: slices.Concat([]string{"sh", "/seedbed/start.sh"}, c.listServerOptions(), []string{"-c", "cluster_name={name}"}),
		User:    "postgres", Workdir: "/data",
		Env: map[string]string{"PGDATA": "/data/db", "POSTGRES_USER": c.User, "POSTGRES_PASSWORD": c.Password, "POSTGRES_DB": c.mainDatabase()},
		Files: map[string]string{
			"etc/passwd":              "root:x:0:0::/root:/bin/sh\npostgres:x:999:999::/data:/bin/sh\n", // a root need not have the user
			"seedbed/setup.sh":        setupScript,
			"seedbed/start.sh":        startScript,
			"seedbed/postgresql.conf": defaultSettings,
			"seedbed/pg_hba.conf":     c.formatAccessRules(),
		},
	}}
	for i := range 1 + c.Standbys {
		b.Nodes = append(b.Nodes, realserver.NameServer(name, i))
	}
	if err := b.addSetup(); err != nil {
		return nil, err
	}
	if c.Standbys > 0 {
		b.Files["seedbed/postgresql.conf"] += fmt.Sprintf(standbySettings, name, c.Port, adminUser)
		b.addStep("standbys", "mark_standby")
	}
	start := func(r *realserver.Run) *service.Instance { return startCluster(c, name, r) }
	d := &realserver.Deployment{Root: c.Root, Image: c.Image, Groups: []realserver.Group{b.Group}, Start: start}
	if c.Standbys == 0 {
		d.MootFaults = []string{replicaLagKind, failoverKind}
	}
	return d, nil
}

// listServerOptions ends with the settings without which the server would be unreachable, or its log hidden.
func (c *Config) listServerOptions() (options []string) {
	for _, name := range slices.Sorted(maps.Keys(c.Settings)) {
		options = append(options, "-c", name+"="+c.Settings[name])
	}
	return append(options, "-c", "listen_addresses=*", "-c", "logging_collector=off")
}

// formatAccessRules demands a password of all users but those that the spec declares without one. The method md5 uses SCRAM if the
// password is stored for that.
func (c *Config) formatAccessRules() string {
	trusted := []string{adminUser}
	if c.Password == "" {
		trusted = append(trusted, quoteIdentifier(c.User))
	}
	for _, name := range slices.Sorted(maps.Keys(c.Users)) {
		if c.Users[name].Password == "" {
			trusted = append(trusted, quoteIdentifier(name))
		}
	}
	return "local all all trust\nhost all,replication " + strings.Join(trusted, ",") + " all trust\nhost all,replication all all md5\n"
}

// groupBuilder writes the setup. Each field of the spec has steps of its own, so that an error names its line.
type groupBuilder struct {
	realserver.Group
	config    *Config
	specFiles fs.FS
}

func (b *groupBuilder) addSetup() error {
	c := b.config
	field, advice := realserver.AdviseInstallation(c.Root, c.Image, "apt-get install postgresql or dnf install postgresql-server", "postgres:17")
	b.addStep(field, "create_cluster", advice)
	for _, name := range slices.Sorted(maps.Keys(c.Settings)) {
		b.addStep("settings."+name, "check_setting", name+"="+c.Settings[name])
	}
	// This is the first start, which fails if the settings contradict each other.
	b.addScript("settings", formatSQLCommand("create user "+adminUser+" superuser")+
		formatSQLCommand("alter user "+quoteIdentifier(c.User)+" password "+quoteLiteral(c.Password))+
		formatCreateDatabase(c.mainDatabase(), c.User))
	for _, name := range slices.Sorted(maps.Keys(c.Users)) {
		u := c.Users[name]
		b.addScript("users."+name, formatSQLCommand("create user "+quoteIdentifier(name)+" password "+quoteLiteral(u.Password)+" "+u.Options))
	}
	further := slices.Sorted(maps.Keys(c.Databases))
	for _, name := range further {
		b.addScript("databases."+name, formatCreateDatabase(name, cmp.Or(c.Databases[name].Owner, c.User)))
	}
	b.addExtensions(append([]string{c.mainDatabase()}, further...))
	err := b.addInit("init", c.mainDatabase(), Database{Init: c.Init})
	for _, name := range further {
		err = cmp.Or(err, b.addInit("databases."+name+".init", name, c.Databases[name]))
	}
	return err
}

func (b *groupBuilder) addExtensions(databases []string) {
	var script strings.Builder
	for _, database := range databases {
		for _, name := range b.config.Extensions {
			fmt.Fprintf(&script, "PGDATABASE=%s\n", realserver.QuoteWord(database))
			script.WriteString(formatSQLCommand("create extension if not exists " + quoteIdentifier(name) + " cascade"))
		}
	}
	if script.Len() > 0 {
		b.addScript("extensions", script.String())
	}
}

func (b *groupBuilder) addInit(field, name string, d Database) error {
	if len(d.Init) == 0 {
		return nil
	}
	var script strings.Builder
	fmt.Fprintf(&script, "PGDATABASE=%s POSTGRES_DB=%[1]s PGUSER=%s\n", realserver.QuoteWord(name), realserver.QuoteWord(cmp.Or(d.Owner, b.config.User)))
	for i, source := range d.Init {
		migrations, err := readMigrations(b.specFiles, source)
		if err != nil {
			return service.Errorf(field, "%v", err)
		}
		// A file keeps its relative path, by which psql reports errors.
		directory := fmt.Sprintf("seedbed/init/%d.%d", len(b.Setup), i)
		fmt.Fprintf(&script, "cd /%s\n", directory)
		for _, m := range migrations {
			relative := path.Join("/", m.path)[1:]
			b.Files[path.Join(directory, relative)] = m.text
			command := "run_sql --file"
			if path.Ext(relative) == ".sh" {
				command = "run_script"
			}
			fmt.Fprintf(&script, "%s %s\n", command, realserver.QuoteWord(relative))
		}
	}
	b.addScript(field, script.String())
	return nil
}

// addStep calls a function of setup.sh.
func (b *groupBuilder) addStep(field string, call ...string) {
	b.Setup = append(b.Setup, realserver.SetupStep{Field: field, Command: append([]string{"sh", "/seedbed/setup.sh"}, call...)})
}

// addScript runs shell commands while a server is up.
func (b *groupBuilder) addScript(field, script string) {
	file := fmt.Sprintf("seedbed/step%d.sh", len(b.Setup))
	b.Files[file] = script
	b.addStep(field, append([]string{"with_server", "/" + file}, b.config.listServerOptions()...)...)
}

func formatCreateDatabase(name, owner string) string {
	if name == defaultName {
		return formatSQLCommand("alter database " + name + " owner to " + quoteIdentifier(owner))
	}
	return formatSQLCommand("create database " + quoteIdentifier(name) + " owner " + quoteIdentifier(owner))
}

func formatSQLCommand(sql string) string {
	return "run_sql --command " + realserver.QuoteWord(sql) + "\n"
}

func quoteLiteral(s string) string    { return "'" + strings.ReplaceAll(s, "'", "''") + "'" }
func quoteIdentifier(s string) string { return `"` + strings.ReplaceAll(s, `"`, `""`) + `"` }
