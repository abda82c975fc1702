package redis

import (
	"errors"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/internal/services/realserver"
	"github.com/seedbed-sim/seedbed/sim"
)

// session forwards one connection to a server or Sentinel. Without a fault, it changes nothing but a Sentinel's addresses.
type session struct {
	cluster           *cluster
	client, server    *realserver.Conn
	commands, replies decoder
	tracker           tracker
	opaque            bool        // the tracker cannot follow the connection, so bytes are only forwarded
	addresses         *addressMap // nil unless the server is a Sentinel
	followsPrimary    bool        // the client chose no server, so a failover closes the connection
	// holding keeps the client's further commands, and its close, from overtaking a delayed write.
	holding bool
	// doomed closes the connection once the commands or replies before the lost one are forwarded.
	doomed bool
	closed bool
}

// dialTimeout keeps a client's commands from waiting in the proxy for a server that it could not have connected to.
const dialTimeout = 2500 * time.Millisecond

func (c *cluster) openSession(client *realserver.Conn, server sim.NodeID) *session {
	c.connections++
	s := &session{cluster: c, client: client, server: c.dialNode(server)}
	s.tracker = tracker{origin: Command{Client: client.Peer(), Server: server, Connection: c.connections}, writeCommands: c.writeCommands}
	s.client.OnInput = s.forwardCommands
	s.client.Sink = s.server
	s.server.OnInput = s.forwardReplies
	s.server.Sink = s.client
	c.sessions = append(c.sessions, s)
	c.proxy.After(dialTimeout, func() {
		if s.server.IsDown() {
			s.abort()
		}
	})
	return s
}

func (s *session) forwardCommands() {
	var output []byte
	for !s.opaque && !s.holding && !s.doomed {
		words, raw, err := s.commands.decodeCommand(s.client.Input())
		if err != nil {
			s.opaque = errors.Is(err, errMalformed)
			break
		}
		s.client.Consume(len(raw))
		if len(words) > 0 {
			r := s.tracker.trackCommand(words)
			s.opaque = r == nil
			if r != nil && r.writes && s.interceptWrite(r, raw) {
				break
			}
		}
		output = append(output, raw...)
	}
	s.server.Send(output)
	if s.holding {
		return
	}
	if s.opaque {
		s.client.ForwardInput()
	}
	if s.doomed {
		s.close()
	} else if s.client.Ended() { // it may still read its replies, after which the server closes
		s.server.CloseWrite()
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
			if r.Wrote && s.interceptReply(r, reply) {
				break
			}
		}
		if s.addresses != nil {
			raw = s.addresses.translateReply(reply, raw)
		}
		output = append(output, raw...)
	}
	s.client.Send(output)
	if s.opaque {
		s.server.ForwardInput()
	}
	if s.doomed || s.server.Ended() {
		s.close()
	}
}

// abort also discards the commands that have not left the proxy.
func (s *session) abort() {
	s.server.Abort()
	s.close()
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
