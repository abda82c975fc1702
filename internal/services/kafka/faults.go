package kafka

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/seedbed-sim/seedbed/guest/service"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	model "github.com/seedbed-sim/seedbed/internal/kafka"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// ownFaults are drawn by default, except retention: it deletes records, which few pipelines are meant to survive.
var ownFaults = []nemesis.FaultKind{
	nemesis.Often("kafka_lost_ack", 4), nemesis.Often("kafka_error", 8), nemesis.Often("kafka_server_error", 3),
	nemesis.Seldom("kafka_throttle", 2), nemesis.Often("kafka_move_leaders", 3), nemesis.Often("kafka_move_coordinators", 2),
	nemesis.Often("kafka_rebalance", 3), nemesis.Often("kafka_expire_session", 2), {Kind: "kafka_retention"},
}

// Answers of a LostAck besides the names of errors.
const (
	answerNothing = "nothing"
	answerReset   = "reset"
)

// disruption is what faults do to one request.
type disruption struct {
	answer   string     // empty if the response is the model's
	code     model.Code // of answer, if that names an error
	applies  bool       // the request reaches the model despite code
	throttle time.Duration
}

// describeDisruption continues a sentence about the request.
func (d disruption) describeDisruption() string {
	switch {
	case d.answer == "":
		return ""
	case d.answer == answerReset:
		return ", which applies it and resets the connection"
	case d.applies:
		return ", which applies it and answers " + d.answer
	}
	return ", which refuses it with " + d.answer
}

// requestFault disrupts the requests that reach a broker during its window.
type requestFault interface {
	// disrupt reports whether the request counts towards limit.
	disrupt(x *exchange) bool
	// limit is how many requests it disrupts at each broker; 0 means all. With a limit, a window can be long enough to meet a rare
	// request without stopping all progress.
	limit() int
}

// activeFault is a fault in force at one broker.
type activeFault struct {
	requestFault
	disrupted int
}

func (x *exchange) chooseFault() {
	for _, f := range x.cluster.faults[x.env.ID()] {
		if hasRoom := f.limit() == 0 || f.disrupted < f.limit(); x.answer == "" && hasRoom && f.disrupt(x) {
			f.disrupted++
		}
	}
	if x.answer != "" {
		x.cluster.run.Contents.Add("Kafka requests disrupted", 1)
	}
}

// injectFault is the instance's Inject.
func (c *cluster) injectFault(f nemesis.Fault, id sim.NodeID) (undo func()) {
	if event, ok := f.(clusterEvent); ok {
		event.injectInto(c.brokers[id].Broker)
		return nil
	}
	added := &activeFault{requestFault: f.(requestFault)}
	c.faults[id] = append(c.faults[id], added)
	return func() {
		i := slices.Index(c.faults[id], added)
		c.faults[id] = slices.Delete(c.faults[id], i, i+1)
	}
}

// LostAck applies writes of one type, and answers with an error, a reset or nothing.
type LostAck struct {
	nemesis.Target
	Request, Answer string
	Count           int
}

// RetriableError refuses requests of one type.
type RetriableError struct {
	nemesis.Target
	Request, Code string
	Count         int
}

// UnknownServerError refuses writes of one type with UNKNOWN_SERVER_ERROR, which clients do not retry.
type UnknownServerError struct {
	nemesis.Target
	Request string
	Count   int
}

// QuotaThrottle delays each Produce and Fetch, as an exceeded quota does.
type QuotaThrottle struct {
	nemesis.Target
	By time.Duration
}

func (f LostAck) String() string {
	return fmt.Sprintf("LostAck{%s: apply %s, and answer %s}", f.Target, countRequests(f.Request, f.Count), f.Answer)
}

func (f RetriableError) String() string {
	return fmt.Sprintf("RetriableError{%s: refuse %s with %s}", f.Target, countRequests(f.Request, f.Count), f.Code)
}

func (f UnknownServerError) String() string {
	return fmt.Sprintf("UnknownServerError{%s: %s}", f.Target, countRequests(f.Request, f.Count))
}

func (f QuotaThrottle) String() string { return fmt.Sprintf("QuotaThrottle{%s by %v}", f.Target, f.By) }

func countRequests(request string, count int) string {
	switch count {
	case 0:
		return "each " + request
	case 1:
		return "the next " + request
	}
	return fmt.Sprintf("the next %d %s requests", count, request)
}

func (f LostAck) limit() int            { return f.Count }
func (f RetriableError) limit() int     { return f.Count }
func (f UnknownServerError) limit() int { return f.Count }
func (QuotaThrottle) limit() int        { return 0 }

func (f LostAck) disrupt(x *exchange) bool {
	if x.key.Name() == f.Request {
		x.answer, x.code, x.applies = f.Answer, findErrorSet(ambiguousErrors, f.Request).findCode(f.Answer), true
	}
	return x.answer != ""
}

func (f RetriableError) disrupt(x *exchange) bool {
	if x.key.Name() != f.Request {
		return false
	}
	if code := findErrorSet(retriableErrors, f.Request).findCode(f.Code); canReturn(x.body, code) {
		x.answer, x.code, x.applies = f.Code, code, x.key == kmsg.Metadata // whose failure still lists the partitions
	}
	return x.answer != ""
}

func (f UnknownServerError) disrupt(x *exchange) bool {
	if x.key.Name() == f.Request {
		x.answer, x.code = nameCode(unknownServerError), unknownServerError
	}
	return x.answer != ""
}

func (f QuotaThrottle) disrupt(x *exchange) bool {
	if x.key == kmsg.Produce || x.key == kmsg.Fetch {
		x.throttle = max(x.throttle, f.By)
	}
	return false
}

func init() {
	const maxCount = 1000
	registerRequestFault("kafka_lost_ack", func(f *LostAck, c *nemesis.Codec) {
		c.Target(&f.Target)
		codeChoice(c, "request", &f.Request, collect.Map(ambiguousErrors, errorSet.name))
		codeChoice(c, "answer", &f.Answer, findErrorSet(ambiguousErrors, f.Request).listAnswers())
		c.Ordinal("count", &f.Count, maxCount)
	}, func(d *nemesis.Drawing) LostAck {
		set := drawFavouring(d, ambiguousErrors, 1)
		return LostAck{drawTarget(d), set.name(), drawOne(d, set.listAnswers()), drawCount(d)}
	})
	registerRequestFault("kafka_error", func(f *RetriableError, c *nemesis.Codec) {
		c.Target(&f.Target)
		codeChoice(c, "request", &f.Request, collect.Map(retriableErrors, errorSet.name))
		codeChoice(c, "code", &f.Code, collect.Map(findErrorSet(retriableErrors, f.Request).codes, nameCode))
		c.Ordinal("count", &f.Count, maxCount)
	}, func(d *nemesis.Drawing) RetriableError {
		set := drawFavouring(d, retriableErrors, 3)
		return RetriableError{drawTarget(d), set.name(), nameCode(convertInternalError(drawOne(d, set.codes))), drawCount(d)}
	})
	registerRequestFault("kafka_server_error", func(f *UnknownServerError, c *nemesis.Codec) {
		c.Target(&f.Target)
		codeChoice(c, "request", &f.Request, collect.Map(ambiguousErrors, errorSet.name))
		c.Ordinal("count", &f.Count, maxCount)
	}, func(d *nemesis.Drawing) UnknownServerError {
		return UnknownServerError{drawTarget(d), drawOne(d, ambiguousErrors).name(), drawCount(d)}
	})
	registerRequestFault("kafka_throttle", func(f *QuotaThrottle, c *nemesis.Codec) {
		c.Target(&f.Target)
		c.Duration("by", &f.By)
	}, func(d *nemesis.Drawing) QuotaThrottle {
		return QuotaThrottle{drawTarget(d), time.Duration(1+d.Below(30)) * 100 * time.Millisecond}
	})
}

func registerRequestFault[F nemesis.Fault](name string, fields func(*F, *nemesis.Codec), draw func(*nemesis.Drawing) F) {
	nemesis.Register(nemesis.Kind[F]{
		Name: name, Fields: fields, Strike: service.Strike[F], Late: true, StrikesDown: true,
		Usual: nemesis.FaultKind{Window: nemesis.Range[time.Duration]{Min: time.Second, Max: 15 * time.Second}},
		Draw:  func(f *F, d *nemesis.Drawing, _ nemesis.FaultKind) { *f = draw(d) },
	})
}

func codeChoice(c *nemesis.Codec, field string, value *string, choices []string) {
	if c.Text(field, value); !slices.Contains(choices, *value) {
		c.Refuse(field, "%q is not one of %s", *value, strings.Join(choices, ", "))
	}
}

// drawTarget often takes all brokers, since a plan cannot know which will lead or coordinate.
func drawTarget(d *nemesis.Drawing) nemesis.Target {
	if d.Below(3) > 0 {
		return nemesis.Target{All: true}
	}
	return nemesis.Target{Node: d.Node()}
}

// drawCount is sometimes enough to exhaust a client's retries.
func drawCount(d *nemesis.Drawing) int { return drawOne(d, []int{1, 1, 1, 2, 3, 12}) }

func drawOne[T any](d *nemesis.Drawing, list []T) T { return list[d.Below(len(list))] }

// drawFavouring takes one of the first n sets, whose requests are the most frequent, in a third of the cases.
func drawFavouring(d *nemesis.Drawing, sets []errorSet, n int) errorSet {
	if d.Below(3) == 0 {
		sets = sets[:n]
	}
	return drawOne(d, sets)
}

func findErrorSet(sets []errorSet, request string) errorSet {
	return collect.Find(sets, func(s errorSet) bool { return s.name() == request })
}

func (s errorSet) name() string { return s.key.Name() }

func (s errorSet) listAnswers() []string {
	return append(collect.Map(s.codes, nameCode), answerReset, answerNothing)
}

func (s errorSet) findCode(name string) model.Code {
	if i := slices.Index(collect.Map(s.codes, nameCode), name); i >= 0 {
		return s.codes[i]
	}
	return model.None
}
