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
	"github.com/seedbed-sim/seedbed/internal/placeholders"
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

// warnings are about placeholders in arguments and variables that are not replaced. That is no error: the program may want them.
func (w *World) warnings() (list []error) {
	w = w.resolve()
	known := "{name} and {address}"
	if !w.isPlain() {
		known = "{name}, {address}, {index}, settings, and lists such as {members:{name}:7000}"
	}
	scope, seen := w.scopeOf(launch{id: 1}), map[string]bool{}
	scan := func(path string, texts []string) {
		text := strings.Join(texts, " ")
		for _, name := range append(placeholder.FindAllString(text, -1), listPlaceholder.FindAllString(text, -1)...) {
			if strings.HasPrefix(scope.Expand(name), name[:strings.IndexAny(name, ":}")+1]) && !seen[path+name] {
				seen[path+name] = true
				list = append(list, w.errorAt(path, "%s is passed on literally; the placeholders here are %s", name, known))
			}
		}
	}
	for _, g := range w.groups {
		scan(w.fieldOf(g, "args"), g.Args)
		scan(w.fieldOf(g, "env"), slices.Sorted(maps.Values(g.Env)))
		scan(w.fieldOf(g, "spare_args"), g.SpareArgs)
		for _, n := range g.Nodes {
			scan(g.path+"nodes."+n.Name+".args", n.Args)
			scan(g.path+"nodes."+n.Name+".env", slices.Sorted(maps.Values(n.Env)))
		}
	}
	return list
}
