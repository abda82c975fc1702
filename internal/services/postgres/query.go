package postgres

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/seedbed-sim/seedbed/internal/services/realserver"
	"github.com/seedbed-sim/seedbed/sim"
)

// queryResult is the last result set of a query of the service's own.
type queryResult struct {
	columns []string
	keyed   bool       // the first column is that of a table
	rows    [][][]byte // in text format; nil is NULL
	err     error      // errUnavailable or a *ServerError
}

var errUnavailable = errors.New("the server is unavailable")

// ServerError is an error that the server has sent.
type ServerError struct {
	Code    string // the SQLSTATE
	Message string
}

func (e *ServerError) Error() string { return e.Message + " (SQLSTATE " + e.Code + ")" }

func decodeError(m message) ServerError {
	var response pgproto3.ErrorResponse
	_ = response.Decode(m.body()) // the server's messages are well-formed
	return ServerError{Code: response.Code, Message: response.Message}
}

const queryTimeout = 10 * time.Second

// queryPrimary runs SQL as a superuser, in the main database if database is empty. It may be called from anywhere. done is called
// exactly once, later, in a handler of the first proxy. Protocol faults spare the query, and it causes no Statement.
func (c *cluster) queryPrimary(database, sql string, done func(queryResult)) {
	c.run.RunOn(c.run.Nodes[0], func() {
		if c.primary == sim.Nobody || c.isDraining() {
			done(queryResult{err: errUnavailable})
			return
		}
		c.queryServer(c.primary, cmp.Or(database, c.config.mainDatabase()), sql, done)
	})
}

// queryServer must be called in a handler of the first proxy.
func (c *cluster) queryServer(server sim.NodeID, database, sql string, done func(queryResult)) {
	c.queryWithin(queryTimeout, server, database, sql, done)
}

func (c *cluster) queryWithin(timeout time.Duration, server sim.NodeID, database, sql string, done func(queryResult)) {
	var cancelTimeout func()
	a := c.startQuery(server, database, sql, func(r queryResult) {
		cancelTimeout()
		done(r)
	})
	cancelTimeout = c.proxies[0].After(timeout, a.fail)
}

// startQuery is queryServer without a timeout. It reuses connections, since each costs the server a process.
func (c *cluster) startQuery(server sim.NodeID, database, sql string, done func(queryResult)) *adminConn {
	c.idle = slices.DeleteFunc(c.idle, (*adminConn).Ended)
	var a *adminConn
	if i := slices.IndexFunc(c.idle, func(a *adminConn) bool { return a.Peer() == server && a.database == database }); i >= 0 {
		a = c.idle[i]
		c.idle = slices.Delete(c.idle, i, i+1)
	} else {
		a = c.dialServer(server, database)
	}
	a.done = func(r queryResult) {
		c.idle = append(c.idle, a)
		done(r)
	}
	a.Send(encodeMessage(&pgproto3.Query{String: sql}))
	return a
}

// adminConn is a connection of the service's own, with at most one query under way.
type adminConn struct {
	*realserver.Conn
	database string
	loggedIn bool
	result   queryResult
	done     func(queryResult) // nil while it is idle
}

// dialServer overrides the settings by which the service's queries would abort the application's transactions, or fail on a standby.
func (c *cluster) dialServer(server sim.NodeID, database string) *adminConn {
	c.adminDials++
	a := &adminConn{Conn: c.proxies[0].Dial(server, serverPort), database: database}
	a.OnInput = a.readResponses
	a.Send(encodeStartup("user", adminUser, "database", database,
		"default_transaction_isolation", "read committed", "statement_timeout", queryTimeout.String()))
	return a
}

func (a *adminConn) readResponses() {
	for m := peekMessage(a.Input()); m != nil; m = peekMessage(a.Input()) {
		a.Consume(len(m))
		a.handleResponse(m)
	}
	if a.Ended() {
		a.fail()
	}
}

func (a *adminConn) handleResponse(m message) {
	switch m.kind() {
	case rowDescriptionMessage:
		var description pgproto3.RowDescription
		_ = description.Decode(m.body())
		a.result = queryResult{keyed: len(description.Fields) > 0 && description.Fields[0].TableOID != 0}
		for _, field := range description.Fields {
			a.result.columns = append(a.result.columns, string(field.Name))
		}
	case dataRowMessage:
		var row pgproto3.DataRow
		_ = row.Decode(m.body())
		a.result.rows = append(a.result.rows, row.Values)
	case errorMessage:
		a.result = queryResult{err: new(decodeError(m))}
	case readyMessage:
		if m.body()[0] != idleStatus { // the next query must not inherit a transaction
			a.Close()
		}
		if a.loggedIn {
			a.finishQuery()
		}
		a.loggedIn = true
	}
}

func (a *adminConn) fail() {
	a.Abort()
	a.result = queryResult{err: cmp.Or(a.result.err, errUnavailable)}
	a.finishQuery()
}

func (a *adminConn) finishQuery() {
	done, result := a.done, a.result
	a.done = nil
	a.result = queryResult{}
	if done != nil {
		done(result)
	}
}
