package wire_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/internal/inspect/wire"
	"github.com/seedbed-sim/seedbed/internal/inspect/wire/wiretest"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

func read(t testing.TB, run wiretest.Run) *wire.Traffic {
	traffic, err := wire.Read(wiretest.Open(t, run.Record(t)))
	require.NoError(t, err)
	return traffic
}

func talk(conversations ...wiretest.Conversation) wiretest.Run {
	return wiretest.Run{Conversations: conversations}
}

// phrases lists the messages that a node sent to a port, other than the events of connections.
func phrases(traffic *wire.Traffic, port uint16, from sim.NodeID) (list []string) {
	for _, m := range traffic.Messages {
		switch {
		case m.Port != port || m.From != from || m.Bytes == 0:
		case m.Kind == wire.Response:
			list = append(list, m.Phrase())
		default:
			list = append(list, m.Text)
		}
	}
	return list
}

func labels(traffic *wire.Traffic) (list []string) {
	for _, m := range traffic.Messages {
		list = append(list, m.From.String()+" "+m.String())
	}
	return list
}

func TestRealClientsAndServers(t *testing.T) {
	const check, watch = "grpc.health.v1.Health/Check", "grpc.health.v1.Health/Watch"
	requests := []string{"GET /keys/b", "PUT /keys/a", "HEAD /keys/a", "GET /keys/a"}
	responses := []string{"404 Not Found for GET /keys/b", "204 No Content for PUT /keys/a", "200 OK for HEAD /keys/a", "200 OK for GET /keys/a"}
	want := map[uint16][2][]string{
		80: {requests, responses},
		81: {requests, responses},
		5000: {
			{check, check, watch, "RST_STREAM CANCEL of " + watch},
			{"OK for " + check, "NotFound: unknown service for " + check, "headers of " + watch, "2 bytes of " + watch, "2 bytes of " + watch},
		},
		6379: {
			{"HELLO 3", "CLIENT maint_notifications", "SET a v1", "GET a", "GET b", "INCR a", "HELLO 3", "RPUSH list x y", "LRANGE list 0 -1"},
			{
				"map of 7 for HELLO 3", "(error) ERR unknown subcommand 'MAINT_NOTIFICATIONS'. Try CLIENT HELP. for CLIENT maint_notifications",
				"OK for SET a v1", `"v1" for GET a`, "(nil) for GET b",
				"(error) ERR value is not an integer or out of range for INCR a",
				"map of 7 for HELLO 3", "(integer) 2 for RPUSH list x y", "array of 2: x y for LRANGE list 0 -1",
			},
		},
	}
	traffic := read(t, talk(wiretest.Captured(t)...))
	for port, sides := range want {
		require.Equal(t, sides[0], phrases(traffic, port, wiretest.Client))
		require.Equal(t, sides[1], phrases(traffic, port, wiretest.Server))
	}
	require.Regexp(t, `^TLS handshake, \d+ bytes to :443(\nTLS, \d+ bytes to :443)+$`, strings.Join(phrases(traffic, 443, wiretest.Client), "\n"))
	for i, protocol := range []wire.Protocol{wire.HTTP1, wire.HTTP2, wire.TLS, wire.GRPC, wire.RESP} {
		require.Equal(t, protocol, traffic.Connections[i].Protocol)
		require.Equal(t, wire.StateClosed, traffic.Connections[i].State)
	}
}

// TestFaultyNetworks checks that loss, duplication and reordering change when messages arrive, and not what they are.
func TestFaultyNetworks(t *testing.T) {
	conversations := wiretest.Captured(t)
	want, repeated := read(t, talk(conversations...)), 0
	for seed := range uint64(30) {
		got := read(t, wiretest.Run{Conversations: conversations, Seed: seed, Lossy: true})
		require.Len(t, got.Connections, len(conversations))
		for _, port := range []uint16{80, 6379} { // the bodies of others may be slow enough to count as streams
			require.Equal(t, phrases(want, port, wiretest.Client), phrases(got, port, wiretest.Client), seed)
		}
		require.Equal(t, phrases(want, 6379, wiretest.Server), phrases(got, 6379, wiretest.Server), seed)
		for _, m := range got.Messages {
			if m.Bytes == 0 {
				continue
			}
			require.True(t, m.Arrived, "seed %d: %s", seed, m)
			require.GreaterOrEqual(t, m.At-m.SentAt, clock.Time(wiretest.Latency))
			if m.Kind == wire.Response { // the server answers in the handler that completes the request, or later
				require.GreaterOrEqual(t, m.SentStep, m.Request.Step, "seed %d: %s", seed, m.Phrase())
			}
			if m.Kind == wire.Response && m.Port == 80 {
				require.Equal(t, m.Request.At, m.SentAt, "seed %d: %s", seed, m.Phrase())
			}
			repeated += min(len(m.Packets)-1, 1)
		}
	}
	require.Greater(t, repeated, 100)
}

const get, ok = "GET /a HTTP/1.1\r\n\r\n", "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"

func TestConnections(t *testing.T) {
	const handshake = 2 * wiretest.Latency
	restartAt := func(at time.Duration) func(*sim.World, *netsim.Network) {
		return func(w *sim.World, _ *netsim.Network) {
			w.At(clock.Time(at), func() { w.Crash(wiretest.Server); w.Restart(wiretest.Server) })
		}
	}
	for _, c := range []struct {
		name    string
		turns   []string
		prepare func(*sim.World, *netsim.Network)
		state   wire.State
		want    string
	}{
		{"closed", []string{get, ok}, nil, wire.StateClosed, "n2 connect :80, n2 GET /a, n1 200 OK, n1 close :80, n2 close :80"},
		{"refused", nil, nil, wire.StateRefused, "n2 connect :80, n1 refused :80"},
		{"unanswered", []string{get}, wiretest.CutAt(1), wire.StateUnanswered, "n2 connect :80 (never arrived)"},
		{"cut", []string{get, ok}, wiretest.CutAt(handshake + 1), wire.StateOpen, "n2 connect :80, n2 GET /a (never arrived)"},
		// The packet is delivered, but to a node that no longer has the connection.
		{"restarted", []string{get, ok}, restartAt(handshake + 1), wire.StateReset, "n2 connect :80, n2 GET /a (never arrived), n1 reset :80"},
		{"crashed", []string{get, ok}, func(w *sim.World, _ *netsim.Network) {
			w.At(clock.Time(handshake+1), func() { w.Crash(wiretest.Server) })
		}, wire.StateCrashed, "n2 connect :80, n2 GET /a (never arrived)"},
	} {
		t.Run(c.name, func(t *testing.T) {
			traffic := read(t, wiretest.Run{Conversations: []wiretest.Conversation{wiretest.Script(80, c.turns...)}, Prepare: c.prepare})
			require.Equal(t, c.want, strings.Join(labels(traffic), ", "))
			require.Less(t, traffic.Messages[len(traffic.Messages)-1].At, clock.Time(10*wiretest.Latency), "a lost message ends with its first attempt")
			require.Equal(t, c.state, traffic.Connections[0].State)
			require.Equal(t, "10.0.0.1:80", traffic.Connections[0].ServerAddr.String())
		})
	}
}

func TestUnusualStreams(t *testing.T) {
	const chunked = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
	for _, c := range []struct {
		name  string
		turns []string
		want  string
	}{
		{"unknown", []string{strings.Repeat("\x00", 40_000), "x"}, "40000 bytes to :80 | 1 byte from :80"},
		{"pipelined", []string{get + "HEAD /b HTTP/1.0\r\n\r\n", ok + "HTTP/1.0 200 OK\r\nContent-Length: 9\r\n\r\n"},
			"GET /a, HEAD /b | 200 OK for GET /a, 200 OK for HEAD /b"},
		{"interim", []string{get, "HTTP/1.1 100 Continue\r\n\r\n" + ok}, "GET /a | 100 Continue for GET /a, 200 OK for GET /a"},
		{"until close", []string{get, "HTTP/1.0 200 OK\r\n\r\nbody"}, "GET /a | 200 OK for GET /a"},
		{"endless", []string{get, chunked + "1\r\na\r\n2\r\nbc\r\n"}, "GET /a | 200 OK for GET /a, 6 bytes of GET /a, 7 bytes of GET /a"},
		{"upgraded", []string{get, "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\n\r\n", get},
			"GET /a, 19 bytes to :80 | 101 Switching Protocols for GET /a"},
		{"h2c upgrade", []string{get, "HTTP/1.1 101 Switching Protocols\r\nUpgrade: h2c\r\n\r\n\x00\x00\x01\x01\x05\x00\x00\x00\x01\x88"},
			"GET /a | 101 Switching Protocols for GET /a, 200 OK for GET /a"},
		{"garbage after a request", []string{get + "?", "HTTP/1.1 200\r\nContent-Length: -1\r\n\r\n"}, "GET /a, 1 byte to :80 | 36 bytes from :80"},
		{"control characters", []string{"GET /\x1b[31m\xff\u202e HTTP/1.1\r\n\r\n"}, `GET /\x1b[31m\xff\u202e | `},
		{"password", []string{"*2\r\n$4\r\nauth\r\n$6\r\nsecret\r\n", "|1\r\n+a\r\n+b\r\n#t\r\n"}, "AUTH | (true) for AUTH"},
		{"subscription", []string{"*2\r\n$9\r\nsubscribe\r\n$1\r\nc\r\n", "*3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$1\r\nx\r\n"}, "SUBSCRIBE c | push message c x"},
	} {
		traffic := read(t, talk(wiretest.Script(80, c.turns...)))
		got := strings.Join(phrases(traffic, 80, wiretest.Client), ", ") + " | " + strings.Join(phrases(traffic, 80, wiretest.Server), ", ")
		require.Equal(t, c.want, got, c.name)
	}
}

func TestHalfWrittenMessageNeverArrives(t *testing.T) {
	traffic := read(t, talk(wiretest.Script(80, "PUT /a HTTP/1.1\r\nContent-Length: 2\r\n\r\nx")))
	require.Contains(t, labels(traffic), "n2 PUT /a (never arrived)")
}

func TestSlowBodyIsAStream(t *testing.T) {
	c := wiretest.Script(80, get, "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n")
	c.Turns = append(c.Turns, wiretest.Turn{Data: []byte("1\r\na\r\n0\r\n\r\n"), After: 2 * time.Second})
	require.Equal(t, []string{"200 OK for GET /a", "6 bytes of GET /a", "5 bytes of GET /a"}, phrases(read(t, talk(c)), 80, wiretest.Server))
}

func TestDatagrams(t *testing.T) {
	sent, refused := "n3 5 bytes to :7946/udp", "n4 refused :7946/udp"
	traffic := read(t, wiretest.Run{Prepare: wiretest.AddDatagrams})
	require.Equal(t, []string{sent, sent, refused, refused}, labels(traffic))
	require.Equal(t, "5 bytes (UDP port 7946)", traffic.Messages[0].Phrase())
}

// TestPayloadsBeyondTheBudget sends more than a trace keeps: later messages still have their sizes.
func TestPayloadsBeyondTheBudget(t *testing.T) {
	testtier.Long(t)
	const size = 65 << 20
	put := fmt.Sprintf("PUT /a HTTP/1.1\r\nContent-Length: %d\r\n\r\n%s", size, make([]byte, size))
	traffic := read(t, talk(wiretest.Script(80, put, ok)))
	require.Equal(t, []string{"PUT /a"}, phrases(traffic, 80, wiretest.Client))
	require.Equal(t, []string{"38 bytes from :80"}, phrases(traffic, 80, wiretest.Server))
	require.True(t, traffic.Messages[1].Arrived)
}

func TestStrippedTraceKeepsItsSteps(t *testing.T) {
	file := talk(wiretest.Captured(t)...).Record(t)
	stripped, err := trace.StripPackets(file)
	require.NoError(t, err)
	require.Less(t, len(stripped), len(file)/2)
	var texts [2]strings.Builder
	for i, r := range []*trace.Reader{wiretest.Open(t, file), wiretest.Open(t, stripped)} {
		require.NoError(t, trace.Print(&texts[i], r.Header(), r.All()))
	}
	require.Equal(t, texts[0].String(), texts[1].String())
	traffic, err := wire.Read(wiretest.Open(t, stripped))
	require.NoError(t, err)
	require.Empty(t, traffic.Messages)

	file[len(stripped)+100] ^= 1 // within the packets
	_, err = wire.Read(wiretest.Open(t, file))
	require.ErrorContains(t, err, "checksum mismatch")
}
