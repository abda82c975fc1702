package kafka

import (
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/sim"
)

// Call carries a request over the simulated network, which may lose, duplicate and reorder it.
type Call struct {
	ID      int64
	Request Request
}

// Reply answers the Call with the same ID.
type Reply struct {
	ID       int64
	Response Response
}

// outgoingCall is an idempotent request from one partition's leader to another's. It is resent at each tick.
type outgoingCall struct {
	Call
	owner    *leader
	target   TopicPartition
	deadline time.Duration
	done     func(*txnResponse) // gets NotLeaderOrFollower if the owner resigns, and RequestTimedOut at the deadline
}

// txnResponse answers the requests that brokers send each other for transactions.
type txnResponse struct {
	Err    Code
	Serial int64
}

func (l *leader) callLeader(target TopicPartition, request Request, deadline time.Duration, done func(*txnResponse)) {
	c := &outgoingCall{Call{l.broker.uniqueID(), request}, l, target, deadline, done}
	l.broker.calls = append(l.broker.calls, c)
	l.broker.sendCall(c)
}

func (b *Broker) sendCall(c *outgoingCall) {
	switch p := b.image.findPartition(c.target); {
	case p == nil && b.image.isDeleted(c.target): // it needs no marker
		b.later(func() { b.receiveReply(c.ID, &txnResponse{}) })
	case p == nil || p.Leader == sim.Nobody:
	case p.Leader == b.id:
		b.later(func() { b.serve(c.Request, func(r Response) { b.receiveReply(c.ID, r) }) })
	default:
		b.send(p.Leader, &c.Call)
	}
}

func (b *Broker) receiveReply(id int64, response Response) {
	if r, ok := response.(*txnResponse); ok && !r.Err.Retriable() {
		b.endCalls(r, func(c *outgoingCall) bool { return c.ID == id })
	}
}

func (b *Broker) endCalls(r *txnResponse, match func(*outgoingCall) bool) {
	b.calls = slices.DeleteFunc(b.calls, func(c *outgoingCall) bool {
		if !match(c) {
			return false
		}
		b.later(func() { c.done(r) })
		return true
	})
}

func (b *Broker) retryCalls(now time.Duration) {
	if len(b.calls) > 0 {
		b.endCalls(&txnResponse{Err: RequestTimedOut}, func(c *outgoingCall) bool { return now >= c.deadline })
	}
	for _, c := range b.calls {
		b.sendCall(c)
	}
}

// gather returns a function that calls done when it has been called n times. For n = 0, gather calls done itself.
func gather(n int, done func()) (arrive func()) {
	if n == 0 {
		done()
	}
	return func() {
		if n--; n == 0 {
			done()
		}
	}
}
