package story

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/contract/dbcall"
	"github.com/seedbed-sim/seedbed/internal/contract/fileop"
	"github.com/seedbed-sim/seedbed/internal/inspect/event"
	"github.com/seedbed-sim/seedbed/internal/inspect/runlog"
	"github.com/seedbed-sim/seedbed/internal/inspect/wire"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

const application, proxy, backend sim.NodeID = 1, 2, 3

// databaseRun is a run in which each step takes a millisecond.
type databaseRun struct{ run }

func newDatabaseRun(outcome trace.Outcome) *databaseRun {
	r := &databaseRun{run{header: trace.Header{Outcome: outcome}, plan: planOutline{Nodes: 3}, end: 10_000, endAt: clock.Time(10 * time.Second)}}
	r.traffic = &wire.Traffic{Proxies: map[sim.NodeID]bool{proxy: true}, Backends: map[sim.NodeID]bool{backend: true}}
	for id := range 4 {
		r.traffic.Connections = append(r.traffic.Connections, &wire.Connection{ID: id, Client: application, Server: proxy, State: wire.StateOpen})
	}
	r.traffic.Connections[0] = &wire.Connection{Client: proxy, Server: backend}
	return r
}

// addCall takes a verb, a table and arguments. An empty outcome is no answer.
func (r *databaseRun) addCall(arrives, answered uint64, connection, transaction int, text, outcome string) {
	words := strings.Fields(text)
	c := &dbcall.Call{
		Role:        map[string]dbcall.Role{"insert": dbcall.Write, "select": dbcall.Read, "commit": dbcall.Control}[words[0]],
		Transaction: transaction, Commits: words[0] != "insert", Text: text, Outcome: outcome, Template: words[0], Results: strings.Fields(outcome),
	}
	if len(words) > 1 {
		c.Objects, c.Arguments = words[1:2], words[2:]
	}
	conn := r.traffic.Connections[connection]
	add := func(kind wire.Kind, step uint64, from, to sim.NodeID, text string) {
		r.traffic.Messages = append(r.traffic.Messages, &wire.Message{
			Kind: kind, Text: text, From: from, To: to, Connection: conn, Call: c, Arrived: true, SentStep: step, Step: step, At: clock.Time(step * 1e6),
		})
	}
	add(wire.Request, arrives, conn.Client, conn.Server, text)
	if outcome != "" {
		add(wire.Response, answered, conn.Server, conn.Client, outcome)
	}
}

func (r *databaseRun) addFact(cause uint64, p event.Proxy) {
	r.steps = append(r.steps, event.Event{Step: trace.Step{Step: sim.Step{N: cause + 1, Cause: cause, Node: proxy}}, Data: event.Data{Proxy: &p}})
}

func (r *databaseRun) tellCalls() []string {
	return collect.Map(selectEvents(r.proposeCalls(), mostLines), func(e Event) string { return e.Text })
}

func TestALateCommitIsToldWithTheReadThatPassedIt(t *testing.T) {
	r := newDatabaseRun(trace.Outcome{Detail: "a row of outbox is lost" + event.Citation{Step: 901, Text: "seen"}.Encode()})
	r.addCall(1, 2, 3, 1, "select prices 17", "none")
	r.addCall(10, 13, 1, 1, "insert outbox 17", "ok")
	r.addCall(11, 12, 0, 1, "insert outbox 17", "ok") // the proxy's copy
	r.addCall(20, 800, 1, 1, "commit", "ok")
	r.addFact(20, event.Proxy{Client: application, Effect: "delayed"})
	r.addCall(30, 31, 2, 1, "insert outbox 170", "ok")
	r.addCall(40, 41, 3, 2, "select outbox 15", "16")
	r.addCall(50, 51, 2, 1, "commit", "ok")
	r.addCall(60, 61, 3, 3, "select outbox 16", "170")
	r.addCall(70, 71, 3, 4, "select outbox 170", "none")
	r.addCall(810, 811, 3, 5, "select outbox 170", "none")
	r.addFact(900, event.Proxy{Row: []string{"17"}})
	assert.Equal(t, []string{
		"conn 1 txn 1: insert outbox 17 → ok",
		"conn 1 txn 1: commit → ok at 0.800s; fault: delayed",
		"conn 3 txn 3: select outbox 16 → 170; it sees a later write, but not that of conn 1 txn 1",
		"conn 3 txn 5: select outbox 170 → none; its first such read after that commit",
	}, r.tellCalls())
	exits := []Event{{Step: 5, priority: plausible}, {Step: 500, priority: plausible}}
	assert.Equal(t, []Event{exits[0]}, omitAftermath(exits, r.proposeCalls()))
}

func TestALostCommitIsToldWithItsRetry(t *testing.T) {
	r := newDatabaseRun(trace.Outcome{Detail: "the total is wrong"})
	r.addCall(10, 11, 1, 1, "insert t 5", "ok")
	r.addCall(20, 0, 1, 1, "commit", "")
	r.addCall(21, 30, 3, 1, "select t", "none")
	r.addFact(25, event.Proxy{Client: application, Effect: "lost"})
	r.addCall(40, 41, 2, 1, "insert t 5", "ok")
	r.addCall(50, 51, 3, 2, "select t", "10")
	r.addCall(60, 61, 3, 3, "select t", "\x1b[2J")
	assert.Equal(t, []string{
		"conn 1 txn 1: insert t 5 → ok", "conn 1 txn 1: commit → no answer; fault: lost", "conn 2 txn 1: insert t 5 → ok",
		"conn 3 txn 2: select t → 10", `conn 3 txn 3: select t → \x1b[2J`,
	}, r.tellCalls())
}

func TestAHangIsToldWithTheOpenTransaction(t *testing.T) {
	r := newDatabaseRun(noProgress)
	r.addCall(10, 11, 1, 1, "insert t 5", "ok")
	r.addCall(20, 0, 2, 1, "insert t 5", "")
	assert.Equal(t, []string{
		"conn 1 txn 1: insert t 5 → ok; the transaction stays open", "conn 2 txn 1: insert t 5 → no answer; it is still waiting",
	}, r.tellCalls())
}

func TestAServersFilesAreToldOnlyForItsOwnViolation(t *testing.T) {
	for node, want := range map[sim.NodeID]int{application: 0, backend: 1} {
		r := newDatabaseRun(trace.Outcome{Node: node})
		r.log = []entry{{index: 1, Entry: runlog.Entry{Kind: runlog.Disk, Node: "n3", File: &fileop.Event{Op: fileop.Write, Path: "/stats", Lost: true}}}}
		r.muteServices()
		assert.Len(t, r.proposeFileEvents(), want)
	}
}
