package live_test

import (
	"context"
	"encoding/gob"
	"fmt"
	"math/rand/v2"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/live"
	"github.com/seedbed-sim/seedbed/sim"
)

// Ping is sent back and forth.
type Ping struct{ N int }

func init() { gob.Register(Ping{}) }

// echo answers pings with the next number, or one that is higher by more.
type echo struct{ more int }

func (echo) Start(sim.Env)              {}
func (echo) Timeout(sim.Env, sim.Timer) {}
func (e echo) Receive(env sim.Env, from sim.NodeID, msg sim.Message) {
	env.Send(from, Ping{msg.(Ping).N + 1 + e.more})
}

func echoes(sim.NodeID) sim.Node { return echo{} }

// asker asks node 1 again and again. An answer is lost if nobody waits for it.
type asker chan Ping

var again = sim.Timer{Name: "again"}

func (a asker) Start(env sim.Env) { a.Timeout(env, again) }

func (a asker) Timeout(env sim.Env, _ sim.Timer) {
	env.Send(1, Ping{1})
	env.SetTimer(again, time.Millisecond)
}

func (a asker) Receive(_ sim.Env, _ sim.NodeID, answer sim.Message) {
	select {
	case a <- answer.(Ping):
	default:
	}
}

// ask has node 7 ask the one that has an address.
func ask(t *testing.T, addresses map[sim.NodeID]string) <-chan Ping {
	answers := make(asker)
	start(t, live.Config{
		Nodes: []sim.NodeID{7}, New: func(sim.NodeID) sim.Node { return answers },
		Transport: &live.TCP{Addresses: addresses, Logf: t.Logf},
	})
	return answers
}

// freeAddress is of a port that no connection gets by itself: those are higher.
func freeAddress(t *testing.T) string {
	for range 100 {
		address := fmt.Sprintf("127.0.0.1:%d", 10_000+rand.IntN(20_000))
		if l, err := net.Listen("tcp", address); err == nil {
			require.NoError(t, l.Close())
			return address
		}
	}
	t.Fatal("no port is free")
	return ""
}

// start runs nodes until the test ends, or stop is called. What they end with is in the channel.
func start(t *testing.T, c live.Config) (ended <-chan error, stop func()) {
	ctx, end := context.WithCancel(t.Context())
	result := make(chan error, 1)
	over := make(chan struct{})
	go func() {
		defer close(over)
		result <- live.Run(ctx, c)
	}()
	stop = func() { end(); <-over }
	t.Cleanup(stop)
	return result, stop
}

func TestAMessageOverTCP(t *testing.T) {
	addresses := map[sim.NodeID]string{1: freeAddress(t)}
	start(t, live.Config{Nodes: []sim.NodeID{1}, New: echoes, Transport: &live.TCP{Addresses: addresses, Logf: t.Logf}})
	assert.Equal(t, Ping{2}, <-ask(t, addresses))
}

// The other process ends, and comes again.
func TestConnectionsComeAgain(t *testing.T) {
	addresses := map[sim.NodeID]string{1: freeAddress(t)}
	answers := ask(t, addresses)
	for life := range 3 {
		_, stop := start(t, live.Config{
			Nodes: []sim.NodeID{1}, New: func(sim.NodeID) sim.Node { return echo{life} },
			Transport: &live.TCP{Addresses: addresses, Logf: t.Logf},
		})
		answer := <-answers
		for answer != (Ping{2 + life}) { // a late one of the life before
			answer = <-answers
		}
		stop()
	}
}

// Somebody else connects, by mistake.
func TestStrangersDoNoHarm(t *testing.T) {
	address := freeAddress(t)
	addresses := map[sim.NodeID]string{1: address}
	logged := make(chan string, 10)
	ended, _ := start(t, live.Config{Nodes: []sim.NodeID{1}, New: echoes, Transport: &live.TCP{
		Addresses: addresses,
		Logf:      func(format string, args ...any) { logged <- fmt.Sprintf(format, args...) },
	}})
	var stranger net.Conn
	require.Eventually(t, func() (ok bool) {
		var err error
		stranger, err = net.Dial("tcp", address)
		return err == nil
	}, time.Minute, time.Millisecond)
	defer stranger.Close()
	fmt.Fprint(stranger, "GET / HTTP/1.1\r\n\r\n")
	assert.Contains(t, <-logged, `: the stream begins with "GET / HTTP/1.1\r", want "seedbed live 1\n"`)

	assert.Equal(t, Ping{2}, <-ask(t, addresses))
	assert.Empty(t, ended)
}

func TestWrongAddressesAreTold(t *testing.T) {
	address := freeAddress(t)
	logged := make(chan string, 10)
	start(t, live.Config{Nodes: []sim.NodeID{2}, New: echoes, Transport: &live.TCP{
		Addresses: map[sim.NodeID]string{2: address},
		Logf:      func(format string, args ...any) { logged <- fmt.Sprintf(format, args...) },
	}})
	ask(t, map[sim.NodeID]string{1: address})
	assert.Contains(t, <-logged, "addresses n1, but this process runs [n2]")
}

// onStart is a node that does something when it boots.
type onStart struct {
	echo
	do func(env sim.Env)
}

func (n onStart) Start(env sim.Env) { n.do(env) }

func TestWhatCannotRunSaysWhy(t *testing.T) {
	taken, err := net.Listen("tcp", freeAddress(t))
	require.NoError(t, err)
	defer taken.Close()
	doing := func(do func(env sim.Env)) func(sim.NodeID) sim.Node {
		return func(sim.NodeID) sim.Node { return onStart{do: do} }
	}
	type unknown struct{ N int }
	one := []sim.NodeID{1}
	for says, c := range map[string]live.Config{
		"Config.Nodes is empty":                      {New: echoes},
		"Config.New is nil":                          {Nodes: one},
		"Config.Nodes has n0 to n1":                  {Nodes: []sim.NodeID{1, 0}, New: echoes},
		"Config.Nodes has a duplicate":               {Nodes: []sim.NodeID{1, 2, 1}, New: echoes},
		"address already in use":                     {Nodes: one, New: echoes, Transport: &live.TCP{Addresses: map[sim.NodeID]string{1: taken.Addr().String()}}},
		"missing port in address":                    {Nodes: one, New: echoes, Transport: &live.TCP{Addresses: map[sim.NodeID]string{1: "localhost"}}},
		"n1 uses a disk, but Config.Folder is empty": {Nodes: one, New: doing(func(env sim.Env) { env.Disk() })},
		"n1 panicked: I am confused":                 {Nodes: one, New: doing(func(sim.Env) { panic("I am confused") })},
		"n1 sends a live_test.unknown that cannot be encoded: gob: type not registered": {
			Nodes: one, New: doing(func(env sim.Env) { env.Send(2, unknown{1}) }),
			Transport: &live.TCP{Addresses: map[sim.NodeID]string{2: taken.Addr().String()}},
		},
	} {
		assert.ErrorContains(t, live.Run(t.Context(), c), says)
	}
}

func TestTheEndIsNoError(t *testing.T) {
	ctx, end := context.WithTimeout(t.Context(), time.Millisecond)
	defer end()
	assert.NoError(t, live.Run(ctx, live.Config{Nodes: []sim.NodeID{1}, New: echoes, Transport: &live.TCP{}}))
}
