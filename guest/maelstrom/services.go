package maelstrom

import (
	"bytes"
	"encoding/json"
	"maps"
	"math/rand/v2"

	"github.com/seedbed-sim/seedbed/sim"
)

// services are nodes that Maelstrom has for others to build on (doc/services.md), which no fault strikes.
var services = []struct {
	name  string
	start func(random *rand.Rand) service
}{
	{"lin-kv", func(*rand.Rand) service { return &linear{store{}} }},
	{"lin-tso", func(*rand.Rand) service { return new(oracle) }},
	{"lww-kv", func(random *rand.Rand) service { return &lastWriterWins{random: random} }},
	{"seq-kv", func(random *rand.Rand) service {
		return &sequential{random: random, seen: map[string]int{}, past: []store{{}}}
	}},
}

// service handles one request of a client after the other. No answer means that it does not know the request.
type service interface {
	handle(client string, q question) map[string]any
}

// question is a request to a service.
type question struct {
	Type   string          `json:"type"`
	ID     *int64          `json:"msg_id"`
	Key    json.RawMessage `json:"key"`
	Value  json.RawMessage `json:"value"`
	From   json.RawMessage `json:"from"`
	To     json.RawMessage `json:"to"`
	Create bool            `json:"create_if_not_exists"`
}

// runService runs a service on its node.
func (c *Cluster) runService(p *sim.Proc, name string, s service) {
	for {
		mail, _ := p.Recv(sim.Forever)
		m, ok := mail.Msg.(*Message)
		if !ok {
			continue
		}
		var q question
		answer := errorReply(notSupported, name+" does not support this request")
		if json.Unmarshal([]byte(m.Body), &q) == nil {
			if a := s.handle(m.From, q); a != nil {
				answer = a
			}
		}
		if q.ID == nil {
			continue // nobody waits for an answer
		}
		answer["in_reply_to"] = *q.ID
		if to, known := c.ids[m.From]; known { // not mail.From: a node may have forwarded a client's request
			p.Send(to, &Message{From: name, To: m.From, Body: string(encode(answer))})
		}
	}
}

func errorReply(code int, text string) map[string]any {
	return map[string]any{"type": "error", "code": code, "text": text}
}

// store has values by keys, both JSON in one spelling. It is not changed, but copied.
type store map[string]string

// apply handles a request, and returns what the store is then. changed is whether that is another one.
func (s store) apply(q question) (after store, changed bool, answer map[string]any) {
	key := canonicalJSON(q.Key)
	value, there := s[key]
	to := canonicalJSON(q.Value)
	switch q.Type {
	case "read":
		if !there {
			return s, false, errorReply(noSuchKey, "key does not exist")
		}
		return s, false, map[string]any{"type": "read_ok", "value": json.RawMessage(value)}
	case "write":
	case "cas":
		if to = canonicalJSON(q.To); !there && !q.Create {
			return s, false, errorReply(noSuchKey, "key does not exist")
		} else if from := canonicalJSON(q.From); there && value != from {
			return s, false, errorReply(anotherValue, "current value "+value+" is not "+from)
		}
	default:
		return s, false, nil
	}
	answer = map[string]any{"type": q.Type + "_ok"}
	if there && value == to {
		return s, false, answer
	}
	after = make(store, len(s)+1)
	maps.Copy(after, s)
	after[key] = to
	return after, true, answer
}

// canonicalJSON is JSON with its spaces and the order of its fields made alike.
func canonicalJSON(text json.RawMessage) string {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	var v any
	if d.Decode(&v) != nil {
		return "null"
	}
	return string(encode(v))
}

// linear has one state for all.
type linear struct{ store }

func (l *linear) handle(_ string, q question) (answer map[string]any) {
	l.store, _, answer = l.apply(q)
	return answer
}

// sequential answers from any of its latest states, but never from one before that which the client has seen. What would change that
// state happens to the latest one.
type sequential struct {
	random *rand.Rand
	seen   map[string]int // by client: the number of a state
	past   []store        // the latest ones
	first  int            // the number of the first of them
}

const mostPast = 32

func (s *sequential) handle(client string, q question) map[string]any {
	last := s.first + len(s.past) - 1
	from := max(s.seen[client], s.first)
	n := from + s.random.IntN(last-from+1)
	_, changes, answer := s.past[n-s.first].apply(q)
	if !changes {
		s.seen[client] = n
		return answer
	}
	after, changed, answer := s.past[len(s.past)-1].apply(q)
	if changed {
		s.past, last = append(s.past, after), last+1
	}
	if len(s.past) > mostPast {
		s.past, s.first = s.past[1:], s.first+1
	}
	s.seen[client] = last
	return answer
}

// lastWriterWins has replicas that handle requests by themselves, and tell one another now and then. Of two values for a key the one with
// the later time stays, and the other is lost.
type lastWriterWins struct {
	random   *rand.Rand
	replicas [5]replica
}

type replica struct {
	clock int
	store store
	times map[string]int // of the values
}

func (l *lastWriterWins) handle(_ string, q question) map[string]any {
	l.replicas[l.random.IntN(len(l.replicas))].merge(&l.replicas[l.random.IntN(len(l.replicas))])
	r := &l.replicas[l.random.IntN(len(l.replicas))]
	after, _, answer := r.store.apply(q)
	if key := canonicalJSON(q.Key); q.Type != "read" && answer != nil && answer["type"] != "error" {
		r.set(key, after[key], r.clock)
		r.clock++
	}
	return answer
}

func (r *replica) merge(other *replica) {
	r.clock = max(r.clock, other.clock)
	for key, value := range other.store {
		if at, there := r.times[key]; !there || at < other.times[key] {
			r.set(key, value, other.times[key])
		}
	}
}

func (r *replica) set(key, value string, at int) {
	if r.store == nil {
		r.store, r.times = store{}, map[string]int{}
	}
	r.store[key], r.times[key] = value, at
}

// oracle gives each request a later time.
type oracle int

func (o *oracle) handle(_ string, q question) map[string]any {
	if q.Type != "ts" {
		return nil
	}
	*o++
	return map[string]any{"type": "ts_ok", "ts": int(*o) - 1}
}
