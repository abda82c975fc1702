package world

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/seedbed-sim/seedbed/guest/world/internal/cluster"
	"github.com/seedbed-sim/seedbed/guest/world/internal/executable"
	"github.com/seedbed-sim/seedbed/guest/world/internal/shellwords"
)

// Process has the fields that may stand wherever a program does. Those of a node override those of a version, a group and the top
// level, in this order. Clients and the workload inherit none.
type Process struct {
	// Command is a Linux executable or script with its first arguments, in place of a Go program. It is looked up in the node's
	// PATH, or in World.Folder if it is a relative path.
	Command Words `yaml:"command"`
	// Native builds the Go program for linux/amd64, with cgo and os/exec, instead of for WebAssembly.
	Native *bool `yaml:"native"`
	// Race builds the Go program natively with the race detector, whose reports are violations.
	Race *bool `yaml:"race"`
	// Root is a directory of the host with the node's files. By default, native programs see the host's system directories.
	Root string `yaml:"root"`
	// Image is a container image, in place of Root: an OCI layout, an archive of "docker save" or a registry reference. It has the
	// defaults of the variables, User and Workdir. Without a Command or a program its entrypoint runs, and arguments replace its CMD.
	Image string `yaml:"image"`
	// User is a name or a UID, optionally followed by ":" and a group. The default is root.
	User string `yaml:"user"`
	// Workdir is the working directory, which is created for User. The default is /app for a command, and otherwise /.
	Workdir string `yaml:"workdir"`
	// Setup has commands that run once, before any seed. The node starts with the disk that they leave.
	Setup Commands `yaml:"setup"`
	// Sidecars run beside the program, by name.
	Sidecars map[string]Sidecar `yaml:"sidecars"`
}

// Commands are one command line, or a list of them.
type Commands []Words

// UnmarshalYAML implements yaml.Unmarshaler.
func (c *Commands) UnmarshalYAML(n *yaml.Node) error {
	*c = Commands{} // an empty list overrides an inherited one
	return decodeOneOrMany(n, (*[]Words)(c))
}

// Sidecar is a further program of a node: a Command, or a Go Program, which is built natively. It has the variables, user and working
// directory of the node's program, unless it overrides them.
type Sidecar struct {
	Program string            `yaml:"program"`
	Command Words             `yaml:"command"`
	Args    Words             `yaml:"args"`
	Env     map[string]string `yaml:"env"`
	User    string            `yaml:"user"`
	Workdir string            `yaml:"workdir"`
}

// UnmarshalYAML implements yaml.Unmarshaler. A string or a list is short for Command.
func (s *Sidecar) UnmarshalYAML(n *yaml.Node) error {
	if n.Kind != yaml.MappingNode {
		return n.Decode(&s.Command)
	}
	type fields Sidecar
	return n.Decode((*fields)(s))
}

func (s Sidecar) process() Process {
	return Process{Command: s.Command, Native: new(true), User: s.User, Workdir: s.Workdir}
}

// commandWorkdir keeps the files that a command names, such as ./lib, from hiding those of the system.
const commandWorkdir = "/app"

func processFields() []field {
	return []field{
		optional("command", "A Linux program with its arguments, in place of program: from the node's PATH, or ./FILE beside this file.", commandForm()),
		optional("native", "Builds the Go program as a Linux executable, with cgo and os/exec.", flagForm()),
		optional("race", "Builds the Go program natively with the race detector. A data race is a finding.", flagForm()),
		optional("root", "A directory with the node's files. Default: the host's system directories.", textForm("./rootfs")),
		optional("image", "A container image, in place of root: ./LAYOUT, ./ARCHIVE.tar or NAME:TAG. Its entrypoint is the default command.", textForm("./app.tar")),
		optional("user", "The user who runs the program: NAME, UID or UID:GID. Default: root.", textForm("postgres")),
		optional("workdir", "The working directory, which belongs to the user. Default: /app for a command, otherwise /.", textForm("/data")),
		optional("setup", "A command, or a list of them, that fills the disk once for all seeds.", setupForm()),
		optional("sidecars", "Further programs on the same machine, by name.", mapForm("{cache: redis-server, agent: {program: ./agent}}", sidecarForm())),
	}
}

func setupForm() form {
	f := wordsForm()
	f.Example = "initdb -D /data/pg"
	return orList(f)
}

func sidecarForm() form {
	f := commandForm()
	f.Fields = []field{
		optional("command", "A Linux program with its arguments.", commandForm()),
		optional("program", "A main package, in place of command. It is built natively.", textForm("./agent")),
		optional("args", "Its arguments.", wordsForm()),
		optional("env", "Environment variables, which override the node's.", envForm()),
		optional("user", "The user who runs it. Default: the node's.", textForm("redis")),
		optional("workdir", "Its working directory. Default: the node's.", textForm("/data")),
	}
	return f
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
	p.Race = cmp.Or(p.Race, outer.Race)
	if p.Root+p.Image == "" {
		p.Root, p.Image = outer.Root, outer.Image
	}
	p.User = cmp.Or(p.User, outer.User)
	p.Workdir = cmp.Or(p.Workdir, outer.Workdir)
	p.Setup = orDefault(p.Setup, outer.Setup)
	if p.Sidecars == nil {
		p.Sidecars = outer.Sidecars
	}
	return p
}

func (p Process) hasCommand() bool { return len(p.Command) > 0 }

func (p Process) isNative() bool {
	return p.hasCommand() || p.detectsRaces() || p.Native != nil && *p.Native
}

func (p Process) detectsRaces() bool { return p.Race != nil && *p.Race }

func (p Process) isEmpty() bool {
	return !p.hasCommand() && p.Native == nil && p.Race == nil && p.Root+p.Image+p.User+p.Workdir == "" && p.Setup == nil && p.Sidecars == nil
}

// runsNativeCode is isNative for the whole machine.
func (p Process) runsNativeCode() bool {
	return p.isNative() || p.Image != "" || len(p.Setup)+len(p.Sidecars) > 0
}

// programField is the name of the field that says what runs.
func (p Process) programField() string {
	if p.hasCommand() {
		return "command"
	}
	return "program"
}

func (n Node) hasProgram() bool     { return n.Program+n.Image != "" || n.hasCommand() }
func (g Group) hasProgram() bool    { return g.Program+g.Image != "" || g.hasCommand() }
func (v Version) hasProgram() bool  { return v.Program+v.Image != "" || v.hasCommand() }
func (c Clients) hasProgram() bool  { return c.Program+c.Image != "" || c.hasCommand() }
func (l Workload) hasProgram() bool { return l.Program+l.Image != "" || l.hasCommand() }

// runsEntrypoint reports whether only the image says what a completed version runs.
func (v Version) runsEntrypoint() bool {
	return v.Image != "" && v.Program+v.Module == "" && !v.hasCommand()
}

// isPrebuilt reports whether a completed version runs something other than a Go program.
func (v Version) isPrebuilt() bool { return v.hasCommand() || v.runsEntrypoint() }

// pickWorkdir returns "" if the image decides.
func (v Version) pickWorkdir(fallback string) string {
	if v.Image != "" {
		fallback = ""
	}
	return cmp.Or(v.Workdir, v.Env["PWD"], fallback)
}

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
func (r *resolver) applyProcess(cmd *cluster.Command, g *group, v Version) {
	cmd.Root = v.Root
	cmd.Image = v.Image
	cmd.User = v.User
	cmd.Workdir = v.Workdir
	cmd.FindField = func(name string) string { return r.findField(v.prefixes, name) }
	cmd.Source.Native = v.isNative()
	cmd.Source.Race = v.detectsRaces()
	if v.hasCommand() {
		cmd.Source = executable.Source{Command: v.Command[0], Native: true}
		cmd.Fields.Program = cmd.FindField("command")
		cmd.Args = slices.Concat(v.Command[1:], cmd.Args)
		cmd.Workdir = v.pickWorkdir(commandWorkdir)
	}
	if v.runsEntrypoint() {
		cmd.RunsEntrypoint = true
		cmd.Source = executable.Source{Command: v.Image, Native: true}
		cmd.Fields.Program = cmd.FindField("image")
	}
	for _, args := range v.Setup {
		cmd.Setup = append(cmd.Setup, args)
	}
	for _, name := range slices.Sorted(maps.Keys(v.Sidecars)) {
		sidecar := r.resolveSidecar(cmd, g, v, v.Sidecars[name], cmd.FindField("sidecars")+"."+name)
		cmd.Sidecars = append(cmd.Sidecars, cluster.Sidecar{Command: sidecar, Name: name})
	}
}

func (r *resolver) resolveSidecar(cmd *cluster.Command, g *group, v Version, s Sidecar, field string) *cluster.Command {
	sidecar := r.resolveCommand(g, Version{
		Program: s.Program, Args: s.Args, Env: merged(v.Env, s.Env),
		Process:  s.process().inherit(Process{Race: v.Race, Root: v.Root, Image: v.Image, User: v.User, Workdir: cmp.Or(cmd.Workdir, v.pickWorkdir("/"))}),
		prefixes: slices.Concat([]string{field + "."}, v.prefixes),
	})
	sidecar.Fields.Program = field
	return sidecar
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
		if err := cmp.Or(r.checkProcess(d), r.checkSetup(d), r.checkSidecars(d)); err != nil {
			return err
		}
	}
	for _, n := range r.cluster.Nodes {
		for _, later := range n.Versions[1:] {
			if len(later.Setup) > 0 && !slices.EqualFunc(later.Setup, n.Versions[0].Setup, slices.Equal) {
				return r.ErrorAt(later.FindField("setup"), "runs before the first boot, so a later version cannot have another; "+
					"migrate in its command, for example: sh -c './migrate && exec ./server'")
			}
		}
	}
	return nil
}

func (r *resolver) checkSetup(d declaration) error {
	for _, args := range d.Setup {
		if len(args) == 0 || args[0] == "" {
			return r.ErrorAt(d.prefix+"setup", "has an empty command; for example: setup: %s", setupForm().Example)
		}
		if strings.HasPrefix(args[0], "-") {
			return r.ErrorAt(d.prefix+"setup", "%s is no command: each item of the list is a whole command line; for example: setup: [%s]", args[0], setupForm().Example)
		}
		if err := r.refuseSettings(d.prefix+"setup", strings.Join(args, " ")); err != nil {
			return err
		}
	}
	return nil
}

func (r *resolver) checkSidecars(d declaration) error {
	for _, name := range slices.Sorted(maps.Keys(d.Sidecars)) {
		s := d.Sidecars[name]
		field := d.prefix + "sidecars." + name
		switch {
		case !hostName.MatchString(name):
			return r.ErrorAt(field, "%q is not a name, which has letters, digits and hyphens; for example: backup", name)
		case s.Program == "" && len(s.Command) == 0:
			return r.ErrorAt(field, "needs a command or a program; for example: command: %s", commandForm().Example)
		}
		if err := r.checkProcess(declaration{s.process(), field + ".", s.Program}); err != nil {
			return err
		}
	}
	return nil
}

func (r *resolver) checkProcess(d declaration) error {
	switch {
	case d.Image != "" && d.Root != "":
		return r.ErrorAt(d.prefix+"image", "takes the place of root; keep one of the two")
	case d.hasCommand() && d.program != "":
		return r.ErrorAt(d.prefix+"command", "takes the place of program; keep one of the two")
	case d.hasCommand() && d.Command[0] == "", !d.hasCommand() && r.Lines[d.prefix+"command"] != 0:
		return r.ErrorAt(d.prefix+"command", "is empty; for example: command: %s", commandForm().Example)
	case d.hasCommand() && d.Native != nil && !*d.Native:
		return r.ErrorAt(d.prefix+"native", "a command always runs natively; remove this")
	case d.hasCommand() && d.detectsRaces():
		return r.ErrorAt(d.prefix+"race", "seedbed does not build a command; name its main package with program, or remove this")
	case d.detectsRaces() && d.Native != nil && !*d.Native:
		return r.ErrorAt(d.prefix+"native", "the race detector needs a native program; remove this, or race")
	case d.Workdir != "" && !path.IsAbs(d.Workdir):
		return r.ErrorAt(d.prefix+"workdir", "%q is not an absolute path on the node; for example: workdir: /data", d.Workdir)
	case d.hasCommand():
		if err := r.refuseSettings(d.prefix+"command", d.Command[0]); err != nil {
			return err
		}
	}
	return cmp.Or(r.refuseSettings(d.prefix+"workdir", d.Workdir), r.refuseSettings(d.prefix+"image", d.Image))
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

// shellOperators are most likely meant for a shell if they stand alone.
var shellOperators = []string{"&&", "||", "|", "&", ">", ">>", "<", "2>&1"}

// warnOfProcesses lists the fields that do not do for native programs what they seem to.
func (r *resolver) warnOfProcesses() (list []error) {
	warnOfShell := func(field string, args Words) {
		if i := slices.IndexFunc(args, func(word string) bool { return slices.Contains(shellOperators, word) }); i >= 0 {
			list = append(list, r.ErrorAt(field, "%s is passed on literally, since no shell runs the command; write sh -c '…' for one", args[i]))
		}
	}
	for _, d := range r.listDeclarations() {
		warnOfShell(d.prefix+"command", d.Command)
		warnOfShell(d.prefix+"setup", slices.Concat(d.Setup...))
		for _, name := range slices.Sorted(maps.Keys(d.Sidecars)) {
			warnOfShell(d.prefix+"sidecars."+name, d.Sidecars[name].Command)
		}
	}
	commands := r.cluster.ListCommands()
	if !slices.ContainsFunc(commands, (*cluster.Command).IsGoProgram) {
		for _, field := range []string{"module", "tags", "ldflags", "race"} {
			if r.Lines[field] != 0 {
				list = append(list, r.ErrorAt(field, "it applies to Go programs, and the spec has only commands; remove it"))
			}
		}
	}
	if slices.ContainsFunc(commands, func(cmd *cluster.Command) bool { return !cmd.IsGoProgram() }) {
		const reason = "it does not apply to commands, whose threads may switch or stall at any system call"
		if r.Faults.NoPreemption {
			list = append(list, r.ErrorAt("faults.no_preemption", reason))
		}
		if r.Faults.ExactTimers {
			list = append(list, r.ErrorAt("faults.exact_timers", reason))
		}
	}
	return list
}

// addProbe adds the group's readiness command, which runs as a sidecar does.
func (r *resolver) addProbe(cmd *cluster.Command, g *group, v Version) {
	words, _ := shellwords.Split(g.Ready.Command) // checkReadiness reports an error
	if len(words) > 0 {
		probe := r.resolveSidecar(cmd, g, v, Sidecar{Command: words}, r.fieldOf(g, "ready.command"))
		cmd.Sidecars = append(cmd.Sidecars, cluster.Sidecar{Command: probe, Name: "ready.command", IsProbe: true})
	}
}

func (r *resolver) checkReadiness(g *group) error {
	ready := g.Ready
	words, err := shellwords.Split(ready.Command)
	switch {
	case !slices.Contains([]Readiness{{Port: ready.Port}, {Log: ready.Log}, {Command: ready.Command}, {Exit: ready.Exit}}, ready):
		return r.ErrorAt(r.fieldOf(g, "ready"), "needs exactly one of port, log, command and exit; for example: ready: {port: 8080}")
	case err != nil:
		return r.ErrorAt(r.fieldOf(g, "ready.command"), "%v", err)
	case ready.Command != "" && (len(words) == 0 || words[0] == ""):
		return r.ErrorAt(r.fieldOf(g, "ready.command"), "is empty; for example: command: pg_isready")
	}
	return nil
}
