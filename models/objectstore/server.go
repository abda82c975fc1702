package objectstore

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/sim"
)

// Server is a Store as a node. A request takes effect at the end of its service time, so concurrent requests can overtake and
// conflict with each other.
type Server struct {
	store   *Store
	faults  []*Fault
	calls   map[uint64]*call // in progress, by the key of their timer
	arrived uint64
}

type call struct {
	Served
	fault   Fault
	draws   sim.Stream
	version uint64 // of the store on arrival
	passed  bool   // the request is a conditional write whose condition held on arrival
	reply   func(*Response, Delivery)
}

// Served is the fact that a Server emits for each request, when it performs or rejects it.
type Served struct {
	Client   sim.NodeID
	Request  *Request
	Response *Response // the true result, whatever reaches the client
	Effect   Effect    // of the fault that struck it, or 0
	Delivery Delivery
}

func (f Served) String() string { return "Served{" + f.Describe(f.Client.String()) + "}" }

// Access returns the client, the object or part that it addressed, and whether a fault had an effect that the response hides.
func (f Served) Access() (client sim.NodeID, object string, faulted bool) {
	q := f.Request
	address := Request{Bucket: q.Bucket, Key: q.Key, PartNumber: q.PartNumber, Source: q.Source}
	hidden := []Effect{LostResponse, LateWrite, Outage, TruncatedBody, StaleListing, IgnoredConditions, EmbeddedError, ForgottenUpload}
	return f.Client, address.String(), slices.Contains(hidden, f.Effect)
}

// Describe returns the request and its outcome in one line, with a name for the client.
func (f Served) Describe(client string) string {
	note := ""
	switch f.Effect {
	case LostResponse:
		note = fmt.Sprintf("; fault: it is applied, but the response is lost, and %s gets %s", client, f.Delivery)
	case LateWrite:
		note = fmt.Sprintf("; fault: it is performed late, after %s got %s", client, f.Delivery)
	case Outage, TruncatedBody:
		note = fmt.Sprintf("; fault: %s gets %s", client, f.Delivery)
	case StaleListing:
		note = "; fault: the listing is stale"
	case IgnoredConditions:
		note = "; fault: its condition is ignored"
	case EmbeddedError:
		note = f.describeEmbeddedError(client)
	case ForgottenUpload:
		note = "; fault: the finished upload is forgotten"
	}
	return fmt.Sprintf("%s from %s: %s%s", f.Request, client, f.Response, note)
}

func (f Served) describeEmbeddedError(client string) string {
	failed := slices.DeleteFunc(slices.Clone(f.Response.Results), func(r Response) bool { return r.Status != 500 })
	if len(failed) == 0 {
		return fmt.Sprintf("; fault: %s gets %s", client, f.Delivery)
	}
	keys := failed[0].Key
	if len(failed) > 1 {
		keys += fmt.Sprintf(" and %d more", len(failed)-1)
	}
	return "; fault: the body reports InternalError for " + keys
}

const serviceTimer = "object store"

// NewServer returns a server with a new store.
func NewServer(c Config) *Server { return &Server{store: NewStore(c), calls: map[uint64]*call{}} }

// Store returns the server's state, for checkers.
func (s *Server) Store() *Store { return s.store }

// Inspect shows the number of objects, not their contents.
func (s *Server) Inspect() any {
	var state struct{ Objects, Uploads int }
	for _, b := range s.store.buckets {
		state.Objects += len(b.objects)
		state.Uploads += len(b.uploads)
	}
	return state
}

// Start is part of sim.Node.
func (s *Server) Start(sim.Env) {}

// Receive serves a *Request, and ignores other messages.
func (s *Server) Receive(env sim.Env, from sim.NodeID, msg sim.Message) {
	r, ok := msg.(*Request)
	if !ok {
		return
	}
	s.Submit(env, from, r, func(response *Response, d Delivery) {
		switch d {
		case Intact, InternalError, ErrorInBody:
			env.Send(from, response)
		case Reset:
			env.Send(from, &Response{ID: r.ID, Code: "ConnectionReset"})
		case Truncated:
			env.Send(from, &Response{ID: r.ID, Code: "UnexpectedEOF", Body: response.Body[:len(response.Body)/2]})
		}
	})
}

// Submit is Receive for another transport. Timeout later calls reply once, which must carry out the Delivery.
func (s *Server) Submit(env sim.Env, client sim.NodeID, r *Request, reply func(*Response, Delivery)) {
	c := &call{Served: Served{Client: client, Request: r}, version: s.store.version, reply: reply}
	c.draws = sim.NewStream(env.Rand().Uint64(), "request")
	if b := s.store.findBucket(r.Bucket); b != nil && r.Op.isWrite() && r.guardsWrite() {
		c.passed = r.checkWrite(b.findObject(r.Key)) == nil
	}
	fault, delay := s.drawFault(r, c.draws)
	s.arrived++
	s.calls[s.arrived], c.fault = c, fault
	mean := s.store.config.Latency
	env.SetTimer(sim.Timer{Name: serviceTimer, Key: s.arrived}, delay+c.draws.Between(mean/2, mean*3/2))
}

// Timeout ends the service time of a request. It ignores timers that are not the server's.
func (s *Server) Timeout(env sim.Env, t sim.Timer) {
	c := s.calls[t.Key]
	if t.Name != serviceTimer || c == nil {
		return
	}
	if c.fault.Effect == LateWrite && c.reply != nil {
		c.Delivery, c.passed = c.fault.Delivery, false // it is delayed on its way, so it conflicts with nothing
		c.sendReply()
		env.SetTimer(t, c.fault.Until-env.Elapsed())
		return
	}
	delete(s.calls, t.Key)
	var struck bool
	if c.Response, struck = s.performWithFault(env, c); struck {
		c.Effect, c.Delivery = c.fault.Effect, c.fault.Delivery
	}
	if c.Effect == TruncatedBody {
		c.Delivery = Truncated
	}
	if c.Effect == EmbeddedError && !c.Response.OK() {
		c.Delivery = ErrorInBody
	}
	c.Response.ID = c.Request.ID
	env.Emit(c.Served)
	if c.reply != nil {
		c.sendReply()
	}
}

func (c *call) sendReply() {
	response := c.Response
	if response == nil || c.Delivery == InternalError {
		response = internalError()
		response.ID = c.Request.ID
	}
	c.reply(response, c.Delivery)
	c.reply = nil
}

func internalError() *Response {
	return fail(500, "InternalError", "An internal error occurred. Try again.")
}

// performWithFault also reports whether the call's fault made a difference.
func (s *Server) performWithFault(env sim.Env, c *call) (response *Response, struck bool) {
	r, b := c.Request, s.store.findBucket(c.Request.Bucket)
	switch effect := c.fault.Effect; {
	case effect == Outage:
		return internalError(), true
	case effect == SlowDown:
		return fail(503, "SlowDown", "Reduce your request rate."), true
	case effect == StaleListing && b != nil:
		objects, changed := b.rewindObjects(env.Now().Add(-c.fault.Delay))
		return s.store.listObjects(objects, r), changed
	case effect == IgnoredConditions && b != nil:
		struck = r.Op == DeleteObjects || r.checkWrite(b.findObject(r.Key)) != nil
		return s.store.Do(env.Now(), withoutConditions(r)), struck
	case effect == EmbeddedError && b != nil && r.Op == DeleteObjects:
		response = s.store.deleteObjects(env.Now(), b, r.Objects, c.drawFailingKeys())
		return response, response.OK()
	case effect == EmbeddedError && b != nil:
		return internalError(), true
	case effect == ForgottenUpload && b != nil && b.repeatResponse(r) != nil:
		return noSuchUpload(), true
	case b != nil && c.isInConflict(b):
		return conflict(), false
	}
	response = s.store.Do(env.Now(), r)
	if c.fault.Effect == ForgottenUpload {
		return response, false
	}
	hasBody := response.Body != "" || r.Op.isListing()
	return response, c.fault.Effect == LateWrite || response.OK() && (c.fault.Effect != TruncatedBody || hasBody)
}

// drawFailingKeys selects one key of a batch, and a quarter of the others.
func (c *call) drawFailingKeys() func(index int) bool {
	certain := int(c.draws.Below(uint64(max(len(c.Request.Objects), 1))))
	return func(index int) bool { return index == certain || c.draws.Chance(sim.Million/4) }
}

// isInConflict reports whether a conditional write gets 409 because another write has overtaken it. S3 documents both 409 and 412
// for the loser of a race, so the seed chooses. If-Match after a deletion is always 404.
func (c *call) isInConflict(b *bucket) bool {
	if !c.passed || !b.hasChangedSince(c.version, c.Request.Key) {
		return false
	}
	failure := c.Request.checkWrite(b.findObject(c.Request.Key))
	return failure == nil || failure.Status == 412 && c.draws.Chance(sim.Million/2)
}
