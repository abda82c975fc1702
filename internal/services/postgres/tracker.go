package postgres

import (
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"
)

// tracker follows the messages of one connection, and matches responses with requests. It forwards nothing.
type tracker struct {
	origin Statement // has the connection's fields, and those of the transaction that is being answered
	report func(Statement)

	prepared, portals map[string]command
	lastParsed        command    // since the last Sync or Execute
	pending           []*request // in the order in which the server answers
	// expected is the state after all pending requests, if they succeed. It is corrected whenever none is pending.
	expected transactionState
	// inBlock says that the answered statements have left a transaction block open.
	inBlock bool
	// completed is a statement outside a block. It is reported once the next response shows whether it has committed.
	completed *Statement
	used      bool // a statement of the current transaction has been reported
}

type transactionState struct{ inBlock, wrote bool }

// request is a statement that awaits its result, or a synchronization point that awaits ReadyForQuery.
type request struct {
	command
	isSync   bool
	commits  bool // it is expected to commit a transaction that has written
	answered bool // or skipped after an error
}

func newTracker(origin Statement, report func(Statement)) *tracker {
	origin.Transaction = 1
	login := &request{isSync: true}
	return &tracker{origin: origin, report: report, prepared: map[string]command{}, portals: map[string]command{}, pending: []*request{login}}
}

// trackRequest returns the requests that a client's message adds. It ignores a malformed message, which the server will refuse.
func (t *tracker) trackRequest(m message) []*request {
	before := len(t.pending)
	switch m.kind() {
	case queryMessage:
		for _, c := range splitCommands(strings.TrimSuffix(string(m.body()), "\x00")) {
			t.expectResult(c)
		}
		t.expectReady()
	case executeMessage:
		var execute pgproto3.Execute
		if execute.Decode(m.body()) == nil {
			t.expectResult(t.portals[execute.Portal])
		}
	case syncMessage, functionCallMessage:
		t.expectReady()
	case copyDoneMessage, copyFailMessage:
		t.dropIgnoredSync()
		return nil
	default:
		t.trackNames(m)
	}
	return t.pending[before:]
}

// trackNames follows prepared statements and portals.
func (t *tracker) trackNames(m message) {
	var parse pgproto3.Parse
	var bind pgproto3.Bind
	var closing pgproto3.Close
	switch {
	case m.kind() == parseMessage && parse.Decode(m.body()) == nil:
		t.lastParsed = command{}
		if commands := splitCommands(parse.Query); len(commands) > 0 {
			t.lastParsed = commands[0]
		}
		t.lastParsed.extended = true
		t.prepared[parse.Name] = t.lastParsed
	case m.kind() == bindMessage && bind.Decode(m.body()) == nil:
		t.portals[bind.DestinationPortal] = t.prepared[bind.PreparedStatement]
	case m.kind() == closeMessage && closing.Decode(m.body()) == nil:
		if closing.ObjectType == 'S' {
			delete(t.prepared, closing.Name)
		} else {
			delete(t.portals, closing.Name)
		}
	}
}

func (t *tracker) expectResult(c command) {
	t.pending = append(t.pending, &request{command: c, commits: c.effect == commitsTransaction && t.expected.wrote})
	t.lastParsed = command{}
	switch c.effect {
	case beginsTransaction:
		t.expected.inBlock = true
	case commitsTransaction, abortsTransaction:
		t.expected = transactionState{}
	case writesRows, runsProcedure:
		t.expected.wrote = true
	}
}

// expectReady gives the request the text of a statement that was only prepared, since an error would be about that.
func (t *tracker) expectReady() {
	commits := !t.expected.inBlock && t.expected.wrote
	t.pending = append(t.pending, &request{command: command{text: t.lastParsed.text}, isSync: true, commits: commits})
	t.lastParsed = command{}
	if commits {
		t.expected.wrote = false
	}
}

// dropIgnoredSync forgets a Sync that followed the Execute of a COPY: the server ignores it while it reads rows.
func (t *tracker) dropIgnoredSync() {
	if n := len(t.pending); n >= 2 && t.pending[n-1].isSync && t.pending[n-2].extended {
		t.pending[n-1].answered = true
		t.pending = t.pending[:n-1]
		t.expected.wrote = true
	}
}

func (t *tracker) trackResponse(m message) {
	switch m.kind() {
	case completeMessage:
		t.completeStatement(strings.TrimSuffix(string(m.body()), "\x00"))
	case suspendedMessage:
		t.completeStatement("SUSPENDED")
	case copyBothMessage:
		t.completeStatement("STREAMING")
		t.reportCompleted(false)
	case emptyQueryMessage:
		t.takeStatement()
	case errorMessage:
		t.failStatement(decodeError(m))
	case readyMessage:
		t.synchronize(m.body()[0] != idleStatus)
	}
}

// takeStatement returns nil if the next request is no statement.
func (t *tracker) takeStatement() *request {
	if len(t.pending) == 0 || t.pending[0].isSync {
		return nil
	}
	r := t.pending[0]
	r.answered = true
	t.pending = t.pending[1:]
	return r
}

func (t *tracker) describeRequest(r *request) Statement {
	t.used = true
	t.origin.Wrote = t.origin.Wrote || r.effect == writesRows || r.effect == runsProcedure
	s := t.origin
	s.SQL = r.text
	return s
}

func (t *tracker) completeStatement(tag string) {
	r := t.takeStatement()
	if r == nil {
		return
	}
	t.reportCompleted(false)
	s := t.describeRequest(r)
	s.Tag = tag
	switch {
	case r.effect == commitsTransaction || r.effect == abortsTransaction:
		s.Committed = tag == "COMMIT"
		t.report(s)
		t.endTransaction()
	case r.effect == beginsTransaction || t.inBlock:
		t.inBlock = true
		t.report(s)
	default:
		t.completed = &s
	}
}

func (t *tracker) failStatement(e ServerError) {
	t.reportCompleted(false)
	failed := &request{}
	if len(t.pending) > 0 {
		failed = t.pending[0]
	}
	s := t.describeRequest(failed)
	s.Error = e
	t.report(s)
	t.skipStatements()
}

// skipStatements drops the requests before the next synchronization point, as the server does after an error.
func (t *tracker) skipStatements() {
	for len(t.pending) > 0 && !t.pending[0].isSync {
		t.takeStatement()
	}
}

func (t *tracker) synchronize(inBlock bool) {
	t.reportCompleted(!inBlock)
	t.skipStatements()
	if len(t.pending) > 0 {
		t.pending[0].answered = true
		t.pending = t.pending[1:]
	}
	t.inBlock = inBlock
	if !inBlock {
		t.endTransaction()
	}
	if len(t.pending) == 0 {
		t.expected = transactionState{inBlock: inBlock, wrote: t.origin.Wrote}
	}
}

func (t *tracker) reportCompleted(committed bool) {
	if s := t.completed; s != nil {
		t.completed = nil
		s.Committed = committed
		t.report(*s)
	}
}

func (t *tracker) endTransaction() {
	if t.used {
		t.origin.Transaction++
	}
	t.used = false
	t.inBlock = false
	t.origin.Wrote = false
}

// abandonRequests reports the statements that the end of the connection leaves unanswered.
func (t *tracker) abandonRequests() {
	t.reportCompleted(false)
	for _, r := range slices.DeleteFunc(t.pending, func(r *request) bool { return r.isSync }) {
		t.report(t.describeRequest(r))
	}
	t.pending = nil
}
