package tcp

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/guest/internal/inet"
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/sim"
)

// link delivers each packet after a millisecond, unless it is cut.
type link struct {
	cut  bool
	lost []time.Duration // when packets were sent while it was
}

func (l *link) Send(p *sim.Packet) {
	if l.cut {
		l.lost = append(l.lost, time.Duration(p.Now))
	} else {
		p.Fate.Add(time.Millisecond)
	}
}

func (*link) Arrive(*sim.Packet) sim.Arrival { return sim.Arrival{} }

// client is the second of two nodes. The first accepts connections, and never reads.
type client struct {
	*Stack
	*link
	t *testing.T
}

var serverAddr = inet.Addr{IP: inet.NodeIP(1, true), Port: 80}

// serve runs a stack until done, for at most a time, and returns how long it took.
func (s *Stack) serve(most time.Duration, done func() bool) time.Duration {
	start := s.p.Elapsed()
	for s.Tick(); !done() && s.p.Elapsed() < start+most; s.Tick() {
		until := start + most
		if at, due := s.Due(); due {
			until = min(until, at)
		}
		if m, arrived := s.p.Recv(until - s.p.Elapsed()); arrived {
			s.Receive(m.From, m.Msg)
		}
	}
	return s.p.Elapsed() - start
}

func (s *Stack) idle(d time.Duration) { s.serve(d, func() bool { return false }) }

func runClient(t *testing.T, body func(c client)) {
	const day = 24 * time.Hour
	net, ended := &link{}, false
	w := sim.New(sim.Config{Seed: 1, Network: net})
	defer w.Close()
	w.Add(func(sim.NodeID) sim.Node {
		return sim.Spawn(func(p *sim.Proc) {
			s, b := New(p, Linux), &inet.Binding{Addr: serverAddr}
			require.NoError(t, s.Bind(b))
			_, err := s.Listen(b, 1, Options{})
			require.NoError(t, err)
			s.idle(day)
		})
	})
	w.Add(func(sim.NodeID) sim.Node {
		return sim.Spawn(func(p *sim.Proc) {
			body(client{New(p, Linux), net, t})
			ended = true
		})
	})
	w.RunUntil(clock.Time(day))
	require.Nil(t, w.Violation())
	require.True(t, ended)
}

func (c client) dial(o Options) *Conn {
	conn, err := c.Dial(inet.Binding{Addr: inet.Addr{IP: inet.NodeIP(2, true)}}, 1, serverAddr, o)
	require.NoError(c.t, err)
	return conn
}

func (c client) connect(o Options) *Conn {
	conn := c.dial(o)
	c.idle(10 * time.Millisecond)
	require.True(c.t, conn.WasEstablished())
	return conn
}

func (c client) requireTimeout(conn *Conn, after time.Duration) {
	took := c.serve(time.Hour, conn.HasError)
	assert.InDelta(c.t, after.Seconds(), took.Seconds(), after.Seconds()/100)
	require.Equal(c.t, linux.ETIMEDOUT, conn.TakeError())
}

// fill writes until the peer's window and the send buffer are full.
func (c client) fill(conn *Conn) {
	for block := make([]byte, 1<<20); conn.FreeSpace() > 0; c.idle(100 * time.Millisecond) {
		_, err := conn.Write(block)
		require.NoError(c.t, err)
	}
}

func TestDialTimesOutAfter127Seconds(t *testing.T) {
	runClient(t, func(c client) {
		c.cut = true
		c.requireTimeout(c.dial(Options{}), 127*time.Second)
		var seconds []int
		for _, at := range c.lost {
			seconds = append(seconds, int(at/time.Second))
		}
		assert.Equal(t, []int{0, 1, 3, 7, 15, 31, 63}, seconds)
	})
}

func TestUnacknowledgedData(t *testing.T) {
	for userTimeout, want := range map[time.Duration]time.Duration{0: 924 * time.Second, 20 * time.Second: 20 * time.Second} {
		runClient(t, func(c client) {
			conn := c.connect(Options{UserTimeout: userTimeout})
			c.cut = true
			_, err := conn.Write([]byte("x"))
			require.NoError(t, err)
			c.requireTimeout(conn, want)
			if userTimeout == 0 {
				require.Len(t, c.lost, 1+15)
				assert.Equal(t, 2*time.Minute, c.lost[15]-c.lost[14])
			}
			_, err = conn.Write([]byte("x"))
			assert.Equal(t, linux.EPIPE, err)
		})
	}
}

func TestIdleConnectionWithoutKeepAliveNeverFails(t *testing.T) {
	runClient(t, func(c client) {
		conn := c.connect(Options{})
		c.cut = true
		c.idle(10 * time.Hour)
		assert.False(t, conn.Readable())
		assert.Empty(t, c.lost)
	})
}

func TestKeepAlive(t *testing.T) {
	for userTimeout, want := range map[time.Duration]time.Duration{0: 150 * time.Second, 20 * time.Second: 30 * time.Second} {
		runClient(t, func(c client) {
			conn := c.connect(Options{})
			conn.SetOptions(Options{KeepAlive: true, KeepIdle: 15 * time.Second, KeepInterval: 15 * time.Second, KeepCount: 9, UserTimeout: userTimeout})
			c.idle(10*15*time.Second + 100*time.Millisecond)
			require.NoError(t, conn.Failure(), "the peer answers")
			c.cut = true
			c.requireTimeout(conn, want)
		})
	}
}

func TestClosedWindowOfALivePeerNeverTimesOut(t *testing.T) {
	runClient(t, func(c client) {
		conn := c.connect(Options{})
		c.fill(conn)
		c.idle(10 * time.Hour)
		require.NoError(t, conn.Failure())
		c.cut = true
		assert.Less(t, c.serve(time.Hour, conn.HasError), 20*time.Minute)
	})
}

func TestUserTimeoutEndsAClosedWindow(t *testing.T) {
	runClient(t, func(c client) {
		conn := c.connect(Options{UserTimeout: time.Minute})
		c.fill(conn)
		c.requireTimeout(conn, time.Minute)
	})
}

// Liveness checks rely on this bound.
func TestSilenceAfterAPartitionIsNoLongerThanThePartition(t *testing.T) {
	for _, length := range []time.Duration{time.Second, 13 * time.Second, 52 * time.Second, 10 * time.Minute} {
		runClient(t, func(c client) {
			conn := c.connect(Options{})
			c.cut = true
			_, err := conn.Write([]byte("x"))
			require.NoError(t, err)
			c.idle(length)
			c.cut = false
			silence := c.serve(time.Hour, func() bool { return conn.Unacked() == 0 })
			assert.Less(t, silence, min(length, Linux.MaxRTO)+time.Second)
			assert.NoError(t, conn.Failure())
		})
	}
}

func TestSmallSendBufferDoesNotWaitForDelayedAcknowledgements(t *testing.T) {
	runClient(t, func(c client) {
		conn := c.connect(Options{SendBuffer: 4608})
		for range 10 {
			_, err := conn.Write(make([]byte, 4608))
			require.NoError(t, err)
			assert.Equal(t, 2*time.Millisecond, c.serve(time.Second, conn.Writable))
		}
	})
}
