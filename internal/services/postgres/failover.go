package postgres

import (
	"fmt"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/internal/inspect/event"
	"github.com/seedbed-sim/seedbed/internal/services/realserver"
	"github.com/seedbed-sim/seedbed/sim"
)

// Servers form a ring. The primary's successor is its synchronous standby, if it has one, and takes over in a failover, so it has
// every acknowledged commit. The other servers may be ahead of it, and are therefore rebuilt from the base backup.

// failoverPhase advances in the order of its values.
type failoverPhase int

const (
	stable     failoverPhase = iota
	catchingUp               // the successor receives the WAL that the primary had when the failover began
	cutOff                   // the primary serves its clients, but no WAL leaves it
	promoting                // the primary is fenced
)

// Fenced is the fact that a primary has lost its connections, its power and its disk.
type Fenced struct{ Server sim.NodeID }

// Promoted is the fact that a standby has become the primary.
type Promoted struct{ Server sim.NodeID }

func (f Fenced) String() string   { return fmt.Sprintf("the primary %v is fenced", f.Server) }
func (p Promoted) String() string { return fmt.Sprintf("the standby %v is promoted", p.Server) }

func (Fenced) ProxyEvent() event.Proxy   { return event.Proxy{Failover: true} }
func (Promoted) ProxyEvent() event.Proxy { return event.Proxy{Failover: true} }

func (c *cluster) findSuccessor(server sim.NodeID) (index int) {
	return (slices.Index(c.servers, server) + 1) % len(c.servers)
}

// assignRoles sets the variables of start.sh. A server is a standby until it is promoted, unless it is the first primary.
func (c *cluster) assignRoles() {
	for _, server := range c.servers {
		var variables []string
		if c.config.isSynchronous() {
			variables = append(variables, "SYNCHRONOUS_STANDBY="+quoteIdentifier(realserver.NameServer(c.name, c.findSuccessor(server))))
		}
		if server == c.primary {
			variables = append(variables, "FIRST_PRIMARY=1")
		}
		c.run.SetEnv(server, variables...)
	}
}

// isDraining reports whether the primary takes no new connections. A restart, a cancel request or a terminated backend makes a
// synchronous commit visible without its standby. Each takes a new connection, so clients see nothing that the failover will lose.
func (c *cluster) isDraining() bool { return c.failover != stable && c.config.isSynchronous() }

// chooseServer returns sim.Nobody if a new connection must be refused.
func (c *cluster) chooseServer(client sim.NodeID, isRead bool) sim.NodeID {
	switch {
	case isRead && len(c.readable) > 0:
		return c.readable[int(client)%len(c.readable)] // by client, so that a cancel request finds its backend
	case c.isDraining() && !slices.Contains(c.servers, client):
		return sim.Nobody
	}
	return c.primary
}

func (c *cluster) beginFailover(lag time.Duration) {
	if c.failover != stable || c.config.Standbys == 0 {
		return
	}
	c.failover = catchingUp
	c.run.Situation(failoverBegins(c.name))()
	if c.isDraining() {
		c.closeSessions(func(s *session) bool { return s.backend == 0 && !s.isStandby() })
	}
	successor := c.servers[c.findSuccessor(c.primary)]
	if !c.config.isSynchronous() && slices.Contains(c.readable, successor) { // it may be behind, and the primary down
		c.cutOffPrimary(successor, lag)
		return
	}
	c.pollServer(c.primary, "select pg_current_wal_flush_lsn()", func(position string) {
		caughtUp := "select 1 where greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()) >= " + quoteLiteral(position)
		c.pollServer(successor, caughtUp, func(string) { c.cutOffPrimary(successor, lag) })
	})
}

// cutOffPrimary gives up a failover that other faults have delayed beyond the fault phase.
func (c *cluster) cutOffPrimary(successor sim.NodeID, lag time.Duration) {
	left := c.run.QuietFrom().Sub(c.run.World.Now())
	if left <= 0 {
		c.failover = stable
		return
	}
	c.failover = cutOff
	c.proxies[0].After(min(lag, left), func() {
		c.fencePrimary(successor)
		c.promoteStandby(successor)
	})
}

func (c *cluster) fencePrimary(successor sim.NodeID) {
	c.proxies[0].Env.Emit(Fenced{c.primary})
	c.failover = promoting
	c.primary = sim.Nobody
	c.readable = nil
	c.assignRoles()
	c.closeSessions(func(*session) bool { return true })
	c.run.World.At(c.run.World.Now(), func() {
		for _, server := range c.listOthers(successor) {
			c.run.Rebuild(server)
		}
	})
}

func (c *cluster) promoteStandby(successor sim.NodeID) {
	const promote = "select pg_promote(false) where pg_is_in_recovery(); select pg_current_wal_flush_lsn() where not pg_is_in_recovery()"
	c.pollServer(successor, promote, func(position string) {
		c.proxies[0].Env.Emit(Promoted{successor})
		c.run.Situation(failoverCompletes(c.name))()
		c.failover = stable
		c.primary = successor
		for _, server := range c.listOthers(successor) {
			c.pollServer(server, "select 1 where pg_last_wal_replay_lsn() >= "+quoteLiteral(position), func(string) {
				if c.primary == successor {
					c.readable = append(c.readable, server)
				}
			})
		}
	})
}

func (c *cluster) listOthers(server sim.NodeID) []sim.NodeID {
	return slices.DeleteFunc(slices.Clone(c.servers), func(other sim.NodeID) bool { return other == server })
}

// closeSessions closes each in a handler of its own proxy.
func (c *cluster) closeSessions(selects func(*session) bool) {
	for _, s := range c.sessions {
		if selects(s) {
			c.run.RunOn(s.proxy.Env.ID(), func() {
				s.server.Abort()
				s.close()
			})
		}
	}
}

// pauseReplay carries out a ReplicaLag.
func (c *cluster) pauseReplay() (resume func()) {
	var heals []func()
	for _, server := range c.readable {
		// Resuming waits for the heal and for the pause. That has no timeout, since it might then take effect last, and for ever.
		awaited := 2
		arrive := func() {
			awaited--
			if awaited == 0 {
				c.pollServer(server, "select pg_wal_replay_resume() where pg_is_in_recovery(); select 1", func(string) {})
			}
		}
		heals = append(heals, arrive)
		c.run.RunOn(c.run.Nodes[0], func() {
			c.startQuery(server, c.config.mainDatabase(), "select pg_wal_replay_pause()", func(queryResult) { arrive() })
		})
	}
	return func() {
		for _, heal := range heals {
			c.run.RunOn(c.run.Nodes[0], heal)
		}
	}
}
