package story

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/contract/dbcall"
	"github.com/seedbed-sim/seedbed/internal/inspect/event"
	"github.com/seedbed-sim/seedbed/internal/inspect/logline"
	"github.com/seedbed-sim/seedbed/internal/inspect/wire"
)

// storeCall is a program's SQL statement or Redis command, as the program saw it.
type storeCall struct {
	*dbcall.Call
	request     *wire.Message // or what the server has pushed
	response    *wire.Message // may be nil
	transaction *transaction  // a call outside any has one of its own
	fault       string        // what a fault has done to it, as a clause
}

// transaction has at least one call.
type transaction struct{ calls []*storeCall }

func (t *transaction) last() *storeCall { return t.calls[len(t.calls)-1] }

// answerStep returns the step at which the answer left, or a step beyond all others.
func (c *storeCall) answerStep() uint64 {
	if c.response == nil || c.Outcome == "" {
		return math.MaxUint64
	}
	return c.response.SentStep
}

func (c *storeCall) isUnanswered() bool { return c.request.Kind == wire.Request && c.Outcome == "" }

func (c *storeCall) sharesObject(other *storeCall) bool {
	return slices.ContainsFunc(c.Objects, func(name string) bool { return slices.Contains(other.Objects, name) })
}

// listCalls returns the calls of applications in the order of their arrival. It omits those of clients to a server that is itself under
// test, since their operations tell the same.
func (r *run) listCalls() (calls []*storeCall) {
	type place struct{ connection, transaction int }
	transactions := map[place]*transaction{}
	known := map[*dbcall.Call]*storeCall{}
	for _, m := range r.traffic.Messages {
		switch {
		case m.Call == nil, m.Call.Role == dbcall.Overhead && !m.Call.Failed, r.traffic.IsInternal(m):
		case !r.traffic.Proxies[m.Connection.Server] && !r.isServer(m.Connection.Client):
		case known[m.Call] != nil:
			known[m.Call].response = m
		case m.Kind != wire.Response && m.Step <= r.end:
			c := &storeCall{Call: m.Call, request: m, transaction: &transaction{}}
			if c.Transaction > 0 {
				c.transaction = collect.Entry(transactions, place{m.Connection.ID, c.Transaction})
			}
			c.transaction.calls = append(c.transaction.calls, c)
			known[m.Call] = c
			calls = append(calls, c)
		}
	}
	slices.SortStableFunc(calls, func(a, b *storeCall) int { return cmp.Compare(a.request.Step, b.request.Step) })
	for i := range r.steps {
		if s := &r.steps[i]; s.Proxy != nil && s.Proxy.Effect != "" && s.N <= r.end {
			attachFault(calls, s)
		}
	}
	return calls
}

// attachFault finds the commit that a fault has struck: the one whose arrival caused the step, or else the client's latest that never
// got an answer, or else its latest that was waiting for one.
func attachFault(calls []*storeCall, s *event.Event) {
	waiting := collect.Filter(calls, func(c *storeCall) bool {
		m := c.request
		return c.Commits && m.Arrived && m.From == s.Proxy.Client && m.To == s.Node && m.Step < s.N && c.answerStep() >= s.Cause && c.fault == ""
	})
	if len(waiting) == 0 {
		return
	}
	struck := cmp.Or(collect.Find(waiting, func(c *storeCall) bool { return c.request.Step == s.Cause }),
		collect.Find(reverse(waiting), (*storeCall).isUnanswered), waiting[len(waiting)-1])
	struck.fault = s.Proxy.Effect
}

// formatPlace uses the numbers of "trace --messages".
func (c *storeCall) formatPlace() string {
	if c.Transaction == 0 {
		return fmt.Sprintf("conn %d", c.request.Connection.ID)
	}
	return fmt.Sprintf("conn %d txn %d", c.request.Connection.ID, c.Transaction)
}

func (r *run) describeCall(c *storeCall, p priority, note string) Event {
	m := c.request
	text := m.String()
	switch {
	case m.From == m.Connection.Server:
		text = "receives " + text
	case m.Kind == wire.Request && m.Arrived:
		text += " → " + c.describeOutcome()
	}
	if c.fault != "" {
		text += "; fault: " + c.fault
	}
	if note != "" {
		text += "; " + note
	}
	return Event{
		Kind: Request, Step: m.Step, At: m.At, Nodes: []string{r.name(m.Connection.Client)}, priority: p, order: m.ID,
		Text: logline.Clean(c.formatPlace() + ": " + text),
	}
}

func (c *storeCall) describeOutcome() string {
	const maxRunes = 90
	if c.response == nil || c.Outcome == "" {
		return cmp.Or(c.Outcome, "no answer")
	}
	text := shorten(c.response.String(), maxRunes)
	if c.response.Arrived && (c.fault != "" || c.response.At.Sub(c.request.At) >= reactionTime) {
		text += " at " + c.response.At.String()
	}
	return text
}

// describeTransaction tells a call with the rest of its transaction. Of a long one it keeps the ends.
func (r *run) describeTransaction(focus *storeCall, p priority) []Event {
	const maxCalls = 4
	events := []Event{r.describeCall(focus, p, "")}
	calls := collect.Filter(focus.transaction.calls, func(c *storeCall) bool { return c.Role != dbcall.Begin })
	for _, c := range takeEnds(calls, maxCalls) {
		if c != focus {
			events = append(events, r.describeCall(c, p, ""))
		}
	}
	return events
}
