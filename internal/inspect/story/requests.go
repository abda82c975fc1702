package story

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/base/wording"
	"github.com/seedbed-sim/seedbed/internal/inspect/logline"
	"github.com/seedbed-sim/seedbed/internal/inspect/stacks"
	"github.com/seedbed-sim/seedbed/internal/inspect/wire"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

const (
	mostWitnesses = 6 // operations that show the violation
	mostRelated   = 3 // other operations on their keys
	mostMessages  = 8 // of programs that exchange whole messages, as Maelstrom's do
	mostSuspects  = 4 // groups of goroutines

	leastWait = 2 * time.Second // that is worth telling
)

// operation is a client's operation.
type operation struct {
	invoke trace.Step
	end    *trace.Step // nil if it is pending
}

func (o *operation) succeeded() bool { return o.end != nil && o.end.Return().Outcome == sim.OK }

func (o *operation) lastStep() trace.Step {
	if o.end != nil {
		return *o.end
	}
	return o.invoke
}

func (r *run) listOperations() (ops []operation) {
	index := map[string]int{}
	for i, s := range r.steps {
		number, _ := s.Operation()
		if k, known := index[number]; s.Kind == sim.KindReturn && known {
			ops[k].end = &r.steps[i].Step
		} else if s.Kind == sim.KindInvoke {
			index[number], ops = len(ops), append(ops, operation{invoke: s.Step})
		}
	}
	return ops
}

func (r *run) proposeRequests() []Event {
	switch {
	case r.header.IsLiveness():
		return r.proposeUnanswered()
	case len(r.header.Ops) > 0:
		return append(r.proposeOperations(), r.proposeMessages()...)
	}
	return append(r.proposeFatalRequest(), r.proposeMessages()...)
}

// proposeOperations tells the operations that show the violation, and the latest others that package report relates to them, such as
// deletions.
func (r *run) proposeOperations() []Event {
	var witnesses, related []Event
	for _, op := range r.listOperations() {
		_, told := r.kinds[op.invoke.N]
		if slices.Contains(r.header.Ops, op.invoke.N) {
			witnesses = append(witnesses, r.describeOperation(&op, essential))
		} else if told && op.invoke.N <= r.end {
			related = append(related, r.describeOperation(&op, plausible))
		}
	}
	if n := len(witnesses); n > 0 && r.header.Step == 0 {
		witnesses[n-1].Kind, witnesses[n-1].Text = Violation, "the violation: "+witnesses[n-1].Text
	}
	return slices.Concat(takeEnds(witnesses, mostWitnesses), takeLast(related, mostRelated))
}

func (r *run) describeOperation(op *operation, p priority) Event {
	const mostRunes = 70 // of its input, and of its result
	number, input := op.invoke.Operation()
	outcome := "pending"
	if op.end != nil {
		result := op.end.Return()
		switch outcome = "outcome unknown"; result.Outcome {
		case sim.OK:
			if outcome = "ok"; result.Output != "" {
				outcome = "returns " + shorten(result.Output, mostRunes)
			}
		case sim.Fail:
			outcome = "failed"
		}
		outcome += " at " + op.end.At.String()
		if server := r.responders[op.end.N]; server != sim.Nobody && r.plan.Nodes > 1 && op.succeeded() {
			outcome += ", from " + r.name(server)
		}
	}
	return Event{Kind: Request, Step: op.invoke.N, At: op.invoke.At, Nodes: []string{r.name(op.invoke.Node)}, priority: p,
		Text: fmt.Sprintf("%s (%s): %s", shorten(input, mostRunes), number, outcome)}
}

// proposeMessages takes over the sentences about messages from the story that a model would get. Packets would say too little.
func (r *run) proposeMessages() (events []Event) {
	if len(r.traffic.Packets) > 0 {
		return nil
	}
	for _, s := range r.sentences[:len(r.sentences)-1] {
		if kind := r.kinds[s.Step]; s.Step > 0 && (kind == sim.KindDeliver || kind == sim.KindDrop) {
			events = append(events, Event{Kind: Request, Step: s.Step, At: s.At, Text: logline.Clean(strings.TrimSuffix(s.Text, ".")), priority: plausible})
		}
	}
	return takeEnds(events, mostMessages)
}

// listUnanswered returns the requests that reached a server's current process, and to which it never responded.
func (r *run) listUnanswered(server sim.NodeID) []*wire.Message {
	if r.traffic.Proxies[server] || r.traffic.Backends[server] {
		return nil // proposeCalls tells them
	}
	started, answered := uint64(0), map[*wire.Message]bool{}
	for _, s := range r.steps {
		if s.Node == server && s.N <= r.end && s.Start != nil {
			started = s.N
		}
	}
	for _, m := range r.traffic.Messages {
		answered[m.Request] = answered[m.Request] || m.From == server
	}
	return collect.Filter(r.traffic.Messages, func(m *wire.Message) bool {
		return m.Kind == wire.Request && m.To == server && m.Arrived && m.Step > started && m.Step <= r.end && !answered[m]
	})
}

// proposeFatalRequest tells the request that a server was handling when it violated a property.
func (r *run) proposeFatalRequest() []Event {
	const lately = time.Second
	if !r.isServer(r.header.Node) {
		return nil
	}
	if list := r.listUnanswered(r.header.Node); len(list) > 0 && r.endAt.Sub(list[len(list)-1].At) <= lately {
		return []Event{r.describeRequest(list[len(list)-1], plausible, "")}
	}
	return nil
}

func (r *run) describeRequest(m *wire.Message, p priority, suffix string) Event {
	return Event{Kind: Request, Step: m.Step, At: m.At, Nodes: []string{r.name(m.To)}, priority: p,
		Text: fmt.Sprintf("receives %s from %s%s", m.Text, r.name(m.From), suffix)}
}

// proposeUnanswered tells when each server stopped responding, with its last response. Where no server has, or the protocol is
// unknown, it tells the first operation after the last successful one.
func (r *run) proposeUnanswered() (events []Event) {
	for id := sim.NodeID(1); r.isServer(id); id++ {
		var last *wire.Message
		for _, m := range r.traffic.Messages {
			if m.Kind == wire.Response && m.From == id && m.Request != nil {
				last = m
			}
		}
		list := slices.DeleteFunc(r.listUnanswered(id), func(m *wire.Message) bool { return last != nil && m.Step < last.Request.Step })
		if len(list) == 0 || r.isAbandoned(id) || r.endAt.Sub(list[0].At) < leastWait {
			continue
		}
		e := r.describeRequest(list[0], likely, ", and never responds")
		if len(list) > 1 {
			e.Count, e.Text = len(list), fmt.Sprintf("%s, nor to %s", e.Text, wording.Plural(len(list)-1, "later request"))
		}
		if events = append(events, e); last != nil {
			events = append(events, Event{Kind: Request, Step: last.SentStep, At: last.SentAt, Nodes: e.Nodes, priority: plausible, order: lastInStep - 2,
				Text: "sends its last response: " + last.Phrase()})
		}
	}
	if len(events) > 0 {
		return events
	}
	ops := r.listOperations()
	first := len(ops)
	for first > 0 && !ops[first-1].succeeded() {
		first--
	}
	if first == len(ops) {
		return nil
	}
	e := r.describeOperation(&ops[first], likely)
	e.Text += "; no operation succeeds from now on"
	return []Event{e}
}

// proposeGoroutines places each suspect at the step since which it has waited.
func proposeGoroutines(suspects []stacks.Suspect) (events []Event) {
	for i, s := range takeFirst(suspects, mostSuspects) {
		if i > 0 && s.Seen.At.Sub(s.Since.At) < leastWait {
			continue // a retry loop, and mostly a victim
		}
		e := Event{Kind: Goroutines, Step: s.Since.Step, At: s.Since.At, Nodes: s.Nodes, Text: logline.Clean(s.Describe()), Stack: s.Stack,
			priority: max(essential-priority((i+1)/2), plausible), order: lastInStep - 3 - mostSuspects + i}
		if s.Count > 1 {
			e.Count = s.Count
		}
		events = append(events, e)
	}
	return events
}
