package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/internal/assertions"
	"github.com/seedbed-sim/seedbed/guest/internal/provision"
	"github.com/seedbed-sim/seedbed/guest/world/internal/executable"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
)

// installer opens the programs of a cluster, gives them their files, and checks that they can start.
type installer struct {
	*Cluster
	builder *executable.Builder
	opened  map[executable.Source]*program
	checked map[string]bool // commands that differ only in their placeholders are tried once
}

// machine is a node or a bystander, as far as it is the same in all runs.
type machine struct {
	options guest.Options
	files   map[string]string        // see Group.Files
	mounts  map[string]string        // see Group.Mounts
	expand  func(text string) string // fills in placeholders, with the default settings
	setUp   bool                     // the first version is installed, and options have its Image
}

// openPrograms opens each distinct source of the nodes once, and then that of each bystander, last first. The scenario's digest
// depends on this order.
func (c *Cluster) openPrograms(ctx context.Context, builder *executable.Builder) error {
	in := installer{Cluster: c, builder: builder, opened: map[executable.Source]*program{}, checked: map[string]bool{}}
	for i, o := range c.NodeOptions() {
		n := c.Nodes[i]
		m := &machine{options: o, files: n.Group.Files, mounts: n.Group.Mounts, expand: c.Scope(n.ID, nil).Expand}
		for _, v := range n.Versions {
			if err := in.installCommand(ctx, m, v); err != nil {
				return err
			}
		}
	}
	for _, b := range slices.Backward(c.Bystanders) {
		clear(in.opened)
		m := &machine{options: c.bystanderOptions(b), expand: c.Scope(1, nil).Expand}
		if err := in.installCommand(ctx, m, b.Command); err != nil {
			return err
		}
	}
	return nil
}

func (in *installer) installCommand(ctx context.Context, m *machine, cmd *Command) error {
	mounts := map[string]string{}
	maps.Copy(mounts, m.mounts)
	commands := withSidecars(cmd)
	for _, each := range commands {
		if err := in.openProgram(ctx, m, each, mounts); err != nil {
			return err
		}
	}
	setup := collect.Map(cmd.Setup, func(args []string) []string { return collect.Map(args, m.expand) })
	for _, args := range setup {
		maps.Copy(mounts, in.findNamedFiles(cmd, args))
	}
	if cmd.IsServer { // its arguments name no files beside the spec
		clear(mounts)
	}
	if cmd.IsNative() || cmd.Root+cmd.User != "" || len(mounts)+len(setup)+len(cmd.Sidecars) > 0 {
		root, err := in.builder.OpenRoot(cmd.Root, mounts)
		if err != nil {
			return in.ErrorAt(cmd.FindField("root"), "%v", err)
		}
		cmd.root = root
	}
	if !m.setUp && len(setup) > 0 {
		if err := in.runSetup(m, cmd, setup, mounts); err != nil {
			return err
		}
	}
	m.setUp = true
	cmd.image = m.options.Image
	for _, each := range commands {
		each.root = cmd.root
		if err := in.checkCommand(m, each); err != nil {
			return err
		}
	}
	return nil
}

// runSetup gives a machine its image. The commands do not see the files and variables that use a setting: a copy of the default
// value would silently be that of every seed.
func (in *installer) runSetup(m *machine, cmd *Command, setup [][]string, mounts map[string]string) error {
	if cmd.IsServer {
		return in.runServerSetup(m, cmd, setup)
	}
	o := in.describeStart(m, cmd)
	o.Files = maps.Clone(o.Files)
	for setting := range in.Settings {
		placeholder := "{" + setting + "}"
		maps.DeleteFunc(o.Files, func(name, _ string) bool { return strings.Contains(m.files[name], placeholder) })
		o.Env = slices.DeleteFunc(o.Env, func(variable string) bool {
			name, _, _ := strings.Cut(variable, "=")
			return strings.Contains(cmd.Env[name], placeholder)
		})
	}
	for name := range m.files {
		if _, shown := o.Files[name]; !shown {
			delete(mounts, path.Join("/", name)) // an executable is mounted too
		}
	}
	root, err := in.builder.OpenRoot(cmd.Root, mounts)
	if err != nil {
		return in.ErrorAt(cmd.FindField("root"), "%v", err)
	}
	o.Root = root
	image, err := guest.RunSetup(o, setup, in.builder.Progress)
	if err == nil {
		m.options.Image = image
		return nil
	}
	field := cmd.FindField("setup")
	failed, known := errors.AsType[*provision.SetupError](err)
	if !known {
		return in.explainRefusal(cmd, field, "", err)
	}
	if len(setup) > 1 {
		field = fmt.Sprintf("%s[%d]", field, failed.Index)
	}
	return in.explainRefusal(cmd, field, setup[failed.Index][0], err)
}

// openProgram adds the host's files that a command needs to mounts.
func (in *installer) openProgram(ctx context.Context, m *machine, cmd *Command, mounts map[string]string) error {
	cmd.Source.Command = m.expand(cmd.Source.Command)
	cmd.Workdir = m.expand(cmd.Workdir)
	if err := in.applyImage(ctx, m, cmd); err != nil {
		return err
	}
	if in.opened[cmd.Source] == nil {
		opened, err := in.builder.Open(ctx, cmd.Source, cmd.Fields)
		if err != nil {
			return err
		}
		in.opened[cmd.Source] = &program{Program: opened}
	}
	cmd.program = in.opened[cmd.Source]
	maps.Copy(mounts, cmd.program.Mounts)
	if cmd.Source.Command != "" {
		args, _ := in.ExpandCommand(cmd, m.expand)
		maps.Copy(mounts, in.findNamedFiles(cmd, cmd.listWrittenArgs(args)))
	}
	return nil
}

// describeStart returns the options with which a machine starts a command.
func (in *installer) describeStart(m *machine, cmd *Command) guest.Options {
	o := m.options
	o.Args, o.Env = in.ExpandCommand(cmd, m.expand)
	o.Root = cmd.root
	o.User = cmd.User
	return o
}

// checkCommand also inspects the program, since the executable of a command is known only once a machine has found it.
func (in *installer) checkCommand(m *machine, cmd *Command) error {
	p := cmd.program
	key := fmt.Sprintf("%p %p %q %q %q", p, cmd.root, cmd.User, cmd.Args, cmd.Env)
	if !in.checked[key] {
		in.checked[key] = true
		if err := p.Code.Check(in.describeStart(m, cmd)); err != nil {
			return in.explainRefusal(cmd, cmd.Fields.Program, cmd.Source.Command, err)
		}
	}
	if !p.inspected {
		p.inspected = true
		p.SDKs = assertions.CountSDKs(p.Code)
		p.completesSetup = assertions.CanCompleteSetup(p.Code)
		emitAssertions(p.Code, &p.listening)
	}
	if cmd.Verify == nil {
		return nil
	}
	return cmd.Verify(p.Code)
}

// explainRefusal places the failure of the executable of this name in the spec, and adds what only the host can tell.
func (in *installer) explainRefusal(cmd *Command, field, name string, err error) error {
	if _, unknown := errors.AsType[*provision.UserError](err); unknown {
		if cmd.container != nil && cmd.User == cmd.container.User {
			return in.ErrorAt(cmd.FindField("image"), "its USER: %v", err)
		}
		return in.ErrorAt(cmd.FindField("user"), "%v", err)
	}
	if errors.Is(err, provision.ErrWorkdir) {
		return in.ErrorAt(cmd.FindField("workdir"), "%v", err)
	}
	if _, refused := errors.AsType[*provision.ExecError](err); !refused || name == "" || cmd.RunsEntrypoint {
		return in.ErrorAt(field, "%v", err)
	}
	hostPath := in.builder.HostPath(name)
	info, missing := os.Stat(hostPath)
	hint := ""
	switch isPath := strings.Contains(name, "/"); {
	case path.IsAbs(name):
		if missing == nil && cmd.Root == "" {
			hint = "; a node sees only the host's system directories, so name other files relative to this file, or add them to files"
		}
	case !isPath:
		if missing == nil {
			hint = "; the file beside this one is ./" + name
		}
	case missing != nil:
		hint = "; there is no " + hostPath + " on the host: name a file relative to this one"
	case info.IsDir():
		hint = "; it is a directory: a Go package needs program and native: true"
	case info.Mode()&0o100 == 0:
		hint = "; run chmod +x " + hostPath
	}
	return in.ErrorAt(field, "%v%s", err, hint)
}
