package objectlog

import (
	"fmt"
	"time"

	"github.com/seedbed-sim/seedbed/models/objectlog"
	"github.com/seedbed-sim/seedbed/sim"
)

type client struct {
	p       *sim.Proc
	oracle  *oracle
	writers []sim.NodeID
	at      int       // modulo their number, the current writer
	sent    []attempt // by ID
	timeout time.Duration
}

// input is an operation in the history: the record to append, or nothing for a read.
type input string

func (i input) String() string {
	if i == "" {
		return "read"
	}
	return "append " + string(i)
}

// perform makes one attempt, and moves to the next writer unless it succeeds. Each attempt has a record of its own, so that the
// oracle can tell which one took effect.
func (c *client) perform(value string) sim.Outcome {
	request := objectlog.Request{ID: len(c.sent)}
	if value != "" {
		request.Record = fmt.Sprintf("%s.%d.%d", value, int(c.p.ID())-len(c.writers), request.ID)
	}
	c.sent = append(c.sent, attempt{request.Record, c.oracle.visible})
	op := c.p.Op(input(request.Record))
	c.p.Send(c.writers[c.at%len(c.writers)], request)
	response := c.awaitResponse(request.ID)
	switch {
	case response.Outcome == sim.Fail:
		op.Fail()
	case response.Outcome == sim.Info:
		op.Info()
	case value == "":
		op.OK(len(response.Records))
	default:
		op.OK(response.Offset)
	}
	if response.Outcome != sim.OK {
		c.at++
	}
	return response.Outcome
}

// awaitResponse checks late responses too, since a client with a longer timeout would have believed them.
func (c *client) awaitResponse(id int) objectlog.Response {
	for deadline := c.p.Elapsed() + c.timeout; ; {
		mail, ok := c.p.Recv(max(deadline-c.p.Elapsed(), 0))
		if !ok {
			return objectlog.Response{Outcome: sim.Info}
		}
		response := mail.Msg.(objectlog.Response)
		if c.oracle.checkResponse(c.sent[response.ID], response); response.ID == id {
			return response
		}
	}
}

// insist repeats an operation until it succeeds.
func (c *client) insist(value string) {
	for c.perform(value) != sim.OK {
		c.p.Sleep(time.Duration(c.p.Rand().Int64N(int64(c.timeout / 4))))
	}
}
