package world

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/internal/stall"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// checkLayout reports top-level fields that contradict groups, in a world that is not yet resolved.
func (w *World) checkLayout() error {
	switch {
	case len(w.Groups) == 0 || w.groups != nil:
		return nil
	case len(w.Nodes) > 0:
		return w.errorAt("nodes", "a spec has either nodes or groups; move these nodes into a group, for example: groups: {app: {nodes: 3}}")
	case w.Spares > 0:
		return w.errorAt("spares", "spares belong to a group; for example: groups: {store: {nodes: 3, spares: 1}}")
	case w.Maelstrom.Workload != "":
		return w.errorAt("groups", "a Maelstrom workload runs on one set of nodes; remove either groups or maelstrom")
	}
	return nil
}

var hostName = regexp.MustCompile(`^[a-zA-Z]([a-zA-Z0-9_-]*[a-zA-Z0-9])?$`)

func (w *World) checkGroups() error {
	for i, g := range w.groups {
		at := strings.TrimSuffix(g.path, ".")
		switch {
		case g.configure != nil: // the fields that it is made of have their own checks
			continue
		case g.path == "":
		case !hostName.MatchString(g.Name):
			return w.errorAt(at, "%q is not a host name, which has letters, digits and hyphens; for example: store", g.Name)
		case slices.Contains(builtinPlaceholders, g.Name):
			return w.errorAt(at, "{%s} is a built-in placeholder; rename the group", g.Name)
		case slices.ContainsFunc(w.groups[:i], func(other *Group) bool { return strings.EqualFold(other.Name, g.Name) }):
			return w.errorAt(at, "there are two groups of this name; rename one")
		}
		if err := cmp.Or(w.checkGroup(g), w.checkGroupFaults(g), w.checkVersions(g), w.checkStartOrder(g, nil)); err != nil {
			return err
		}
	}
	if len(w.Nodes) > mostNodes {
		return w.errorAt("groups", "there are %d nodes in all, spares included, and may be %d at most", len(w.Nodes), mostNodes)
	}
	return w.checkNodeNames()
}

func (w *World) checkGroup(g *Group) error {
	tolerated, notNumber := strconv.Atoi(string(g.Tolerates))
	needsProgram := len(g.Nodes) == 0 || g.Spares > 0 || slices.ContainsFunc(g.Nodes, func(n Node) bool { return n.Program == "" })
	switch {
	case g.Program == "" && len(g.Versions) == 0 && needsProgram:
		return w.errorAt(g.path+"program", "missing; for example: program: ./cmd/server")
	case len(g.Nodes) == 0 && w.lines != nil && w.lines[g.path+"nodes"] == 0:
		return w.errorAt(g.path+"nodes", "missing; for example: nodes: %s", nodesForm().Example)
	case len(g.Nodes) == 0 || len(g.Nodes) > mostNodes:
		return w.errorAt(g.path+"nodes", "there are %d, and must be 1 to %d; for example: nodes: 3", len(g.Nodes), mostNodes)
	case g.Memory > guest.MostMemory:
		return w.errorAt(w.fieldOf(g, "memory"), "a program can have 1 GiB at most; for example: memory: 1GB")
	case g.Tolerates != "" && g.Tolerates != minority && (notNumber != nil || tolerated < 0):
		return w.errorAt(w.fieldOf(g, "tolerates"), "%q is neither minority nor a number of nodes; for example: tolerates: 1", g.Tolerates)
	case tolerated >= len(g.Nodes):
		return w.errorAt(w.fieldOf(g, "tolerates"), "%s has %d nodes, so at most %d may stay broken", g.title(), len(g.Nodes), len(g.Nodes)-1)
	case g.Ready.Port != 0 && g.Ready.Log.Regexp != nil:
		return w.errorAt(w.fieldOf(g, "ready"), "needs exactly one of port and log; for example: ready: {port: 8080}")
	}
	return nil
}

// fieldOf is the path of a group's field, or that of the top-level field that it inherits.
func (w *World) fieldOf(g *Group, field string) string {
	if w.lines[g.path+field] == 0 && w.lines[field] != 0 {
		return field
	}
	return g.path + field
}

func (w *World) checkNodeNames() error {
	for i, n := range w.Nodes {
		at := n.group.path + "nodes." + n.Name
		first := w.Nodes[slices.IndexFunc(w.Nodes, func(other Node) bool { return other.Name == n.Name })]
		if g := w.findGroup(n.Name); g != nil && g.Name != "" && (g != n.group || len(g.ids()) > 1) {
			return w.errorAt(at, "%s is also the name of a group, which resolves to all nodes of that group; rename one", n.Name)
		}
		if !w.isPlain() && slices.ContainsFunc(w.Nodes[:i], func(other Node) bool { return other.Name == n.Name }) {
			return w.errorAt(at, "%s already has a node %s; rename one", first.group.title(), n.Name)
		}
	}
	return nil
}

func (w *World) checkGroupFaults(g *Group) error {
	f, at := g.Faults, g.path+"faults."
	if f.Only != nil && len(f.With)+len(f.Without) > 0 {
		return w.errorAt(at+"only", "lists all kinds that strike the group, so it excludes with and without; keep one or the other")
	}
	var errs []error
	for i, kind := range f.With {
		path := fmt.Sprintf("%swith[%d]", at, i)
		if errs = append(errs, w.checkAddedFaultKind(path, kind)); slices.Contains(f.Without, kind) {
			errs = append(errs, w.errorAt(path, "%s is also listed under without; keep one of the two", kind))
		}
	}
	for i, kind := range f.Only {
		errs = append(errs, w.checkAddedFaultKind(fmt.Sprintf("%sonly[%d]", at, i), kind))
	}
	for i, kind := range f.Without {
		errs = append(errs, w.checkFaultKind(fmt.Sprintf("%swithout[%d]", at, i), kind))
	}
	return cmp.Or(errs...)
}

func (w *World) checkAddedFaultKind(path, kind string) error {
	if slices.Contains(plannedKinds, kind) {
		return w.errorAt(path, "%s cannot be added here: plans have it if the spec has versions or operators", kind)
	}
	if kind == stall.Kind && w.Faults.Blind {
		return w.errorAt(path, "stalls are aimed at events, which faults.blind turns off; remove one of the two")
	}
	return cmp.Or(w.checkFaultKind(path, kind), w.checkFaultOwner(path, kind))
}

// checkStartOrder follows a group's dependencies. waiting are the groups that led to it.
func (w *World) checkStartOrder(g *Group, waiting []string) error {
	if i := slices.Index(waiting, g.Name); i >= 0 {
		return w.errorAt(g.path+"after", "the groups wait for each other, so none can start: %s", strings.Join(append(waiting[i:], g.Name), " after "))
	}
	for _, name := range g.After {
		other := w.findGroup(name)
		if other == nil {
			return w.errorAt(g.path+"after", "%s", w.describeUnknownGroup(name))
		}
		if err := w.checkStartOrder(other, append(slices.Clip(waiting), g.Name)); err != nil {
			return err
		}
	}
	return nil
}

// describeUnknownGroup says why findGroup has found none.
func (w *World) describeUnknownGroup(name string) string {
	choices := strings.Join(names(w.Groups, func(g Group) string { return g.Name }), ", ")
	switch {
	case len(w.Groups) == 0:
		return "the spec has no groups; remove this field"
	case name == "":
		return "missing; the groups are: " + choices
	}
	return fmt.Sprintf("there is no group %q; the groups are: %s", name, choices)
}

func groupsForm() form {
	group := form{Example: "{program: ./cmd/store, nodes: 3}", Fields: slices.Concat([]field{
		optional("program", "A main package. Default: the top-level program, with its args.", textForm("./cmd/store")),
		optional("tags", "Build tags.", orList(textForm("enable_antithesis_sdk"))),
		optional("ldflags", "Linker flags. Only -X has an effect.", textForm("-X main.version=1.2")),
		optional("nodes", "The number of nodes, or their names with per-node settings. Default: 1.", nodesForm()),
		optional("args", "Arguments of each node.", wordsForm()),
		optional("env", "Environment variables, in addition to the top-level ones.", envForm()),
		optional("files", "Files of each node, in addition to the top-level ones.", mapForm("{/etc/store.conf: store.conf}", textForm("store.conf"))),
		optional("memory", "Memory limit of each program, at most 1GB.", sizeForm()),
		optional("independent_nodes", "The group's nodes are not expected to communicate with each other.", flagForm()),
		optional("output", "Rules for the lines that this group prints.", listForm(lineForm())),
		optional("faults", "The kinds of faults that affect this group, or none.", groupFaultsForm()),
		optional("after", "Groups that must be ready before this one starts.", orList(textForm("store"))),
	}, lifecycleFields())}
	return mapForm("{store: {program: ./cmd/store, nodes: 3}, app: {program: ./cmd/app}}", group)
}

// lifecycleFields are fields of both a group and the top level.
func lifecycleFields() []field {
	return []field{
		optional("module", "The directory of the program's go.mod, which the program is then relative to.", textForm("../store")),
		optional("tolerates", "How many nodes may stay broken: minority, or a number. Default: minority.", textForm("1")),
		optional("ready", "When a node is ready. Default: once its program has started.", form{Example: "{port: 8080}", Fields: []field{
			optional("port", "It listens on this TCP port.", integerForm("8080", "a port", 1, 65535)),
			optional("log", "It has printed a line that matches this regular expression.", patternForm("ready to serve")),
		}}),
		optional("versions", "The versions that plans upgrade through, oldest first.", listForm(versionForm())),
		optional("upgrade", "The version that plans upgrade to from the program.", versionForm()),
		optional("rollback", "Plans may return to the previous version. Default: true.", flagForm()),
		optional("spares", "The number of further nodes, which start when an operator has them join.", integerForm("1", "a number of nodes", 0, mostNodes)),
		optional("spare_args", "Arguments of a node that joins, which follow the common ones.", wordsForm()),
	}
}

func groupFaultsForm() form {
	kind := choiceForm(nemesis.FaultNames())
	kind.Example = "crash"
	f := checkedForm("none, or {without: [crash]}", choiceForm([]string{"none"}).Scalar.Schema, func(text string) error {
		if text != "none" {
			return fmt.Errorf("%q is neither none nor a mapping", text)
		}
		return nil
	})
	f.Fields = []field{
		optional("with", "Kinds of faults to add.", listForm(kind)),
		optional("without", "Kinds of faults to leave out.", listForm(kind)),
		optional("only", "The only kinds of faults.", listForm(kind)),
	}
	return f
}
