package dns

import (
	"maps"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/guest/internal/inet"
	"github.com/seedbed-sim/seedbed/sim"
)

// WildcardPrefix begins an alias that matches all names below a domain.
const WildcardPrefix = "*."

const reverseSuffix = ".in-addr.arpa"

// Zone is the state that the name servers of a world have in common: see sim.Shared.
type Zone struct {
	// ReplacesHosts keeps the names of other machines out of /etc/hosts, so that each lookup is a query. It must not change once a
	// machine has booted.
	ReplacesHosts bool
	// FindPort returns the port of a node's SRV record for a service, whose name may be empty, or 0 if there is none. It may be nil.
	FindPort func(id sim.NodeID, service string) uint16

	outages []*outage
}

type outage struct {
	node   sim.NodeID
	silent bool
}

// BeginOutage has a node's queries get SERVFAIL, or no response if silent is set. Of overlapping outages the oldest counts.
func (z *Zone) BeginOutage(id sim.NodeID, silent bool) (end func()) {
	added := &outage{id, silent}
	z.outages = append(z.outages, added)
	return func() {
		z.outages = slices.DeleteFunc(z.outages, func(o *outage) bool { return o == added })
	}
}

// Server is the name server of one machine.
type Server struct {
	env       sim.Env
	zone      *Zone
	addresses *inet.Addresses
	nodes     map[string][]sim.NodeID // by name in lower case
	names     map[sim.NodeID]string
}

// NewServer returns a server for the names of single nodes, and for aliases.
func NewServer(env sim.Env, hosts map[string]sim.NodeID, aliases map[string][]sim.NodeID) *Server {
	s := &Server{
		env: env, zone: sim.SharedOf[Zone](env), addresses: sim.SharedOf[inet.Addresses](env),
		nodes: map[string][]sim.NodeID{}, names: map[sim.NodeID]string{},
	}
	for _, name := range slices.Sorted(maps.Keys(aliases)) {
		s.nodes[strings.ToLower(name)] = aliases[name]
	}
	for _, name := range slices.Sorted(maps.Keys(hosts)) {
		if IsDomainName(name) {
			s.nodes[strings.ToLower(name)] = []sim.NodeID{hosts[name]}
			s.names[hosts[name]] = name
		}
	}
	return s
}

// Answer returns the response to a query, or nil if there is none.
func (s *Server) Answer(message []byte) []byte {
	q, ok := decodeQuery(message)
	if !ok {
		return nil
	}
	if i := slices.IndexFunc(s.zone.outages, func(o *outage) bool { return o.node == s.env.ID() }); i >= 0 {
		if s.zone.outages[i].silent {
			return nil
		}
		return q.encodeResponse(codeServerFailure, nil)
	}
	records, exists := s.findRecords(q.name, q.recordType)
	if !exists {
		return q.encodeResponse(codeNameError, nil)
	}
	return q.encodeResponse(0, records)
}

// ReplacesHosts reports whether a query is for a name that would be in /etc/hosts without Zone.ReplacesHosts.
func (s *Server) ReplacesHosts(message []byte) bool {
	q, ok := decodeQuery(message)
	return ok && s.zone.ReplacesHosts && s.nodes[q.name] != nil
}

// findRecords returns the data of a name's records of one type. A name may exist without any.
func (s *Server) findRecords(name string, recordType uint16) (records [][]byte, exists bool) {
	if reversed, ok := strings.CutSuffix(name, reverseSuffix); ok {
		host := s.findHostName(reversed)
		if recordType == typePTR {
			records = append(records, appendName(nil, host))
		}
		return records, host != ""
	}
	service, domain := cutService(name)
	nodes := s.findNodes(domain)
	for _, id := range nodes {
		switch {
		case recordType == typeA && service == "":
			records = append(records, s.addresses.Current(id, true).Append4(nil))
		case recordType == typeSRV && s.names[id] != "":
			if port := s.findPort(id, service); port != 0 {
				records = append(records, appendName(appendFixed(nil, serviceData{Weight: 1, Port: port}), s.names[id]))
			}
		}
	}
	return records, nodes != nil
}

// cutService splits a name such as _raft._tcp.store. Other names have no service.
func cutService(name string) (service, domain string) {
	first, rest, _ := strings.Cut(name, ".")
	protocol, domain, _ := strings.Cut(rest, ".")
	service, isService := strings.CutPrefix(first, "_")
	if !isService || protocol != "_tcp" && protocol != "_udp" {
		return "", name
	}
	return service, domain
}

func (s *Server) findPort(id sim.NodeID, service string) uint16 {
	if s.zone.FindPort == nil {
		return 0
	}
	return s.zone.FindPort(id, service)
}

// findNodes returns the nodes of a name, or else of the most specific wildcard alias that matches it.
func (s *Server) findNodes(name string) []sim.NodeID {
	nodes := s.nodes[name]
	for nodes == nil && name != "" {
		_, name, _ = strings.Cut(name, ".")
		nodes = s.nodes[WildcardPrefix+name]
	}
	return nodes
}

// findHostName takes an IPv4 address with its bytes in reverse order. It returns "" if no node has it.
func (s *Server) findHostName(reversed string) string {
	labels := strings.Split(reversed, ".")
	slices.Reverse(labels)
	ip, ok := inet.Parse4(strings.Join(labels, "."))
	if !ok || s.addresses.IsAbandoned(ip) {
		return ""
	}
	return s.names[s.addresses.FindOwner(ip)]
}
