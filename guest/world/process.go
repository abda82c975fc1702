package world

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/guest/world/internal/cluster"
	"github.com/seedbed-sim/seedbed/guest/world/internal/executable"
)

// Process has the fields that may stand wherever a program does. Those of a node override those of a version, a group and the top
// level, in this order. Clients and the workload inherit none.
type Process struct {
	// Command is a Linux executable or script with its first arguments, in place of a Go program. It is looked up in the node's
	// PATH, or in World.Folder if it is a relative path.
	Command Words `yaml:"command"`
	// Native builds the Go program for linux/amd64, with cgo and os/exec, instead of for WebAssembly.
	Native *bool `yaml:"native"`
	// Root is a directory of the host with the node's files. By default, native programs see the host's system directories.
	Root string `yaml:"root"`
	// User is a name or a UID, optionally followed by ":" and a group. The default is root.
	User string `yaml:"user"`
	// Workdir is the working directory, which is created for User. The default is /app for a command, and otherwise /.
	Workdir string `yaml:"workdir"`
}

// commandWorkdir keeps the files that a command names, such as ./lib, from hiding those of the system.
const commandWorkdir = "/app"

func processFields() []field {
	return []field{
		optional("command", "A Linux program with its arguments, in place of program: from the node's PATH, or ./FILE beside this file.", commandForm()),
		optional("native", "Builds the Go program as a Linux executable, with cgo and os/exec.", flagForm()),
		optional("root", "A directory with the node's files. Default: the host's system directories.", textForm("./rootfs")),
		optional("user", "The user who runs the program: NAME, UID or UID:GID. Default: root.", textForm("postgres")),
		optional("workdir", "The working directory, which belongs to the user. Default: /app for a command, otherwise /.", textForm("/data")),
	}
}

func commandForm() form {
	f := wordsForm()
	f.Example = "redis-server --port 6379"
	return f
}

// withProcess adds the fields of Process to a form.
func withProcess(f form) form {
	f.Fields = append(f.Fields, processFields()...)
	return f
}

// inherit fills the empty fields, except for Command, which is inherited as a program is.
func (p Process) inherit(outer Process) Process {
	p.Native = cmp.Or(p.Native, outer.Native)
	p.Root = cmp.Or(p.Root, outer.Root)
	p.User = cmp.Or(p.User, outer.User)
	p.Workdir = cmp.Or(p.Workdir, outer.Workdir)
	return p
}

func (p Process) hasCommand() bool { return len(p.Command) > 0 }

func (p Process) isNative() bool { return p.hasCommand() || p.Native != nil && *p.Native }

func (p Process) isEmpty() bool {
	return !p.hasCommand() && p.Native == nil && p.Root+p.User+p.Workdir == ""
}

// programField is the name of the field that says what runs.
func (p Process) programField() string {
	if p.hasCommand() {
		return "command"
	}
	return "program"
}

func (n Node) hasProgram() bool     { return n.Program != "" || n.hasCommand() }
func (g Group) hasProgram() bool    { return g.Program != "" || g.hasCommand() }
func (v Version) hasProgram() bool  { return v.Program != "" || v.hasCommand() }
func (c Clients) hasProgram() bool  { return c.Program != "" || c.hasCommand() }
func (l Workload) hasProgram() bool { return l.Program != "" || l.hasCommand() }

// findField returns the path of a field under the first prefix that has it in the file, or else under the last.
func (r *resolver) findField(prefixes []string, name string) (field string) {
	for _, prefix := range prefixes {
		field = prefix + name
		if r.Lines[field] != 0 {
			break
		}
	}
	return field
}

// applyProcess completes a command with the fields of Process.
func (r *resolver) applyProcess(cmd *cluster.Command, v Version) {
	cmd.Root = v.Root
	cmd.User = v.User
	cmd.Workdir = v.Workdir
	cmd.FindField = func(name string) string { return r.findField(v.prefixes, name) }
	cmd.Source.Native = v.isNative()
	if v.hasCommand() {
		cmd.Source = executable.Source{Command: v.Command[0], Native: true}
		cmd.Fields.Program = cmd.FindField("command")
		cmd.Args = slices.Concat(v.Command[1:], cmd.Args)
		cmd.Workdir = cmp.Or(v.Workdir, v.Env["PWD"], commandWorkdir)
	}
}

// declaration is one place of the spec where a program can stand, as it was written.
type declaration struct {
	Process
	prefix  string
	program string
}

func (r *resolver) listDeclarations() []declaration {
	list := []declaration{{r.Clients.Process, "clients.", r.Clients.Program}, {r.Workload.Process, "workload.", r.Workload.Program}}
	add := func(prefix string, g Group) {
		list = append(list, declaration{g.Process, prefix, g.Program}, declaration{g.Upgrade.Process, prefix + "upgrade.", g.Upgrade.Program})
		for i, v := range g.Versions {
			list = append(list, declaration{v.Process, formatItem(prefix+"versions", i) + ".", v.Program})
		}
		for _, n := range g.Nodes {
			list = append(list, declaration{n.Process, prefix + "nodes." + n.Name + ".", n.Program})
		}
	}
	add("", Group{Process: r.Process, Program: r.Program, Nodes: r.Nodes, Versions: r.Versions, Upgrade: r.Upgrade})
	for _, g := range r.Groups {
		add("groups."+g.Name+".", g)
	}
	return list
}

func (r *resolver) checkProcesses() error {
	for _, d := range r.listDeclarations() {
		if err := r.checkProcess(d); err != nil {
			return err
		}
	}
	return nil
}

func (r *resolver) checkProcess(d declaration) error {
	switch {
	case d.hasCommand() && d.program != "":
		return r.ErrorAt(d.prefix+"command", "takes the place of program; keep one of the two")
	case d.hasCommand() && d.Command[0] == "", !d.hasCommand() && r.Lines[d.prefix+"command"] != 0:
		return r.ErrorAt(d.prefix+"command", "is empty; for example: command: %s", commandForm().Example)
	case d.hasCommand() && d.Native != nil && !*d.Native:
		return r.ErrorAt(d.prefix+"native", "a command always runs natively; remove this")
	case d.Workdir != "" && !path.IsAbs(d.Workdir):
		return r.ErrorAt(d.prefix+"workdir", "%q is not an absolute path on the node; for example: workdir: /data", d.Workdir)
	case d.hasCommand():
		if err := r.refuseSettings(d.prefix+"command", d.Command[0]); err != nil {
			return err
		}
	}
	return r.refuseSettings(d.prefix+"workdir", d.Workdir)
}

// refuseSettings checks a text that is used once for all seeds.
func (r *resolver) refuseSettings(field, text string) error {
	for _, name := range slices.Sorted(maps.Keys(r.Settings)) {
		if strings.Contains(text, "{"+name+"}") {
			return r.ErrorAt(field, "%s must be the same for all seeds, so it cannot use the setting %s; use that in arguments, env or files", text, name)
		}
	}
	return nil
}
