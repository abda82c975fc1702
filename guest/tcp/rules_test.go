package tcp

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/guest/wasi"
	"github.com/seedbed-sim/seedbed/sim"
)

func nothing(program) {}

func TestConnectionsAreRefusedWhereNobodyListens(t *testing.T) {
	world(t, &wire{}, nothing, func(p program) {
		c := p.Dial(1, port)
		require.Equal(t, wasi.EINPROGRESS, c.Connected())
		p.await("fails", c.Writable)
		require.Equal(t, wasi.ECONNREFUSED, c.Connected())
		_, err := c.Write([]byte("x"))
		require.Equal(t, wasi.ECONNREFUSED, err)
	})
}

func TestLostPacketsAreSentAgainAfter200msAndThenTwiceAsLong(t *testing.T) {
	var at []time.Duration
	net := &wire{delay: func(p *sim.Packet, m *packet) time.Duration {
		if m.size == 0 {
			return ms
		}
		if at = append(at, time.Duration(p.Now)); len(at) < 8 || len(at) == 9 {
			return lost
		}
		return ms
	}}
	world(t, net, func(p program) {
		got, err := p.read(p.accept(p.listen()))
		require.Equal(t, "hello again", got)
		require.Equal(t, io.EOF, err)
	}, func(p program) {
		c := p.dial(1)
		p.write(c, "hello")
		p.rest(time.Minute)
		p.write(c, " again")
		c.Close()
	})
	require.Len(t, at, 10)
	require.InDelta(t, 200*ms, at[9]-at[8], float64(40*ms), "a loss says nothing about how long answers take")
	for i, want := range []time.Duration{200, 400, 800, 1600, 3200, 5000, 5000} {
		require.InDelta(t, want*ms, at[i+1]-at[i], float64(40*ms), "%v", at)
	}
}

func TestAPeerThatCannotBeReachedCostsFewPackets(t *testing.T) {
	sent := 0
	net := &wire{delay: func(p *sim.Packet, _ *packet) time.Duration {
		if p.Now > clock.Time(10*ms) && p.Now < clock.Time(10*time.Second) {
			sent++
			return lost
		}
		return ms
	}}
	world(t, net, func(p program) {
		got, err := p.read(p.accept(p.listen()))
		require.Equal(t, io.EOF, err)
		require.Len(t, got, 200<<10)
		require.Less(t, p.Elapsed(), 16*time.Second, "all that was lost follows at once")
	}, func(p program) {
		c := p.dial(1)
		p.rest(20 * ms)
		p.write(c, strings.Repeat("x", 200<<10))
		c.Close()
	})
	require.Less(t, sent, 13+8, "13 packets once, and then one at a time")
}

func TestASlowLinkIsNotTakenForALoss(t *testing.T) {
	net := &wire{delay: func(*sim.Packet, *packet) time.Duration { return 300 * ms }}
	world(t, net, func(p program) {
		c := p.accept(p.listen())
		for range 10 {
			p.write(c, p.readSome(c))
		}
	}, func(p program) {
		c := p.dial(1)
		for range 10 {
			p.write(c, "hello")
			require.Equal(t, "hello", p.readSome(c))
		}
	})
	data := 0
	for _, line := range net.sent {
		if strings.Contains(line, "data") {
			data++
		}
	}
	require.LessOrEqual(t, data, 2*10+4, "it learns: %q", net.sent)
}

func TestAListenerThatClosesResetsWhoIsAboutToConnect(t *testing.T) {
	world(t, &wire{}, func(p program) {
		l := p.listen()
		p.rest(2 * ms)
		require.Zero(t, l.Pending())
		l.Close()
	}, func(p program) {
		_, err := p.read(p.dial(1))
		require.Equal(t, wasi.ECONNRESET, err)
	})
}

func TestAConnectionIsGivenUpAfterAMinuteWithoutAnAnswer(t *testing.T) {
	silent := false
	net := &wire{delay: func(*sim.Packet, *packet) time.Duration {
		if silent {
			return lost
		}
		return ms
	}}
	fails := func(p program, c *Conn) {
		from := p.Elapsed()
		p.await("fails", func() bool { return c.Connected() != nil && c.Connected() != wasi.EINPROGRESS })
		require.Equal(t, wasi.ETIMEDOUT, c.Connected())
		require.InDelta(t, time.Minute, p.Elapsed()-from, float64(6*time.Second))
	}
	world(t, net, func(p program) {
		fails(p, p.accept(p.listen())) // it only waits: the connection is probed
	}, func(p program) {
		c := p.dial(1)
		p.rest(ms)
		silent = true
		p.write(c, "hello")
		fails(p, c)
		fails(p, p.Dial(1, port))
	})
}

func TestAProgramLearnsThatItsPeerHasCrashed(t *testing.T) {
	boots := 0
	w := sim.New(sim.Config{Seed: 1, Network: &wire{}})
	defer w.Close()
	w.Add(func(sim.NodeID) sim.Node {
		return sim.Spawn(func(p *sim.Proc) {
			boots++
			own := program{p, New(p), t}
			l := own.listen()
			for {
				own.accept(l)
			}
		})
	})
	ended := 0
	learns := func(writes bool) func(sim.NodeID) sim.Node {
		return func(sim.NodeID) sim.Node {
			return sim.Spawn(func(p *sim.Proc) {
				own := program{p, New(p), t}
				c := own.dial(1)
				own.rest(time.Second)
				if writes {
					own.write(c, "hello")
				}
				_, err := own.read(c)
				require.Equal(t, wasi.ECONNRESET, err)
				require.Less(t, p.Elapsed(), 17*time.Second)
				ended++
			})
		}
	}
	w.Add(learns(true))
	w.Add(learns(false))
	w.At(clock.Time(500*ms), func() { restart(w, 1) })
	w.RunUntil(clock.Time(time.Minute))
	require.Nil(t, w.Violation())
	require.Equal(t, 2, boots)
	require.Equal(t, 2, ended)
}

func TestHalfClose(t *testing.T) {
	net := &wire{}
	world(t, net, func(p program) {
		c := p.accept(p.listen())
		question, err := p.read(c)
		require.Equal(t, io.EOF, err)
		p.write(c, question+", and an answer")
		c.Close()
	}, func(p program) {
		c := p.dial(1)
		p.write(c, "a question")
		c.CloseWrite()
		_, err := c.Write([]byte("x"))
		require.Equal(t, wasi.EPIPE, err)
		answer, err := p.read(c)
		require.Equal(t, io.EOF, err)
		require.Equal(t, "a question, and an answer", answer)
		c.Close()
	})
	require.NotContains(t, strings.Join(net.sent, "\n"), "reset")
}

func TestSimultaneousClose(t *testing.T) {
	net := &wire{}
	both := func(p program, c *Conn) {
		p.write(c, "bye")
		p.rest(100*ms - p.Elapsed())
		c.CloseWrite()
		got, err := p.read(c)
		require.Equal(t, "bye", got)
		require.Equal(t, io.EOF, err)
		c.Close()
	}
	world(t, net, func(p program) { both(p, p.accept(p.listen())) }, func(p program) { both(p, p.dial(1)) })
	require.NotContains(t, strings.Join(net.sent, "\n"), "reset")
}

func TestAConnectionEndsThoughTheLastPacketIsLost(t *testing.T) {
	var net *wire
	net = &wire{delay: func(p *sim.Packet, m *packet) time.Duration {
		if p.From == 2 && m.has == 1 && !strings.Contains(strings.Join(net.sent[:len(net.sent)-1], "\n"), "n2: tcp 8080 has 1") {
			return lost // the acknowledgement of the listener's end
		}
		return ms
	}}
	world(t, net, func(p program) {
		c := p.accept(p.listen())
		_, err := p.read(c)
		require.Equal(t, io.EOF, err)
		c.CloseWrite()
		p.rest(time.Second)
		require.NoError(t, c.Connected())
	}, func(p program) { p.dial(1).Close() })
	require.Equal(t, 2, strings.Count(strings.Join(net.sent, "\n"), "n2: tcp 8080 has 1"), "%q", net.sent)
}

func TestDataThatArriveAfterACloseGiveAReset(t *testing.T) {
	world(t, &wire{}, func(p program) {
		p.accept(p.listen()).Close()
	}, func(p program) {
		c := p.dial(1)
		_, err := p.read(c)
		require.Equal(t, io.EOF, err)
		p.write(c, "too late")
		p.await("fails", func() bool { return c.Connected() != nil })
		require.Equal(t, wasi.ECONNRESET, c.Connected())
	})
}

func TestDataThatAreUnreadAtACloseGiveAReset(t *testing.T) {
	world(t, &wire{}, func(p program) {
		c := p.accept(p.listen())
		p.await("gets data", c.Readable)
		c.Close()
	}, func(p program) {
		c := p.dial(1)
		p.write(c, "unread")
		_, err := p.read(c)
		require.Equal(t, wasi.ECONNRESET, err)
	})
}

func TestTheBacklogHasALimit(t *testing.T) {
	const backlog = 128
	world(t, &wire{}, func(p program) {
		l := p.listen()
		p.rest(time.Second)
		require.Equal(t, backlog, l.Pending())
		for range backlog + 2 {
			p.accept(l)
		}
	}, func(p program) {
		var conns []*Conn
		for range backlog + 2 {
			conns = append(conns, p.Dial(1, port))
		}
		p.rest(500 * ms)
		require.Equal(t, wasi.EINPROGRESS, conns[backlog].Connected())
		for _, c := range conns { // once there is room, the others get in
			p.await("connects", c.Writable)
			require.NoError(t, c.Connected())
		}
	})
}

func TestAProgramThatDoesNotReadHoldsUpItsPeer(t *testing.T) {
	const all = 2 << 20
	news := 0
	net := &wire{delay: func(p *sim.Packet, m *packet) time.Duration {
		if p.From == 1 && p.Now > clock.Time(2*time.Minute) && !m.full && news == 0 {
			news++ // the window opens again, and the peer does not hear of it
			return lost
		}
		return ms
	}}
	world(t, net, func(p program) {
		c := p.accept(p.listen())
		p.rest(2*time.Minute + 100*ms) // longer than a silent peer is waited for
		got, err := p.read(c)
		require.Equal(t, io.EOF, err)
		require.Equal(t, strings.Repeat("x", all), got)
	}, func(p program) {
		c := p.dial(1)
		written := 0
		for p.Elapsed() < time.Minute {
			n, _ := c.Write([]byte(strings.Repeat("x", 1000)))
			written += n
			p.rest(10 * ms)
		}
		require.Equal(t, 512<<10, written)
		p.write(c, strings.Repeat("x", all-written))
		c.Close()
	})
	require.Equal(t, 1, news)
}

func TestWhatAClosedConnectionHasLeftIsGivenUpIfThePeerTakesNothing(t *testing.T) {
	world(t, &wire{}, func(p program) {
		c := p.accept(p.listen())
		p.rest(2 * time.Minute)
		got, err := p.read(c)
		require.Len(t, got, 256<<10)
		require.Equal(t, wasi.ECONNRESET, err)
	}, func(p program) {
		c := p.dial(1)
		p.write(c, strings.Repeat("x", 300<<10))
		c.Close()
	})
}

func TestAProgramThatStopsReadingLetsItsPeerGoOn(t *testing.T) {
	world(t, &wire{}, func(p program) {
		c := p.accept(p.listen())
		p.rest(time.Second)
		c.CloseRead()
		_, err := c.Read(make([]byte, 1))
		require.Equal(t, io.EOF, err)
	}, func(p program) {
		c := p.dial(1)
		p.write(c, strings.Repeat("x", 2<<20))
		require.Less(t, p.Elapsed(), 1100*ms)
	})
}

func TestAcknowledgementsTravelWithData(t *testing.T) {
	net := &wire{}
	world(t, net, func(p program) {
		c := p.accept(p.listen())
		for range 100 {
			p.write(c, p.readSome(c))
		}
	}, func(p program) {
		c := p.dial(1)
		for range 100 {
			p.write(c, "hello")
			require.Equal(t, "hello", p.readSome(c))
		}
		p.rest(10 * ms)
		require.Len(t, net.sent, 2+200, "two packets to connect, and one a message: %q", net.sent[:10])
		p.rest(40 * ms)
		require.Len(t, net.sent, 2+200+1, "nothing follows the last message, so it is acknowledged by itself")
	})
}

func TestLossesAmongManyPacketsAreMendedAtOnce(t *testing.T) {
	n := 0
	net := &wire{delay: func(_ *sim.Packet, m *packet) time.Duration {
		if m.size > 0 {
			if n++; n == 3 || n == 9 {
				return lost
			}
		}
		return ms
	}}
	world(t, net, func(p program) {
		got, err := p.read(p.accept(p.listen()))
		require.Equal(t, io.EOF, err)
		require.Len(t, got, 100_000)
		require.Less(t, p.Elapsed(), 150*ms)
	}, func(p program) {
		c := p.dial(1)
		for range 10 {
			p.write(c, strings.Repeat("x", 10_000))
			p.rest(ms / 10)
		}
		c.Close()
	})
}

func TestALateCopyOpensNoConnection(t *testing.T) {
	world(t, &wire{again: 3 * time.Minute}, func(p program) {
		l := p.listen()
		_, err := p.read(p.accept(l))
		require.Equal(t, io.EOF, err)
		p.rest(10 * time.Minute)
		require.Zero(t, l.Pending())
	}, func(p program) {
		c := p.dial(1)
		p.write(c, "hello")
		c.Close()
	})
}

func TestNoIncarnationGetsBytesOfAnother(t *testing.T) {
	w := sim.New(sim.Config{Seed: 1, Network: &wire{again: 1500 * ms}})
	defer w.Close()
	got := map[string]int{}
	w.Add(func(sim.NodeID) sim.Node {
		return sim.Spawn(func(p *sim.Proc) {
			own := program{p, New(p), t}
			for l := own.listen(); ; {
				got[own.readSome(own.accept(l))]++
			}
		})
	})
	w.Add(func(sim.NodeID) sim.Node {
		return sim.Spawn(func(p *sim.Proc) {
			own := program{p, New(p), t}
			own.write(own.dial(1), p.Now().String())
			own.rest(time.Hour)
		})
	})
	for i := range 4 {
		w.At(clock.Time(time.Duration(i+1)*time.Second), func() { restart(w, 1, 2) })
	}
	w.RunUntil(clock.Time(time.Minute))
	require.Nil(t, w.Violation())
	require.Len(t, got, 5)
	for what, times := range got {
		require.Equal(t, 1, times, what)
	}
}

func TestANodeTalksToItselfWithoutTheNetwork(t *testing.T) {
	net := &wire{}
	world(t, net, func(p program) {
		l := p.listen()
		c := p.dial(1)
		back := p.accept(l)
		require.Equal(t, c.Local(), back.Remote())
		require.Equal(t, c.Remote(), back.Local())
		p.write(c, "hello")
		require.Equal(t, "hello", p.readSome(back))
		p.write(back, "yourself")
		require.Equal(t, "yourself", p.readSome(c))
		c.Close()
		_, err := p.read(back)
		require.Equal(t, io.EOF, err)
		require.Zero(t, p.Elapsed())
	})
	require.Empty(t, net.sent)
}

func TestAPortHasOneListener(t *testing.T) {
	world(t, &wire{}, func(p program) {
		l := p.listen()
		_, err := p.Listen(port)
		require.Equal(t, wasi.EADDRINUSE, err)
		free, err := p.Listen(0)
		require.NoError(t, err)
		require.NotZero(t, free.Port())
		c := p.Dial(1, port)
		p.await("connects", c.Writable)
		l.Close()
		_, err = p.read(c)
		require.Equal(t, wasi.ECONNRESET, err, "nobody will accept it")
		p.listen()
	})
}
