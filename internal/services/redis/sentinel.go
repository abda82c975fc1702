package redis

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/internal/inspect/event"
	"github.com/seedbed-sim/seedbed/internal/services/realserver"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/sim"
)

// Servers and Sentinels talk to each other directly. For clients, the proxy has a port for each of them, and translates the addresses in
// the Sentinels' replies, as a NAT would. So a client chooses its server as in production, and still meets the protocol's faults.

const (
	sentinelCount   = 3
	sentinelPort    = 26379 // of each Sentinel, and the proxy's for the first
	firstMappedPort = 16379 // the proxy's for the first server

	// Sentinel's defaults are longer than a run's faults.
	downAfter       = 2 * time.Second
	failoverTimeout = 5 * time.Second

	// sentinelRecovery allows for the 30 s in which a Sentinel does nothing after a pause or a jump of its clock.
	sentinelRecovery = 90 * time.Second
	followInterval   = 500 * time.Millisecond
)

// Promoted is the fact that the proxy has learned of a new primary from a Sentinel.
type Promoted struct{ Server sim.NodeID }

func (p Promoted) String() string { return fmt.Sprintf("the replica %v is promoted", p.Server) }

func (Promoted) ProxyEvent() event.Proxy { return event.Proxy{Failover: true} }

// endpoint is the address of a server or Sentinel, and the proxy's port that leads there.
type endpoint struct {
	host             string
	port, mappedPort uint16
}

func (c *Config) listServers(name string) (servers []endpoint) {
	for i := range 1 + c.Replicas {
		servers = append(servers, endpoint{realserver.NameServer(name, i), serverPort, firstMappedPort + uint16(i)})
	}
	return servers
}

func listSentinels(name string) (sentinels []endpoint) {
	for i := range sentinelCount {
		sentinels = append(sentinels, endpoint{realserver.NameServer(name+"-sentinel", i), sentinelPort, sentinelPort + uint16(i)})
	}
	return sentinels
}

// listEndpoints returns the servers, and then the Sentinels.
func (c *Config) listEndpoints(name string) []endpoint {
	return append(c.listServers(name), listSentinels(name)...)
}

func (c *Config) masterName() string { return cmp.Or(c.MasterName, "mymaster") }

func (c *Config) deploySentinels(name string) realserver.Group {
	const quorum = sentinelCount/2 + 1
	master := c.masterName()
	g := newGroup(listSentinels(name))
	g.Command = callScript("start_sentinel",
		"bind 0.0.0.0", "protected-mode no", "set-proc-title no", "jemalloc-bg-thread no", formatUser(adminUser, User{}),
		"sentinel resolve-hostnames yes", "sentinel announce-hostnames yes", "sentinel announce-ip {name}",
		fmt.Sprintf("sentinel monitor %s %s %d %d", master, realserver.NameServer(name, 0), serverPort, quorum),
		fmt.Sprintf("sentinel auth-user %s %s", master, adminUser),
		fmt.Sprintf("sentinel auth-pass %s any", master),
		fmt.Sprintf("sentinel down-after-milliseconds %s %d", master, downAfter.Milliseconds()),
		fmt.Sprintf("sentinel failover-timeout %s %d", master, failoverTimeout.Milliseconds()))
	for _, replica := range c.listServers(name)[1:] { // discovering them would take 10 s
		g.Command = append(g.Command, fmt.Sprintf("sentinel known-replica %s %s %d", master, replica.host, replica.port))
	}
	return g
}

// assignRoles sets the variable of redis.sh with which a server begins. Later roles are up to the Sentinels.
func (c *cluster) assignRoles() {
	for _, replica := range c.servers[1:] {
		c.run.SetEnv(replica, fmt.Sprintf("INITIAL_ROLE=replicaof %s %d", realserver.NameServer(c.name, 0), serverPort))
	}
}

func (c *cluster) listenOnMappedPorts() {
	endpoints := c.config.listEndpoints(c.name)
	addresses := newAddressMap(c.name, endpoints)
	for i, node := range slices.Concat(c.servers, c.sentinels) {
		c.proxy.Listen(endpoints[i].mappedPort, func(client *realserver.Conn) {
			s := c.openSession(client, node)
			if slices.Contains(c.sentinels, node) {
				s.addresses = addresses
			}
		})
	}
}

// listReplicationProbes waits until the replicas are in sync, and the Sentinels know each other.
func (c *cluster) listReplicationProbes() (probes []probe) {
	isInSync := func(info value) bool { return strings.Contains(info.text, "master_link_status:up") }
	knowsOthers := func(others value) bool { return len(others.elements) == sentinelCount-1 }
	for _, replica := range c.servers[1:] {
		probes = append(probes, probe{replica, []string{"INFO", "replication"}, isInSync})
	}
	for _, sentinel := range c.sentinels {
		probes = append(probes, probe{sentinel, []string{"SENTINEL", "SENTINELS", c.config.masterName()}, knowsOthers})
	}
	return probes
}

// followSentinel keeps asking a Sentinel for the primary. As among the Sentinels themselves, the highest epoch wins.
func (c *cluster) followSentinel(sentinel sim.NodeID) {
	c.queryNode(sentinel, 0, []string{"SENTINEL", "MASTER", c.config.masterName()}, func(master value, _ error) {
		c.proxy.After(followInterval, func() { c.followSentinel(sentinel) })
		epoch, _ := strconv.Atoi(master.findField("config-epoch"))
		// During a failover, its leader reports the new epoch with the old address.
		if epoch <= c.epoch || strings.Contains(master.findField("flags"), "failover_in_progress") {
			return
		}
		isPrimary := func(e endpoint) bool { return e.host == master.findField("ip") }
		if i := slices.IndexFunc(c.config.listServers(c.name), isPrimary); i >= 0 {
			c.epoch = epoch
			c.switchPrimary(c.servers[i])
		}
	})
}

func (c *cluster) switchPrimary(server sim.NodeID) {
	if server == c.primary {
		return
	}
	c.primary = server
	c.proxy.Env.Emit(Promoted{server})
	c.run.Situation(failoverCompletes(c.name))()
	c.run.AddHint(c.name + " failed over; Redis replicates asynchronously, so that can lose acknowledged writes")
	for _, s := range slices.Clone(c.sessions) {
		if s.followsPrimary {
			s.abort()
		}
	}
}

// cutOffPrimary carries out a SentinelFailover.
func (c *cluster) cutOffPrimary() (heal func()) {
	if len(c.sentinels) == 0 {
		return nil
	}
	c.run.Situation(failoverBegins(c.name))()
	others := slices.DeleteFunc(slices.Concat(c.servers, c.sentinels), func(id sim.NodeID) bool { return id == c.primary })
	return c.run.Net.Cut(netsim.Groups([]sim.NodeID{c.primary}, others))
}

// addressMap replaces the addresses of servers and Sentinels with the proxy's.
type addressMap struct {
	inElements *strings.Replacer // of encoded replies, where the host and the port are strings of their own
	inEvents   *strings.Replacer // such as +switch-master, where they are words
}

func newAddressMap(proxy string, endpoints []endpoint) *addressMap {
	var elements, events []string
	for _, e := range endpoints {
		port, mapped := strconv.Itoa(int(e.port)), strconv.Itoa(int(e.mappedPort))
		elements = append(elements, encodeStrings(e.host, port), encodeStrings(proxy, mapped))
		elements = append(elements, encodeStrings(e.host, "port", port), encodeStrings(proxy, "port", mapped))
		events = append(events, " "+e.host+" "+port, " "+proxy+" "+mapped)
	}
	return &addressMap{strings.NewReplacer(elements...), strings.NewReplacer(events...)}
}

func (m *addressMap) translateReply(reply value, raw []byte) []byte {
	texts := reply.listTexts()
	if len(texts) > 0 && (texts[0] == "message" || texts[0] == "pmessage") {
		event := texts[len(texts)-1]
		return bytes.Replace(raw, []byte(encodeStrings(event)), []byte(encodeStrings(m.inEvents.Replace(event))), 1)
	}
	return []byte(m.inElements.Replace(string(raw)))
}
