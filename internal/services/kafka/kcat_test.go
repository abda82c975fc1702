package kafka

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/sim"
)

// loopback serves a cluster on real sockets. Only the test's goroutine touches the world.
type loopback struct {
	*testCluster
	arrivals chan arrival
	pipes    map[net.Conn]*pipe
}

type arrival struct {
	broker sim.NodeID
	conn   net.Conn
	data   []byte
}

func (c *testCluster) serveOnLoopback() *loopback {
	l := &loopback{c, make(chan arrival), map[net.Conn]*pipe{}}
	for i, id := range c.run.Nodes {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		require.NoError(c.t, err)
		c.t.Cleanup(func() { _ = listener.Close() })
		c.addresses[i].Host, c.addresses[i].Port = "127.0.0.1", int32(listener.Addr().(*net.TCPAddr).Port)
		go func() {
			for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
				go l.forwardInput(id, conn)
			}
		}()
	}
	return l
}

func (l *loopback) forwardInput(id sim.NodeID, conn net.Conn) {
	defer conn.Close()
	for {
		data := make([]byte, 4096)
		n, err := conn.Read(data)
		if err != nil {
			return
		}
		select {
		case l.arrivals <- arrival{id, conn, data[:n]}:
		case <-l.t.Context().Done():
			return
		}
	}
}

// kcat runs the world, never faster than real time, until the command has ended.
func (l *loopback) kcat(input, args string) string {
	const tick = 5 * time.Millisecond
	ctx, cancel := context.WithTimeout(l.t.Context(), 2*time.Minute)
	defer cancel()
	args = "-X security.protocol=sasl_plaintext -X sasl.mechanism=SCRAM-SHA-512 -X sasl.username=alice -X sasl.password=secret " + args
	var stdout, stderr strings.Builder
	command := exec.CommandContext(ctx, "kcat", strings.Fields(fmt.Sprintf("-F %s -m 60 -b 127.0.0.1:%d %s", os.DevNull, l.addresses[0].Port, args))...)
	command.Stdin, command.Stdout, command.Stderr = strings.NewReader(input), &stdout, &stderr
	ended, ticks := make(chan error, 1), time.Tick(tick)
	go func() { ended <- command.Run() }()
	for {
		select {
		case err := <-ended:
			require.NoError(l.t, err, "kcat %s: %s %v", args, &stderr, l.unsupported)
			return stdout.String()
		case a := <-l.arrivals:
			if l.pipes[a.conn] == nil {
				l.pipes[a.conn] = l.connect(a.broker)
			}
			l.pipes[a.conn].write(a.data)
		case <-ticks:
			l.advance(tick)
		}
		for conn, p := range l.pipes {
			if len(p.output) > 0 {
				_, _ = conn.Write(p.output) // the client may have exited
				p.output = nil
			}
		}
	}
}

func TestKcat(t *testing.T) {
	testtier.Long(t)
	if _, err := exec.LookPath("kcat"); err != nil {
		require.NotEqual(t, "true", os.Getenv("CI"), "%v: install the Debian package kcat", err)
		t.Skipf("SKIPPED: %v: install the Debian package kcat", err)
	}
	settings := defaultConfig()
	settings.Topics = map[string]topicConfig{"a": {Partitions: 3}}
	settings.SASL = &saslConfig{Users: map[string]string{"alice": "secret"}}
	runCluster(t, settings, func(c *testCluster) {
		l := c.serveOnLoopback()
		metadata := l.kcat("", "-L")
		assert.Contains(t, metadata, "3 brokers")
		assert.Contains(t, metadata, `topic "a" with 3 partitions`)

		var want []string
		for i, codec := range []string{"none", "gzip", "snappy", "lz4", "zstd"} {
			want = append(want, codec+":"+strings.Repeat(codec, 100))
			l.kcat(want[i]+"\n", "-P -t a -K : -X partitioner=murmur2 -X enable.idempotence=true -z "+codec)
			batches := c.ledger.Batches(partitionOf("a", choosePartition([]byte(codec), 3)))
			require.NotEmpty(t, batches)
			assert.EqualValues(t, i, batches[len(batches)-1].Raw[attributesAt+1]&codecMask)
			assert.Equal(t, strings.Repeat(codec, 100), string(batches[len(batches)-1].Records[0].Value))
		}
		const consume = "-G g -X auto.offset.reset=earliest -X check.crcs=true -e -K : a"
		assert.ElementsMatch(t, want, strings.Fields(l.kcat("", consume)))

		l.kcat("k:later\n", "-P -t a -K : -X transactional.id=t")
		c.advance(time.Second)
		assert.Equal(t, "k:later\n", l.kcat("", consume), "the group resumes at its committed offsets")
		assert.Empty(t, c.unsupported)
	})
}
