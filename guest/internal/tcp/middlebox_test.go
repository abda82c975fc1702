package tcp

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
)

func TestLimitedSegmentsArriveApart(t *testing.T) {
	for size, want := range map[int][]int{MaxSegment: {4000}, EthernetSegment: {1448, 1448, 1104}, 3: {3, 3, 3994}} {
		runClient(t, func(c client) {
			conn := c.connect(Options{})
			accepted := c.middlebox.stacks[1].listeners[80][0].Accept()
			c.middlebox.LimitSegments(1, size)
			buffer := make([]byte, 4000)
			_, err := conn.Write(buffer)
			require.NoError(t, err)
			conn.Close()
			var reads []int
			for range 50 {
				c.idle(100 * time.Microsecond)
				if n, _ := accepted.Read(buffer); n > 0 {
					reads = append(reads, n)
				}
			}
			assert.Equal(t, want, reads)
			assert.True(t, accepted.IsReadClosed())
		})
	}
}

func TestAForgottenConnectionTimesOut(t *testing.T) {
	for data, want := range map[string]time.Duration{"": 150 * time.Second, "unacknowledged": 924 * time.Second} {
		runClient(t, func(c client) {
			conn := c.connect(Options{KeepAlive: true, KeepIdle: 15 * time.Second, KeepInterval: 15 * time.Second, KeepCount: 9})
			c.middlebox.Forget(c.middlebox.ListFlows(1)[0])
			_, err := conn.Write([]byte(data))
			require.NoError(t, err)
			c.requireTimeout(conn, want)
		})
	}
}

func TestAForgedResetFailsTheConnection(t *testing.T) {
	runClient(t, func(c client) {
		conn := c.connect(Options{})
		conn.flow().ForgeReset(c.p)
		c.idle(time.Second)
		assert.Equal(t, linux.ECONNRESET, conn.TakeError())
		assert.Empty(t, c.middlebox.ListFlows(1))
	})
}

func TestAnAbandonedAddressIsSilent(t *testing.T) {
	runClient(t, func(c client) {
		c.addresses.Move(1)
		c.requireTimeout(c.dial(Options{}), 127*time.Second)
	})
}
