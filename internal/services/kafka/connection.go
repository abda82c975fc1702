package kafka

import (
	"reflect"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	model "github.com/seedbed-sim/seedbed/internal/kafka"
	"github.com/seedbed-sim/seedbed/sim"
)

// stream is a service.Conn, or in tests a real socket.
type stream interface {
	Peer() sim.NodeID
	Input() []byte
	Consume(n int)
	Ended() bool
	Send(b []byte)
	Close()
	Reset()
}

// connection serves one request at a time, as Kafka does, so responses keep the order of their requests.
type connection struct {
	stream
	*broker
	login
	muted   bool // a request is in progress, or the client is throttled
	serving bool // serveRequests is on the stack
}

// serveRequests also serves those that a client sent before it gave up on the connection.
func (c *connection) serveRequests() {
	if c.serving {
		return
	}
	c.serving = true
	defer func() { c.serving = false }()
	for !c.muted {
		frame, err := cutFrame(c.Input())
		if frame != nil {
			c.Consume(sizeBytes + len(frame))
			err = c.serveFrame(frame)
		}
		if err != nil {
			c.cluster.run.Unsupported(err.Error())
		}
		if err != nil || frame == nil && c.Ended() {
			c.Close()
		}
		if err != nil || frame == nil {
			return
		}
	}
}

func (c *connection) serveFrame(frame []byte) error {
	if c.bareTokens {
		return c.serveBareToken(frame)
	}
	r, err := decodeRequest(frame)
	if err == nil {
		err = c.checkLogin(r.key)
	}
	if err != nil {
		return err
	}
	c.muted = true
	x := &exchange{connection: c, request: r}
	if a := c.cluster.findAPI(r); a != nil {
		x.chooseFault()
		a.serve(x)
	} else {
		x.refuseUnsupported()
	}
	return nil
}

func (c *connection) unmute() {
	c.muted = false
	c.serveRequests()
}

// exchange is a request in progress.
type exchange struct {
	*connection
	*request
	disruption
}

// submit hands a request to the model, unless a fault refuses it.
func submit[R model.Response](x *exchange, q model.Request, done func(R)) {
	if x.code != model.None && !x.applies {
		done(buildFailure(q, nil, x.code).(R))
		return
	}
	x.Handle(x.env, q, func(r model.Response) {
		if x.code != model.None {
			r = buildFailure(q, r, x.code)
		}
		done(r.(R))
	})
}

// silenceLimit is how long a connection stays open after a response was withheld. It is longer than most clients wait.
const silenceLimit = 20 * time.Second

func (x *exchange) respond(r kmsg.Response) {
	r.SetVersion(x.version)
	switch x.answer {
	case answerNothing:
		x.runAfter(silenceLimit, x.Reset)
	case answerReset:
		x.Reset()
	default:
		x.sendThrottled(r)
	}
}

// respondAndClose leaves the connection muted, so that no request behind this one is served.
func (x *exchange) respondAndClose(r kmsg.Response) {
	r.SetVersion(x.version)
	x.Send(encodeResponse(x.correlationID, r))
	x.Close()
}

// sendThrottled follows KIP-219: a recent client gets its response at once and is then ignored for a while; an old one gets it late.
func (x *exchange) sendThrottled(r kmsg.Response) {
	send := func() { x.Send(encodeResponse(x.correlationID, r)) }
	throttled, ok := r.(interface {
		kmsg.ThrottleResponse
		kmsg.SetThrottleResponse
	})
	if !ok || x.throttle == 0 {
		send()
		x.unmute()
		return
	}
	throttled.SetThrottle(int32(x.throttle.Milliseconds()))
	if _, clientWaits := throttled.Throttle(); clientWaits {
		send()
		x.runAfter(x.throttle, x.unmute)
		return
	}
	x.runAfter(x.throttle, func() {
		send()
		x.unmute()
	})
}

// refuseUnsupported answers UNSUPPORTED_VERSION. Where the response has no field for it, it closes the connection, as Kafka does.
func (x *exchange) refuseUnsupported() {
	if x.key == kmsg.ApiVersions { // a normal part of negotiation
		x.version = 0
		x.respond(&kmsg.ApiVersionsResponse{ErrorCode: int16(unsupportedVersion), ApiKeys: x.cluster.listVersions()})
		return
	}
	x.cluster.run.Unsupported(x.request.String())
	if x.body != nil {
		r := x.body.ResponseKind()
		success := string(r.AppendTo(nil))
		if code := reflect.ValueOf(r).Elem().FieldByName("ErrorCode"); code.IsValid() {
			code.SetInt(int64(unsupportedVersion))
		}
		if string(r.AppendTo(nil)) != success { // this version has the field
			x.respond(r)
			return
		}
	}
	x.Close()
}
