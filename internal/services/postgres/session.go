package postgres

import (
	"encoding/binary"
	"slices"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/seedbed-sim/seedbed/internal/services/realserver"
	"github.com/seedbed-sim/seedbed/sim"
)

// session forwards one connection to a server. Without a fault, it changes no byte.
type session struct {
	cluster        *cluster
	proxy          *realserver.Proxy
	client, server *realserver.Conn
	phase          phase
	tracker        *tracker
	backend        uint32 // the ID of the server's process; 0 until the client has logged in
	closed         bool
	withheld       []byte // responses, since a commit was doomed
	disruption
}

type phase int

const (
	starting    phase = iota // the client's next packet has no type
	negotiating              // the server's next byte accepts or refuses encryption
	querying                 // both sides send messages
	opaque                   // a standby's stream, a cancel request, TLS, or another protocol
)

func (c *cluster) openSession(p *realserver.Proxy, client *realserver.Conn) {
	server := c.chooseServer(client.Peer(), p != c.proxies[0])
	if server == sim.Nobody {
		client.Close()
		return
	}
	s := &session{cluster: c, proxy: p, client: client, server: p.Dial(server, serverPort)}
	if s.isStandby() {
		s.phase = opaque
	} else {
		c.connections++
	}
	s.tracker = newTracker(Statement{Client: client.Peer(), Server: server, Connection: c.connections}, s.reportStatement)
	s.client.OnInput = s.forwardRequests
	s.client.Sink = s.server
	s.server.OnInput = s.forwardResponses
	s.server.Sink = s.client
	c.sessions = append(c.sessions, s)
}

func (s *session) isStandby() bool { return slices.Contains(s.cluster.servers, s.client.Peer()) }

func (s *session) forwardRequests() {
	if s.phase == starting {
		s.forwardStartup()
	}
	switch s.phase {
	case opaque:
		s.client.ForwardInput()
	case querying:
		var output []byte
		for m := peekMessage(s.client.Input()); m != nil && s.mayForward(m); m = peekMessage(s.client.Input()) {
			s.client.Consume(len(m))
			output = append(output, s.disruptCommit(m, s.tracker.trackRequest(m))...)
		}
		s.server.Send(output)
	}
	if s.dropped || s.client.Ended() && !s.outlivesClient() {
		s.close()
	}
}

func (s *session) forwardStartup() {
	const maxStartupBytes = 10_000 // as in the server
	input := s.client.Input()
	if len(input) < lengthBytes {
		return
	}
	length := binary.BigEndian.Uint32(input)
	if length < lengthBytes || length > maxStartupBytes {
		s.phase = opaque
		return
	}
	if len(input) < int(length) {
		return
	}
	switch body := input[lengthBytes:length]; {
	case new(pgproto3.SSLRequest).Decode(body) == nil, new(pgproto3.GSSEncRequest).Decode(body) == nil:
		s.phase = negotiating
	case new(pgproto3.StartupMessage).Decode(body) == nil:
		s.phase = querying
	default:
		s.phase = opaque
	}
	s.client.Consume(int(length))
	s.server.Send(input[:length])
}

func (s *session) forwardResponses() {
	switch input := s.server.Input(); {
	case s.isStandby() && s.cluster.failover >= cutOff:
		s.server.Consume(len(input)) // the failover will close the connection
	case s.phase == querying:
		var output []byte
		for m := peekMessage(input); m != nil; m = peekMessage(s.server.Input()) {
			s.server.Consume(len(m))
			output = append(output, s.filterResponse(m)...)
		}
		s.client.Send(output)
	case s.phase == negotiating && len(input) > 0:
		s.phase = opaque
		if input[0] == 'N' {
			s.phase = starting
		}
		s.server.ForwardInput()
		s.forwardRequests()
	default:
		s.server.ForwardInput()
	}
	if s.server.Ended() || s.doomed != nil && s.doomed.answered {
		s.close()
	}
}

// filterResponse returns nil if the client must not get a message.
func (s *session) filterResponse(m message) message {
	if m.kind() == backendKeyMessage {
		s.backend = binary.BigEndian.Uint32(m.body())
	}
	if s.absorbResponse(m) {
		return nil
	}
	s.tracker.trackResponse(m)
	if m.kind() == copyInMessage && s.doomed != nil { // the commit is yet to come, and needs the client's rows
		m = slices.Concat(s.withheld, m)
		s.withheld = nil
	} else if s.doomed != nil {
		s.withheld = append(s.withheld, m...)
		return nil
	}
	return m
}

func (s *session) close() {
	if s.closed {
		return
	}
	s.closed = true
	s.tracker.abandonRequests()
	s.client.Close()
	s.server.Close()
	s.cluster.sessions = slices.DeleteFunc(s.cluster.sessions, func(other *session) bool { return other == s })
}
