package s3

//seedbed:ok-file environment net/http only parses and formats bytes here

import (
	"bufio"
	"bytes"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/internal/base/calendar"
	"github.com/seedbed-sim/seedbed/internal/contract/s3route"
	"github.com/seedbed-sim/seedbed/models/objectstore"
	"github.com/seedbed-sim/seedbed/sim"
)

const maxHeadSize = 32 << 10

// connection is a *service.Conn, or a real socket in tests.
type connection interface {
	Peer() sim.NodeID
	Input() []byte
	Consume(n int)
	Ended() bool
	Send(b []byte)
	Close()
	Reset()
}

// session serves the requests of one HTTP/1 connection, one at a time. net/http's server cannot, since it blocks.
type session struct {
	node    *node
	conn    connection
	current *exchange // whose body is arriving
	busy    bool      // a response is due, or the connection is of no further use
}

// exchange is one request.
type exchange struct {
	*http.Request
	s3route.Route
	body  bodyReader
	quiet bool // DeleteObjects reports only errors

	scheme  string
	epoch   time.Time // the date at the world's time 0
	arrived time.Time // when the head was complete
}

func (s *session) readRequests() {
	for !s.busy {
		x, err := s.readRequest()
		switch {
		case err != nil:
			x = &exchange{Request: &http.Request{Close: true}, epoch: calendar.OrDefault(s.node.startTime)}
			s.sendResponse(x, fail(400, "BadRequest", "%v", err), objectstore.Intact)
		case x != nil:
			s.serveRequest(x)
		default:
			if s.conn.Ended() { // a partial request has no effect
				s.conn.Close()
			}
			return
		}
	}
}

// readRequest returns nil until a whole request has arrived.
func (s *session) readRequest() (*exchange, error) {
	if s.current == nil {
		if err := s.readHead(); s.current == nil {
			return nil, err
		}
	}
	x := s.current
	n, err := x.body.feed(s.conn.Input())
	if s.conn.Consume(n); !x.body.done {
		return nil, err
	}
	s.current = nil
	return x, nil
}

func (s *session) readHead() error {
	const tlsHandshake = "\x16\x03"
	input := s.conn.Input()
	end := bytes.Index(input[:min(len(input), maxHeadSize)], []byte("\r\n\r\n"))
	switch {
	case bytes.HasPrefix(input, []byte(tlsHandshake)):
		s.node.unsupported("TLS at a plaintext port; " + s.node.config.adviseTLS())
		return errors.New("this port has no TLS")
	case end < 0 && len(input) >= maxHeadSize:
		return errors.New("the headers are too large")
	case end < 0:
		return nil
	}
	r, err := http.ReadRequest(bufio.NewReaderSize(bytes.NewReader(input[:end+4]), end+4))
	if err != nil {
		return err
	}
	s.conn.Consume(end + 4)
	// The store enforces the exact limit. This one bounds memory, with room for chunk signatures and for documents.
	limit := int64(s.node.config.MaxObjectBytes)*9/8 + 2<<20
	x := &exchange{Request: r, Route: s3route.Parse(r.Method, r.Host, s.node.config.name, r.URL, r.Header.Get("X-Amz-Copy-Source") != "")}
	x.scheme = s.node.config.scheme()
	x.epoch = calendar.OrDefault(s.node.startTime)
	x.arrived = x.epoch.Add(time.Duration(s.node.env.Now()))
	x.body = bodyReader{chunked: r.ContentLength < 0, left: max(r.ContentLength, 0), limit: limit, trailers: r.Header}
	switch s.current = x; {
	case !strings.EqualFold(r.Header.Get("Expect"), "100-continue"):
	case r.ContentLength > limit:
		x.body.size, x.body.done, r.Close = r.ContentLength, true, true
	default:
		s.conn.Send([]byte("HTTP/1.1 100 Continue\r\n\r\n"))
	}
	return nil
}

func (s *session) serveRequest(x *exchange) {
	n := s.node
	request, failure := x.decodeRequest(n.config.MaxObjectBytes)
	if failure != nil {
		n.env.Emit(objectstore.Served{Client: s.conn.Peer(), Request: request, Response: failure})
		s.sendResponse(x, failure, objectstore.Intact)
		return
	}
	s.busy = true
	n.Submit(n.env, s.conn.Peer(), request, func(r *objectstore.Response, d objectstore.Delivery) {
		s.sendResponse(x, r, d)
		s.readRequests()
	})
}

func (s *session) sendResponse(x *exchange, r *objectstore.Response, d objectstore.Delivery) {
	s.node.countRefusal(r)
	s.busy = true
	switch d {
	case objectstore.Reset:
		s.conn.Reset()
	case objectstore.Silence:
		s.node.resetLater(s.conn)
	default:
		head, body := x.encodeResponse(s.node.env.Now(), r, d)
		if d == objectstore.Truncated {
			body, x.Close = body[:s.node.env.Rand().IntN(len(body))], true
		}
		s.conn.Send(append(head, body...))
		if s.busy = x.Close; x.Close {
			s.conn.Close()
		}
	}
}
