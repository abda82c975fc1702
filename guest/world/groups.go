package world

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Group is a set of nodes that run one program, such as the replicas of a store. Its fields mean what those of World do, which are
// their defaults. Args, SpareArgs, Ready and versions are inherited only along with Program; Env and Files are merged.
type Group struct {
	Name string `yaml:"-"`

	Program          string            `yaml:"program"`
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

	// configure, if set, edits the options of each node in each run. It is for groups that this package adds, whose programs then
	// start with exactly those options.
	configure  func(r *harness.Run, o *guest.Options)
	runsClient bool // its program is that of the clients, which World.With leaves alone

	// Set by World.resolve.
	path      string       // prefix of its fields in errors: "groups.store.", or empty for the top level
	founders  []sim.NodeID // the members at the start
	spares    []sim.NodeID
	inherited []string          // of the top-level fields that come only with its program: args, spare_args, ready and versions
	contents  map[string]string // of Files, by path on the node; set by World.nodeOptions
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

// resolve returns the world as runs see it. It has at least one group, groups have their defaults, Nodes has the nodes of all groups
// with their spares, and Output has all rules. It accepts a world that Check refuses.
func (w *World) resolve() *World {
	if w.groups != nil {
		return w
	}
	r := *w
	r.Nodes, r.Output = nil, slices.Clone(w.Output)
	for i := range r.Output {
		r.Output[i].path = fmt.Sprintf("output[%d]", i)
	}
	if len(w.Groups) == 0 {
		r.addGroup(Group{Nodes: w.Nodes, Spares: w.Spares})
	}
	for _, g := range w.Groups {
		if g.path = "groups." + g.Name + "."; g.Nodes == nil {
			g.Nodes = Count(1)
		}
		r.addGroup(g)
	}
	if w.Clients.Program != "" && len(w.Clients.Faults) > 0 {
		r.addGroup(w.clientGroup())
	}
	for _, s := range w.Services {
		r.openService(s)
	}
	return &r
}

// addGroup adds a group and its nodes to a resolved world.
func (w *World) addGroup(group Group) *Group {
	g := &group
	w.applyDefaults(g)
	add := func(n Node) sim.NodeID {
		n.group = g
		w.Nodes = append(w.Nodes, n)
		return sim.NodeID(len(w.Nodes))
	}
	for i, n := range g.Nodes {
		if n.counted && g.Name != "" {
			n.Name = g.Name + strconv.Itoa(i+1)
		}
		g.founders = append(g.founders, add(n))
	}
	for i := range min(g.Spares, mostNodes) {
		g.spares = append(g.spares, add(Node{Name: cmp.Or(g.Name, "n") + strconv.Itoa(len(g.Nodes)+i+1)}))
	}
	for i, l := range g.Output {
		if l.group, l.path = g, fmt.Sprintf("%soutput[%d]", g.path, i); l.Role != "" {
			l.Role = g.Name + "." + l.Role
		}
		w.Output = append(w.Output, l)
	}
	w.groups = append(w.groups, g)
	return g
}

func (w *World) applyDefaults(g *Group) {
	if g.Program == "" && g.Versions == nil {
		g.Program = w.Program
		w.inheritProgramFields(g)
	}
	g.Module, g.Tags, g.Ldflags = cmp.Or(g.Module, w.Module), orDefault(g.Tags, w.Tags), cmp.Or(g.Ldflags, w.Ldflags)
	g.Memory, g.Tolerates, g.Rollback = cmp.Or(g.Memory, w.Memory), cmp.Or(g.Tolerates, w.Tolerates), cmp.Or(g.Rollback, w.Rollback)
	g.Env, g.Files = merged(w.Env, g.Env), merged(w.Files, g.Files)
	g.IndependentNodes = g.IndependentNodes || w.IndependentNodes
}

func (w *World) inheritProgramFields(g *Group) {
	if g.Args == nil {
		g.Args = w.Args
		g.inherited = append(g.inherited, "args")
	}
	if g.SpareArgs == nil {
		g.SpareArgs = w.SpareArgs
		g.inherited = append(g.inherited, "spare_args")
	}
	if g.Ready == (Readiness{}) {
		g.Ready = w.Ready
		g.inherited = append(g.inherited, "ready")
	}
	if !g.Upgrade.isSet() {
		g.Versions, g.Upgrade = w.Versions, w.Upgrade
		g.inherited = append(g.inherited, "versions")
	}
}

// ignoredField explains the fields of listIgnoredFields.
const ignoredField = "it applies to no node, because a group or node with its own program or value does not inherit it"

// listIgnoredFields returns the fields that are set, and that no node inherits.
func (w *World) listIgnoredFields() []string {
	fields := w.listIgnoredUpgrades()
	isSet := map[string]bool{"args": len(w.Args) > 0, "spare_args": len(w.SpareArgs) > 0, "ready": w.Ready != Readiness{}}
	for _, field := range slices.Sorted(maps.Keys(isSet)) {
		if isSet[field] && !slices.ContainsFunc(w.groups, func(g *Group) bool { return slices.Contains(g.inherited, field) }) {
			fields = append(fields, field)
		}
	}
	return fields
}

func orDefault[S ~[]string](list, fallback S) S {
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
func (w *World) findGroup(name string) *Group {
	for _, g := range w.groups {
		if g.Name == name || name == "" && len(w.Groups) == 1 {
			return g
		}
	}
	return nil
}

// groupOf returns nil for a machine that is no node, such as a client's.
func (w *World) groupOf(id sim.NodeID) *Group {
	if id < 1 || int(id) > len(w.Nodes) {
		return nil
	}
	return w.Nodes[id-1].group
}

// ids lists the group's nodes, spares included.
func (g *Group) ids() []sim.NodeID { return slices.Concat(g.founders, g.spares) }

// title is how messages refer to the group.
func (g *Group) title() string {
	if g.Name == "" {
		return "the cluster"
	}
	return "the group " + g.Name
}

// hasMixedPrograms reports whether some of the group's nodes have programs of their own.
func (g *Group) hasMixedPrograms() bool {
	return slices.ContainsFunc(g.Nodes, func(n Node) bool { return n.Program != "" })
}

// tolerated is the number of nodes that may stay broken.
func (g *Group) tolerated() int {
	if n, err := strconv.Atoi(string(g.Tolerates)); err == nil {
		return n
	}
	if g.Tolerates == "" && g.hasMixedPrograms() { // any of them may be the only one of its kind
		return 0
	}
	return len(g.founders) - nemesis.Majority(len(g.founders))
}

// isPlain reports whether a resolved world is one program in one version on a fixed set of nodes. Its nodes are numbered in output,
// and its text has few placeholders, as in releases that knew no other worlds.
func (w *World) isPlain() bool {
	g := w.groups[0]
	return len(w.groups)+len(w.services) == 1 && g.Name == "" && g.Tolerates == "" && !g.hasMixedPrograms() && !w.changesPerRun()
}

// changesPerRun reports whether the plan decides what nodes run, or when.
func (w *World) changesPerRun() bool {
	return len(w.Settings)+len(w.Operators) > 0 || slices.ContainsFunc(w.groups, func(g *Group) bool {
		return len(g.After)+len(g.spares) > 0 || w.countVersions(g) > 1
	})
}

// aliases has the name of each group resolve to all its nodes.
func (w *World) aliases() map[string][]sim.NodeID {
	aliases, hosts := map[string][]sim.NodeID{}, w.hosts()
	for _, g := range w.groups {
		if g.Name != "" && hosts[g.Name] == sim.Nobody {
			aliases[g.Name] = g.ids()
		}
	}
	for _, s := range w.services {
		for _, name := range append([]string{s.spec.Name}, s.Aliases...) {
			if lower := strings.ToLower(name); hosts[name] == sim.Nobody && aliases[lower] == nil {
				aliases[lower] = s.ids
			}
		}
	}
	return aliases
}

// nodeNames returns the scenario's Names.
func (w *World) nodeNames() func(p nemesis.Plan) map[sim.NodeID]string {
	if w.Maelstrom.Workload != "" || w.isPlain() && w.Clients.Program == "" {
		return w.maelstromNames()
	}
	return func(p nemesis.Plan) map[sim.NodeID]string {
		byID := map[sim.NodeID]string{}
		if w.Clients.Program != "" && len(w.Clients.Faults) == 0 {
			byID[p.ClientNode(p.Clients)+1] = clientName
		}
		for i, n := range w.Nodes {
			byID[sim.NodeID(i+1)] = n.Name
		}
		for _, s := range w.services {
			for i, id := range s.ids {
				byID[id] = s.Nodes[i]
			}
		}
		if len(w.Operators) > 0 {
			w.nameOperators(p, byID)
		}
		return byID
	}
}

// describe is the scenario's Doc.
func (w *World) describe() string {
	parts := names(w.groups, func(g *Group) string {
		return fmt.Sprintf("%d nodes of %s", len(g.founders), cmp.Or(g.Program, g.Name, "several versions"))
	})
	parts = append(parts, names(w.Services, func(s Service) string { return s.Name })...)
	return strings.Join(parts, ", ")
}

// plannedKinds are not drawn one by one, but from a spec's versions and operators.
var plannedKinds = []string{upgradeKind, operateKind}

// faultSpace is the space of all plans: the world's faults, as each group changes them, with upgrades, actions and settings.
func (w *World) faultSpace() nemesis.Space {
	w = w.resolve()
	s := w.commonFaultSpace()
	thinFaults(s.Faults, w.Faults.Density)
	if w.isPlain() {
		return s
	}
	w.addServiceFaults(&s)
	common := names(s.Faults, func(k nemesis.FaultKind) string { return k.Kind })
	all := slices.Clone(common)
	var changes []GroupFaults
	for _, g := range w.groups {
		changes = append(changes, g.Faults)
	}
	for _, spec := range w.Services {
		changes = append(changes, spec.Faults)
	}
	for _, f := range changes {
		for _, kind := range slices.Concat(f.With, f.Only) {
			if !slices.Contains(all, kind) {
				all, s.Faults = append(all, kind), append(s.Faults, nemesis.Often(kind, 2))
			}
		}
	}
	for _, g := range w.groups {
		exempt := slices.DeleteFunc(slices.Clone(all), func(kind string) bool {
			return g.Faults.allows(kind, common) && findFaultOwner(kind) == ""
		})
		s.Groups = append(s.Groups, nemesis.Group{
			Name: cmp.Or(g.Name, "of all nodes"), Nodes: g.founders, Spares: g.spares, Tolerates: g.tolerated(), Exempt: exempt,
		})
	}
	for _, opened := range w.services {
		s.Groups = append(s.Groups, opened.faultGroup(all, common))
	}
	for _, kind := range plannedKinds {
		s.Faults = append(s.Faults, nemesis.FaultKind{Kind: kind}) // tolerated, with a count of 0
	}
	s.Extend = func(p *nemesis.Plan, d *nemesis.Drawing) {
		w.drawUpgrades(p, d)
		w.drawActions(p, d)
		w.drawSettings(p, d)
	}
	return s
}

// allows reports whether a kind may strike the group. common are the kinds of the world.
func (f GroupFaults) allows(kind string, common []string) bool {
	switch {
	case slices.Contains(f.With, kind):
		return true
	case f.Only != nil:
		return slices.Contains(f.Only, kind)
	case kind == "kill" && !(Faults{Without: f.Without}).killsByDefault():
		return false
	}
	return slices.Contains(common, kind) && !slices.Contains(f.Without, kind)
}

// plans reports whether one of plannedKinds is drawn for a group.
func (w *World) plans(kind string, g *Group) bool {
	return !slices.Contains(w.Faults.Without, kind) && !slices.Contains(g.Faults.Without, kind)
}

// checkPlan is the scenario's Fits.
func (w *World) checkPlan(p nemesis.Plan) error {
	if p.Nodes != w.countNodes() {
		return fmt.Errorf("nodes: %d, but the spec has %d", p.Nodes, w.countNodes())
	}
	return cmp.Or(w.checkPlannedSettings(p), w.checkPlannedUpgrades(p), w.checkPlannedActions(p))
}
