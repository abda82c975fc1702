package world

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/service"
	"github.com/seedbed-sim/seedbed/guest/world/internal/cluster"
	"github.com/seedbed-sim/seedbed/guest/world/internal/executable"
	"github.com/seedbed-sim/seedbed/guest/world/internal/stall"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// The values of World.Filesystem.
const (
	ext4Rules  = "ext4"
	posixRules = "posix"
)

// The values of fields with a fixed choice.
var (
	restarts    = []string{"boot"}
	filesystems = []string{ext4Rules, posixRules}
	excuses     = []string{"disk", "majority"}
)

// Names that neither a group nor a setting may have.
var (
	builtinPlaceholders  = []string{"name", "address", "index", "members", "peers"}
	operatorPlaceholders = []string{"via"}
)

// Check says what is wrong with a world.
func (w *World) Check() error {
	_, err := resolve(w)
	return err
}

func (r *resolver) check() error {
	if err := cmp.Or(r.checkLayout(), r.checkProcesses()); err != nil {
		return err
	}
	if err := cmp.Or(r.checkGroups(), r.checkServices(), r.checkAliases(), r.checkSettings()); err != nil {
		return err
	}
	if err := r.checkOperators(); err != nil { // it needs valid groups
		return err
	}
	if !r.Workload.hasProgram() && (len(r.Workload.Args)+len(r.Workload.Env) > 0 || !r.Workload.isEmpty()) {
		return r.ErrorAt("workload.program", "missing; for example: program: ./workload")
	}
	return cmp.Or(r.CheckChoice("restart", r.Restart, restarts), r.CheckChoice("filesystem", r.Filesystem, filesystems),
		r.checkOutput(), r.checkPanicRules(), r.checkFaults(), r.checkMaelstrom(), r.checkClients(), r.checkPrintedHistory())
}

var identifier = regexp.MustCompile(`^[\pL_][\pL\pN_]*(\[.+\])?$`)

func (r *resolver) checkOutput() error {
	for _, l := range r.cluster.Rules {
		at := l.Field + "."
		switch {
		case l.Match == nil:
			return r.ErrorAt(at+"match", "missing; for example: match: became leader")
		case l.OneNode != "" && l.Match.NumSubexp() == 0:
			return r.ErrorAt(at+"one_node", `match needs a group around the value that only one node may print; for example: match: 'won term (\d+)'`)
		case l.Fact != "" && !identifier.MatchString(l.Fact):
			return r.ErrorAt(at+"fact", "%q is not an identifier; for example: fact: BecameLeader", l.Fact)
		case l.Role == nemesis.Emitter || l.Role != strings.TrimSpace(l.Role):
			return r.ErrorAt(at+"role", "%q is reserved, or has blanks around it; for example: role: leader", l.Role)
		}
		if err := r.CheckChoice(at+"excuse", l.Excuse, excuses); err != nil {
			return err
		}
	}
	return nil
}

func (r *resolver) checkPanicRules() error {
	for i, rule := range r.AllowPanics {
		at := fmt.Sprintf("allow_panics[%d].excuse", i)
		if r.Lines[at] == 0 && len(r.AllowPanics) == 1 { // a single rule needs no list
			at = "allow_panics.excuse"
		}
		if err := r.CheckChoice(at, rule.Excuse, excuses); err != nil {
			return err
		}
	}
	return nil
}

func (r *resolver) checkFaults() error {
	f := r.cluster.Faults
	var errs []error
	for i, kind := range f.With {
		errs = append(errs, r.checkAddedFaultKind(fmt.Sprintf("faults.with[%d]", i), kind))
	}
	for i, kind := range f.Without {
		errs = append(errs, r.checkFaultKind(fmt.Sprintf("faults.without[%d]", i), kind))
	}
	for _, span := range []struct {
		path string
		ok   bool
	}{
		{"faults.calm", f.Calm >= 0 && f.Calm <= nemesis.MaxDuration-cluster.DefaultFaultTime},
		{"faults.time", f.Time == 0 || f.Time >= cluster.LeastFaultTime && f.Time <= nemesis.MaxDuration-f.Calm},
	} {
		if !span.ok {
			errs = append(errs, r.ErrorAt(span.path, "out of range: faults last at least %v, and together with calm at most %v; for example: 30s",
				cluster.LeastFaultTime, nemesis.MaxDuration))
		}
	}
	return cmp.Or(errs...)
}

func (r *resolver) checkFaultKind(path, kind string) error {
	if kinds := nemesis.FaultNames(); !slices.Contains(kinds, kind) {
		kinds = slices.DeleteFunc(kinds, nemesis.IsModelOnly)
		return r.ErrorAt(path, "there is no fault %q; the kinds are: %s", kind, strings.Join(kinds, ", "))
	}
	return nil
}

func (r *resolver) checkAddedFaultKind(path, kind string) error {
	if slices.Contains(cluster.PlannedKinds, kind) {
		return r.ErrorAt(path, "%s cannot be added here: plans have it if the spec has versions or operators", kind)
	}
	if kind == stall.Kind && r.Faults.Blind {
		return r.ErrorAt(path, "stalls are aimed at events, which faults.blind turns off; remove one of the two")
	}
	return cmp.Or(r.checkFaultKind(path, kind), r.checkFaultOwner(path, kind))
}

// checkFaultOwner refuses a service's own fault where it would strike nothing.
func (r *resolver) checkFaultOwner(path, kind string) error {
	switch owner := cluster.FindFaultOwner(kind); {
	case owner == "":
	case !slices.ContainsFunc(r.cluster.Services, func(s *cluster.Service) bool { return s.Kind.Name == owner }):
		return r.ErrorAt(path, "%s needs a service of the kind %s; for example: services: {%[2]s: {}}", kind, owner)
	case !strings.HasPrefix(path, "faults.") && !strings.HasPrefix(path, "services."):
		return r.ErrorAt(path, "%s strikes a service, not a program; list it in the top-level faults, or in those of the service", kind)
	}
	return nil
}

func (r *resolver) checkSettings() error {
	for _, name := range slices.Sorted(maps.Keys(r.Settings)) {
		at := "settings." + name
		switch err := r.cluster.Settings[name].Check(); {
		case !hostName.MatchString(name):
			return r.ErrorAt(at, "%q cannot be a placeholder; use letters, digits and underscores, for example: batch_size", name)
		case slices.Contains(builtinPlaceholders, name) || slices.Contains(operatorPlaceholders, name) || r.findGroup(name) != nil:
			return r.ErrorAt(at, "{%s} is already a placeholder; rename the setting", name)
		case err != nil:
			return r.ErrorAt(at, "%v", err)
		}
	}
	return nil
}

func (r *resolver) checkServices() error {
	taken := collect.Map(r.nodes, func(n node) string { return n.Name })
	taken = append(taken, collect.Map(r.groups, func(g *group) string { return g.Name })...)
	taken = append(append(taken, builtinPlaceholders...), clientName, workloadName, "localhost")
	for i, s := range r.cluster.Services {
		if err := r.checkService(s, r.serviceErrors[i]); err != nil {
			return err
		}
		own := slices.Concat([]string{s.Name}, s.Nodes, s.ListServers())
		for _, name := range own {
			if slices.ContainsFunc(taken, func(other string) bool { return strings.EqualFold(name, other) }) {
				return r.ErrorAt(s.Field(), "the host name %s is taken; rename the node or group, or the service: shared: {kind: %s}",
					name, s.Kind.Name)
			}
		}
		taken = append(taken, own...)
	}
	return nil
}

func (r *resolver) checkService(s *cluster.Service, openErr error) error {
	switch field, inField := errors.AsType[*service.FieldError](openErr); {
	case inField:
		return r.ErrorAt(s.Field()+"."+field.Path, "%s", field.Text)
	case openErr != nil:
		return r.ErrorAt(s.Field(), "%v", openErr)
	case !isDomainName(s.Name):
		return r.ErrorAt(s.Field(), "%q is not a host name, which has letters, digits, hyphens and dots; for example: %s", s.Name, s.Kind.Name)
	case r.Maelstrom.Workload != "":
		return r.ErrorAt(s.Field(), "a Maelstrom workload brings its own services; remove either services or maelstrom")
	case r.cluster.CountNodes() > mostNodes:
		return r.ErrorAt(s.Field(), "there are %d nodes in all, and may be %d at most", r.cluster.CountNodes(), mostNodes)
	}
	if err := r.checkGroupFaults(s.Field()+".faults.", s.Faults); err != nil {
		return err
	}
	for _, kind := range slices.Concat(s.Faults.With, s.Faults.Only) {
		if s.LacksReplicasFor(kind) {
			return r.ErrorAt(s.Field()+".faults", "%s needs more than one server; add one, or remove the fault", kind)
		}
		if !s.CanSuffer(kind) && (s.Deployment == nil || cluster.FindFaultOwner(kind) != "") {
			return r.ErrorAt(s.Field()+".faults", "%s never strikes a service of the kind %s; remove it", kind, s.Kind.Name)
		}
	}
	return nil
}

// checkLayout reports top-level fields that contradict groups.
func (r *resolver) checkLayout() error {
	switch {
	case len(r.Groups) == 0:
		return nil
	case len(r.Nodes) > 0:
		return r.ErrorAt("nodes", "a spec has either nodes or groups; move these nodes into a group, for example: groups: {app: {nodes: 3}}")
	case r.Spares > 0:
		return r.ErrorAt("spares", "spares belong to a group; for example: groups: {store: {nodes: 3, spares: 1}}")
	case r.Maelstrom.Workload != "":
		return r.ErrorAt("groups", "a Maelstrom workload runs on one set of nodes; remove either groups or maelstrom")
	}
	return nil
}

var hostName = regexp.MustCompile(`^[a-zA-Z]([a-zA-Z0-9_-]*[a-zA-Z0-9])?$`)

func (r *resolver) checkGroups() error {
	for i, g := range r.groups {
		at := strings.TrimSuffix(g.path, ".")
		switch {
		case g.runsLoad: // the fields that it is made of have their own checks
			continue
		case g.path == "":
		case !isDomainName(g.Name):
			return r.ErrorAt(at, "%q is not a host name, which has letters, digits, hyphens and dots; for example: store", g.Name)
		case slices.Contains(builtinPlaceholders, g.Name):
			return r.ErrorAt(at, "{%s} is a built-in placeholder; rename the group", g.Name)
		case slices.ContainsFunc(r.groups[:i], func(other *group) bool { return strings.EqualFold(other.Name, g.Name) }):
			return r.ErrorAt(at, "there are two groups of this name; rename one")
		}
		if err := cmp.Or(r.checkGroup(g), r.checkGroupFaults(g.path+"faults.", g.resolved.Faults), r.checkVersions(g), r.checkStartOrder(g, nil)); err != nil {
			return err
		}
	}
	if len(r.nodes) > mostNodes {
		return r.ErrorAt("groups", "there are %d nodes in all, spares included, and may be %d at most", len(r.nodes), mostNodes)
	}
	return r.checkNodeNames()
}

func (r *resolver) checkGroup(g *group) error {
	tolerated, notNumber := strconv.Atoi(string(g.Tolerates))
	needsProgram := len(g.Nodes) == 0 || g.Spares > 0 || slices.ContainsFunc(g.Nodes, func(n Node) bool { return !n.hasProgram() })
	switch {
	case !g.hasProgram() && len(g.Versions) == 0 && needsProgram:
		return r.ErrorAt(g.path+"program", "missing; for example: program: ./cmd/server")
	case len(g.Nodes) == 0 && r.Lines != nil && r.Lines[g.path+"nodes"] == 0:
		return r.ErrorAt(g.path+"nodes", "missing; for example: nodes: %s", nodesForm().Example)
	case len(g.Nodes) == 0 || len(g.Nodes) > mostNodes:
		return r.ErrorAt(g.path+"nodes", "there are %d, and must be 1 to %d; for example: nodes: 3", len(g.Nodes), mostNodes)
	case g.Memory > guest.MostMemory && g.runsWebAssembly():
		return r.ErrorAt(r.fieldOf(g, "memory"), "a program can have 1 GiB at most; for example: memory: 1GB")
	case g.Tolerates != "" && g.Tolerates != minority && (notNumber != nil || tolerated < 0):
		return r.ErrorAt(r.fieldOf(g, "tolerates"), "%q is neither minority nor a number of nodes; for example: tolerates: 1", g.Tolerates)
	case tolerated >= len(g.Nodes):
		return r.ErrorAt(r.fieldOf(g, "tolerates"), "%s has %d nodes, so at most %d may stay broken", g.resolved.Title(), len(g.Nodes), len(g.Nodes)-1)
	}
	return cmp.Or(r.checkReadiness(g), r.checkSRV(g))
}

func (r *resolver) checkVersions(g *group) error {
	switch {
	case g.Upgrade.isSet() && g.Versions != nil:
		return r.ErrorAt(r.fieldOf(g, "upgrade"), "is short for versions: [PROGRAM, UPGRADE]; keep either upgrade or versions")
	case len(g.Versions) == 1:
		return r.ErrorAt(r.fieldOf(g, "versions"), "an upgrade needs at least two versions; for example: versions: [v1.2.0, .]")
	}
	for _, n := range g.nodes {
		for _, v := range n.versions {
			switch _, version, _ := strings.Cut(v.Module, "@"); {
			case v.isPrebuilt() && v.Module+v.Revision != "":
				return r.ErrorAt(v.path, "a command is not built, so it has no version %s; for example: {command: ./server-v2}", v.Module+v.Revision)
			case v.Module != "" && version == "":
				return r.ErrorAt(v.path, "%q has no version; for example: example.com/store@v1.2.0", v.Module)
			case v.Module != "" && v.Revision != "":
				return r.ErrorAt(v.path, "has both a module version and a revision; keep one of the two")
			case v.Module == "" && !v.hasProgram():
				return r.ErrorAt(v.path, "names no program; add one here or for all versions, for example: program: ./cmd/server")
			case v.Module+v.Revision != "" && executable.IsCompiled(v.Program):
				return r.ErrorAt(v.path, "%s is compiled already, so it has no other version; name a main package", v.Program)
			}
		}
	}
	return nil
}

func (r *resolver) checkNodeNames() error {
	for i, n := range r.nodes {
		at := n.group.path + "nodes." + n.Name
		first := r.nodes[slices.IndexFunc(r.nodes, func(other node) bool { return other.Name == n.Name })]
		if g := r.findGroup(n.Name); g != nil && g.Name != "" && (g != n.group || len(g.resolved.IDs()) > 1) {
			return r.ErrorAt(at, "%s is also the name of a group, which resolves to all nodes of that group; rename one", n.Name)
		}
		if !r.cluster.Plain && slices.ContainsFunc(r.nodes[:i], func(other node) bool { return other.Name == n.Name }) {
			return r.ErrorAt(at, "%s already has a node %s; rename one", first.group.resolved.Title(), n.Name)
		}
	}
	return nil
}

func (r *resolver) checkGroupFaults(at string, f cluster.GroupFaults) error {
	if f.Only != nil && len(f.With)+len(f.Without) > 0 {
		return r.ErrorAt(at+"only", "lists all kinds that strike the group, so it excludes with and without; keep one or the other")
	}
	var errs []error
	for i, kind := range f.With {
		path := fmt.Sprintf("%swith[%d]", at, i)
		if errs = append(errs, r.checkAddedFaultKind(path, kind)); slices.Contains(f.Without, kind) {
			errs = append(errs, r.ErrorAt(path, "%s is also listed under without; keep one of the two", kind))
		}
	}
	for i, kind := range f.Only {
		errs = append(errs, r.checkAddedFaultKind(fmt.Sprintf("%sonly[%d]", at, i), kind))
	}
	for i, kind := range f.Without {
		errs = append(errs, r.checkFaultKind(fmt.Sprintf("%swithout[%d]", at, i), kind))
	}
	return cmp.Or(errs...)
}

// checkStartOrder follows a group's dependencies. waiting are the groups that led to it.
func (r *resolver) checkStartOrder(g *group, waiting []string) error {
	if i := slices.Index(waiting, g.Name); i >= 0 {
		return r.ErrorAt(g.path+"after", "the groups wait for each other, so none can start: %s", strings.Join(append(waiting[i:], g.Name), " after "))
	}
	for _, name := range g.After {
		if slices.ContainsFunc(r.Services, func(s Service) bool { return s.Name == name }) { // all programs wait for it anyway
			continue
		}
		other := r.findGroup(name)
		if other == nil {
			return r.ErrorAt(g.path+"after", "%s", r.describeUnknownGroup(name))
		}
		if err := r.checkStartOrder(other, append(slices.Clip(waiting), g.Name)); err != nil {
			return err
		}
	}
	return nil
}

// describeUnknownGroup says why findGroup has found none.
func (r *resolver) describeUnknownGroup(name string) string {
	choices := strings.Join(collect.Map(r.Groups, func(g Group) string { return g.Name }), ", ")
	switch {
	case len(r.Groups) == 0:
		return "the spec has no groups; remove this field"
	case name == "":
		return "missing; the groups are: " + choices
	}
	return fmt.Sprintf("there is no group %q; the groups are: %s", name, choices)
}
