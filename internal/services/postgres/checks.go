package postgres

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/guest/service"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/services/pipeline"
	"github.com/seedbed-sim/seedbed/sim"
)

// DeclarePipelines implements pipeline.Declarer.
func (c *Config) DeclarePipelines(name string) pipeline.Declaration {
	return pipeline.Declaration{Service: name, Medium: pipeline.Tables, Pipelines: c.Pipelines}
}

// checkedDatabase implements pipeline.Database on the primary.
type checkedDatabase struct {
	*cluster
	store *pipeline.Store
	// relaxed says that the spec or a program has given up the durability of commits.
	relaxed    bool
	knownDials int // adminDials at the previous answer
}

var relaxesCommits = regexp.MustCompile(`(?i)\b(synchronous_commit|fsync)\W+(to\W+)?(off|false|no|0|local|\{)`)

func (c *cluster) startChecks(instance *service.Instance) {
	checks := pipeline.Start[pipeline.Line](c.run.Run, c.config.DeclarePipelines(c.name))
	checks.AddInvariants(c.config.Invariants)
	checks.Attach(instance)
	d := &checkedDatabase{cluster: c, relaxed: slices.ContainsFunc(c.config.listServerOptions(), relaxesCommits.MatchString)}
	d.store = checks.AddStore(d)
	c.onReady = append(c.onReady, d.store.StartPolling)
	c.onStatement = append(c.onStatement, d.noteStatement)
	sim.On(c.run.World, func(_ *sim.Step, f Fenced) {
		if slices.Contains(c.servers, f.Server) && (d.relaxed || !c.config.isSynchronous()) {
			d.store.NoteRollback()
		}
	})
}

func (d *checkedDatabase) noteStatement(s Statement) {
	d.relaxed = d.relaxed || s.relaxesDurability()
	isUnanswered := s.Tag == "" && s.Error.Code == ""
	if s.Wrote && (s.Committed || isUnanswered) {
		d.store.NoteWrite()
	}
}

// relaxesDurability recognizes SET, ALTER … SET and set_config.
func (s Statement) relaxesDurability() bool {
	switch verb, _, _ := strings.Cut(s.Tag, " "); verb {
	case "SET", "ALTER":
		return relaxesCommits.MatchString(s.SQL)
	case "SELECT":
		return strings.Contains(s.SQL, "set_config") && relaxesCommits.MatchString(s.SQL)
	}
	return false
}

// noteRecovery takes a new connection as the sign of a crash, since a server recovers from that of a backend without a new start.
func (d *checkedDatabase) noteRecovery() {
	if d.relaxed && d.adminDials > d.knownDials {
		d.store.NoteRollback()
	}
	d.knownDials = d.adminDials
}

// readPrologue keeps a check from changing data, and from deadlocking with a migration: it gives up before the server looks for a
// victim. The role makes "$user" in the search path mean what it means to programs.
const readPrologue = "set transaction read only; set local lock_timeout = '100ms'; set local role %s; "

// dataProbe follows a query in its transaction, whose locks name all that it has read, even through views and functions. A table keeps
// its pages after a deletion, so rows that came and went between polls count. So do the system's views.
const dataProbe = `; select 1 from pg_lock_status() l where pid = pg_backend_pid() and relation <> 'pg_class'::regclass and
(select relkind in ('r', 'm') and pg_relation_size(oid) > 0 or relkind = 'v' and relnamespace = 'pg_catalog'::regnamespace
from pg_class where oid = l.relation)`

var ordersRows = regexp.MustCompile(`(?i)\border\s+by\b`)

// Read implements pipeline.Database.
func (d *checkedDatabase) Read(q pipeline.Query, done func(sim.Env, pipeline.Result)) {
	finish := func(r pipeline.Result) { done(d.proxies[0].Env, r) }
	commands := splitCommands(q.SQL)
	if len(commands) != 1 {
		d.run.RunOn(d.run.Nodes[0], func() {
			finish(pipeline.Result{Failure: pipeline.Invalid, Message: "must be exactly one query; combine several with union all"})
		})
		return
	}
	sql := fmt.Sprintf(readPrologue, quoteIdentifier(d.config.User)) + commands[0].text
	d.queryPrimary(q.Database, sql, func(answer queryResult) {
		d.noteRecovery()
		if d.isDraining() { // the failover may lose what it has seen
			answer.err = errUnavailable
		}
		if answer.err != nil {
			finish(pipeline.Result{Failure: classifyFailure(answer.err), Message: answer.err.Error()})
			return
		}
		r := pipeline.Result{Rows: answer.toRows(), Ordered: ordersRows.MatchString(sql), Keyed: answer.keyed}
		if !q.ProbeData || len(r.Rows) > 0 {
			finish(r)
			return
		}
		d.queryPrimary(q.Database, sql+dataProbe, func(probe queryResult) {
			r.HasData = len(probe.rows) > 0
			finish(r)
		})
	})
}

func (r queryResult) toRows() []pipeline.Row {
	formatValue := func(value []byte) string {
		if value == nil {
			return "NULL"
		}
		return string(value)
	}
	return collect.Map(r.rows, func(row [][]byte) pipeline.Row {
		return pipeline.Row{Columns: r.columns, Values: collect.Map(row, formatValue)}
	})
}

// failuresByCode has SQLSTATEs and their classes. Faults may cause all others.
var failuresByCode = map[string]pipeline.Failure{
	"0A":    pipeline.Invalid,   // feature not supported
	"21":    pipeline.Invalid,   // cardinality violation
	"22":    pipeline.Invalid,   // data exception
	"22P02": pipeline.Undefined, // invalid text representation, as of a value that a migration adds to an enum
	"25":    pipeline.Invalid,   // invalid transaction state: the query writes
	"3D":    pipeline.Undefined, // database
	"3F":    pipeline.Undefined, // schema
	"42":    pipeline.Undefined, // tables, columns, functions and their types
	"42601": pipeline.Invalid,   // syntax error
	"P0":    pipeline.Invalid,   // raised in PL/pgSQL
}

func classifyFailure(err error) pipeline.Failure {
	const classLength = 2
	if e, ok := errors.AsType[*ServerError](err); ok && len(e.Code) > classLength {
		return cmp.Or(failuresByCode[e.Code], failuresByCode[e.Code[:classLength]], pipeline.Unavailable)
	}
	return pipeline.Unavailable
}
