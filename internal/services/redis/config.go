// Package redis is the service of the kind redis: real Redis servers and Sentinels behind a proxy that follows their protocol. The proxy
// routes connections, reports commands, and injects faults at writes. It executes no command itself, and elects no primary.
package redis

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/seedbed-sim/seedbed/guest/service"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/services/pipeline"
	"github.com/seedbed-sim/seedbed/internal/services/realserver"
)

func init() {
	service.Register(service.Kind{
		Name: "redis", Doc: "A real Redis server, optionally with replicas and Sentinels.", Faults: ownFaults,
		NewConfig: func() service.Config { return &Config{Port: serverPort} },
	})
}

const (
	adminUser  = "seedbed" // of the proxy's own commands, of replicas and of Sentinels; any password is accepted
	serverPort = 6379
)

// Config has the fields of the service in a spec.
type Config struct {
	Init     []string          `yaml:"init" example:"seed.redis" doc:"Files of commands, Lua or shell scripts, or directories of them, that create the initial data."`
	Password string            `yaml:"password" example:"secret" doc:"The default user's password. Default: none."`
	Users    map[string]User   `yaml:"users" example:"{worker: secret}" doc:"Further users, by name."`
	Modules  []string          `yaml:"modules" example:"/usr/lib/redis/modules/redisearch.so" doc:"Installed modules to load, each with its arguments."`
	Settings map[string]string `yaml:"settings" example:"{appendfsync: everysec}" doc:"Server settings, as in redis.conf."`
	Port     uint16            `yaml:"port" range:"1..65535" doc:"The TCP port. Default: 6379."`

	Replicas   int    `yaml:"replicas" range:"0..4" doc:"The number of replicas. With any, three Sentinels elect the primary."`
	MasterName string `yaml:"master_name" example:"cache" doc:"The name by which the Sentinels know the primary. Default: mymaster."`

	Root  string `yaml:"root" example:"./rootfs" doc:"A directory with Redis and a shell. Default: the host's installation."`
	Image string `yaml:"image" example:"redis:7" doc:"A container image, in place of root."`

	Pipelines []pipeline.Config `yaml:"pipelines" example:"[{from: {key: jobs}, to: {key: done}}]" doc:"Guarantees to check."`
}

// User is an entry of the access control list.
type User struct {
	Password string `yaml:"password" spec:"short" example:"secret" doc:"Default: any is accepted."`
	Rules    string `yaml:"rules" example:"allkeys +@read" doc:"Rules of ACL SETUSER. Default: all keys, channels and commands."`
}

// Open implements service.Config.
func (c *Config) Open(name string) (*service.Service, error) {
	if err := cmp.Or(c.checkFields(), c.checkReplication(name)); err != nil {
		return nil, err
	}
	if err := pipeline.Validate(c.Pipelines); err != nil {
		return nil, err
	}
	s := &service.Service{Nodes: []string{name}, Suffers: realserver.ProxySuffers, Evidence: c.stateEvidence(name)}
	s.Evidence = append(s.Evidence, pipeline.StateEvidence(name, c.Pipelines)...)
	s.Review = pipeline.ReviewSweep(name, c.Pipelines)
	s.Env = map[string]string{
		"REDIS_URL": c.formatURL(name), "REDIS_ADDR": formatAddress(name, c.Port),
		"REDIS_HOST": name, "REDIS_PORT": strconv.Itoa(int(c.Port)),
	}
	if c.Password != "" {
		s.Env["REDIS_PASSWORD"] = c.Password
	}
	if c.Replicas > 0 {
		s.Recovery = sentinelRecovery
		s.Env["REDIS_MASTER_NAME"] = c.masterName()
		s.Env["REDIS_SENTINELS"] = collect.Join(listSentinels(name), ",", func(e endpoint) string { return formatAddress(name, e.mappedPort) })
	}
	return s, nil
}

func (c *Config) checkFields() error {
	for _, name := range slices.Sorted(maps.Keys(c.Users)) {
		switch {
		case name == adminUser:
			return service.Errorf("users."+name, "the service itself connects as %s; choose another name", name)
		case name == "default" && c.Users[name].Password != "":
			return service.Errorf("users."+name, "set this user's password with the service's field password")
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.Settings)) {
		if !isWord(name) || strings.Contains(strings.TrimSpace(c.Settings[name]), "\n") {
			return service.Errorf("settings."+name, "is not one directive with a value on one line; for example: maxmemory: 64mb")
		}
		if advice := managedSettings[strings.ToLower(name)]; advice != "" {
			return service.Errorf("settings."+name, "the service sets this itself; %s", advice)
		}
		if strings.EqualFold(name, "cluster-enabled") && c.Settings[name] != "no" {
			return service.Errorf("settings."+name, "the service does not run Redis Cluster; use a group of nodes with a command")
		}
	}
	return nil
}

func (c *Config) checkReplication(name string) error {
	switch {
	case c.Replicas == 0 && c.MasterName != "":
		return service.Errorf("master_name", "there are no Sentinels without replicas; for example: replicas: 2")
	case !isWord(c.masterName()):
		return service.Errorf("master_name", "%q is not a name of letters, digits and .-_; for example: mymaster", c.MasterName)
	}
	for _, e := range c.listEndpoints(name) {
		if c.Replicas > 0 && e.mappedPort == c.Port {
			return service.Errorf("port", "%d leads to %s; choose another, for example: 6379", c.Port, e.host)
		}
	}
	return nil
}

var managedSettings = map[string]string{
	"port": "use its field port", "requirepass": "use its field password", "user": "use its field users", "aclfile": "use its field users",
	"replicaof": "use its field replicas", "slaveof": "use its field replicas",
}

func isWord(s string) bool {
	isOther := func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune(".-_", r)
	}
	return s != "" && !strings.ContainsFunc(s, isOther)
}

func (c *Config) formatURL(host string) string {
	u := url.URL{Scheme: "redis", Host: formatAddress(host, c.Port)}
	if c.Password != "" {
		u.User = url.UserPassword("default", c.Password)
	}
	return u.String()
}

func formatAddress(host string, port uint16) string { return fmt.Sprintf("%s:%d", host, port) }
