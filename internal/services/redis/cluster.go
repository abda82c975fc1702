package redis

import (
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/guest/service"
	"github.com/seedbed-sim/seedbed/internal/services/realserver"
	"github.com/seedbed-sim/seedbed/sim"
)

// cluster is the service in one run.
type cluster struct {
	config  *Config
	name    string
	run     *realserver.Run
	servers []sim.NodeID
	primary sim.NodeID

	sentinels []sim.NodeID // none without replicas
	epoch     int          // in which the Sentinels elected the primary

	writeFaults        []*writeFault   // with uses left, oldest first
	scriptsWithResults map[string]bool // by text, hash or name

	proxy         *realserver.Proxy
	sessions      []*session // that are open, oldest first
	connections   int        // of programs so far
	idle          []*adminConn
	writeCommands map[string]bool // as the server lists them, in upper case: SET, XGROUP|CREATE

	// These are called in handlers of the proxy.
	onReady   []func()
	onCommand []func(c Command)
}

func startCluster(config *Config, name string, r *realserver.Run) *service.Instance {
	c := &cluster{config: config, name: name, run: r, servers: r.Groups[0], primary: r.Groups[0][0], writeCommands: map[string]bool{}}
	c.scriptsWithResults = map[string]bool{}
	if config.Replicas > 0 {
		c.sentinels = r.Groups[1]
		c.assignRoles()
	}
	c.proxy = realserver.NewProxy(c.bootProxy)
	instance := &service.Instance{Inject: c.injectFault, Node: func(sim.NodeID) sim.Node { return c.proxy }}
	c.startChecks(instance)
	return instance
}

func (c *cluster) bootProxy() {
	for _, server := range c.servers {
		c.run.OrderAppends(server) // Redis would load a value with a hole, and serve it
	}
	c.proxy.Listen(c.config.Port, func(client *realserver.Conn) { c.openSession(client, c.primary).followsPrimary = true })
	if len(c.sentinels) > 0 {
		c.listenOnMappedPorts()
	}
	hasLoadedData := func(value) bool { return true } // until then, the reply is an error
	probes := []probe{{c.primary, []string{"DBSIZE"}, hasLoadedData}, {c.primary, []string{"ACL", "CAT", "write"}, c.learnWriteCommands}}
	c.awaitProbes(append(probes, c.listReplicationProbes()...))
}

// probe is a condition for the service to be ready.
type probe struct {
	node    sim.NodeID
	command []string
	accept  func(reply value) bool
}

func (c *cluster) awaitProbes(probes []probe) {
	const retryInterval = 100 * time.Millisecond
	if len(probes) == 0 {
		c.becomeReady()
		return
	}
	c.queryNode(probes[0].node, 0, probes[0].command, func(reply value, err error) {
		if err == nil && probes[0].accept(reply) {
			c.awaitProbes(probes[1:])
		} else {
			c.proxy.After(retryInterval, func() { c.awaitProbes(probes) })
		}
	})
}

func (c *cluster) learnWriteCommands(reply value) bool {
	for _, name := range reply.listTexts() {
		c.writeCommands[strings.ToUpper(name)] = true
	}
	return len(c.writeCommands) > 0
}

func (c *cluster) becomeReady() {
	c.run.MarkReady()
	for _, sentinel := range c.sentinels {
		c.followSentinel(sentinel)
	}
	for _, f := range c.onReady {
		f()
	}
}

func (c *cluster) dialNode(node sim.NodeID) *realserver.Conn {
	if slices.Contains(c.sentinels, node) {
		return c.proxy.Dial(node, sentinelPort)
	}
	return c.proxy.Dial(node, serverPort)
}
