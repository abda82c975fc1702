package live

import (
	"cmp"
	"context"
	"encoding/gob"
	"fmt"
	"io"
	"log"
	"maps"
	"net"
	"sync"
	"time"

	"github.com/seedbed-sim/seedbed/sim"
)

// TCP is a Transport for processes that trust each other: it neither encrypts nor asks who is there. A packet that is under way when a
// connection ends is lost, as is one to a process that cannot be reached. One TCP serves one Run.
type TCP struct {
	// Addresses of nodes, such as 127.0.0.1:7001; the same in all processes. One without a host, such as :7001, is of this machine alone. A
	// node without an address cannot be asked, but it can ask, and gets its answers over the same connection.
	Addresses map[sim.NodeID]string
	// Listen is where this process listens. "": at the address of its first node that has one, if any does.
	Listen string
	// Encoder and Decoder are for the packets of one connection: they get a *Packet. nil: those of package gob. It has to know the types of
	// messages, and of what these have in fields of interface types: see gob.Register.
	Encoder func(io.Writer) interface{ Encode(any) error }
	Decoder func(io.Reader) interface{ Decode(any) error }
	// Logf is told what may need somebody's help, such as a process that cannot be reached. nil: log.Printf.
	Logf func(format string, args ...any)

	once    sync.Once
	peers   map[string]*link // by address
	nodes   []sim.NodeID     // of this process
	receive func(Packet)
	failed  chan error
	tasks   sync.WaitGroup

	lock  sync.Mutex
	heard map[sim.NodeID]*link // nodes without an address
}

const (
	again  = 100 * time.Millisecond // until a process that could not be reached is tried again
	outage = 5 * time.Second        // that is worth a line
)

func init() { gob.Register(sim.Scoped{}) }

// createLinks makes a link to each process that has an address.
func (t *TCP) createLinks() {
	t.failed = make(chan error, 1)
	t.heard = make(map[sim.NodeID]*link)
	t.peers = make(map[string]*link)
	for _, address := range t.Addresses {
		t.peers[address] = newLink()
	}
	if t.Encoder == nil {
		t.Encoder = func(w io.Writer) interface{ Encode(any) error } { return gob.NewEncoder(w) }
	}
	if t.Decoder == nil {
		t.Decoder = func(r io.Reader) interface{ Decode(any) error } { return gob.NewDecoder(r) }
	}
	if t.Logf == nil {
		t.Logf = log.Printf
	}
}

// Send implements Transport.
func (t *TCP) Send(packets []Packet) {
	t.once.Do(t.createLinks)
	t.lock.Lock()
	defer t.lock.Unlock()
	for _, p := range packets {
		if l := cmp.Or(t.peers[t.Addresses[p.To]], t.heard[p.To]); l != nil {
			l.put(p)
		}
	}
}

// Run implements Transport.
func (t *TCP) Run(ctx context.Context, nodes []sim.NodeID, receive func(Packet)) error {
	t.once.Do(t.createLinks)
	t.nodes, t.receive = nodes, receive
	listen, own := t.Listen, map[string]bool{}
	for _, id := range nodes {
		address := t.Addresses[id]
		listen = cmp.Or(listen, address)
		own[address] = true
	}
	ctx, end := context.WithCancel(ctx)
	defer t.tasks.Wait()
	defer end()
	if listen != "" {
		l, err := new(net.ListenConfig).Listen(ctx, "tcp", defaultToLoopback(listen))
		if err != nil {
			return fmt.Errorf("live: %w", err)
		}
		context.AfterFunc(ctx, func() { l.Close() })
		t.tasks.Go(func() { t.acceptConns(ctx, l) })
	}
	for address, l := range t.peers {
		if !own[address] {
			t.tasks.Go(func() { t.dialPeer(ctx, defaultToLoopback(address), l) })
		}
	}
	select {
	case err := <-t.failed:
		return err
	case <-ctx.Done():
		return nil
	}
}

// defaultToLoopback is an address that is of this machine alone unless it says otherwise.
func defaultToLoopback(address string) string {
	if host, port, err := net.SplitHostPort(address); err == nil && host == "" {
		return net.JoinHostPort("127.0.0.1", port)
	}
	return address
}

// acceptConns talks to all who come.
func (t *TCP) acceptConns(ctx context.Context, l net.Listener) {
	for {
		conn, err := l.Accept()
		if ctx.Err() != nil {
			return
		}
		if err != nil { // such as too many open files
			t.Logf("live: %v", err)
			pause(ctx)
			continue
		}
		t.tasks.Go(func() {
			l := newLink()
			t.serveConn(ctx, conn, l)
			t.lock.Lock()
			defer t.lock.Unlock()
			maps.DeleteFunc(t.heard, func(_ sim.NodeID, on *link) bool { return on == l })
		})
	}
}

// dialPeer connects to a process whenever there is something to send to it.
func (t *TCP) dialPeer(ctx context.Context, address string, l *link) {
	seen, told := time.Now(), false
	for l.wait(ctx) {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		if err == nil {
			t.serveConn(ctx, conn, l)
			seen, told = time.Now(), false
			continue
		}
		if ctx.Err() == nil && !told && time.Since(seen) > outage {
			t.Logf("live: %v; retrying", err)
			told = true
		}
		l.take()
		pause(ctx)
	}
}

func pause(ctx context.Context) {
	select {
	case <-time.After(again):
	case <-ctx.Done():
	}
}

// fail ends the process.
func (t *TCP) fail(err error) {
	select {
	case t.failed <- err:
	default: // for another reason
	}
}
