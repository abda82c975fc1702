package cluster

import (
	"maps"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/internal/inet"
	"github.com/seedbed-sim/seedbed/guest/world/internal/executable"
	"github.com/seedbed-sim/seedbed/guest/world/internal/placeholders"
	"github.com/seedbed-sim/seedbed/guest/world/internal/shellwords"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/sim"
)

// Command is an executable with its arguments and environment: one version of a node, or the program of a load.
type Command struct {
	Source executable.Source
	Fields executable.Fields
	Args   []string // without argv[0]
	Env    map[string]string

	Root, User, Workdir string     // as in the spec; each may be empty
	Setup               [][]string // counts only for the first version of a node
	Sidecars            []Sidecar
	// Image names a container image, which sets Root and has the defaults of User, Workdir and Env.
	Image string
	// RunsEntrypoint has the image replace Source.Command. Args, if there are any, then replace its CMD.
	RunsEntrypoint bool
	// FindField returns the path of one of those fields, which may be inherited.
	FindField func(name string) string
	// IsServer marks the real server of a service. SetupFields then has the field to which each command of Setup belongs.
	IsServer    bool
	SetupFields []string
	// Verify, if set, refuses a program that cannot play its part.
	Verify func(p *guest.Program) error

	// Cluster.openPrograms sets these.
	program *program
	root    *guest.Root      // nil for a WebAssembly program that needs none
	image   *guest.DiskImage // nil without a setup

	container *container // nil without an Image
}

// IsNative reports whether the program is no WebAssembly.
func (cmd *Command) IsNative() bool { return cmd.Source.Native }

// IsGoProgram reports whether seedbed builds the executable.
func (cmd *Command) IsGoProgram() bool { return cmd.Source.Command == "" }

// ListCommands returns the commands of all nodes and bystanders, with their sidecars.
func (c *Cluster) ListCommands() []*Command {
	loads := collect.Map(c.Bystanders, func(b *Bystander) *Command { return b.Command })
	return withSidecars(slices.Concat(listVersions(c.Nodes), loads)...)
}

// program is an opened executable.
type program struct {
	*executable.Program
	inspected      bool          // SDKs and the following are set
	listening      guest.Options // the Env and Assert by which it reports assertions
	completesSetup bool          // it can call SetupComplete
}

// configure completes options that have the command's arguments and variables.
func (cmd *Command) configure(o *guest.Options) {
	p := cmd.program
	o.Root = cmd.root
	o.User = cmd.User
	o.Image = cmd.image
	o.Env = slices.Concat(o.Env, p.listening.Env) // a copy, since runs share the original
	o.Assert = p.listening.Assert
}

func listVersions(nodes []*Node) []*Command {
	return slices.Concat(collect.Map(nodes, func(n *Node) []*Command { return n.Versions })...)
}

// launch is what the command line and the files of one start depend on.
type launch struct {
	id       sim.NodeID
	version  int               // counted from 0
	settings map[string]string // of the plan
	// joinedWith are the members at the time that the node joined, itself included; nil for a founder. They stay the same at
	// later starts: a node that crashed before it had written anything must bootstrap as it would have then.
	joinedWith []sim.NodeID
	addresses  *inet.Addresses // nil outside a run
}

// NodeOptions are what each node's program sees in its first version, with default settings.
func (c *Cluster) NodeOptions() []guest.Options {
	hosts, aliases := c.hosts(), c.aliases()
	return collect.Map(c.Nodes, func(n *Node) guest.Options {
		o := c.Machine
		o.Name, o.Hosts, o.Aliases = n.Name, hosts, aliases
		o.Memory = n.Group.Memory
		o.Delay = n.Delay
		o.Files = c.expandFiles(launch{id: n.ID})
		o.Args, o.Env = c.expandLaunch(launch{id: n.ID})
		return o
	})
}

func (c *Cluster) bystanderOptions(b *Bystander) guest.Options {
	return guest.Options{
		Name: b.Name, Hosts: c.hosts(), Aliases: c.aliases(), Memory: c.Machine.Memory, Limits: c.Machine.Limits,
		StartTime: c.Machine.StartTime,
	}
}

func (c *Cluster) expandFiles(l launch) map[string]string {
	if g := c.groupOf(l.id); g.Service != nil {
		return maps.Clone(g.Files)
	}
	files, scope := map[string]string{}, c.scopeOf(l)
	for name, text := range c.groupOf(l.id).Files {
		files[name] = scope.Expand(text)
	}
	return files
}

func (c *Cluster) expandLaunch(l launch) (args, env []string) {
	n, scope := c.Nodes[l.id-1], c.scopeOf(l)
	args, env = c.ExpandCommand(n.Versions[l.version], scope.Expand)
	if l.joinedWith != nil {
		args = append(args, collect.Map(n.Group.SpareArgs, scope.Expand)...)
	}
	return args, env
}

// ExpandCommand returns a command's argv and environment, with their placeholders filled in by expand. The command's variables
// override those of services, and an earlier service's those of a later one. Those of an image rank lowest.
func (c *Cluster) ExpandCommand(cmd *Command, expand func(text string) string) (args, env []string) {
	args = []string{cmd.Source.Name()}
	expanded := map[string]string{}
	if cmd.container != nil {
		args = append(args, cmd.container.args...)
		maps.Copy(expanded, cmd.container.Env)
	}
	for _, s := range slices.Backward(c.Services) {
		for name, value := range s.Env {
			switch {
			case cmd.IsServer:
			case s.Deployment != nil: // a password may look like a placeholder
				expanded[name] = value
			default:
				expanded[name] = expand(value)
			}
		}
	}
	for name, value := range cmd.Env {
		expanded[name] = expand(value)
	}
	if cmd.Workdir != "" {
		expanded["PWD"] = expand(cmd.Workdir)
	}
	for _, name := range slices.Sorted(maps.Keys(expanded)) {
		env = append(env, name+"="+expanded[name])
	}
	return append(args, collect.Map(cmd.Args, expand)...), env
}

// Scope returns the placeholders of a founder, with a plan's settings, or with the defaults if these are nil.
func (c *Cluster) Scope(id sim.NodeID, settings map[string]string) placeholders.Scope {
	return c.scopeOf(launch{id: id, settings: settings})
}

// scopeOf returns the placeholders of a node.
func (c *Cluster) scopeOf(l launch) placeholders.Scope {
	return placeholders.Scope{
		Value: func(name string) (string, bool) {
			switch {
			case name == "name":
				return c.Nodes[l.id-1].Name, true
			case name == "address":
				return l.addresses.Current(l.id, true).Format4(), true
			case c.Plain:
				return "", false
			case name == "index":
				return strconv.Itoa(1 + slices.Index(c.groupOf(l.id).IDs(), l.id)), true
			case c.Settings[name] == nil:
				return "", false
			}
			if value, drawn := l.settings[name]; drawn {
				return value, true
			}
			return c.Settings[name].defaultValue(), true
		},
		List: func(name string) (items []placeholders.Scope, ok bool) {
			if items = c.listServiceNodes(name, l.addresses); items != nil {
				return items, true
			}
			ids, ok := c.listNodes(l, name)
			for _, id := range ids {
				items = append(items, c.scopeOf(launch{id: id, settings: l.settings, addresses: l.addresses}))
			}
			return items, ok
		},
	}
}

// listNodes returns the nodes of {name:template}.
func (c *Cluster) listNodes(l launch, name string) (ids []sim.NodeID, ok bool) {
	members := l.joinedWith
	if members == nil {
		members = c.groupOf(l.id).Founders
	}
	switch i := slices.IndexFunc(c.Groups, func(g *Group) bool { return g.Name == name }); {
	case name == "members":
		return members, true
	case name == "peers":
		return slices.DeleteFunc(slices.Clone(members), func(id sim.NodeID) bool { return id == l.id }), true
	case name != "" && i >= 0:
		return c.Groups[i].Founders, true
	}
	return nil, false
}

// FormatCommandLine shows arguments as a shell would take them. The program "." goes by the name of its directory.
func (c *Cluster) FormatCommandLine(args []string) string {
	if dir, err := filepath.Abs(c.Dir); err == nil && args[0] == "." {
		args = append([]string{filepath.Base(dir)}, args[1:]...)
	}
	return shellwords.Join(args)
}
