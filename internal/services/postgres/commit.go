package postgres

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/inspect/event"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// commitFault is a LostCommit or SlowCommit in force.
type commitFault struct {
	nemesis.Fault
	limit, used int // a limit of 0 is none
}

func (c *cluster) addCommitFault(f *commitFault) (undo func()) {
	c.commitFaults = append(c.commitFaults, f)
	return func() {
		c.commitFaults = slices.DeleteFunc(c.commitFaults, func(other *commitFault) bool { return other == f })
	}
}

// Disrupted is the fact that a fault has struck a commit.
type Disrupted struct {
	Client                  sim.NodeID
	Connection, Transaction int    // as in Statement
	SQL                     string // the COMMIT, or the last statement before an implicit one
	Effect                  string // a clause
}

func (d Disrupted) String() string { return d.Effect }

// ProxyEvent returns the form that a trace stores.
func (d Disrupted) ProxyEvent() event.Proxy { return event.Proxy{Client: d.Client, Effect: d.Effect} }

// disruption is what a fault is doing to a session's commit. The zero value is nothing.
type disruption struct {
	// holding keeps the client's further requests, and its close, from overtaking a delayed commit.
	holding bool
	split   *splitQuery
	// doomed is the commit whose answer closes the connection. The client gets no results until then.
	doomed *request
	// dropped closes the connection in place of the commit.
	dropped bool
}

// disruptCommit returns what the server gets now in place of a message, which has added these requests.
func (s *session) disruptCommit(m message, added []*request) message {
	commit := collect.Find(added, func(r *request) bool { return r.commits })
	if commit == nil || s.disruption != (disruption{}) || s.server.Peer() != s.cluster.primary {
		return m
	}
	for _, active := range s.cluster.commitFaults {
		if active.limit > 0 && active.used == active.limit {
			continue
		}
		switch f := active.Fault.(type) {
		case LostCommit:
			if f.Rollback {
				s.recordDisruption(active, "the connection is lost before the commit reaches the server")
				s.dropped = true
				return nil
			}
			s.recordDisruption(active, "the commit reaches the server, and the connection is lost before its answer")
			s.doomed = commit
			return m
		case SlowCommit:
			if s.canDelay(added, commit) {
				s.recordDisruption(active, fmt.Sprintf("the commit is delayed by %v", f.By))
				return s.delayCommit(m, added, commit, f.By)
			}
		}
	}
	return m
}

func (s *session) recordDisruption(f *commitFault, effect string) {
	f.used++
	origin := s.tracker.origin
	d := Disrupted{Client: origin.Client, Connection: origin.Connection, Transaction: origin.Transaction, Effect: effect}
	for _, r := range s.tracker.pending {
		if !r.isSync {
			d.SQL = r.text
		}
	}
	s.proxy.Env.Emit(d)
	s.cluster.run.Contents.Add("PostgreSQL commits disrupted", 1)
}

// canDelay allows one delayed commit at a time: if all writers waited, none would overtake another.
func (s *session) canDelay(added []*request, commit *request) bool {
	if slices.ContainsFunc(s.cluster.sessions, func(other *session) bool { return other.holding }) {
		return false
	}
	if commit == added[0] {
		return true
	}
	endsQuery := commit.isSync || commit == added[len(added)-2]
	isPipelined := len(s.tracker.pending) > len(added)
	return endsQuery && !isPipelined && !slices.ContainsFunc(added, func(r *request) bool { return r.effect == runsProcedure })
}

// splitQuery is a simple query that writes and commits, and that the server gets in two parts with a delay in between. The client sees
// the responses of one query. An implicit commit is made explicit by a trailing BEGIN, which adopts the statements before it.
type splitQuery struct {
	commit *request
	delay  time.Duration
	rest   string // the second part; empty once it is scheduled, or if the first has failed
}

func (s *session) delayCommit(m message, added []*request, commit *request, delay time.Duration) message {
	s.holding = true
	if commit == added[0] { // a COMMIT or Sync of its own
		s.proxy.After(delay, func() {
			s.server.Send(m)
			s.releaseRequests()
		})
		return nil
	}
	query := strings.TrimSuffix(string(m.body()), "\x00")
	first, rest := query+"\n;BEGIN", "COMMIT"
	if !commit.isSync {
		first, rest = query[:commit.offset], query[commit.offset:]
	}
	s.split = &splitQuery{commit: commit, delay: delay, rest: rest}
	return encodeMessage(&pgproto3.Query{String: first})
}

// mayForward lets the first part of a split query have the rows of its COPY.
func (d disruption) mayForward(m message) bool {
	isCopy := m.kind() == copyDataMessage || m.kind() == copyDoneMessage || m.kind() == copyFailMessage
	return !d.dropped && (!d.holding || d.split != nil && isCopy)
}

// outlivesClient reports whether a delayed commit is on its way, which the server gets even if the client has given up.
func (d disruption) outlivesClient() bool { return d.holding && (d.split == nil || d.split.rest == "") }

func (s *session) releaseRequests() {
	s.disruption = disruption{}
	s.forwardRequests()
}

// absorbResponse reports whether a response exists only because a query was split.
func (s *session) absorbResponse(m message) bool {
	q := s.split
	switch {
	case q == nil:
	case m.kind() == completeMessage:
		return q.commit.isSync && s.tracker.pending[0] == q.commit
	case m.kind() == errorMessage:
		q.rest = ""
	case m.kind() == readyMessage && q.rest != "":
		rest := encodeMessage(&pgproto3.Query{String: q.rest})
		q.rest = ""
		s.proxy.After(q.delay, func() { s.server.Send(rest) })
		return true
	case m.kind() == readyMessage:
		s.split = nil
		s.proxy.After(0, s.releaseRequests)
	}
	return false
}
