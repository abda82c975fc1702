package world

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/guest/tcp"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// client asks servers over HTTP, one operation after the other, and goes on to another server where one does not answer.
type client struct {
	*tcp.Client
	p       *sim.Proc
	world   *World
	server  sim.NodeID
	timeout time.Duration
	told    string // by the latest server that did not do what it was asked
	served  bool   // since all faults are over
}

// Client is one that is written in Go, for tests: see Clients.Body. It speaks TCP, and HTTP by Do, and waits by the methods of its
// tcp.Client.
type Client struct {
	*tcp.Client
	Proc   *sim.Proc    // whose Op makes an operation of the history
	Run    *harness.Run // whose Servers are the world's nodes, and whose QuietFrom is when all faults are over
	Number int
	Ops    []nemesis.Op // that the plan has for it, in order of time
}

// addClients adds the plan's clients, and returns the wait until all are served.
func (w *World) addClients(r *harness.Run) harness.Progress {
	clients := make([]*client, r.Plan.Clients)
	r.AddClients(func(number int, ops []nemesis.Op) sim.Node {
		return sim.Spawn(func(p *sim.Proc) {
			c := &client{
				Client: tcp.NewClient(p), p: p, world: w, timeout: cmp.Or(w.Clients.Timeout, 5*time.Second),
				server: sim.NodeID(1 + (number-1)%len(w.Nodes)), told: "nothing",
			}
			clients[number-1] = c
			if w.Clients.Body != nil {
				w.Clients.Body(&Client{Client: c.Client, Proc: p, Run: r, Number: number, Ops: ops})
				c.served = true
				return
			}
			for _, op := range ops {
				c.waitFor(op.At)
				if p.Elapsed() >= r.Plan.Duration {
					break
				}
				c.do(op, r.Plan.Duration)
			}
			c.waitFor(r.Plan.Duration)
			c.finish(number, ops)
		})
	})
	return harness.Progress{
		Await: func() (progress uint64, done bool) {
			for _, c := range clients {
				if c != nil && c.served {
					progress++
				}
			}
			return progress, progress == uint64(len(clients))
		},
		Waiting: func() string {
			for i, c := range clients {
				if c != nil && !c.served {
					return fmt.Sprintf("c%d asks in vain: %s told it %s", i+1, r.Name(c.server), c.told)
				}
			}
			return ""
		},
	}
}

func (c *client) waitFor(t time.Duration) {
	if t > c.p.Elapsed() {
		c.Sleep(t - c.p.Elapsed())
	}
}

// finish does one operation of each kind until it succeeds, and then reads each key that the client has used: what was lost shows
// there.
func (c *client) finish(number int, ops []nemesis.Op) {
	key := "a"
	if len(ops) > 0 {
		key = ops[0].Key
	}
	last := 1_000_000 * number // no operation of the plan has such a value
	for _, kind := range slices.Sorted(maps.Keys(c.world.Clients.Operations)) {
		for {
			last++
			if c.do(nemesis.Op{Client: number, Kind: kind, Key: key, Value: fmt.Sprintf("v%d", last), Arg: "nothing"}, forGood) {
				break
			}
			c.moveOn() // a server that stays cut off may take each write, and never learn what became of it
		}
	}
	for _, kind := range c.world.Clients.model().operations {
		if _, asked := c.world.Clients.Operations[kind.Kind]; !asked || !kind.reads {
			continue
		}
		seen := map[string]bool{}
		for _, op := range ops {
			if !seen[op.Key] {
				seen[op.Key] = true
				c.do(nemesis.Op{Client: number, Kind: kind.Kind, Key: op.Key}, forGood)
			}
		}
	}
	c.served = true
}

// forGood is a deadline that does not come.
const forGood = time.Duration(1<<63 - 1)

// pause is how long a client waits before it asks the next server.
const pause = 50 * time.Millisecond

// do does one operation, and reports whether it succeeded. It is asked for again only if it had no effect, or can have none.
func (c *client) do(op nemesis.Op, until time.Duration) bool {
	kind := c.world.Clients.model().operation(op.Kind)
	o := c.p.Op(kind.input(op))
	for {
		a, effect := c.ask(kind, op)
		switch {
		case effect == done && kind.output == nil:
			o.OK(nil)
			return true
		case effect == done:
			o.OK(kind.output(op, a))
			return true
		case effect == unknown && !kind.reads:
			o.Info()
			return false
		case c.p.Elapsed() >= until:
			o.Fail()
			return false
		}
		c.moveOn()
	}
}

func (c *client) moveOn() {
	c.server = c.server%sim.NodeID(len(c.world.Nodes)) + 1
	c.Sleep(pause)
}

// effect is what is known of a request.
type effect int

const (
	none    effect = iota // it had no effect, and will have none
	unknown               // nobody knows
	done
)

// ask sends one request, and makes sense of the answer.
func (c *client) ask(kind *operation, op nemesis.Op) (a answer, e effect) {
	request := c.world.Clients.Operations[op.Kind]
	r, err := request.make(c.world.Nodes[c.server-1].Name, kind, op)
	if err != nil {
		panic(fmt.Sprintf("world: %s: %v", op.Kind, err))
	}
	response, err := c.Do(c.server, c.world.Clients.Port, r, c.timeout)
	if err != nil {
		c.told = err.Error()
		if errors.Is(err, tcp.ErrNotSent) {
			return a, none
		}
		return a, unknown
	}
	absent := c.world.Clients.Absent
	if absent == nil {
		absent = Statuses{http.StatusNotFound}
	}
	c.told = fmt.Sprintf("%d %s", response.Status, strings.TrimSpace(string(response.Body)))
	switch status := response.Status; {
	case status >= 200 && status < 300:
		value, ok := request.value(op, string(response.Body))
		if kind.reads && !ok {
			return a, unknown
		}
		return answer{value, true}, done
	case kind.finds && slices.Contains(absent, status):
		return a, done
	case slices.Contains(c.world.Clients.Refused, status):
		return a, none
	}
	return a, unknown
}

// make fills in what an operation asks for.
func (q Request) make(host string, kind *operation, op nemesis.Op) (*http.Request, error) {
	fill := strings.NewReplacer("{key}", op.Key, "{value}", op.Value, "{old}", op.Arg)
	inPath := strings.NewReplacer("{key}", url.PathEscape(op.Key), "{value}", url.QueryEscape(op.Value), "{old}", url.QueryEscape(op.Arg))
	body := q.Body
	if body == "" && kind.Value && !strings.Contains(q.Path, "{value}") {
		body = "{value}"
	}
	r, err := http.NewRequest(q.Method, "http://"+host+inPath.Replace(q.Path), strings.NewReader(fill.Replace(body)))
	if err != nil {
		return nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(q.Header)) {
		r.Header.Set(name, fill.Replace(q.Header[name]))
	}
	return r, nil
}

// value is what an answer says that a key holds.
func (q Request) value(op nemesis.Op, body string) (value string, ok bool) {
	before, after, _ := strings.Cut(strings.ReplaceAll(cmp.Or(q.Answer, "{value}"), "{key}", op.Key), "{value}")
	body = strings.TrimSpace(body)
	body, starts := strings.CutPrefix(body, before)
	body, ends := strings.CutSuffix(body, after)
	return body, starts && ends
}
