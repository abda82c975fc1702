package world

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
)

// isDomainName reports whether a name is a host name with an optional domain, whose labels may begin with a digit.
func isDomainName(name string) bool {
	labels := strings.Split(name, ".")
	isInvalid := func(label string) bool { return label == "" || label[0] == '-' || !hostName.MatchString("a"+label) }
	return hostName.MatchString(labels[0]) && !slices.ContainsFunc(labels, isInvalid)
}

// nameMember names a group's node: the first of db.prod is db1.prod.
func nameMember(group string, number int) string {
	host, _, _ := strings.Cut(group, ".")
	return host + strconv.Itoa(number) + group[len(host):]
}

func (r *resolver) checkSRV(g *group) error {
	for _, service := range slices.Sorted(maps.Keys(g.SRV)) {
		if !hostName.MatchString(service) || service != strings.ToLower(service) {
			return r.ErrorAt(g.path+"srv."+service, "%q is not a service name, which has lower-case letters, digits and hyphens; "+
				"for _raft._tcp.%s write srv: {raft: 7000}", service, g.Name)
		}
	}
	return nil
}

// warnOfStaleAddresses lists the fields in which {address} stands for another machine, or outlives a start.
func (r *resolver) warnOfStaleAddresses() (list []error) {
	if !r.cluster.MovesNodes() {
		return nil
	}
	templates := r.listTemplates()
	for _, g := range r.groups {
		for _, name := range slices.Sorted(maps.Keys(g.resolved.Files)) {
			templates = append(templates, template{r.fieldOf(g, "files"), g.resolved.Files[name]})
		}
	}
	hasAddress := func(text string) bool { return strings.Contains(text, "{address}") }
	var paths []string
	for _, t := range templates {
		isFilledOnce := strings.HasPrefix(t.path, "workload.") || strings.HasPrefix(t.path, "clients.") || strings.HasSuffix(t.path, "setup")
		if isFilledOnce && hasAddress(t.text) || slices.ContainsFunc(listPlaceholder.FindAllString(t.text, -1), hasAddress) {
			paths = collect.AppendUnique(paths, t.path)
		}
	}
	for _, path := range paths {
		list = append(list, r.ErrorAt(path, "this {address} goes stale when new_address moves its node; use {name}"))
	}
	return list
}

// checkAliases refuses a name that would stand for two things. An alias may repeat the name of one of its own nodes.
func (r *resolver) checkAliases() error {
	owners := map[string]string{"localhost": "each node"}
	claim := func(owner string, names ...string) {
		for _, name := range names {
			owners[strings.ToLower(name)] = owner
		}
	}
	aliases := map[string][]string{} // by the path of their owner
	for _, n := range r.nodes {
		owner := cmp.Or(strings.TrimSuffix(n.group.path, "."), "nodes")
		claim(owner, n.Name, n.group.Name)
		aliases[owner] = n.group.Aliases
	}
	for i, s := range r.cluster.Services {
		claim(s.Field(), slices.Concat([]string{s.Name}, s.Nodes, s.ListServers())...)
		aliases[s.Field()] = r.Services[i].Aliases
	}
	for _, owner := range slices.Sorted(maps.Keys(aliases)) {
		for _, alias := range aliases[owner] {
			if !isDomainName(alias) {
				return r.ErrorAt(owner+".aliases", "%q is not a host name, which has letters, digits, hyphens and dots; for example: db.local", alias)
			}
			if other := owners[strings.ToLower(alias)]; other != "" && other != owner {
				return r.ErrorAt(owner+".aliases", "%s is already a name of %s; remove one of the two", alias, other)
			}
			claim(owner, alias)
		}
	}
	return nil
}
