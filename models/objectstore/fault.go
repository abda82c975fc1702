package objectstore

import (
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/sim"
)

// Effect is what a fault does to a request.
type Effect uint8

// StaleListing, IgnoredConditions and ForgottenUpload are weaker than S3, as some compatible stores are.
const (
	LostResponse      Effect = iota + 1 // a write is applied, and the client gets Fault.Delivery
	LateWrite                           // the client gets Fault.Delivery, and the write is performed at Fault.Until
	SlowDown                            // the request is rejected with 503 SlowDown
	TruncatedBody                       // the connection breaks in the body of a read or a listing
	HeavyTail                           // the request takes up to Fault.Delay longer
	Outage                              // the request is not performed, and the client gets Fault.Delivery
	StaleListing                        // a listing shows the bucket as of Fault.Delay earlier
	IgnoredConditions                   // a write is performed as if it had no conditions
	EmbeddedError                       // a copy, a completion or some deletions of a batch are not performed, although HTTP's status is 200
	ForgottenUpload                     // a repeated completion or abort of an upload gets 404
)

// Delivery is what reaches the client of a request.
type Delivery uint8

// A model sees Reset and Truncated as a Response with status 0, and ErrorInBody as status 500.
const (
	Intact        Delivery = iota
	InternalError          // status 500
	Reset                  // a connection reset
	Silence                // nothing
	Truncated              // the headers and a part of the body
	ErrorInBody            // status 200, with an error in place of the result
)

func (d Delivery) String() string {
	return [...]string{"the response", "500 InternalError", "a connection reset", "nothing", "a truncated body", "200 with the error in its body"}[d]
}

// Fault affects a share of the requests that arrive while it is in force.
type Fault struct {
	Effect   Effect
	Rate     sim.PPM
	Delivery Delivery
	Delay    time.Duration
	Until    time.Duration // by the server's Elapsed
}

// Inject puts a fault in force until heal is called.
func (s *Server) Inject(f Fault) (heal func()) {
	s.faults = append(s.faults, &f)
	return func() { s.faults = slices.DeleteFunc(s.faults, func(other *Fault) bool { return other == &f }) }
}

func (f *Fault) appliesTo(r *Request) bool {
	switch f.Effect {
	case LostResponse, LateWrite:
		return r.Op.isWrite()
	case IgnoredConditions:
		return r.Op.isWrite() && (r.guardsWrite() || r.Op == DeleteObjects)
	case TruncatedBody:
		return r.Op == GetObject || r.Op.isListing()
	case StaleListing:
		return r.Op == ListObjects
	case EmbeddedError:
		return r.Op == CopyObject || r.Op == UploadPartCopy || r.Op == CompleteMultipartUpload || r.Op == DeleteObjects
	case ForgottenUpload:
		return r.Op == CompleteMultipartUpload || r.Op == AbortMultipartUpload
	}
	return true
}

// drawFault returns the fault that strikes a request, if any, and the request's extra latency. Each effect has a stream of its own,
// so that removing a fault from a plan leaves the draws of the others unchanged.
func (s *Server) drawFault(r *Request, draws sim.Stream) (struck Fault, delay time.Duration) {
	for _, f := range s.faults {
		switch own := draws.Of(uint64(f.Effect), uint64(f.Delivery)); {
		case !f.appliesTo(r) || !own.Chance(f.Rate):
		case f.Effect == HeavyTail: // Pareto with shape 1, over two orders of magnitude
			delay += f.Delay / time.Duration(1+own.Below(100))
		case struck.Effect == 0 || f.Effect == Outage:
			struck = *f
		}
	}
	return struck, delay
}

func withoutConditions(r *Request) *Request {
	plain := *r
	plain.Conditions, plain.Objects = Conditions{}, nil
	for _, o := range r.Objects {
		plain.Objects = append(plain.Objects, Object{Key: o.Key})
	}
	return &plain
}
