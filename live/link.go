package live

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/seedbed-sim/seedbed/sim"
)

// link is the way to another process: packets that wait for a connection.
type link struct {
	came  chan struct{} // has an element if there may be packets
	lock  sync.Mutex
	sent  []Packet
	taken []Packet // by the last take
}

const (
	mostUnsent = 1 << 13          // packets that wait; more are lost
	stuck      = 10 * time.Second // until a connection that takes nothing, or does not say who is there, is given up
	greeting   = "seedbed live 1\n"
)

func newLink() *link { return &link{came: make(chan struct{}, 1)} }

func (l *link) put(p Packet) {
	l.lock.Lock()
	if len(l.sent) < mostUnsent {
		l.sent = append(l.sent, p)
	}
	l.lock.Unlock()
	select {
	case l.came <- struct{}{}:
	default:
	}
}

// wait returns when there may be packets; false if ctx is done.
func (l *link) wait(ctx context.Context) bool {
	select {
	case <-l.came:
		return true
	case <-ctx.Done():
		return false
	}
}

// take returns the packets, which the link has no more. They are good until the next call.
func (l *link) take() []Packet {
	l.lock.Lock()
	defer l.lock.Unlock()
	clear(l.taken)
	l.taken, l.sent = l.sent, l.taken[:0]
	return l.taken
}

// wire is a connection that remembers how it has failed. If it has not, then something was wrong with what went over it.
type wire struct {
	net.Conn
	reading, writing error
}

func (w *wire) Read(p []byte) (n int, err error) {
	n, err = w.Conn.Read(p)
	w.reading = cmp.Or(w.reading, err)
	return n, err
}

func (w *wire) Write(p []byte) (n int, err error) {
	n, err = w.Conn.Write(p)
	w.writing = cmp.Or(w.writing, err)
	return n, err
}

// serveConn sends what a link gets, and hands over what comes, until the connection ends.
func (t *TCP) serveConn(ctx context.Context, conn net.Conn, l *link) {
	ctx, end := context.WithCancel(ctx)
	context.AfterFunc(ctx, func() { conn.Close() })
	w := &wire{Conn: conn}
	var reader sync.WaitGroup
	reader.Go(func() {
		defer end()
		if err := t.readPackets(w, l); w.reading == nil {
			t.Logf("live: cannot decode data from %s: %v", conn.RemoteAddr(), err)
		}
	})
	if err := t.writePackets(ctx, w, l); err != nil && w.writing == nil {
		t.fail(err)
	}
	end()
	reader.Wait()
}

// writePackets sends what the link gets.
func (t *TCP) writePackets(ctx context.Context, w *wire, l *link) error {
	out := bufio.NewWriterSize(w, 1<<16)
	_, _ = out.WriteString(greeting) // an error stays for Flush
	encoder := t.Encoder(out)
	for {
		packets := l.take()
		_ = w.SetWriteDeadline(time.Now().Add(stuck)) // what fails here fails again when it writes
		for _, p := range packets {
			if err := encoder.Encode(&p); err != nil {
				return fmt.Errorf("live: %s sends a %T that cannot be encoded: %w", p.From, p.Msg, err)
			}
		}
		if err := out.Flush(); err != nil {
			return err
		}
		if !l.wait(ctx) {
			return nil
		}
	}
}

// readPackets hands over what comes.
func (t *TCP) readPackets(w *wire, l *link) error {
	in := bufio.NewReaderSize(w, 1<<16)
	_ = w.SetReadDeadline(time.Now().Add(stuck))
	hello := make([]byte, len(greeting))
	if _, err := io.ReadFull(in, hello); err != nil {
		return err
	}
	if string(hello) != greeting {
		return fmt.Errorf("the stream begins with %q, want %q", hello, greeting)
	}
	_ = w.SetReadDeadline(time.Time{})
	decoder, known := t.Decoder(in), make(map[sim.NodeID]bool)
	for {
		var p Packet
		if err := decoder.Decode(&p); err != nil {
			return err
		}
		if !known[p.From] {
			known[p.From] = true
			t.registerPeer(&p, w, l)
		}
		t.receive(p)
	}
}

// registerPeer looks at the first packet of a node that comes over a connection.
func (t *TCP) registerPeer(p *Packet, w *wire, l *link) {
	if !slices.Contains(t.nodes, p.To) {
		t.Logf("live: %s at %s addresses %s, but this process runs %v: every process must use the same node addresses", p.From, w.RemoteAddr(), p.To, t.nodes)
	}
	if t.Addresses[p.From] == "" { // it can be answered over this connection alone
		t.lock.Lock()
		defer t.lock.Unlock()
		t.heard[p.From] = l
	}
}
