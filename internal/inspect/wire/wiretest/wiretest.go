// Package wiretest records runs in which simulated nodes replay conversations of real clients and servers, for the tests of
// everything that reads traffic. The program in testdata/record has captured the conversations.
package wiretest

import (
	"bytes"
	"embed"
	"encoding/json"
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/guest/tcp"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

//go:embed testdata/*.json
var files embed.FS

// The nodes of a run.
const (
	Server sim.NodeID = 1
	Client sim.NodeID = 2
)

// Latency is that of a link without faults.
const Latency = 10 * time.Millisecond

// Turn is one write. Its sender waits until it has read all earlier turns of its peer.
type Turn struct {
	Client bool          `json:"client"`
	Data   []byte        `json:"data"`
	After  time.Duration `json:"-"` // a pause before it
}

// Conversation is what is sent over one connection.
type Conversation struct {
	Port  uint16
	Turns []Turn
}

// Captured returns the conversations of net/http over HTTP/1 at port 80, HTTP/2 at 81 and TLS at 443, of grpc-go at 5000, and of
// go-redis with miniredis at 6379.
func Captured(t testing.TB) []Conversation {
	list := []Conversation{{Port: 80}, {Port: 81}, {Port: 443}, {Port: 5000}, {Port: 6379}}
	for i, name := range []string{"http1", "http2", "tls", "grpc", "resp"} {
		text, err := files.ReadFile("testdata/" + name + ".json")
		require.NoError(t, err)
		require.NoError(t, json.Unmarshal(text, &list[i].Turns))
	}
	return list
}

// Script returns a conversation whose turns alternate, beginning with the client's.
func Script(port uint16, turns ...string) Conversation {
	c := Conversation{Port: port}
	for i, text := range turns {
		c.Turns = append(c.Turns, Turn{Client: i%2 == 0, Data: []byte(text)})
	}
	return c
}

// Run is a run in which the client has conversations with the server, one after the other.
type Run struct {
	Conversations []Conversation
	Seed          uint64
	Lossy         bool                                  // the network drops, duplicates and reorders packets
	Prepare       func(w *sim.World, n *netsim.Network) // if not nil, it schedules faults or adds nodes
	Outcome       trace.Outcome
}

// Record returns the trace of the run. A server that restarts listens at no port.
func (r Run) Record(t testing.TB) []byte {
	var file bytes.Buffer
	recorder, err := trace.NewRecorder(&file, trace.Header{
		Seed: r.Seed, Scenario: "conversations", Names: map[sim.NodeID]string{Client: "c1"},
		Plan: []byte(`{"format": 2, "scenario": "conversations", "seed": "0", "nodes": 1, "clients": 1, "duration": "5m",
			"link": {"latency": "constant", "min": "10ms"}, "disk": {}, "faults": [], "ops": []}`),
	})
	require.NoError(t, err)
	link := netsim.Link{Latency: netsim.Latency{Shape: netsim.Constant, Min: Latency}}
	if r.Lossy {
		link.Loss, link.Duplicate, link.Reorder, link.ReorderBy = 100_000, 200_000, 300_000, 5*Latency
	}
	network := netsim.New(r.Seed, netsim.Config{Link: link})
	w := sim.New(sim.Config{Seed: r.Seed, Network: network, Observer: recorder})
	defer w.Close()
	network.Attach(w)
	restarted := false
	w.Add(func(sim.NodeID) sim.Node {
		return sim.Spawn(func(p *sim.Proc) {
			host := tcp.NewClient(p)
			if !restarted {
				restarted = true
				r.serve(host)
			}
			host.Sleep(sim.Forever)
		})
	})
	w.Add(func(sim.NodeID) sim.Node { return sim.Spawn(func(p *sim.Proc) { r.dial(tcp.NewClient(p)) }) })
	if r.Prepare != nil {
		r.Prepare(w, network)
	}
	w.RunUntil(clock.Time(5 * time.Minute))
	require.Nil(t, w.Violation())
	require.NoError(t, recorder.Close(r.Outcome))
	return file.Bytes()
}

func (r Run) serve(host *tcp.Client) {
	listeners := map[uint16]*tcp.Listener{}
	for _, c := range r.Conversations {
		if listeners[c.Port] == nil && len(c.Turns) > 0 { // so a conversation without turns is refused
			listeners[c.Port], _ = host.Listen(c.Port)
		}
	}
	for _, c := range r.Conversations {
		if len(c.Turns) == 0 {
			continue
		}
		if stream, err := host.Accept(listeners[c.Port], sim.Forever); err == nil {
			c.play(host, stream, false)
		}
	}
}

func (r Run) dial(host *tcp.Client) {
	for _, c := range r.Conversations {
		if stream, err := host.Dial(Server, c.Port, sim.Forever); err == nil {
			c.play(host, stream, true)
		}
	}
	host.Sleep(sim.Forever)
}

func (c Conversation) play(host *tcp.Client, stream *tcp.Stream, client bool) {
	defer stream.Close()
	for _, turn := range c.Turns {
		var err error
		if turn.Client == client {
			host.Sleep(turn.After)
			_, err = stream.Write(turn.Data)
		} else {
			_, err = io.CopyN(io.Discard, stream, int64(len(turn.Data)))
		}
		if err != nil {
			return
		}
	}
}

// Open opens a trace in memory.
func Open(t testing.TB, file []byte) *trace.Reader {
	r, err := trace.Open(bytes.NewReader(file), int64(len(file)))
	require.NoError(t, err)
	return r
}

// CutAt returns a Prepare that cuts the network for good, with a fault step that says so.
func CutAt(at time.Duration) func(*sim.World, *netsim.Network) {
	return func(w *sim.World, n *netsim.Network) {
		w.At(clock.Time(at), func() {
			w.Fault("Partition")
			n.Cut(netsim.All())
		})
	}
}
