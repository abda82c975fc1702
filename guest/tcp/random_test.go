package tcp

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/guest/wasi"
	_ "github.com/seedbed-sim/seedbed/internal/testkit/rapidseed"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/sim"
)

const port = 8080

// end is one end of a connection, and what its program did with it.
type end struct {
	id      uint64 // the first eight bytes that it writes
	node    sim.NodeID
	boot    int // of the node
	conn    *Conn
	polite  bool   // closes only once it has read everything
	words   []byte // what it writes, as far as somebody has asked for it
	written int
	got     []byte
	result  error // why it reads no more; nil while it does
}

// text returns bytes of what an end writes.
func (e *end) text(from, to int) []byte {
	for i := uint64(len(e.words) / 8); len(e.words) < to; i++ {
		word := e.id
		if i > 0 {
			word = sim.Mix(e.id<<32 + i)
		}
		e.words = binary.LittleEndian.AppendUint64(e.words, word)
	}
	return e.words[from:to]
}

// crowd is nodes whose programs connect, write, read and close at random.
type crowd struct {
	t       require.TestingT
	nodes   int
	ends    []*end
	boots   map[sim.NodeID]int
	until   time.Duration // then they finish what they have begun
	largest int           // the most that they write at once
}

func (c *crowd) node(sim.NodeID) sim.Node {
	return sim.Spawn(func(p *sim.Proc) {
		c.boots[p.ID()]++
		n := &member{crowd: c, p: p, boot: c.boots[p.ID()], stack: New(p)}
		var err error
		n.listener, err = n.stack.Listen(port)
		require.NoError(c.t, err)
		n.run()
	})
}

// member is one incarnation of a node.
type member struct {
	*crowd
	p        *sim.Proc
	boot     int
	stack    *Stack
	listener *Listener
	ends     []*end
}

func (n *member) run() {
	r := n.p.Rand()
	for {
		now := time.Duration(n.p.Now())
		for n.listener.Pending() > 0 {
			n.add(n.listener.Accept(), r)
		}
		if now < n.until && r.IntN(4) == 0 && len(n.ends) < 12 {
			n.add(n.stack.Dial(sim.NodeID(1+r.IntN(n.nodes)), port+uint16(r.IntN(20)/19)), r)
		}
		for _, e := range n.ends {
			if now < n.until {
				n.play(e, r)
			} else {
				n.finish(e)
			}
		}
		pass(n.p, n.stack, n.p.Elapsed()+time.Duration(r.IntN(int(200*time.Millisecond))))
	}
}

func (n *member) add(c *Conn, r *rand.Rand) {
	e := &end{id: uint64(len(n.crowd.ends) + 1), node: n.p.ID(), boot: n.boot, conn: c, polite: r.IntN(3) > 0}
	n.ends = append(n.ends, e)
	n.crowd.ends = append(n.crowd.ends, e)
}

// play does something with an end.
func (n *member) play(e *end, r *rand.Rand) {
	switch r.IntN(8) {
	case 0, 1, 2:
		e.write(1 + r.IntN(1+r.IntN(n.largest)))
	case 3, 4, 5:
		e.read(1 + r.IntN(1+r.IntN(n.largest)))
	case 6:
		if r.IntN(8) == 0 {
			e.conn.CloseWrite()
		}
	case 7:
		if !e.polite && r.IntN(8) == 0 {
			if r.IntN(2) == 0 {
				e.conn.CloseRead()
			} else {
				e.conn.Close()
				e.result = cmpError(e.result, errClosed)
			}
		}
	}
}

var errClosed = errors.New("closed by its program")

func cmpError(a, b error) error {
	if a != nil {
		return a
	}
	return b
}

// finish brings an end to its end.
func (n *member) finish(e *end) {
	for e.read(1 << 16) {
	}
	if e.conn.Connected() != wasi.EINPROGRESS {
		e.conn.CloseWrite()
	}
	if e.result != nil {
		e.conn.Close()
	}
}

func (e *end) write(size int) {
	if !e.conn.Writable() {
		return
	}
	if n, err := e.conn.Write(e.text(e.written, e.written+size)); err == nil {
		e.written += n
	}
}

func (e *end) read(size int) bool {
	if e.result != nil {
		return false
	}
	e.got = slices.Grow(e.got, size)
	n, err := e.conn.Read(e.got[len(e.got) : len(e.got)+size])
	e.got = e.got[:len(e.got)+n]
	if err != nil && err != wasi.EAGAIN {
		e.result = err
	}
	return err == nil
}

// pass lets time pass until something has arrived or is due, at most until a time of Elapsed.
func pass(p *sim.Proc, s *Stack, until time.Duration) {
	at, due := s.Due()
	if due && at <= p.Elapsed() {
		s.Tick()
		return
	}
	if due {
		until = min(until, at)
	}
	for timeout := max(until-p.Elapsed(), 0); ; timeout = 0 {
		m, came := p.Recv(timeout)
		if !came {
			return
		}
		s.Receive(m.From, m.Msg)
	}
}

// Whatever programs and the network do, what is read of a stream is what was written, from its beginning and to its end if both
// sides lived and were polite. And all of it comes to an end.
func TestStreamsAreExactUnderFaults(t *testing.T) {
	testtier.Long(t)
	rapid.Check(t, func(t *rapid.T) {
		c := &crowd{t: t, nodes: rapid.IntRange(1, 4).Draw(t, "nodes"), boots: map[sim.NodeID]int{}, until: 30 * time.Second}
		c.largest = rapid.SampledFrom([]int{20, 2000, 50_000}).Draw(t, "largest")
		share := func(label string) sim.PPM {
			return sim.PPM(rapid.SampledFrom([]int{0, 0, 10_000, 200_000}).Draw(t, label))
		}
		seed := rapid.Uint64().Draw(t, "seed")
		net := netsim.New(seed, netsim.Config{Link: netsim.Link{
			Latency: netsim.Latency{Shape: netsim.Uniform, Max: time.Duration(rapid.SampledFrom([]int{0, 5, 500}).Draw(t, "latency")) * time.Millisecond},
			Loss:    share("loss"), Duplicate: share("duplicate"), Reorder: share("reorder"), ReorderBy: time.Second,
		}})
		w := sim.New(sim.Config{Seed: seed, Network: net, Deep: true})
		defer w.Close()
		for range c.nodes {
			w.Add(c.node)
		}
		faults(t, w, net, c)
		w.RunUntil(clock.Time(4 * time.Minute))
		if v := w.Violation(); v != nil {
			t.Fatalf("%v", v)
		}
		c.judge()
	})
}

func TestOneSeedIsOneRun(t *testing.T) {
	testtier.Long(t)
	run := func(seed uint64, copies bool) uint64 {
		c := &crowd{t: t, nodes: 3, boots: map[sim.NodeID]int{}, until: 20 * time.Second, largest: 20_000}
		net := netsim.New(seed, netsim.Config{Link: netsim.Link{
			Latency: netsim.Latency{Shape: netsim.Uniform, Max: 20 * ms}, Loss: 50_000, Duplicate: 50_000,
		}})
		w := sim.New(sim.Config{Seed: seed, Network: net, Deep: true, CopyMessages: copies})
		defer w.Close()
		for range c.nodes {
			w.Add(c.node)
		}
		w.At(clock.Time(10*time.Second), func() { restart(w, 2) })
		w.RunUntil(clock.Time(time.Minute))
		require.Nil(t, w.Violation())
		return w.DeepHash()
	}
	for seed := range uint64(4) {
		require.Equal(t, run(seed, false), run(seed, true), "nor does a packet change once it is sent")
	}
	require.NotEqual(t, run(1, false), run(2, false))
}

// faults are partitions and crashes in the first half minute.
func faults(t *rapid.T, w *sim.World, net *netsim.Network, c *crowd) {
	at := func(label string, most int) time.Duration {
		return time.Duration(rapid.IntRange(0, most).Draw(t, label)) * time.Millisecond
	}
	node := rapid.Custom(func(t *rapid.T) sim.NodeID { return sim.NodeID(rapid.IntRange(1, c.nodes).Draw(t, "node")) })
	for range rapid.IntRange(0, 3).Draw(t, "partitions") {
		of, from, length := node.Draw(t, "of"), at("from", 30_000), at("length", 8_000)
		w.At(clock.Time(from), func() {
			heal := net.Cut(netsim.Isolate(of))
			w.At(w.Now().Add(length), heal)
		})
	}
	for range rapid.IntRange(0, 2).Draw(t, "crashes") {
		of, from := node.Draw(t, "of"), at("from", 30_000)
		down := at("down", 3000)
		w.At(clock.Time(from), func() {
			w.Crash(of)
			w.At(w.Now().Add(down), func() { w.Restart(of) })
		})
	}
}

func (c *crowd) judge() {
	readers := map[uint64]*end{}
	for _, e := range c.ends {
		name := fmt.Sprintf("end %d: n%d %v to %v, %v", e.id, e.node, e.conn.Local(), e.conn.Remote(), e.result)
		if e.boot == c.boots[e.node] {
			require.Error(c.t, e.result, "%s: hangs", name)
		}
		if len(e.got) < 8 {
			continue
		}
		id := binary.LittleEndian.Uint64(e.got)
		require.True(c.t, 0 < id && id <= uint64(len(c.ends)), "%s: read what nobody wrote", name)
		writer := c.ends[id-1]
		require.Equal(c.t, e.conn.Remote(), writer.conn.Local(), name)
		require.Equal(c.t, e.conn.Local(), writer.conn.Remote(), name)
		require.Nil(c.t, readers[id], "%s: two ends read one stream", name)
		readers[id] = e
		require.LessOrEqual(c.t, len(e.got), writer.written, name)
		require.Equal(c.t, writer.text(0, len(e.got)), e.got, name)
	}
	for id, reader := range readers {
		writer := c.ends[id-1]
		if back := readers[reader.id]; back != nil {
			require.Same(c.t, writer, back)
		}
		if c.lives(reader) && c.lives(writer) && reader.polite && writer.polite {
			require.Equal(c.t, io.EOF, reader.result, "end %d of n%d", reader.id, reader.node)
			require.Len(c.t, reader.got, writer.written)
		}
	}
}

func (c *crowd) lives(e *end) bool { return e.boot == c.boots[e.node] }
