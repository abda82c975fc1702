package service

import (
	"bytes"
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/guest/tcp"
	"github.com/seedbed-sim/seedbed/guest/wasi"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/sim"
)

type testNode struct {
	*Server
	serve func(c *Conn)
}

func (n *testNode) Start(env sim.Env) {
	n.Server = Listen(env, 7, func(c *Conn) func() { return func() { n.serve(c) } })
}

func (n *testNode) Receive(_ sim.Env, from sim.NodeID, msg sim.Message) { n.Server.Receive(from, msg) }
func (n *testNode) Timeout(_ sim.Env, t sim.Timer)                      { n.Server.Timeout(t) }

// exchange sends a request over a lossy link, and reads until the connection ends.
func exchange(request []byte, serve func(c *Conn)) (response []byte, err error) {
	link := netsim.Link{Latency: netsim.Latency{Shape: netsim.Uniform, Min: time.Millisecond, Max: 5 * time.Millisecond}, Loss: 50_000}
	w := sim.New(sim.Config{Seed: 1, Network: netsim.New(1, netsim.Config{Link: link})})
	defer w.Close()
	server := w.Add(func(sim.NodeID) sim.Node { return &testNode{serve: serve} })
	w.Add(func(sim.NodeID) sim.Node {
		return sim.Spawn(func(p *sim.Proc) {
			var stream *tcp.Stream
			if stream, err = tcp.NewClient(p).Dial(server, 7, sim.Forever); err != nil {
				return
			}
			if _, err = stream.Write(request); err == nil {
				response, err = io.ReadAll(stream)
			}
		})
	})
	w.RunUntil(clock.Time(time.Hour))
	return response, err
}

func TestCloseDeliversMoreThanTheBuffersHold(t *testing.T) {
	request := bytes.Repeat([]byte("0123456"), 1<<20)
	response, err := exchange(request, func(c *Conn) {
		if len(c.Input()) == len(request) {
			c.Send(c.Input())
			c.Close()
		}
	})
	assert.NoError(t, err)
	assert.True(t, bytes.Equal(request, response))
}

func TestResetReachesTheClient(t *testing.T) {
	_, err := exchange([]byte("x"), (*Conn).Reset)
	assert.ErrorIs(t, err, wasi.ECONNRESET)
}
