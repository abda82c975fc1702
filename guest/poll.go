package guest

import (
	"encoding/binary"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/kernel"
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
)

// WASI's subscriptions and events, as they lie in memory.
const (
	subscriptionSize = 48
	eventSize        = 32

	ofClock = 0
	ofRead  = 1
	ofWrite = 2
)

// subscription is a descriptor or a timeout for which the runtime waits.
type subscription []byte

func (s subscription) userdata() uint64  { return binary.LittleEndian.Uint64(s) }
func (s subscription) kind() byte        { return s[8] }
func (s subscription) descriptor() int32 { return int32(binary.LittleEndian.Uint32(s[16:])) }
func (s subscription) timeout() time.Duration {
	return time.Duration(binary.LittleEndian.Uint64(s[24:]))
}

// canPoll returns the error of adding a descriptor to the runtime's poller.
func canPoll(c call) uint32 { return uint32(c.kernel.Register(int32(c.uint32Arg(0)))) }

// poll waits for a descriptor, the end of a blocked system call, or a timeout. The runtime ignores events of the clock, so there are none.
func poll(c call) uint32 {
	c.put32(3, 0)
	if c.kernel == nil {
		return 0
	}
	subscribed, _ := c.memory.read(c.uint32Arg(0), c.uint32Arg(2)*subscriptionSize)
	now, until := c.kernel.Monotonic(), kernel.Never
	if s := subscription(subscribed); s.kind() == ofClock && s.timeout() < kernel.Never-now { // the runtime puts it first
		until = now + s.timeout()
	}
	if until > now {
		c.blocked, c.readings, c.printed = c.turns, 0, 0
		c.reportAssertOpens()
		if c.tests != nil && !c.preemptor.policy.HasParked() { // a hold is no pause of the program's own
			c.tests.Polling.Reset()
		}
	}
	c.isIdle = until > now
	idled := c.kernel.Wait(until, func() bool {
		c.kernel.Resume(c.resumeCall)
		ready := c.writeReadyEvents(subscribed, c.uint32Arg(1))
		c.put32(3, ready)
		return ready > 0 || c.memory.read32(c.shared+resumedOffset) != 0
	})
	c.isIdle = false
	if idled {
		c.idled = c.turns
	}
	return 0
}

// writeReadyEvents writes an event for each descriptor that is ready, and returns their number.
func (g *process) writeReadyEvents(subscribed []byte, out uint32) (count uint32) {
	awaited := [...]linux.Events{ofRead: linux.Readable | linux.POLLNVAL, ofWrite: linux.Writable | linux.POLLNVAL}
	for ; len(subscribed) > 0; subscribed = subscribed[subscriptionSize:] {
		if s := subscription(subscribed); s.kind() != ofClock && g.kernel.Poll(s.descriptor())&awaited[s.kind()] != 0 {
			e, _ := g.memory.read(out+count*eventSize, eventSize)
			clear(e)
			binary.LittleEndian.PutUint64(e, s.userdata())
			e[10] = s.kind()
			count++
		}
	}
	return count
}
