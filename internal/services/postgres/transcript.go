package postgres

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/seedbed-sim/seedbed/internal/contract/dbcall"
)

// The types of messages that only a transcript needs.
const (
	describeMessage  = 'D'
	passwordMessage  = 'p'
	terminateMessage = 'X'

	parsedMessage     = '1'
	boundMessage      = '2'
	closedMessage     = '3'
	parametersMessage = 't'
	noDataMessage     = 'n'
	notifyMessage     = 'A'
)

// transcript decodes a recorded connection. Unlike a tracker it has both streams whole, so it reads each request and then its
// responses, as the server did. It runs only for views, so sweeps do not pay for decoding parameters and rows.
type transcript struct {
	requests, responses cursor
	exchanges           []*dbcall.Exchange
	types               *pgtype.Map

	statements map[string]*preparedStatement
	portals    map[string]*portal
	parsed     string           // the text of the latest Parse that no exchange has shown
	last       *dbcall.Exchange // the latest statement since the last ReadyForQuery
	failure    string           // an error that no exchange has shown
	skipping   bool             // the server ignores requests until the next Sync
	ended      bool             // the responses are exhausted

	transactions  int
	inTransaction bool
	inBlock       bool
}

// cursor reads a stream. The bytes from start to next are read, and belong to no exchange yet.
type cursor struct {
	data        []byte
	start, next int
}

func (c *cursor) peek() message { return peekMessage(c.data[c.next:]) }

func (c *cursor) read() message {
	m := c.peek()
	c.next += len(m)
	return m
}

func (c *cursor) takeSpan() dbcall.Span {
	span := dbcall.Span{Start: c.start, End: c.next}
	c.start = c.next
	return span
}

type preparedStatement struct {
	command
	parameterTypes []uint32
	columns        []pgproto3.FieldDescription
}

type portal struct {
	preparedStatement
	parameters    []datum
	resultFormats []int16
}

// DecodePostgres implements dbcall.PostgresDecoder.
func (*Config) DecodePostgres(requests, responses []byte) (list []dbcall.Exchange) {
	t := &transcript{
		requests: cursor{data: requests}, responses: cursor{data: responses},
		statements: map[string]*preparedStatement{}, portals: map[string]*portal{},
	}
	if t.readStartup() {
		t.types = pgtype.NewMap()
		for m := t.requests.read(); m != nil; m = t.requests.read() {
			t.readRequest(m)
		}
		t.awaitResponse(&portal{})
		if t.failure != "" { // the server has ended an idle session
			t.addOneWay(&t.responses, dbcall.Call{Role: dbcall.Control, Text: t.failure, Failed: true})
		}
	}
	for _, x := range t.exchanges {
		list = append(list, *x)
	}
	return list
}

// readStartup reports whether plain messages follow. It never shows a password.
func (t *transcript) readStartup() bool {
	for rest := t.requests.data; len(rest) >= lengthBytes; rest = t.requests.data[t.requests.next:] {
		length := int(int32(binary.BigEndian.Uint32(rest)))
		if length < lengthBytes || length > len(rest) {
			break
		}
		t.requests.next += length
		var startup pgproto3.StartupMessage
		switch body := rest[lengthBytes:length]; {
		case startup.Decode(body) == nil:
			t.skipRequests(passwordMessage)
			t.awaitResponse(&portal{}, readyMessage)
			user := startup.Parameters["user"]
			t.addOverhead("log in to " + cmp.Or(startup.Parameters["database"], user) + " as " + user)
			return true
		case new(pgproto3.CancelRequest).Decode(body) == nil:
			t.addOneWay(&t.requests, dbcall.Call{Text: "cancel the statement of another connection"})
			return false
		case new(pgproto3.SSLRequest).Decode(body) != nil && new(pgproto3.GSSEncRequest).Decode(body) != nil,
			t.responses.next == len(t.responses.data), t.responses.data[t.responses.next] != 'N':
			return false
		}
		t.responses.next++
		t.addExchange(dbcall.Call{Text: "request encryption", Outcome: "not supported"})
	}
	return false
}

func (t *transcript) skipRequests(kinds ...byte) {
	for m := t.requests.peek(); m != nil && slices.Contains(kinds, m.kind()); m = t.requests.peek() {
		t.requests.read()
	}
}

// readRequest takes what it can from a malformed message, whose error the server's response has.
func (t *transcript) readRequest(m message) {
	switch m.kind() {
	case queryMessage:
		t.readQuery(m)
	case parseMessage:
		var parse pgproto3.Parse
		_ = parse.Decode(m.body())
		s := &preparedStatement{parameterTypes: parse.ParameterOIDs}
		if commands := splitCommands(parse.Query); len(commands) > 0 {
			s.command = commands[0]
		}
		s.extended = true
		t.statements[parse.Name] = s
		t.parsed = s.text
		t.awaitResponse(&portal{}, parsedMessage)
	case bindMessage:
		t.readBind(m)
	case describeMessage:
		t.readDescribe(m)
	case closeMessage:
		t.awaitResponse(&portal{}, closedMessage)
	case executeMessage:
		var execute pgproto3.Execute
		_ = execute.Decode(m.body())
		t.readResult(cmp.Or(t.portals[execute.Portal], &portal{}))
	case syncMessage, functionCallMessage:
		t.readReady()
	case terminateMessage:
		t.addOneWay(&t.requests, dbcall.Call{Text: "log out"})
	}
}

// readQuery gives each statement of a simple query its own part of the message.
func (t *transcript) readQuery(m message) {
	end := t.requests.next
	commands := splitCommands(strings.TrimSuffix(string(m.body()), "\x00"))
	for i, c := range commands {
		t.requests.next = end
		if i+1 < len(commands) {
			t.requests.next += commands[i+1].offset - len(m.body())
		}
		t.readResult(&portal{preparedStatement: preparedStatement{command: c}})
		if t.requests.next > end { // replication has begun
			break
		}
	}
	t.readReady()
}

func (t *transcript) readBind(m message) {
	var bind pgproto3.Bind
	_ = bind.Decode(m.body())
	p := &portal{resultFormats: bind.ResultFormatCodes}
	if s := t.statements[bind.PreparedStatement]; s != nil {
		p.preparedStatement = *s
	}
	for i, raw := range bind.Parameters {
		var oid uint32
		if i < len(p.parameterTypes) {
			oid = p.parameterTypes[i]
		}
		p.parameters = append(p.parameters, decodeDatum(t.types, oid, chooseFormat(bind.ParameterFormatCodes, i), raw))
	}
	t.portals[bind.DestinationPortal] = p
	t.awaitResponse(p, boundMessage)
}

func (t *transcript) readDescribe(m message) {
	var describe pgproto3.Describe
	_ = describe.Decode(m.body())
	described := &portal{}
	t.awaitResponse(described, rowDescriptionMessage, noDataMessage)
	if s := t.statements[describe.Name]; describe.ObjectType == 'S' && s != nil {
		s.parameterTypes = described.parameterTypes
		s.columns = described.columns
	} else if p := t.portals[describe.Name]; p != nil {
		p.columns = described.columns
	}
}

// awaitResponse reads up to a message of one of some kinds, and stores descriptions in p. It returns nil after an error, and at the
// end of the stream.
func (t *transcript) awaitResponse(p *portal, kinds ...byte) message {
	for !t.skipping {
		m := t.responses.read()
		if m == nil {
			t.ended = true
			break
		}
		switch m.kind() {
		case errorMessage:
			t.failure = "ERROR: " + new(decodeError(m)).Error()
			t.skipping = true
		case parametersMessage:
			var description pgproto3.ParameterDescription
			_ = description.Decode(m.body())
			p.parameterTypes = description.ParameterOIDs
		case rowDescriptionMessage:
			var description pgproto3.RowDescription
			_ = description.Decode(m.body())
			p.columns = description.Fields
		case notifyMessage:
			t.readNotification(m)
		case readyMessage:
			if len(kinds) > 0 && !slices.Contains(kinds, readyMessage) { // splitCommands has seen more statements than the server
				t.responses.next -= len(m)
				return nil
			}
		}
		if slices.Contains(kinds, m.kind()) {
			return m
		}
	}
	return nil
}

// readNotification leaves a notification in the middle of a response to that response.
func (t *transcript) readNotification(m message) {
	var n pgproto3.NotificationResponse
	if t.last == nil && t.responses.next-len(m) == t.responses.start && n.Decode(m.body()) == nil {
		text := "notification on " + n.Channel + ": " + datum{text: n.Payload}.String()
		t.addOneWay(&t.responses, dbcall.Call{Role: dbcall.Read, Text: text, Template: "notification", Results: []string{n.Payload}})
	}
}

func (t *transcript) readResult(p *portal) {
	call := describeCommand(p.command, p.parameters)
	if call.Role != dbcall.Overhead {
		call.Transaction = t.joinTransaction(p.effect)
	}
	var rows resultSet
	for call.Outcome == "" {
		m := t.awaitResponse(p, dataRowMessage, completeMessage, suspendedMessage, emptyQueryMessage, copyInMessage, copyBothMessage)
		if m == nil {
			break
		}
		switch m.kind() {
		case dataRowMessage:
			rows.addRow(t.types, p, m)
		case copyInMessage:
			if p.extended {
				t.skipRequests(syncMessage) // the server ignores it while it reads rows
			}
		case copyBothMessage:
			t.last = t.addExchange(dbcall.Call{Role: dbcall.Control, Text: call.Text, Outcome: "streaming"})
			t.readReplication()
			return
		case completeMessage:
			call.Outcome = rows.describe(strings.TrimSuffix(string(m.body()), "\x00"))
		default:
			call.Outcome = rows.describe("OK")
		}
	}
	call.Results = rows.values
	t.last = t.addExchange(call)
}

func (t *transcript) joinTransaction(e effect) int {
	if !t.inTransaction {
		t.transactions++
	}
	t.inTransaction = e != commitsTransaction && e != abortsTransaction
	t.inBlock = t.inTransaction && (t.inBlock || e == beginsTransaction)
	return t.transactions
}

// readReady reads the answer to a Sync or to the end of a query. It belongs to the statement before, whose implicit commit may yet
// be delayed, fail, or never be answered.
func (t *transcript) readReady() {
	t.skipRequests(copyDataMessage, copyDoneMessage, copyFailMessage)
	var ready message
	for ready == nil && !t.ended {
		t.skipping = false
		ready = t.awaitResponse(&portal{}, readyMessage)
	}
	if ready != nil {
		t.inBlock = string(ready.body()) != string(rune(idleStatus))
	}
	switch {
	case t.last != nil:
		t.extendStatement(t.last)
	case t.parsed != "":
		t.addOverhead("prepare " + describeCommand(command{text: t.parsed}, nil).Text)
	default:
		t.addOverhead("ping")
	}
	t.last = nil
	t.inTransaction = t.inBlock
}

func (t *transcript) extendStatement(x *dbcall.Exchange) {
	x.Commits = x.Commits || t.inTransaction && !t.inBlock
	if x.Request.End != t.requests.start || x.Response.End != t.responses.start {
		return // a replication stream lies in between
	}
	x.Request.End = t.requests.takeSpan().End
	x.Response.End = t.responses.takeSpan().End
	t.showFailure(x)
	if x.Outcome == "" && !t.ended {
		x.Outcome = "skipped"
	}
}

func (t *transcript) addExchange(call dbcall.Call) *dbcall.Exchange {
	x := &dbcall.Exchange{Call: call, Request: t.requests.takeSpan(), Response: t.responses.takeSpan()}
	if t.skipping {
		x.Outcome = "skipped"
	}
	t.showFailure(x)
	t.parsed = ""
	t.exchanges = append(t.exchanges, x)
	return x
}

func (t *transcript) showFailure(x *dbcall.Exchange) {
	if t.failure != "" {
		x.Outcome = t.failure
		x.Failed = true
		t.failure = ""
	}
}

func (t *transcript) addOverhead(text string) {
	call := dbcall.Call{Text: text, Template: text}
	if !t.ended {
		call.Outcome = "OK"
	}
	t.addExchange(call)
}

func (t *transcript) addOneWay(from *cursor, call dbcall.Call) {
	x := &dbcall.Exchange{Call: call, OneWay: true}
	if from == &t.requests {
		x.Request = from.takeSpan()
	} else {
		x.Response = from.takeSpan()
	}
	t.exchanges = append(t.exchanges, x)
}
