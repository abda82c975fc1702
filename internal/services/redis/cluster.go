package redis

import (
	"strings"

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
	c.proxy = realserver.NewProxy(c.bootProxy)
	instance := &service.Instance{Node: func(sim.NodeID) sim.Node { return c.proxy }}
	c.startChecks(instance)
	return instance
}

func (c *cluster) bootProxy() {
	for _, server := range c.servers {
		c.run.OrderAppends(server) // Redis would load a value with a hole, and serve it
	}
	c.proxy.Listen(c.config.Port, func(client *realserver.Conn) { c.openSession(client, c.primary) })
	hasLoadedData := func(value) bool { return true } // until then, the reply is an error
	c.pollNode(c.primary, []string{"DBSIZE"}, hasLoadedData, func() {
		c.pollNode(c.primary, []string{"ACL", "CAT", "write"}, c.learnWriteCommands, c.becomeReady)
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
	for _, f := range c.onReady {
		f()
	}
}

func (c *cluster) dialNode(node sim.NodeID) *realserver.Conn { return c.proxy.Dial(node, serverPort) }
