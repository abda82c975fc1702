package world

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/guest/world/internal/cluster"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
)

// warnings are about the parts of a spec that have no effect. They are no errors, since released versions accept them.
func (r *resolver) warnings() []error {
	list := slices.Concat(r.warnOfLiteralPlaceholders(), r.warnOfProcesses(), r.warnOfStaleAddresses())
	for _, name := range slices.Sorted(maps.Keys(r.Settings)) {
		if !slices.Contains(r.cluster.UsedSettings, name) {
			list = append(list, r.ErrorAt("settings."+name, "%s", cluster.DescribeUnusedSetting(name)))
		}
	}
	for _, field := range r.listIgnoredFields() {
		list = append(list, r.ErrorAt(field, "%s; move it there, or remove it", cluster.IgnoredField))
	}
	return list
}

// listPlaceholder matches one such as {members:{name}:7000}.
var listPlaceholder = regexp.MustCompile(`\{[\pL_][\w.-]*:[^ {}]*(?:\{\w+\}[^ {}]*)+\}`)

// warnOfLiteralPlaceholders lists the placeholders in arguments and variables that are not replaced. The program may want them.
func (r *resolver) warnOfLiteralPlaceholders() (list []error) {
	known := "{name} and {address}"
	if !r.cluster.Plain {
		known = "{name}, {address}, {index}, settings, and lists such as {members:{name}:7000}"
	}
	scope, seen := r.cluster.Scope(1, nil), map[string]bool{}
	for _, t := range r.listTemplates() {
		for _, name := range append(placeholder.FindAllString(t.text, -1), listPlaceholder.FindAllString(t.text, -1)...) {
			if name == strings.ToUpper(name) && strings.Contains(t.text, "$"+name) { // a shell's variable
				continue
			}
			if strings.HasPrefix(scope.Expand(name), name[:strings.IndexAny(name, ":}")+1]) && !seen[t.path+name] {
				seen[t.path+name] = true
				list = append(list, r.ErrorAt(t.path, "%s is passed on literally; the placeholders here are %s", name, known))
			}
		}
	}
	return list
}

// template is the text of a field whose placeholders are filled in.
type template struct{ path, text string }

// listTemplates returns the arguments and variables of all nodes, and of the client program.
func (r *resolver) listTemplates() (list []template) {
	add := func(path string, texts []string) {
		t := template{path: path, text: strings.Join(texts, " ")}
		list = collect.AppendUnique(list, t)
	}
	addCommand := func(prefix string, args Words, env map[string]string) {
		add(prefix+".args", args)
		add(prefix+".env", slices.Sorted(maps.Values(env)))
	}
	for _, n := range r.nodes {
		g := n.group
		add(r.fieldOf(g, "args"), g.Args)
		add(r.fieldOf(g, "env"), slices.Sorted(maps.Values(g.Env)))
		add(r.fieldOf(g, "spare_args"), g.SpareArgs)
		addCommand(g.path+"nodes."+n.Name, n.Args, n.Env)
		for _, v := range n.versions {
			addCommand(v.path, v.Args, v.Env)
		}
	}
	for _, d := range r.listDeclarations() {
		add(d.prefix+"command", d.Command)
		add(d.prefix+"setup", slices.Concat(d.Setup...))
		add(d.prefix+"workdir", []string{d.Workdir})
		for _, name := range slices.Sorted(maps.Keys(d.Sidecars)) {
			s := d.Sidecars[name]
			add(d.prefix+"sidecars."+name, s.Command)
			addCommand(d.prefix+"sidecars."+name, s.Args, s.Env)
		}
	}
	if r.Workload.hasProgram() && r.Workload.Program == "" {
		addCommand("workload", r.Workload.Args, r.Workload.Env)
	}
	addCommand("clients", r.Clients.Args, r.Clients.Env)
	return list
}

// listUsedSettings returns the settings whose placeholder is filled in somewhere. The groups' files must have been read.
func (r *resolver) listUsedSettings() []string {
	texts := collect.Map(r.listTemplates(), func(t template) string { return t.text })
	texts = append(texts, r.listServerTemplates()...)
	for _, g := range r.groups {
		texts = slices.AppendSeq(texts, maps.Values(g.resolved.Files))
	}
	for _, a := range r.Operators {
		texts = append(texts, a.Request, a.Body)
		texts = slices.AppendSeq(texts, maps.Values(a.Header))
	}
	all := strings.Join(texts, " ")
	return slices.DeleteFunc(slices.Sorted(maps.Keys(r.Settings)), func(name string) bool { return !strings.Contains(all, "{"+name+"}") })
}

// listIgnoredFields returns the fields that are set, and that no node inherits.
func (r *resolver) listIgnoredFields() []string {
	fields := r.listIgnoredUpgrades()
	isSet := map[string]bool{"args": len(r.Args) > 0, "spare_args": len(r.SpareArgs) > 0, "ready": r.Ready != Readiness{}}
	for _, field := range slices.Sorted(maps.Keys(isSet)) {
		if isSet[field] && !slices.ContainsFunc(r.groups, func(g *group) bool { return slices.Contains(g.inherited, field) }) {
			fields = append(fields, field)
		}
	}
	return fields
}

// listIgnoredUpgrades returns the fields upgrade and versions that every node overrides.
func (r *resolver) listIgnoredUpgrades() (fields []string) {
	add := func(prefix string, upgrade Version, versions []Version) {
		if upgrade.isSet() {
			fields = append(fields, prefix+"upgrade")
		} else if len(versions) > 0 {
			fields = append(fields, prefix+"versions")
		}
	}
	inherited := false
	for _, g := range r.groups {
		runsGroupProgram := slices.ContainsFunc(g.nodes, func(n node) bool { return !n.hasProgram() })
		if slices.Contains(g.inherited, "versions") {
			inherited = inherited || runsGroupProgram
		} else if !runsGroupProgram {
			add(g.path, g.Upgrade, g.Versions)
		}
	}
	if !inherited {
		add("", r.Upgrade, r.Versions)
	}
	return fields
}
