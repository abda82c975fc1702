package compose

import (
	"cmp"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
)

// Spec is a translated project.
type Spec struct {
	Groups   []*Group
	Services []*Service
	Notes    []string // what was left out or guessed, one line each

	dir           string         // absolute; the spec's paths are relative to it
	published     map[int]string // the HOST:PORT behind each port of the host
	usesLocalhost bool           // some program connects to the published ports
}

// Group has the fields of a group in a cluster spec.
type Group struct {
	Name string `yaml:"-"`
	Dir  string `yaml:"-"` // of the main package; empty for an image
	Port int    `yaml:"-"` // the first that it publishes

	Program     string            `yaml:"program,omitempty"`
	Module      string            `yaml:"module,omitempty"`
	Tags        string            `yaml:"tags,omitempty"`
	Ldflags     string            `yaml:"ldflags,omitempty"`
	Native      bool              `yaml:"native,omitempty"`
	Image       string            `yaml:"image,omitempty"`
	Command     []string          `yaml:"command,omitempty,flow"`
	Args        []string          `yaml:"args,omitempty,flow"`
	Nodes       nodes             `yaml:"nodes,omitempty,flow"`
	Independent bool              `yaml:"independent_nodes,omitempty"`
	Aliases     []string          `yaml:"aliases,omitempty,flow"`
	User        string            `yaml:"user,omitempty"`
	Workdir     string            `yaml:"workdir,omitempty"`
	Env         map[string]string `yaml:"env,omitempty"`
	Files       map[string]string `yaml:"files,omitempty"`
	After       []string          `yaml:"after,omitempty,flow"`
	Ready       readiness         `yaml:"ready,omitempty,flow"`
	GracePeriod string            `yaml:"grace_period,omitempty"`
}

type nodes struct {
	count int
	name  string // of a single node, if the default does not suit
}

// IsZero implements yaml.IsZeroer.
func (n nodes) IsZero() bool { return n.count <= 1 && n.name == "" }

// MarshalYAML implements yaml.Marshaler.
func (n nodes) MarshalYAML() (any, error) {
	if n.count > 1 {
		return n.count, nil
	}
	return map[string]struct{}{n.name: {}}, nil
}

type readiness struct {
	Port    int    `yaml:"port,omitempty"`
	Command string `yaml:"command,omitempty"`
	Exit    bool   `yaml:"exit,omitempty"`
}

// Service has the fields of all kinds of services in a cluster spec.
type Service struct {
	Name    string   `yaml:"-"`
	Kind    string   `yaml:"kind"`
	Aliases []string `yaml:"aliases,omitempty,flow"`
	Port    int      `yaml:"port,omitempty"` // 0 for the kind's default

	Image       string              `yaml:"image,omitempty"`
	User        string              `yaml:"user,omitempty"`
	Password    string              `yaml:"password,omitempty"`
	Database    string              `yaml:"database,omitempty"`
	Init        []string            `yaml:"init,omitempty,flow"`
	Databases   map[string]database `yaml:"databases,omitempty"`
	Settings    map[string]string   `yaml:"settings,omitempty"`
	Standbys    int                 `yaml:"standbys,omitempty"`
	Replication string              `yaml:"replication,omitempty"`
	Replicas    int                 `yaml:"replicas,omitempty"`
	MasterName  string              `yaml:"master_name,omitempty"`

	Brokers           int              `yaml:"brokers,omitempty"`
	AutoCreateTopics  bool             `yaml:"auto_create_topics,omitempty"`
	MinInSyncReplicas int              `yaml:"min_insync_replicas,omitempty"`
	MinSessionTimeout string           `yaml:"min_session_timeout,omitempty"`
	Topics            map[string]topic `yaml:"topics,omitempty"`
	TLS               bool             `yaml:"tls,omitempty"`
	SASL              sasl             `yaml:"sasl,omitempty,flow"`

	Buckets []string `yaml:"buckets,omitempty,flow"`

	port          int    // also if it is the default
	partitions    int    // of a topic that states none
	optionalImage string // that the host's installation replaces
}

type database struct {
	Init []string `yaml:"init,omitempty,flow"`
}

type topic struct {
	Partitions int  `yaml:"partitions"`
	Replicas   int  `yaml:"replicas,omitempty"`
	Compact    bool `yaml:"compact,omitempty"`
}

type sasl struct {
	Users map[string]string `yaml:"users"`
}

func (s *Service) address() string { return fmt.Sprintf("%s:%d", s.Name, s.port) }

func (s *Spec) findService(kind string) *Service {
	return collect.Find(s.Services, func(service *Service) bool { return service.Kind == kind })
}

func (s *Spec) hasName(name string) bool {
	return slices.ContainsFunc(s.Groups, func(g *Group) bool { return g.Name == name || slices.Contains(g.Aliases, name) }) ||
		slices.ContainsFunc(s.Services, func(other *Service) bool { return other.Name == name || slices.Contains(other.Aliases, name) })
}

func (s *Spec) notef(subject, format string, args ...any) {
	s.Notes = collect.AppendUnique(s.Notes, subject+": "+strings.Join(strings.Fields(fmt.Sprintf(format, args...)), " "))
}

// UseLocalhost makes the published ports reachable as they are from the host.
func (s *Spec) UseLocalhost() { s.usesLocalhost = true }

var groupName = regexp.MustCompile(`[a-zA-Z][\w-]*[a-zA-Z\d]`)

// AddHostProgram adds a main package that developers run beside the containers, in the project's directory.
func (s *Spec) AddHostProgram(dir string) *Group {
	g := &Group{Name: cmp.Or(groupName.FindString(nameExecutable(dir)), "app"), Workdir: "/app", Files: map[string]string{"/app": "."}}
	for s.hasName(g.Name) {
		g.Name += "-app"
	}
	for _, other := range s.Groups {
		if other.Image != "" {
			g.After = append(g.After, other.Name)
		}
	}
	s.setPackage(g, dir)
	s.UseLocalhost()
	s.notef(g.Name, "is not in the compose file; add the args and env that it needs")
	s.Groups = append(s.Groups, g)
	return g
}

// relativize keeps the empty path.
func (s *Spec) relativize(name string) string { return formatRelative(s.dir, name) }

func formatRelative(dir, name string) string {
	relative, err := filepath.Rel(dir, name)
	if err != nil {
		return name
	}
	if relative != "." && filepath.IsLocal(relative) {
		return "./" + relative
	}
	return relative
}

// Format returns the fields groups, forward and services. It ends within the last service.
func (s *Spec) Format() string {
	var text strings.Builder
	if len(s.Groups) > 0 {
		text.WriteString("\ngroups:\n")
	}
	for _, g := range s.Groups {
		writeField(&text, "  ", g.Name, *g)
	}
	if s.usesLocalhost && len(s.published) > 0 {
		text.WriteString("\n# The published ports, which programs reach on localhost.\n")
		writeField(&text, "", "forward", s.published)
	}
	if len(s.Services) > 0 {
		text.WriteString("\nservices:\n")
	}
	for _, service := range s.Services {
		written := *service
		written.Aliases = collect.Filter(service.Aliases, func(name string) bool { return name != service.Name })
		writeField(&text, "  ", service.Name, written)
		for _, line := range s.suggestFields(service) {
			fmt.Fprintf(&text, "    # %s\n", line)
		}
	}
	return text.String()
}

func writeField[Value Group | Service | map[int]string](out *strings.Builder, indent, name string, value Value) {
	var text strings.Builder
	encoder := yaml.NewEncoder(&text)
	encoder.SetIndent(2)
	if err := encoder.Encode(map[string]Value{name: value}); err != nil {
		panic(err) // all these types can be encoded
	}
	for line := range strings.Lines(text.String()) {
		out.WriteString(indent + line)
	}
}

// suggestFields returns lines to fill in. Only the last service gets a pipeline, which may lead to any other.
func (s *Spec) suggestFields(service *Service) (lines []string) {
	if service.optionalImage != "" {
		lines = append(lines, "image: "+service.optionalImage+" # in place of the host's installation")
	}
	if service.Kind == postgresKind && len(service.Init) == 0 {
		lines = append(lines, "init: migrations # files or directories, unless a program creates the tables")
	}
	if service != s.Services[len(s.Services)-1] || service.Kind == s3Kind {
		return lines
	}
	from := `{log: 'accepted (\S+)'}`
	to := map[string]string{postgresKind: "select id from orders", redisKind: "{key: orders}"}[service.Kind]
	if kafka := s.findService(kafkaKind); kafka != nil {
		from = cmp.Or(to, from)
		to = fmt.Sprintf(`{topic: %s, match: '"id":(\d+)'}`, cmp.Or(cmp.Or(sortedKeys(kafka.Topics)...), "orders"))
	}
	lines = append(lines, "pipelines: # fill in: every ID in from must appear in to", "  - from: "+from, "    to: "+to)
	if service.Kind == postgresKind {
		lines = append(lines, "invariants: # queries that must return no row", "  no total is negative: select id from orders where total < 0")
	}
	return lines
}
