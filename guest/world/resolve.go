package world

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/world/internal/cluster"
	"github.com/seedbed-sim/seedbed/guest/world/internal/executable"
	"github.com/seedbed-sim/seedbed/guest/world/internal/yamlform"
	"github.com/seedbed-sim/seedbed/internal/base/calendar"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/services/realserver"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// resolver turns a World into a cluster. It alone sees both, so it also has the checks and warnings, which name fields of the spec
// and depend on what these resolve to. It never changes the World.
type resolver struct {
	*World
	yamlform.Origin
	cluster *cluster.Cluster

	// These are parallel to the cluster's Groups, Nodes and Services, without the real servers of services.
	groups        []*group
	nodes         []node
	serviceErrors []error // of opening each
}

// group is a Group with the defaults that it inherits.
type group struct {
	Group
	resolved  *cluster.Group
	nodes     []node   // spares included
	path      string   // prefix of its fields in errors: "groups.store.", or empty for the top level
	inherited []string // of the top-level fields that come only with its program: args, spare_args, ready and versions
	runsLoad  bool     // see cluster.Group.RunsLoad
}

type node struct {
	Node
	group    *group
	versions []Version
}

// resolve checks a world and resolves it, except for the contents of files: see readFiles.
func resolve(w *World) (*resolver, error) {
	r := newResolver(w)
	if err := r.check(); err != nil {
		return nil, err
	}
	if err := r.resolveContainerFields(); err != nil {
		return nil, err
	}
	r.addClients()
	return r, r.addWorkload()
}

// newResolver resolves all but the load. It accepts an invalid world, since most checks need its result.
func newResolver(w *World) *resolver {
	c := &cluster.Cluster{
		Origin: yamlform.Origin{File: w.Name, Lines: w.lines}, Dir: w.Folder, Machine: resolveMachine(w),
		Faults: cluster.Faults(w.Faults), Kills: cluster.KillsByDefault(w.Faults.Without), Recovery: w.Recovery,
		Settings: map[string]cluster.Setting{}, Operators: map[string]cluster.Action{},
	}
	r := &resolver{World: w, Origin: c.Origin, cluster: c}
	r.addRules("", w.Output, nil)
	r.addGroups()
	r.serviceErrors = collect.Map(w.Services, r.addService)
	r.checkPipelineReferences()
	r.addClientGroup()
	r.numberServiceNodes()
	r.addOperators()
	for name, values := range w.Settings {
		c.Settings[name] = cluster.Setting(values)
	}
	for _, rule := range w.AllowPanics {
		c.AllowPanics = append(c.AllowPanics, cluster.PanicRule{Match: rule.Match.Regexp, Excuse: rule.Excuse})
	}
	c.Recovery = cmp.Or(c.Recovery, time.Minute)
	c.Doc = r.describe()
	c.IgnoredUpgrades = r.listIgnoredUpgrades()
	if len(r.groups) == 0 {
		return r
	}
	first := r.groups[0]
	c.Plain = len(c.Groups)+len(c.Services) == 1 && first.Name == "" && first.Tolerates == "" && !first.hasMixedPrograms() && !c.ChangesPerRun() &&
		!slices.ContainsFunc(r.listDeclarations(), declaration.runsNativeCode)
	return r
}

func resolveMachine(w *World) guest.Options {
	o := guest.Options{
		Memory: int64(w.Memory), LyingSync: w.Faults.LyingSync, POSIX: w.Filesystem == posixRules,
		Limits: guest.Limits{Disk: int64(w.Limits.Disk), SharedMemory: int64(w.Limits.SharedMemory), Output: int64(w.Limits.Output)},
	}
	o.StartTime = calendar.OrDefault(w.StartTime)
	if w.Restart == "boot" {
		o.Again = -1
	}
	return o
}

func (r *resolver) addGroups() {
	if len(r.Groups) == 0 && !r.testsServersAlone() {
		r.addGroup(&group{Group: Group{Nodes: r.Nodes, Spares: r.Spares}})
	}
	for _, g := range r.Groups {
		if g.Nodes == nil {
			g.Nodes = Count(1)
		}
		r.addGroup(&group{Group: g, path: "groups." + g.Name + "."})
	}
}

// addClientGroup adds the last group, if there is one, and so can resolve the order in which groups start.
func (r *resolver) addClientGroup() {
	if r.Clients.hasProgram() && len(r.Clients.Faults) > 0 {
		r.addGroup(r.newClientGroup())
	}
	for _, g := range r.groups {
		for _, name := range g.After {
			if other := r.findGroup(name); other != nil {
				g.resolved.After = append(g.resolved.After, other.resolved)
			}
		}
	}
}

func (r *resolver) addGroup(g *group) {
	r.applyDefaults(g)
	g.resolved = &cluster.Group{
		Name: g.Name, Tolerates: g.tolerated(), Faults: cluster.GroupFaults(g.Faults), SRV: g.SRV, Aliases: g.Aliases,
		Memory: int64(g.Memory), SpareArgs: g.SpareArgs,
		Ready:       cluster.Readiness{Port: g.Ready.Port, Log: g.Ready.Log.Regexp, Command: g.Ready.Command, Exit: g.Ready.Exit},
		MayRollBack: g.Rollback == nil || *g.Rollback, Independent: g.IndependentNodes, RunsLoad: g.runsLoad,
	}
	for i, n := range g.Nodes {
		if n.counted && g.Name != "" {
			n.Name = nameMember(g.Name, i+1)
		}
		g.resolved.Founders = append(g.resolved.Founders, r.addNode(g, n))
	}
	for i := range min(g.Spares, mostNodes) {
		g.resolved.Spares = append(g.resolved.Spares, r.addNode(g, Node{Name: nameMember(cmp.Or(g.Name, "n"), len(g.Nodes)+i+1)}))
	}
	r.addRules(g.path, g.Output, g.resolved)
	r.groups = append(r.groups, g)
	r.cluster.Groups = append(r.cluster.Groups, g.resolved)
}

func (r *resolver) addNode(g *group, spec Node) sim.NodeID {
	n := node{Node: spec, group: g, versions: r.listVersions(g, spec)}
	g.nodes = append(g.nodes, n)
	r.nodes = append(r.nodes, n)
	resolved := &cluster.Node{ID: sim.NodeID(len(r.cluster.Nodes) + 1), Name: n.Name, Group: g.resolved, Delay: n.Delay}
	for _, v := range n.versions {
		v.Args, v.Env = slices.Concat(g.Args, v.Args, n.Args), merged(g.Env, v.Env, n.Env)
		cmd := r.resolveCommand(g, v)
		r.addProbe(cmd, g, v)
		resolved.Versions = append(resolved.Versions, cmd)
	}
	r.cluster.Nodes = append(r.cluster.Nodes, resolved)
	return resolved.ID
}

// resolveCommand resolves every executable that a spec names: v has its program, arguments and variables, and g its build options.
func (r *resolver) resolveCommand(g *group, v Version) *cluster.Command {
	cmd := &cluster.Command{
		Source: executable.Source{
			Program: v.Program, ModuleDir: g.Module, Tags: g.Tags.String(), Ldflags: g.Ldflags,
			Release: v.Module, Revision: v.Revision, Pinned: len(r.With) > 0 && !g.runsLoad,
		},
		Fields: executable.Fields{Program: v.path, ModuleDir: r.fieldOf(g, "module")},
		Args:   v.Args, Env: v.Env,
	}
	r.applyProcess(cmd, g, v)
	return cmd
}

// listVersions lists the versions of a node, oldest first. There is at least one.
func (r *resolver) listVersions(g *group, n Node) []Version {
	list := []Version{{path: r.fieldOf(g, g.programField())}}
	switch {
	case n.hasProgram():
		list[0] = Version{Program: n.Program, Process: n.Process, path: g.path + "nodes." + n.Name + "." + n.programField()}
	case g.Upgrade.isSet():
		list = append(list, g.Upgrade)
		list[1].path = r.fieldOf(g, "upgrade")
	case len(g.Versions) > 0:
		list = slices.Clone(g.Versions)
		for i := range list {
			list[i].path = formatItem(r.fieldOf(g, "versions"), i)
		}
	}
	for i := range list {
		list[i] = g.completeVersion(list[i], n)
	}
	latest := list[len(list)-1]
	if r.Against == "" || g.runsLoad || latest.isPrebuilt() || latest.Module != "" || executable.IsCompiled(latest.Program) {
		return list
	}
	latest.Revision = ""
	earlier := latest
	earlier.Revision = r.Against
	return []Version{earlier, latest}
}

// completeVersion applies the defaults of the group, and the overrides of a node.
func (g *group) completeVersion(v Version, n Node) Version {
	command := v.Command
	if v.Program == "" && !v.hasCommand() && n.Image == "" { // a later image runs the same command, but a node's has its own
		v.Program, command = g.Program, g.Command
	}
	v.Process = n.inherit(v.inherit(g.Process))
	v.Command = command
	v.prefixes = []string{g.path + "nodes." + n.Name + ".", v.path + ".", g.path, ""}
	return v
}

func formatItem(list string, index int) string { return fmt.Sprintf("%s[%d]", list, index) }

// addRules adds the output rules of a group, or those of the top level if g is nil. prefix is the path of either.
func (r *resolver) addRules(prefix string, lines []Line, g *cluster.Group) {
	for i, l := range lines {
		if g != nil && l.Role != "" {
			l.Role = g.Name + "." + l.Role
		}
		r.cluster.Rules = append(r.cluster.Rules, cluster.Rule{
			Match: l.Match.Regexp, Fact: l.Fact, Role: l.Role, Never: l.Never, Excuse: l.Excuse, OneNode: l.OneNode,
			Group: g, Field: fmt.Sprintf("%soutput[%d]", prefix, i),
		})
	}
}

// addService adds a service without nodes if it cannot be opened.
func (r *resolver) addService(spec Service) error {
	c := r.cluster
	kind, known := spec.findKind()
	s := &cluster.Service{Name: spec.Name, Kind: kind, Faults: cluster.GroupFaults(spec.Faults)}
	c.Services = append(c.Services, s)
	if !known {
		return fmt.Errorf("no kind of service %q is registered", cmp.Or(spec.Kind, spec.Name))
	}
	if spec.Config == nil {
		spec.Config = kind.NewConfig()
	}
	opened, err := spec.Config.Open(spec.Name)
	if err != nil {
		return err
	}
	s.Service = *opened
	s.Aliases = slices.Concat(s.Aliases, spec.Aliases)
	c.Faults.Time = cmp.Or(c.Faults.Time, s.FaultTime)
	c.Recovery = cmp.Or(c.Recovery, s.Recovery)
	if config, hasServers := spec.Config.(realserver.Config); hasServers {
		return r.addServers(s, config)
	}
	return nil
}

func (r *resolver) numberServiceNodes() {
	for _, s := range r.cluster.Services {
		for range s.Nodes {
			s.IDs = append(s.IDs, sim.NodeID(r.cluster.CountNodes()+1))
		}
	}
}

// readFiles completes the cluster with the contents of its files, on which the use of settings depends too.
func (r *resolver) readFiles() error {
	for _, g := range r.groups {
		g.resolved.Files = map[string]string{}
		g.resolved.Mounts = map[string]string{}
		for _, name := range slices.Sorted(maps.Keys(g.Files)) {
			if err := r.addFile(g, name); err != nil {
				return r.ErrorAt(r.fieldOf(g, "files."+name), "%v; name a file relative to this one, for example: {/etc/server.conf: server.conf}", err)
			}
		}
	}
	r.cluster.UsedSettings = r.listUsedSettings()
	return nil
}

// addFile mounts directories. For native programs it also mounts binary files, in which braces are no placeholders, and executables,
// so that they keep their mode.
func (r *resolver) addFile(g *group, name string) error {
	if g.Files[name] == "" { // an empty directory
		g.resolved.Files[strings.Trim(name, "/")+"/"] = ""
		return nil
	}
	hostPath := filepath.Join(r.Folder, g.Files[name])
	info, err := os.Stat(hostPath)
	if err != nil && filepath.IsAbs(g.Files[name]) {
		hostPath = g.Files[name]
		info, err = os.Stat(hostPath)
	}
	if err == nil && info.IsDir() {
		if path.Join("/", name) == "/" {
			return errors.New("only the field root can replace /")
		}
		g.resolved.Mounts[path.Join("/", name)] = hostPath
		return nil
	}
	text, err := os.ReadFile(hostPath)
	if err != nil {
		return err
	}
	native := slices.ContainsFunc(g.nodes, func(n node) bool { return slices.ContainsFunc(n.versions, Version.runsNativeCode) })
	binary := native && slices.Contains(text, 0)
	if binary || native && info.Mode()&0o100 != 0 {
		g.resolved.Mounts[path.Join("/", name)] = hostPath
	}
	if !binary {
		g.resolved.Files[strings.TrimPrefix(name, "/")] = string(text)
	}
	return nil
}

func (r *resolver) applyDefaults(g *group) {
	if !g.hasProgram() && g.Versions == nil {
		g.Program, g.Command = r.Program, r.Command
		r.inheritProgramFields(g)
	}
	if !g.runsLoad {
		g.Process = g.inherit(r.Process)
	}
	g.Module, g.Tags, g.Ldflags = cmp.Or(g.Module, r.Module), orDefault(g.Tags, r.Tags), cmp.Or(g.Ldflags, r.Ldflags)
	g.Memory, g.Tolerates, g.Rollback = cmp.Or(g.Memory, r.Memory), cmp.Or(g.Tolerates, r.Tolerates), cmp.Or(g.Rollback, r.Rollback)
	g.Env, g.Files = merged(r.Env, g.Env), merged(r.Files, g.Files)
	g.IndependentNodes = g.IndependentNodes || r.IndependentNodes
}

func (r *resolver) inheritProgramFields(g *group) {
	if g.Args == nil {
		g.Args = r.Args
		g.inherited = append(g.inherited, "args")
	}
	if g.SpareArgs == nil {
		g.SpareArgs = r.SpareArgs
		g.inherited = append(g.inherited, "spare_args")
	}
	if g.Ready == (Readiness{}) {
		g.Ready = r.Ready
		g.inherited = append(g.inherited, "ready")
	}
	if !g.Upgrade.isSet() {
		g.Versions, g.Upgrade = r.Versions, r.Upgrade
		g.inherited = append(g.inherited, "versions")
	}
}

func orDefault[S ~[]E, E any](list, fallback S) S {
	if list == nil {
		return fallback
	}
	return list
}

// merged returns the union of maps. Later ones take precedence.
func merged(layers ...map[string]string) map[string]string {
	all := map[string]string{}
	for _, layer := range layers {
		maps.Copy(all, layer)
	}
	return all
}

// findGroup returns nil if there is no such group. The empty name stands for the spec's only group.
func (r *resolver) findGroup(name string) *group {
	return collect.Find(r.groups, func(g *group) bool { return g.Name == name || name == "" && len(r.Groups) == 1 })
}

// fieldOf is the path of a group's field, or that of the top-level field that it inherits.
func (r *resolver) fieldOf(g *group, field string) string {
	if r.Lines[g.path+field] == 0 && r.Lines[field] != 0 {
		return field
	}
	return g.path + field
}

// hasMixedPrograms reports whether some of the group's nodes have programs of their own.
func (g *group) hasMixedPrograms() bool {
	return slices.ContainsFunc(g.Nodes, Node.hasProgram)
}

// runsWebAssembly reports whether some version of some node is not native.
func (g *group) runsWebAssembly() bool {
	return slices.ContainsFunc(g.nodes, func(n node) bool {
		return slices.ContainsFunc(n.versions, func(v Version) bool { return !v.isNative() && !v.runsEntrypoint() })
	})
}

// tolerated is the number of nodes that may stay broken.
func (g *group) tolerated() int {
	if n, err := strconv.Atoi(string(g.Tolerates)); err == nil {
		return n
	}
	if g.Tolerates == "" && g.hasMixedPrograms() { // any of them may be the only one of its kind
		return 0
	}
	return len(g.Nodes) - nemesis.Majority(len(g.Nodes))
}

// describe is the scenario's Doc.
func (r *resolver) describe() string {
	parts := collect.Map(r.groups, func(g *group) string {
		program := g.Program
		if g.hasCommand() {
			program = g.Command[0]
		}
		return fmt.Sprintf("%d nodes of %s", len(g.Nodes), cmp.Or(program, g.Image, g.Name, "several versions"))
	})
	parts = append(parts, collect.Map(r.Services, func(s Service) string { return s.Name })...)
	return strings.Join(parts, ", ")
}
