package redis

import (
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/seedbed-sim/seedbed/internal/services/realserver"
	"github.com/seedbed-sim/seedbed/sim"
)

var errUnavailable = errors.New("the server is unavailable")

// serverError is an error reply, such as "WRONGTYPE Operation against a key holding the wrong kind of value".
type serverError string

func (e serverError) Error() string { return string(e) }

// transientErrors are the codes with which a server refuses any command for a while.
var transientErrors = []string{"LOADING", "BUSY", "MASTERDOWN", "MISCONF"}

const queryTimeout = 5 * time.Second

// queryPrimary runs a command with all permissions, in RESP2. It may be called from anywhere. done is called exactly once, later, in a
// handler of the proxy; its error is errUnavailable or a serverError. Protocol faults spare the command, and it causes no Command.
func (c *cluster) queryPrimary(database int, command []string, done func(reply value, err error)) {
	c.run.RunOn(c.run.Nodes[0], func() { c.queryNode(c.primary, database, command, done) })
}

// queryNode must be called in a handler of the proxy.
func (c *cluster) queryNode(node sim.NodeID, database int, command []string, done func(reply value, err error)) {
	c.idle = slices.DeleteFunc(c.idle, (*adminConn).Ended)
	var a *adminConn
	if i := slices.IndexFunc(c.idle, func(a *adminConn) bool { return a.Peer() == node && a.database == database }); i >= 0 {
		a = c.idle[i]
		c.idle = slices.Delete(c.idle, i, i+1)
	} else {
		a = &adminConn{Conn: c.dialNode(node), database: database}
		a.logIn()
	}
	cancelTimeout := c.proxy.After(queryTimeout, func() { a.fail(errUnavailable) })
	a.done = func(reply value, err error) {
		cancelTimeout()
		a.done = nil
		c.idle = append(c.idle, a)
		done(reply, err)
	}
	a.sendCommand(command...)
}

// adminConn is a connection of the service's own, with at most one query under way.
type adminConn struct {
	*realserver.Conn
	database int
	replies  decoder
	awaited  int                // replies, of which the last is the query's
	done     func(value, error) // nil while it is idle
}

func (a *adminConn) logIn() {
	a.OnInput = a.readReplies
	a.sendCommand("AUTH", adminUser, "any")
	if a.database != 0 {
		a.sendCommand("SELECT", strconv.Itoa(a.database))
	}
}

func (a *adminConn) sendCommand(words ...string) {
	a.awaited++
	a.Send(encodeCommand(words...))
}

func (a *adminConn) readReplies() {
	for a.done != nil {
		reply, raw, err := a.replies.decodeValue(a.Input())
		if err != nil {
			break
		}
		a.Consume(len(raw))
		a.awaited--
		switch {
		case reply.isError() && (slices.Contains(transientErrors, errorCode(reply.text)) || reply.text == "ERR max number of clients reached"):
			a.fail(errUnavailable)
		case reply.isError():
			a.fail(serverError(reply.text))
		case a.awaited == 0:
			a.done(reply, nil)
		}
	}
	if a.Ended() {
		a.fail(errUnavailable)
	}
}

func (a *adminConn) fail(err error) {
	a.Abort()
	if a.done != nil {
		a.done(value{}, err)
	}
}
