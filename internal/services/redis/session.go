package redis

import (
	"errors"
	"slices"

	"github.com/seedbed-sim/seedbed/internal/services/realserver"
	"github.com/seedbed-sim/seedbed/sim"
)

// session forwards one connection to a server. Without a fault, it changes no byte.
type session struct {
	cluster           *cluster
	client, server    *realserver.Conn
	commands, replies decoder
	tracker           tracker
	opaque            bool // the tracker cannot follow the connection, so bytes are only forwarded
	closed            bool
}

func (c *cluster) openSession(client *realserver.Conn, server sim.NodeID) *session {
	c.connections++
	s := &session{cluster: c, client: client, server: c.dialNode(server)}
	s.tracker = tracker{origin: Command{Client: client.Peer(), Server: server, Connection: c.connections}, writeCommands: c.writeCommands}
	s.client.OnInput = s.forwardCommands
	s.client.Sink = s.server
	s.server.OnInput = s.forwardReplies
	s.server.Sink = s.client
	c.sessions = append(c.sessions, s)
	return s
}

func (s *session) forwardCommands() {
	var output []byte
	for !s.opaque {
		words, raw, err := s.commands.decodeCommand(s.client.Input())
		if err != nil {
			s.opaque = errors.Is(err, errMalformed)
			break
		}
		s.client.Consume(len(raw))
		s.opaque = len(words) > 0 && s.tracker.trackCommand(words) == nil
		output = append(output, raw...)
	}
	s.server.Send(output)
	if s.opaque {
		s.client.ForwardInput()
	}
	if s.client.Ended() {
		s.close()
	}
}

func (s *session) forwardReplies() {
	var output []byte
	for !s.opaque {
		reply, raw, err := s.replies.decodeValue(s.server.Input())
		if err != nil {
			s.opaque = errors.Is(err, errMalformed)
			break
		}
		s.server.Consume(len(raw))
		if r := s.tracker.trackReply(reply); r != nil {
			s.cluster.reportCommand(r.Command)
		}
		output = append(output, raw...)
	}
	s.client.Send(output)
	if s.opaque {
		s.server.ForwardInput()
	}
	if s.server.Ended() {
		s.close()
	}
}

func (s *session) close() {
	if s.closed {
		return
	}
	s.closed = true
	for _, r := range s.tracker.pending {
		r.Wrote = r.writes
		s.cluster.reportCommand(r.Command)
	}
	s.client.Close()
	s.server.Close()
	s.cluster.sessions = slices.DeleteFunc(s.cluster.sessions, func(other *session) bool { return other == s })
}
