// Package objectfaults registers the faults of object stores. Each affects every node of the world that is, or embeds, an
// *objectstore.Server. docs/reference/object-store.md describes the kinds.
package objectfaults

import (
	"fmt"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/models/objectstore"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Kinds returns the faults that a client of S3 must tolerate, for Space.Faults. It leaves out those of weaker stores,
// s3_stale_listing, s3_ignored_conditions and s3_forgotten_upload, and also s3_embedded_error, which tests the decoding of responses.
func Kinds() []nemesis.FaultKind {
	return []nemesis.FaultKind{
		{Kind: "s3_lost_response", Count: nemesis.Range[int]{Min: 2, Max: 6}, Share: 3 * sim.Million / 4},
		nemesis.Often("s3_late_write", 2), nemesis.Often("s3_slow_down", 2), nemesis.Often("s3_truncated_body", 2),
		nemesis.Often("s3_heavy_tail", 2), nemesis.Seldom("s3_outage", 2),
	}
}

// parameters has the fields of all kinds.
type parameters struct {
	Rate     sim.PPM
	Response string // one of responses
	Delay    time.Duration
}

// The kinds. Each has the objectstore.Effect of the same name, and those of the fields Rate, Response and Delay that it needs.
type (
	// S3LostResponse applies writes, and loses their responses.
	S3LostResponse parameters
	// S3LateWrite holds writes until it is healed.
	S3LateWrite parameters
	// S3SlowDown rejects requests with 503.
	S3SlowDown parameters
	// S3TruncatedBody breaks connections inside a body.
	S3TruncatedBody parameters
	// S3HeavyTail delays requests.
	S3HeavyTail parameters
	// S3Outage fails all requests.
	S3Outage parameters
	// S3StaleListing lists an earlier state.
	S3StaleListing parameters
	// S3IgnoredConditions makes writes unconditional.
	S3IgnoredConditions parameters
	// S3EmbeddedError reports failures in the body of a 200.
	S3EmbeddedError parameters
	// S3ForgottenUpload rejects a repeated completion or abort.
	S3ForgottenUpload parameters
)

func (f S3LostResponse) String() string      { return parameters(f).format("S3LostResponse") }
func (f S3LateWrite) String() string         { return parameters(f).format("S3LateWrite") }
func (f S3SlowDown) String() string          { return parameters(f).format("S3SlowDown") }
func (f S3TruncatedBody) String() string     { return parameters(f).format("S3TruncatedBody") }
func (f S3HeavyTail) String() string         { return parameters(f).format("S3HeavyTail") }
func (f S3Outage) String() string            { return "S3Outage{response:" + f.Response + "}" }
func (f S3StaleListing) String() string      { return parameters(f).format("S3StaleListing") }
func (f S3IgnoredConditions) String() string { return parameters(f).format("S3IgnoredConditions") }
func (f S3EmbeddedError) String() string     { return parameters(f).format("S3EmbeddedError") }
func (f S3ForgottenUpload) String() string   { return parameters(f).format("S3ForgottenUpload") }

func (p parameters) format(name string) string {
	text := p.Rate.Percent()
	if p.Response != "" {
		text += " response:" + p.Response
	}
	if p.Delay > 0 {
		text += " " + p.Delay.String()
	}
	return fmt.Sprintf("%s{%s}", name, text)
}

var (
	responses  = []string{"error", "reset", "none"}
	deliveries = []objectstore.Delivery{objectstore.InternalError, objectstore.Reset, objectstore.Silence}
)

// kind has the upper bounds of a kind's parameters. Zero means that it lacks the parameter.
type kind struct {
	name        string
	effect      objectstore.Effect
	window      time.Duration
	rate        sim.PPM
	delay       time.Duration
	hasResponse bool
	ownStream   bool // as in nemesis.Kind
}

func init() {
	const s, all = time.Second, sim.Million
	register[S3LostResponse](kind{name: "s3_lost_response", effect: objectstore.LostResponse, window: 5 * s, rate: all, hasResponse: true})
	register[S3LateWrite](kind{name: "s3_late_write", effect: objectstore.LateWrite, window: 12 * s, rate: all / 3, hasResponse: true})
	register[S3SlowDown](kind{name: "s3_slow_down", effect: objectstore.SlowDown, window: 3 * s, rate: all})
	register[S3TruncatedBody](kind{name: "s3_truncated_body", effect: objectstore.TruncatedBody, window: 4 * s, rate: all})
	register[S3HeavyTail](kind{name: "s3_heavy_tail", effect: objectstore.HeavyTail, window: 5 * s, rate: all, delay: 10 * s})
	register[S3Outage](kind{name: "s3_outage", effect: objectstore.Outage, window: 5 * s, hasResponse: true})
	register[S3StaleListing](kind{name: "s3_stale_listing", effect: objectstore.StaleListing, window: 12 * s, rate: all, delay: 5 * s})
	register[S3IgnoredConditions](kind{name: "s3_ignored_conditions", effect: objectstore.IgnoredConditions, window: 12 * s, rate: all})
	register[S3EmbeddedError](kind{name: "s3_embedded_error", effect: objectstore.EmbeddedError, window: 5 * s, rate: all, ownStream: true})
	register[S3ForgottenUpload](kind{name: "s3_forgotten_upload", effect: objectstore.ForgottenUpload, window: 30 * s, rate: all, ownStream: true})
}

type fault interface {
	nemesis.Fault
	S3LostResponse | S3LateWrite | S3SlowDown | S3TruncatedBody | S3HeavyTail | S3Outage | S3StaleListing | S3IgnoredConditions |
		S3EmbeddedError | S3ForgottenUpload
}

func register[F fault](k kind) {
	nemesis.Register(nemesis.Kind[F]{
		Name: k.name, Late: true, OwnStream: k.ownStream, FindsNodes: true,
		Usual: nemesis.FaultKind{
			Window: nemesis.Range[time.Duration]{Min: k.window / 10, Max: k.window},
			Rate:   nemesis.Range[sim.PPM]{Min: k.rate / 5, Max: k.rate},
		},
		Fields: func(f *F, c *nemesis.Codec) { *f = F(k.codeFields(parameters(*f), c)) },
		Draw:   func(f *F, d *nemesis.Drawing, ranges nemesis.FaultKind) { *f = F(k.drawParameters(d, ranges)) },
		Strike: func(f F, on *nemesis.Scene, _ sim.NodeID, until time.Duration) (heal func()) {
			return injectFault(on, f, k.newFault(parameters(f), until))
		},
	})
}

func (k kind) codeFields(p parameters, c *nemesis.Codec) parameters {
	if k.rate > 0 {
		c.Share("rate", &p.Rate)
	}
	if k.delay > 0 {
		c.Duration("delay", &p.Delay)
	}
	if k.hasResponse {
		if c.Text("response", &p.Response); !slices.Contains(responses, p.Response) {
			c.Refuse("response", "%q is not one of error, reset, none", p.Response)
		}
	}
	return p
}

func (k kind) drawParameters(d *nemesis.Drawing, ranges nemesis.FaultKind) (p parameters) {
	if k.rate > 0 {
		p.Rate = d.Share(ranges.Rate)
	}
	if k.delay > 0 {
		p.Delay = d.Span(nemesis.Range[time.Duration]{Min: k.delay / 10, Max: k.delay})
	}
	if k.hasResponse {
		p.Response = responses[d.Below(len(responses))]
	}
	return p
}

func (k kind) newFault(p parameters, until time.Duration) objectstore.Fault {
	f := objectstore.Fault{Effect: k.effect, Rate: p.Rate, Delay: p.Delay, Until: until}
	if k.rate == 0 {
		f.Rate = sim.Million
	}
	if k.hasResponse {
		f.Delivery = deliveries[slices.Index(responses, p.Response)]
	}
	return f
}

type injector interface {
	Inject(objectstore.Fault) (heal func())
}

func injectFault(on *nemesis.Scene, planned nemesis.Fault, f objectstore.Fault) (heal func()) {
	var heals []func()
	for id := sim.NodeID(1); int(id) <= on.World.Nodes(); id++ {
		store, ok := on.World.Node(id).(injector)
		if ok && (on.Exempts == nil || !on.Exempts(nemesis.KindName(planned), id)) {
			heals = append(heals, store.Inject(f))
		}
	}
	if len(heals) == 0 {
		on.Moot(planned, 1, "has no object store with this fault")
		return nil
	}
	on.Struck(planned)
	return on.Healing(planned, func() {
		for _, heal := range heals {
			heal()
		}
	})
}
