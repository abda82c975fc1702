package tcp

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/sim"
)

const ms = time.Millisecond

// wire is a network on which a packet takes 1 ms, unless the test says otherwise.
type wire struct {
	delay func(p *sim.Packet, m *packet) time.Duration // or lost
	again time.Duration                                // after which each packet arrives a second time
	sent  []string
}

const lost = time.Duration(-1)

// packet is what a trace shows of a packet.
type packet struct {
	size int // of its data
	has  int
	full bool // its sender takes no more
}

func parsePacket(msg sim.Message) *packet {
	const header = 40
	text := fmt.Sprint(msg)
	m := &packet{size: msg.(interface{ Size() int }).Size() - header, full: strings.HasSuffix(text, "takes no more")}
	if _, rest, found := strings.Cut(text, "has "); found {
		_, _ = fmt.Sscanf(rest, "%d", &m.has)
	}
	return m
}

func (n *wire) Send(p *sim.Packet) {
	m := parsePacket(p.Msg)
	n.sent = append(n.sent, fmt.Sprintf("%v %v: %v", time.Duration(p.Now).Round(ms), p.From, p.Msg))
	d := ms
	if n.delay != nil {
		d = n.delay(p, m)
	}
	if d != lost {
		p.Fate.Add(d)
	}
	if n.again > 0 {
		p.Fate.Add(n.again)
	}
}

func (n *wire) Arrive(*sim.Packet) sim.Arrival { return sim.Arrival{} }

// program is a node's, with a way to wait.
type program struct {
	*sim.Proc
	*Stack
	t testing.TB
}

// await waits until something is so, which must come about within five minutes.
func (p program) await(what string, done func() bool) {
	for end := p.Elapsed() + 5*time.Minute; !done(); pass(p.Proc, p.Stack, end) {
		require.Less(p.t, p.Elapsed(), end, "%v: never %s", p.ID(), what)
	}
}

// rest lets time pass.
func (p program) rest(d time.Duration) {
	for end := p.Elapsed() + d; p.Elapsed() < end; {
		pass(p.Proc, p.Stack, end)
	}
}

func (p program) listen() *Listener {
	l, err := p.Listen(port)
	require.NoError(p.t, err)
	return l
}

func (p program) accept(l *Listener) *Conn {
	p.await("accepts", func() bool { return l.Pending() > 0 })
	return l.Accept()
}

func (p program) dial(to sim.NodeID) *Conn {
	c := p.Dial(to, port)
	p.await("connects", c.Writable)
	require.NoError(p.t, c.Connected())
	return c
}

func (p program) write(c *Conn, text string) {
	for len(text) > 0 {
		p.await("writes", c.Writable)
		n, err := c.Write([]byte(text))
		require.NoError(p.t, err)
		text = text[n:]
	}
}

// read reads to the end, and returns why that is one.
func (p program) read(c *Conn) (string, error) {
	var all []byte
	b := make([]byte, 10_000)
	for {
		p.await("reads", c.Readable)
		n, err := c.Read(b)
		all = append(all, b[:n]...)
		if err != nil {
			return string(all), err
		}
	}
}

// readSome reads what is there, once something is.
func (p program) readSome(c *Conn) string {
	p.await("reads", c.Readable)
	b := make([]byte, 10_000)
	n, err := c.Read(b)
	require.NoError(p.t, err)
	return string(b[:n])
}

// world runs programs, each as a node, until all have returned.
func world(t testing.TB, net *wire, programs ...func(p program)) *sim.World {
	w := sim.New(sim.Config{Seed: 1, Network: net, Deep: true})
	t.Cleanup(w.Close)
	ended := 0
	for _, body := range programs {
		w.Add(func(sim.NodeID) sim.Node {
			return sim.Spawn(func(p *sim.Proc) {
				own := program{p, New(p), t}
				body(own)
				ended++
				for { // the node stays there
					own.rest(time.Hour)
				}
			})
		})
	}
	w.RunUntil(clock.Time(20 * time.Minute))
	if v := w.Violation(); v != nil {
		t.Fatal(v)
	}
	require.GreaterOrEqual(t, ended, len(programs), "a program has not ended")
	return w
}

func restart(w *sim.World, nodes ...sim.NodeID) {
	for _, id := range nodes {
		w.Crash(id)
		w.Restart(id)
	}
}
