package world

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/world/internal/placeholders"
	"github.com/seedbed-sim/seedbed/sim"
)

// Names that neither a group nor a setting may have.
var (
	builtinPlaceholders  = []string{"name", "address", "index", "members", "peers"}
	operatorPlaceholders = []string{"via"}
)

// listPlaceholder matches one such as {members:{name}:7000}.
var listPlaceholder = regexp.MustCompile(`\{[\pL_][\w-]*:[^ {}]*(?:\{\w+\}[^ {}]*)+\}`)

// launch is what the command line and the files of one start depend on.
type launch struct {
	id       sim.NodeID
	version  int               // counted from 0
	settings map[string]string // of the plan
	// joinedWith are the members at the time that the node joined, itself included; nil for a founder. They stay the same at
	// later starts: a node that crashed before it had written anything must bootstrap as it would have then.
	joinedWith []sim.NodeID
}

// nodeOptions are what each node's program sees in its first version, with default settings.
func (w *World) nodeOptions() ([]guest.Options, error) {
	w = w.resolve()
	hosts, aliases := w.hosts(), w.aliases()
	var list []guest.Options
	for _, g := range w.groups {
		if err := w.readFiles(g); err != nil {
			return nil, err
		}
		for _, id := range g.ids() {
			n, l := w.Nodes[id-1], launch{id: id}
			o := guest.Options{
				Name: n.Name, Hosts: hosts, Aliases: aliases, Memory: int64(g.Memory), Delay: n.Delay, Files: w.expandFiles(l),
				LyingSync: w.Faults.LyingSync, POSIX: w.Filesystem == posixRules, Limits: w.Limits.inBytes(),
			}
			if w.Restart == "boot" {
				o.Again = -1
			}
			o.Args, o.Env = w.expandCommand(l)
			list = append(list, o)
		}
	}
	return list, nil
}

func (w *World) readFiles(g *Group) error {
	g.contents = map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(g.Files)) {
		text, err := os.ReadFile(filepath.Join(w.Folder, g.Files[name]))
		if err != nil {
			return w.errorAt(w.fieldOf(g, "files."+name), "%v; name a file relative to this one, for example: {/etc/server.conf: server.conf}", err)
		}
		g.contents[strings.TrimPrefix(name, "/")] = string(text)
	}
	return nil
}

func (w *World) expandFiles(l launch) map[string]string {
	files, scope := map[string]string{}, w.scopeOf(l)
	for name, text := range w.groupOf(l.id).contents {
		files[name] = scope.Expand(text)
	}
	return files
}

func (w *World) expandCommand(l launch) (args, env []string) {
	n, scope := w.Nodes[l.id-1], w.scopeOf(l)
	v := w.versionsOf(n)[l.version]
	words := slices.Concat(Words{v.programName()}, n.group.Args, v.Args, n.Args)
	if l.joinedWith != nil {
		words = append(words, n.group.SpareArgs...)
	}
	for _, word := range words {
		args = append(args, scope.Expand(word))
	}
	variables := w.withServiceEnv(merged(n.group.Env, v.Env, n.Env))
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		env = append(env, name+"="+scope.Expand(variables[name]))
	}
	return args, env
}

// scopeOf returns the placeholders of a node.
func (w *World) scopeOf(l launch) placeholders.Scope {
	plain := w.isPlain()
	return placeholders.Scope{
		Value: func(name string) (string, bool) {
			switch {
			case name == "name":
				return w.Nodes[l.id-1].Name, true
			case name == "address":
				return guest.Address(l.id), true
			case plain:
				return "", false
			case name == "index":
				return strconv.Itoa(1 + slices.Index(w.groupOf(l.id).ids(), l.id)), true
			case w.Settings[name] == nil:
				return "", false
			}
			if value, drawn := l.settings[name]; drawn {
				return value, true
			}
			return w.Settings[name].defaultValue(), true
		},
		List: func(name string) (items []placeholders.Scope, ok bool) {
			if items = w.listServiceNodes(name); items != nil {
				return items, true
			}
			ids, ok := w.listNodes(l, name)
			for _, id := range ids {
				items = append(items, w.scopeOf(launch{id: id, settings: l.settings}))
			}
			return items, ok
		},
	}
}

// listNodes returns the nodes of {name:template}.
func (w *World) listNodes(l launch, name string) (ids []sim.NodeID, ok bool) {
	members := l.joinedWith
	if members == nil {
		members = w.groupOf(l.id).founders
	}
	switch g := w.findGroup(name); {
	case name == "members":
		return members, true
	case name == "peers":
		return slices.DeleteFunc(slices.Clone(members), func(id sim.NodeID) bool { return id == l.id }), true
	case name != "" && g != nil:
		return g.founders, true
	}
	return nil, false
}

// template is the text of a field whose placeholders are filled in.
type template struct{ path, text string }

// listTemplates returns the arguments and variables of all nodes, and of the client program.
func (w *World) listTemplates() (list []template) {
	add := func(path string, texts []string) {
		t := template{path: path, text: strings.Join(texts, " ")}
		if !slices.Contains(list, t) {
			list = append(list, t)
		}
	}
	addCommand := func(prefix string, args Words, env map[string]string) {
		add(prefix+".args", args)
		add(prefix+".env", slices.Sorted(maps.Values(env)))
	}
	for _, n := range w.Nodes {
		g := n.group
		add(w.fieldOf(g, "args"), g.Args)
		add(w.fieldOf(g, "env"), slices.Sorted(maps.Values(g.Env)))
		add(w.fieldOf(g, "spare_args"), g.SpareArgs)
		addCommand(g.path+"nodes."+n.Name, n.Args, n.Env)
		for _, v := range w.versionsOf(n) {
			addCommand(v.path, v.Args, v.Env)
		}
	}
	addCommand("clients", w.Clients.Args, w.Clients.Env)
	return list
}

// warnings are about the parts of a spec that have no effect. They are no errors, since released versions accept them.
func (w *World) warnings() []error {
	w = w.resolve()
	list := w.warnOfLiteralPlaceholders()
	used := w.listUsedSettings()
	for _, name := range slices.Sorted(maps.Keys(w.Settings)) {
		if !slices.Contains(used, name) {
			list = append(list, w.errorAt("settings."+name, "%s", describeUnusedSetting(name)))
		}
	}
	for _, field := range w.listIgnoredFields() {
		list = append(list, w.errorAt(field, "%s; move it there, or remove it", ignoredField))
	}
	return list
}

// warnOfLiteralPlaceholders lists the placeholders in arguments and variables that are not replaced. The program may want them.
func (w *World) warnOfLiteralPlaceholders() (list []error) {
	known := "{name} and {address}"
	if !w.isPlain() {
		known = "{name}, {address}, {index}, settings, and lists such as {members:{name}:7000}"
	}
	scope, seen := w.scopeOf(launch{id: 1}), map[string]bool{}
	for _, t := range w.listTemplates() {
		for _, name := range append(placeholder.FindAllString(t.text, -1), listPlaceholder.FindAllString(t.text, -1)...) {
			if strings.HasPrefix(scope.Expand(name), name[:strings.IndexAny(name, ":}")+1]) && !seen[t.path+name] {
				seen[t.path+name] = true
				list = append(list, w.errorAt(t.path, "%s is passed on literally; the placeholders here are %s", name, known))
			}
		}
	}
	return list
}
