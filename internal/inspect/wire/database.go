package wire

import (
	"cmp"

	"github.com/seedbed-sim/seedbed/internal/contract/dbcall"
	"github.com/seedbed-sim/seedbed/internal/inspect/event"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// decodePostgres decodes nothing if the client does not begin with a login. codec is nil in a binary without the service.
func (d *decoder) decodePostgres(codec dbcall.PostgresDecoder) {
	if codec == nil {
		return
	}
	add := func(dir *direction, at dbcall.Span, m Message) *Message {
		if at.Start >= at.End {
			return nil
		}
		m.Protocol = Postgres
		dir.next = max(dir.next, int64(at.End))
		return dir.add(span{int64(at.Start), int64(at.End)}, m)
	}
	for _, x := range codec.DecodePostgres(d.up.data, d.down.data) {
		d.protocol = Postgres
		if x.OneWay {
			add(&d.up, x.Request, Message{Kind: Data, Text: x.Text, Call: &x.Call})
			add(&d.down, x.Response, Message{Kind: Data, Text: x.Text, Call: &x.Call})
			continue
		}
		request := add(&d.up, x.Request, Message{Kind: Request, Text: x.Text, Call: &x.Call})
		add(&d.down, x.Response, Message{Kind: Response, Text: cmp.Or(x.Outcome, "a part of the answer"), Call: &x.Call, Request: request})
	}
}

// Transaction returns the number of the message's transaction within its connection, or 0.
func (m *Message) Transaction() int {
	if m.Call == nil {
		return 0
	}
	return m.Call.Transaction
}

// findServices finds the nodes of services on real servers.
func (t *Traffic) findServices(recorded *trace.Reader) error {
	const firstSteps = 1000 // proxies start with the run
	t.Proxies = map[sim.NodeID]bool{}
	t.Backends = map[sim.NodeID]bool{}
	for e, err := range event.Window(recorded, 0, firstSteps) {
		if err != nil {
			return err
		}
		if e.Proxy == nil {
			continue
		}
		for _, id := range e.Proxy.Servers {
			t.Proxies[e.Node] = true
			t.Backends[id] = true
		}
	}
	return nil
}

// IsInternal reports whether a message is a service's own: a proxy's copy of a program's message, a check's query, or replication.
func (t *Traffic) IsInternal(m *Message) bool {
	return m.Connection != nil && (t.Proxies[m.Connection.Client] || t.Backends[m.Connection.Client])
}
