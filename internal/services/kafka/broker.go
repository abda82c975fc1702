package kafka

import (
	"time"

	"github.com/seedbed-sim/seedbed/guest/service"
	model "github.com/seedbed-sim/seedbed/internal/kafka"
	"github.com/seedbed-sim/seedbed/sim"
)

const (
	brokerPort = 9092
	delayTimer = "delay"
)

// broker is one incarnation of a node: the model's broker behind a TCP port.
type broker struct {
	*model.Broker
	cluster *cluster
	env     sim.Env
	server  *service.Server

	delayed   map[uint64]func() // by the key of their timer
	lastDelay uint64
}

// Start implements sim.Node.
func (b *broker) Start(env sim.Env) {
	b.env, b.delayed = env, map[uint64]func(){}
	b.server = service.Listen(env, b.cluster.listenPort(), b.acceptTCP)
	b.Broker.Start(env)
}

// Receive implements sim.Node.
func (b *broker) Receive(env sim.Env, from sim.NodeID, msg sim.Message) {
	if !b.server.Receive(from, msg) {
		b.Broker.Receive(env, from, msg)
	}
}

// Timeout implements sim.Node.
func (b *broker) Timeout(env sim.Env, t sim.Timer) {
	if t.Name == delayTimer {
		due := b.delayed[t.Key]
		delete(b.delayed, t.Key)
		due()
	} else if !b.server.Timeout(t) {
		b.Broker.Timeout(env, t)
	}
}

func (b *broker) acceptTCP(conn *service.Conn) (readable func()) {
	if c := b.cluster; c.TLS {
		host := c.addresses[c.brokerID(b.env.ID())-1].Host
		conn.StartTLS(append([]string{host, c.name}, c.run.Aliases...), c.run.Unsupported)
	}
	return b.accept(conn).serveRequests
}

// accept turns clients away from a broker that is still starting: Kafka opens its port only once it has the cluster's metadata.
func (b *broker) accept(s stream) *connection {
	if !b.Ready() {
		s.Reset()
	}
	return &connection{stream: s, broker: b}
}

func (b *broker) runAfter(d time.Duration, f func()) {
	b.lastDelay++
	b.delayed[b.lastDelay] = f
	b.env.SetTimer(sim.Timer{Name: delayTimer, Key: b.lastDelay}, d)
}
