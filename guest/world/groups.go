package world

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/seedbed-sim/seedbed/guest/service"
	"github.com/seedbed-sim/seedbed/guest/world/internal/executable"
	_ "github.com/seedbed-sim/seedbed/internal/services/kafka" // registers its kind
	_ "github.com/seedbed-sim/seedbed/internal/services/s3"    // registers its kind
)

// Group is a set of nodes that run one program, such as the replicas of a store. Its fields mean what those of World do, which are
// their defaults. Args, SpareArgs, Ready and versions are inherited only along with Program; Env, Files and Forward are merged.
type Group struct {
	Name string `yaml:"-"`

	Program          string `yaml:"program"`
	Process          `yaml:",inline"`
	Module           string            `yaml:"module"`
	Tags             Tags              `yaml:"tags"`
	Ldflags          string            `yaml:"ldflags"`
	Args             Words             `yaml:"args"`
	Env              map[string]string `yaml:"env"`
	Files            map[string]string `yaml:"files"`
	Memory           Size              `yaml:"memory"`
	Nodes            Nodes             `yaml:"nodes"` // none means one; those of Count are named after the group
	IndependentNodes bool              `yaml:"independent_nodes"`
	// Output has rules for this group alone. Their roles are called GROUP.ROLE.
	Output    []Line      `yaml:"output"`
	Faults    GroupFaults `yaml:"faults"`
	Tolerates Tolerance   `yaml:"tolerates"`
	// After names the groups that must be ready before this one starts.
	After     Words     `yaml:"after"`
	Ready     Readiness `yaml:"ready"`
	Versions  []Version `yaml:"versions"`
	Upgrade   Version   `yaml:"upgrade"`
	Rollback  *bool     `yaml:"rollback"`
	Spares    int       `yaml:"spares"`
	SpareArgs Words     `yaml:"spare_args"`

	Forward     map[string]string `yaml:"forward"`
	GracePeriod *time.Duration    `yaml:"grace_period"`
	// SRV has the port of each service, for the records _SERVICE._tcp.GROUP.
	SRV map[string]uint16 `yaml:"srv"`
	// Aliases are further host names of all its nodes.
	Aliases Words `yaml:"aliases"`
}

// Groups are in the order in which their nodes are numbered.
type Groups []Group

// UnmarshalYAML implements yaml.Unmarshaler.
func (l *Groups) UnmarshalYAML(n *yaml.Node) error {
	n, err := validateNode(n, groupsForm())
	if err != nil {
		return err
	}
	for pair := range slices.Chunk(n.Content, 2) { // a map would lose the order
		g := Group{Name: pair[0].Value}
		if err := pair[1].Decode(&g); err != nil {
			return err
		}
		*l = append(*l, g)
	}
	return nil
}

// GroupFaults changes which kinds of faults strike a group.
type GroupFaults struct {
	With    []string `yaml:"with"`
	Without []string `yaml:"without"`
	Only    []string `yaml:"only"` // in place of the world's kinds; empty but not nil for none
}

// UnmarshalYAML implements yaml.Unmarshaler.
func (f *GroupFaults) UnmarshalYAML(n *yaml.Node) error {
	n, err := validateNode(n, groupFaultsForm())
	if err != nil {
		return err
	}
	if n.Kind == yaml.ScalarNode {
		f.Only = []string{}
		return nil
	}
	type fields GroupFaults
	return n.Decode((*fields)(f))
}

// Tolerance is how many nodes of a group may stay broken for ever: a number, or "minority", which is the default.
type Tolerance string

const minority Tolerance = "minority"

// Readiness says when a node is ready, by one of its fields. The zero value means: once its program has started.
type Readiness struct {
	Port uint16  `yaml:"port"` // on which it listens for other machines
	Log  Pattern `yaml:"log"`  // matches a line that it prints
	// Command is a command line that runs on the node every second, until it exits with 0.
	Command string `yaml:"command"`
	// Exit makes the program a job: it is ready once it has exited with 0, and does not start again.
	Exit bool `yaml:"exit"`
}

// Version is one version of a group's program. What it leaves empty is as the group has it.
type Version struct {
	Program string `yaml:"program"`
	Process `yaml:",inline"`
	// Module is module@version. If the group's go.mod requires that module, the program is built with that version of it. Otherwise
	// it names a published main package.
	Module string `yaml:"module"`
	// Revision is a commit of the git repository that has the program.
	Revision string            `yaml:"revision"`
	Args     Words             `yaml:"args"` // follow the group's
	Env      map[string]string `yaml:"env"`

	path     string   // of its field in errors
	prefixes []string // of the paths from which it inherits fields, innermost first
}

// UnmarshalYAML implements yaml.Unmarshaler.
func (v *Version) UnmarshalYAML(n *yaml.Node) error {
	n, err := validateNode(n, versionForm())
	switch {
	case err != nil:
		return err
	case n.Kind != yaml.ScalarNode:
		type fields Version
		return n.Decode((*fields)(v))
	case executable.IsPath(n.Value):
		v.Program = n.Value
	case strings.Index(n.Value, "@") > 0 && !strings.Contains(n.Value, "@{"):
		v.Module = n.Value
	default:
		v.Revision = n.Value
	}
	return nil
}

func (v Version) isSet() bool {
	return v.Program+v.Module+v.Revision != "" || len(v.Args)+len(v.Env) > 0 || !v.isEmpty()
}

// Setting lists the values of which each plan draws one. A single value such as "1..64" or "10ms..2s" is a range of integers or
// durations. The first value is the default, towards which plans shrink.
type Setting []string

// UnmarshalYAML implements yaml.Unmarshaler.
func (s *Setting) UnmarshalYAML(n *yaml.Node) error { return decodeOneOrMany(n, (*[]string)(s)) }

// Service is simulated infrastructure that the programs use; see package service.
type Service struct {
	Name   string         `yaml:"-"`
	Kind   string         `yaml:"kind"` // empty means Name
	Faults GroupFaults    `yaml:"faults"`
	Config service.Config `yaml:"-"` // nil means the kind's defaults
	// Aliases are further host names of the service.
	Aliases Words `yaml:"aliases"`
}

// Services are in the order in which their nodes are numbered.
type Services []Service

// UnmarshalYAML implements yaml.Unmarshaler.
func (l *Services) UnmarshalYAML(n *yaml.Node) error {
	n, err := validateNode(n, servicesForm())
	if err != nil {
		return err
	}
	for pair := range slices.Chunk(n.Content, 2) { // a map would lose the order
		s := Service{Name: pair[0].Value}
		if err := pair[1].Decode(&s); err != nil {
			return err
		}
		if kind, ok := s.findKind(); ok {
			s.Config = kind.NewConfig()
			if err := pair[1].Decode(s.Config); err != nil {
				return err
			}
		}
		*l = append(*l, s)
	}
	return nil
}

func (s Service) findKind() (service.Kind, bool) {
	for _, k := range service.Kinds() {
		if k.Name == cmp.Or(s.Kind, s.Name) {
			return k, true
		}
	}
	return service.Kind{}, false
}
