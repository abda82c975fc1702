package udp

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/guest/internal/inet"
	"github.com/seedbed-sim/seedbed/guest/internal/udp"
	"github.com/seedbed-sim/seedbed/guest/wasi"
	"github.com/seedbed-sim/seedbed/sim"
)

const ms = time.Millisecond

// wire is a network on which a packet arrives after each of the times that delay says.
type wire struct {
	delay func(p *sim.Packet) []time.Duration
	sent  []string
}

func (n *wire) Send(p *sim.Packet) {
	n.sent = append(n.sent, p.Msg.(interface{ String() string }).String())
	for _, d := range n.delay(p) {
		p.Fate.Add(d)
	}
}

func (n *wire) Arrive(*sim.Packet) sim.Arrival { return sim.Arrival{} }

func afterOne(*sim.Packet) []time.Duration { return []time.Duration{ms} }

// numbers are addresses that are the numbers of nodes; 100 is nobody's.
type numbers struct{ own uint32 }

func (n numbers) Source(uint32) uint32 { return n.own }

func (n numbers) Find(host uint32) (sim.NodeID, error) {
	if host == 100 {
		return sim.Nobody, wasi.EHOSTUNREACH
	}
	return sim.NodeID(host), nil
}

// program is a node's, with a way to wait.
type program struct {
	*sim.Proc
	*Stack
	t testing.TB
}

func (p program) open(port uint16) *Socket {
	s, err := p.Open(Addr{Port: port}, true)
	require.NoError(p.t, err)
	return s
}

func (p program) rest(d time.Duration) {
	for end := p.Elapsed() + d; p.Elapsed() < end; {
		if m, came := p.Recv(end - p.Elapsed()); came {
			require.True(p.t, p.Stack.Receive(m.From, m.Msg))
		}
	}
}

func all(s *Socket) (texts []string) {
	b := make([]byte, 10)
	for {
		n, _, err := s.Receive(b)
		if err != nil {
			return texts
		}
		texts = append(texts, string(b[:n]))
	}
}

// world runs programs, each as a node, for a minute.
func world(t testing.TB, net *wire, programs ...func(p program)) {
	w := sim.New(sim.Config{Seed: 1, Network: net, Deep: true})
	defer w.Close()
	ended := 0
	for _, body := range programs {
		w.Add(func(id sim.NodeID) sim.Node {
			return sim.Spawn(func(p *sim.Proc) {
				own := program{p, New(p, numbers{uint32(id)}), t}
				body(own)
				ended++
				own.rest(time.Hour)
			})
		})
	}
	w.RunUntil(clock.Time(time.Minute))
	if v := w.Violation(); v != nil {
		t.Fatal(v)
	}
	require.Len(t, programs, ended, "a program has not ended")
}

func TestLinksLoseDoubleAndReorderDatagrams(t *testing.T) {
	delays := [][]time.Duration{{3 * ms}, {}, {ms, 5 * ms}, {2 * ms}}
	net := &wire{delay: func(*sim.Packet) []time.Duration {
		d := delays[0]
		delays = delays[1:]
		return d
	}}
	world(t, net, func(p program) {
		s := p.open(53)
		p.rest(10 * ms)
		assert.Equal(t, []string{"c", "d", "a", "c"}, all(s))
	}, func(p program) {
		s := p.open(0)
		for _, text := range []string{"a", "b", "c", "d"} {
			require.NoError(t, s.Send(Addr{Host: 1, Port: 53}, []byte(text)))
		}
	})
}

func TestWhatIsSentMayChangeAfterwards(t *testing.T) {
	world(t, &wire{delay: afterOne}, func(p program) {
		s := p.open(53)
		p.rest(10 * ms)
		assert.Equal(t, []string{"a"}, all(s))
	}, func(p program) {
		b := []byte("a")
		require.NoError(t, p.open(0).Send(Addr{Host: 1, Port: 53}, b))
		b[0] = 'b'
	})
}

func TestASocketThatNobodyReadsLosesWhatArrives(t *testing.T) {
	world(t, &wire{}, func(p program) {
		s := p.open(53)
		for range 10 {
			require.NoError(t, s.Send(Addr{Host: 1, Port: 53}, make([]byte, 60_000)))
		}
		assert.Len(t, all(s), 3)
		require.NoError(t, s.Send(Addr{Host: 1, Port: 53}, []byte("x")))
		assert.Equal(t, []string{"x"}, all(s), "there is room again")
		for range 1000 {
			require.NoError(t, s.Send(Addr{Host: 1, Port: 53}, nil))
		}
		assert.Len(t, all(s), udp.DefaultBuffer/udp.Overhead)
	})
}

func TestOnlyConnectedSocketsHearThatNobodyIsThere(t *testing.T) {
	net := &wire{delay: afterOne}
	world(t, net, func(program) {}, func(p program) {
		free := p.open(0)
		require.NoError(t, free.Send(Addr{Host: 1, Port: 53}, nil))
		s := p.open(0)
		s.Connect(Addr{Host: 1, Port: 53})
		require.NoError(t, s.Send(s.Remote(), nil))
		p.rest(10 * ms)
		assert.False(t, free.Readable())
		assert.True(t, s.Readable())
		assert.Equal(t, wasi.ECONNREFUSED, s.Send(s.Remote(), nil))
		assert.False(t, s.Readable(), "it is told once")
	})
	assert.Equal(t, 1, count(net.sent, "udp 53 is closed"))
}

func count(texts []string, text string) (n int) {
	for _, s := range texts {
		if s == text {
			n++
		}
	}
	return n
}

func TestAConnectedSocketHearsNobodyElse(t *testing.T) {
	say := func(port uint16) func(p program) {
		return func(p program) {
			p.rest(ms)
			require.NoError(t, p.open(port).Send(Addr{Host: 1, Port: 53}, []byte{'0' + byte(p.ID())}))
		}
	}
	world(t, &wire{delay: afterOne}, func(p program) {
		s := p.open(53)
		s.Connect(Addr{Host: 2, Port: 7})
		p.rest(10 * ms)
		assert.Equal(t, []string{"2"}, all(s))
	}, say(7), say(7), say(8))
}

func TestPorts(t *testing.T) {
	world(t, &wire{}, func(p program) {
		_, err := p.Open(Addr{Port: 53, Six: true}, false)
		require.NoError(t, err)
		_, err = p.Open(Addr{Port: 53}, true)
		assert.Equal(t, wasi.EADDRINUSE, err)
		four, err := p.Open(Addr{Port: 53}, false)
		require.NoError(t, err, "the other kind of address")
		four.Close()
		_, err = p.Open(Addr{Port: 53}, false)
		require.NoError(t, err)
		four.Close()
		_, err = p.Open(Addr{Port: 53}, false)
		assert.Equal(t, wasi.EADDRINUSE, err, "a second Close frees nothing")

		var ports []uint16
		for range inet.LastEphemeral - inet.FirstEphemeral + 1 {
			ports = append(ports, p.open(0).Local().Port)
		}
		slices.Sort(ports)
		assert.Len(t, slices.Compact(ports), inet.LastEphemeral-inet.FirstEphemeral+1)
		_, err = p.Open(Addr{}, true)
		assert.Equal(t, wasi.EADDRINUSE, err)
	})
}

func TestNobodyAnswersAtAnUnknownAddress(t *testing.T) {
	net := &wire{delay: afterOne}
	world(t, net, func(p program) {
		require.NoError(t, p.open(0).Send(Addr{Host: 100, Port: 53}, nil))
	})
	assert.Empty(t, net.sent)
}
