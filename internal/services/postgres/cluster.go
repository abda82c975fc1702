package postgres

import (
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/guest/service"
	"github.com/seedbed-sim/seedbed/internal/services/realserver"
	"github.com/seedbed-sim/seedbed/sim"
)

// cluster is the service in one run. Its proxies share it, as they would share a configuration store.
type cluster struct {
	config   *Config
	name     string
	run      *realserver.Run
	servers  []sim.NodeID
	primary  sim.NodeID   // sim.Nobody during a failover
	readable []sim.NodeID // the standbys that have caught up since the last failover
	failover failoverPhase

	commitFaults []*commitFault

	proxies     []*realserver.Proxy // as run.Nodes: the primary's endpoint, and the read endpoint if there are standbys
	sessions    []*session          // that are open, oldest first
	connections int                 // of programs so far
	idle        []*adminConn
	adminDials  int // connections of the service itself so far

	// These are called in handlers of a proxy; onReady in one of the first.
	onReady     []func()
	onStatement []func(s Statement)
}

func startCluster(config *Config, name string, r *realserver.Run) *service.Instance {
	c := &cluster{config: config, name: name, run: r, servers: r.Groups[0], primary: r.Groups[0][0]}
	for i := range r.Nodes {
		c.proxies = append(c.proxies, realserver.NewProxy(func() { c.bootProxy(c.proxies[i]) }))
	}
	c.readable = c.listOthers(c.primary)
	c.assignRoles()
	instance := &service.Instance{Inject: c.injectFault, Node: func(id sim.NodeID) sim.Node { return c.proxies[slices.Index(r.Nodes, id)] }}
	c.startChecks(instance)
	return instance
}

func (c *cluster) bootProxy(p *realserver.Proxy) {
	p.Listen(c.config.Port, func(client *realserver.Conn) { c.openSession(p, client) })
	if p == c.proxies[0] {
		c.awaitServers(c.servers)
	}
}

// awaitServers marks the service as ready once each of these servers answers queries, and streams if it is a standby.
func (c *cluster) awaitServers(servers []sim.NodeID) {
	if len(servers) > 0 {
		const isReady = "select 1 where not pg_is_in_recovery() or (select status from pg_stat_wal_receiver) = 'streaming'"
		c.pollServer(servers[0], isReady, func(string) { c.awaitServers(servers[1:]) })
		return
	}
	c.run.MarkReady()
	for _, f := range c.onReady {
		f()
	}
}

const pollInterval = 200 * time.Millisecond

// pollServer repeats a query until it returns a row, and passes on the first value. A new connection gets through sooner after an outage
// than TCP's backoff, so the timeout starts short. It grows for servers that are slow.
func (c *cluster) pollServer(server sim.NodeID, sql string, done func(value string)) {
	timeout := time.Second
	var attempt func()
	attempt = func() {
		c.queryWithin(timeout, server, c.config.mainDatabase(), sql, func(r queryResult) {
			if r.err == nil && len(r.rows) > 0 {
				done(string(r.rows[0][0]))
				return
			}
			timeout += pollInterval
			c.proxies[0].After(pollInterval, attempt)
		})
	}
	attempt()
}
