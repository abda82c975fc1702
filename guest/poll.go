package guest

import (
	"encoding/binary"
	"time"

	"github.com/seedbed-sim/seedbed/guest/wasi"
)

// WASI's subscriptions and events, as they lie in memory.
const (
	subscriptionSize = 48
	eventSize        = 32

	ofClock = 0
	ofRead  = 1
	ofWrite = 2
)

// subscription is what a program waits for.
type subscription []byte

func (s subscription) userdata() uint64   { return binary.LittleEndian.Uint64(s) }
func (s subscription) kind() byte         { return s[8] }
func (s subscription) descriptor() uint32 { return binary.LittleEndian.Uint32(s[16:]) }

// timeout is when a subscription of the clock is due.
func (s subscription) timeout(now time.Duration) time.Duration {
	const absolute = 1
	t := time.Duration(binary.LittleEndian.Uint64(s[24:]))
	if binary.LittleEndian.Uint16(s[40:])&absolute == 0 {
		t += now
	}
	if t < 0 {
		return never
	}
	return t
}

// shortest is the time that a program sleeps at least, as one that Go compiled does on Linux. Programs count on it: some ask a clock
// that stands still for milliseconds, and set a timer of nanoseconds until it has moved.
const shortest = time.Millisecond

// poll waits until one of n subscriptions has come about: this is where a program lets time pass.
func (c call) poll(in, out, n, events uint32) error {
	subscribed, ok := c.memory.read(in, n*subscriptionSize)
	if !ok {
		return wasi.EINVAL
	}
	until, alarm := never, uint64(0)
	for i := range n {
		if s := subscription(subscribed[i*subscriptionSize:]); s.kind() == ofClock {
			if t := s.timeout(c.clock); t < until { // the timeout was made from the last reading
				until, alarm = t, s.userdata()
			}
		}
	}
	if elapsed := c.Elapsed(); until > max(c.clock, elapsed) {
		until = max(until, elapsed+shortest)
	}
	for {
		ready := c.writeReadyEvents(subscribed, out)
		if ready == 0 && until <= max(c.clock, c.Elapsed()) {
			c.writeEvent(out, alarm, ofClock, 0)
			ready = 1
		}
		if ready > 0 {
			c.memory.write32(events, ready)
			return nil
		}
		c.readings, c.calls, c.breaths, c.printed = 0, 0, 0, 0
		c.maybeWriteBack()
		c.waitForEvent(until)
		c.maybeDie()
	}
}

// writeReadyEvents writes an event for each descriptor that is, and returns how many are.
func (c call) writeReadyEvents(subscribed []byte, out uint32) (count uint32) {
	for ; len(subscribed) > 0; subscribed = subscribed[subscriptionSize:] {
		s := subscription(subscribed)
		if s.kind() == ofClock {
			continue
		}
		d, err := c.descriptor(s.descriptor())
		switch {
		case err != nil:
			c.writeEvent(out+count*eventSize, s.userdata(), s.kind(), wasi.EBADF)
		case s.kind() == ofRead && d.readable() || s.kind() == ofWrite && d.writable():
			c.writeEvent(out+count*eventSize, s.userdata(), s.kind(), 0)
		default:
			continue
		}
		count++
	}
	return count
}

func (c call) writeEvent(at uint32, userdata uint64, kind byte, err wasi.Errno) {
	e, ok := c.memory.read(at, eventSize)
	if !ok {
		return
	}
	clear(e)
	binary.LittleEndian.PutUint64(e, userdata)
	binary.LittleEndian.PutUint16(e[8:], uint16(err))
	e[10] = kind
}
