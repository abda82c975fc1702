package kernel

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
)

var timerCalls = handlers{
	"timerfd_create":  createTimer,
	"timerfd_settime": withTimer(setTimer),
	"timerfd_gettime": withTimer(func(c *call, t *timerFile) (int64, error) {
		t.encodeSetting(c.bytes(1, timerSettingSize))
		return 0, nil
	}),
}

// timerFile is a timerfd.
type timerFile struct {
	description
	machine  *Machine
	clock    int32
	expiry   time.Duration // the first that has not been read, a time of Monotonic; Never if the timer is disarmed
	interval time.Duration // 0 if it expires once
}

// timerSettingSize is that of struct itimerspec: the interval, and the time to the next expiry.
const timerSettingSize = 2 * linux.TimespecSize

func createTimer(c *call) (int64, error) {
	const realtime, monotonic, boottime = 0, 1, 7
	clock, flags := c.int32(0), uint32(c.args[1])
	if clock != realtime && clock != monotonic && clock != boottime || flags&^(linux.O_CLOEXEC|linux.O_NONBLOCK) != 0 {
		return 0, linux.EINVAL
	}
	t := &timerFile{description: description{flags: linux.O_RDWR | flags&linux.O_NONBLOCK}, machine: c.Machine, clock: clock, expiry: Never}
	c.timers = append(c.timers, t)
	return c.install(t, flags&linux.O_CLOEXEC != 0)
}

func withTimer(h func(*call, *timerFile) (int64, error)) handler {
	return func(c *call) (int64, error) {
		f, err := c.file(0)
		if err != nil {
			return 0, err
		}
		t, ok := f.(*timerFile)
		if !ok {
			return 0, linux.EINVAL
		}
		return h(c, t)
	}
}

func setTimer(c *call, t *timerFile) (int64, error) {
	const absolute, cancelOnSet = 1, 2
	setting := c.bytes(2, timerSettingSize)
	interval, intervalErr := DecodeDuration(setting, time.Nanosecond)
	delay, delayErr := DecodeDuration(setting[linux.TimespecSize:], time.Nanosecond)
	if intervalErr != nil || delayErr != nil || c.int32(1)&^(absolute|cancelOnSet) != 0 {
		return 0, linux.EINVAL
	}
	if c.args[3] != 0 {
		t.encodeSetting(c.bytes(3, timerSettingSize))
	}
	switch t.interval = min(interval, Never/2); {
	case delay == 0 || delay == Never:
		t.expiry = Never
	case c.int32(1)&absolute != 0:
		now, _ := c.ReadClock(t.clock) // createTimer has checked it
		t.expiry = c.Monotonic() + delay - time.Duration(now)
	default:
		t.expiry = c.Monotonic() + delay
	}
	return 0, nil
}

// countExpiries returns the number of unread expiries, and the time of the next one.
func (t *timerFile) countExpiries() (count, next time.Duration) {
	switch now := t.machine.Monotonic(); {
	case now < t.expiry:
		return 0, t.expiry
	case t.interval == 0:
		return 1, Never
	default:
		count = (now-t.expiry)/t.interval + 1
		return count, t.expiry + count*t.interval
	}
}

func (t *timerFile) encodeSetting(b []byte) {
	clear(b)
	linux.EncodeTimespec(b, int64(t.interval))
	if _, next := t.countExpiries(); next != Never {
		linux.EncodeTimespec(b[linux.TimespecSize:], int64(next-t.machine.Monotonic()))
	}
}

func (t *timerFile) read(b []byte) (int, error) {
	count, next := t.countExpiries()
	switch {
	case len(b) < 8:
		return 0, linux.EINVAL
	case count == 0:
		return 0, linux.EAGAIN
	}
	t.expiry = next
	binary.LittleEndian.PutUint64(b, uint64(count))
	return 8, nil
}

func (t *timerFile) poll() linux.Events {
	if t.expiry <= t.machine.Monotonic() {
		return linux.POLLIN
	}
	return 0
}

func (t *timerFile) close() {
	t.machine.timers = slices.DeleteFunc(t.machine.timers, func(other *timerFile) bool { return other == t })
}

// nextTimerExpiry returns the first expiry of a timerfd that the simulation has yet to reach, or Never.
func (m *Machine) nextTimerExpiry() time.Duration {
	next := Never
	for _, t := range m.timers {
		if t.expiry > m.Elapsed() {
			next = min(next, t.expiry)
		}
	}
	return next
}
