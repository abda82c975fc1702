package kernel

import (
	"encoding/binary"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/sim"
)

// Costs on the slowest machine. They are those of a small server, so that programs meet the timing for which they were written.
const (
	CallCost     = 2 * time.Microsecond // of any system call
	bytesPerNano = 2                    // copied to or from the kernel
	mostLead     = time.Millisecond     // of a machine's clock over the simulation's

	longestFrozenWork = 100 * time.Millisecond // of CPU time without waiting

	// A timer of Go's fires no sooner than this on Linux, and programs count on it: some wait for a clock of milliseconds with a
	// timer of nanoseconds.
	shortestSleep = time.Millisecond
)

// speed scales the costs of a machine, in 256ths.
type speed int64

// drawSpeed makes a machine up to four times as fast as the slowest.
func drawSpeed(p *sim.Proc) speed { return 64 + speed(p.Rand().Uint64()%193) }

// Compute charges the process for work that takes so long on the slowest machine.
func (p *Process) Compute(d time.Duration) { p.charge(d) }

func (p *Process) charge(d time.Duration) {
	d = (d*time.Duration(p.speed) + 255) >> 8
	// Computing does not move a frozen clock, or the process would soon have to wait for the thaw. One that spins does wait.
	p.cpu += d
	p.busy += d
	if p.ClockFrozen() && p.busy < longestFrozenWork {
		d = min(d, 1)
	}
	p.clock = p.Monotonic() + d
}

func (p *Process) chargeCopy(bytes int) { p.charge(time.Duration(bytes / bytesPerNano)) }

// CPUTime is the time that was charged to the process.
func (p *Process) CPUTime() time.Duration { return p.cpu }

// Monotonic reads the monotonic clock, which counts from the boot.
func (m *Machine) Monotonic() time.Duration { return max(m.clock, m.Elapsed()) }

// epoch is the wall clock's reading at the world's time 0.
var epoch = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC).UnixNano()

// unixTime converts a reading of the node's clock to nanoseconds since 1970.
func unixTime(t clock.Time) int64 { return int64(t) + epoch }

// Realtime reads the wall clock, in nanoseconds since 1970.
func (m *Machine) Realtime() int64 { return unixTime(m.Now()) + int64(m.Monotonic()-m.Elapsed()) }

// CatchUp lets the simulation reach the process's clock, if that is far ahead. The back end calls it after each charge.
func (p *Process) CatchUp() {
	if p.clock-p.Elapsed() <= mostLead {
		return
	}
	for p.Elapsed() < p.clock {
		p.receiveEvents(p.clock)
		p.fs.maps.maybeWriteBack()
		p.maybeDie()
	}
}

// Wait lets time pass until ready is true, or until a time of Monotonic. It reports whether the process was idle, even briefly.
func (p *Process) Wait(until time.Duration, ready func() bool) (idled bool) {
	began := p.Elapsed()
	if until > p.Monotonic() {
		until = max(until, began+shortestSleep)
		p.busy = 0
	}
	for !ready() {
		if until <= p.Monotonic() {
			if due, waits := p.net.due(); !waits || due > p.Elapsed() {
				break
			}
			p.net.tick() // a busy process still gets its loopback packets
			continue
		}
		wake := min(until, p.nextTimerExpiry())
		for _, t := range p.blocked {
			wake = min(wake, t.Deadline())
		}
		p.fs.maps.maybeWriteBack()
		p.waitForEvent(wake)
		p.maybeDie()
	}
	return p.Elapsed() > began
}

var clockCalls = handlers{
	"clock_gettime":   getClockTime,
	"clock_getres":    getClockResolution,
	"gettimeofday":    getTimeOfDay,
	"time":            getSeconds,
	"times":           getTimes,
	"nanosleep":       func(c *call) (int64, error) { return c.sleepUntil(c.deadlineOf(0, time.Nanosecond)) },
	"clock_nanosleep": sleepOnClock,
}

// ReadClock returns the nanoseconds of a clock, by its ID.
func (p *Process) ReadClock(id int32) (int64, error) {
	const realtime, monotonic, processCPU, threadCPU, monotonicRaw, realtimeCoarse, monotonicCoarse, boottime = 0, 1, 2, 3, 4, 5, 6, 7
	switch id {
	case realtime, realtimeCoarse:
		return p.Realtime(), nil
	case monotonic, monotonicRaw, monotonicCoarse, boottime:
		return int64(p.Monotonic()), nil
	case processCPU, threadCPU:
		return int64(p.cpu), nil
	}
	return 0, linux.EINVAL
}

func getClockTime(c *call) (int64, error) {
	t, err := c.ReadClock(c.int32(0))
	if err == nil {
		linux.EncodeTimespec(c.bytes(1, linux.TimespecSize), t)
	}
	return 0, err
}

func getClockResolution(c *call) (int64, error) {
	_, err := c.ReadClock(c.int32(0))
	if err == nil && c.args[1] != 0 {
		linux.EncodeTimespec(c.bytes(1, linux.TimespecSize), 1)
	}
	return 0, err
}

func getTimeOfDay(c *call) (int64, error) {
	if c.args[0] != 0 {
		linux.EncodeTimeval(c.bytes(0, linux.TimespecSize), time.Duration(c.Realtime()))
	}
	return 0, nil
}

func getSeconds(c *call) (int64, error) {
	seconds := c.Realtime() / int64(time.Second)
	if c.args[0] != 0 {
		c.putUint64(0, uint64(seconds))
	}
	return seconds, nil
}

func getTimes(c *call) (int64, error) {
	const tick = 10 * time.Millisecond
	if c.args[0] != 0 {
		clear(c.bytes(0, 32))
		c.putUint64(0, uint64(c.cpu/tick))
	}
	return int64(c.Monotonic() / tick), nil
}

func sleepOnClock(c *call) (int64, error) {
	const absolute = 1
	now, err := c.ReadClock(c.int32(0))
	if err != nil {
		return 0, err
	}
	deadline, err := c.deadlineOf(2, time.Nanosecond)
	if c.args[1]&absolute != 0 && deadline != Never {
		deadline -= time.Duration(now)
	}
	return c.sleepUntil(deadline, err)
}

func (c *call) sleepUntil(deadline time.Duration, err error) (int64, error) {
	if err != nil {
		return 0, err
	}
	return c.awaitUntil(deadline, neverRestarted, func() bool { return false }, returnZero)
}

// deadlineOf returns when the timeout ends to which argument i points: seconds, and a fraction in some unit. Null is no timeout.
func (c *call) deadlineOf(i int, unit time.Duration) (time.Duration, error) {
	if c.args[i] == 0 {
		return Never, nil
	}
	d, err := DecodeDuration(c.bytes(i, linux.TimespecSize), unit)
	if err != nil || d == Never {
		return d, err
	}
	return c.Monotonic() + d, nil
}

// DecodeDuration decodes a struct timespec or timeval. Centuries become Never.
func DecodeDuration(b []byte, unit time.Duration) (time.Duration, error) {
	seconds, fraction := time.Duration(binary.LittleEndian.Uint64(b)), time.Duration(binary.LittleEndian.Uint64(b[8:]))
	switch {
	case seconds < 0 || fraction < 0 || fraction >= time.Second/unit:
		return 0, linux.EINVAL
	case seconds >= Never/time.Second/2:
		return Never, nil
	}
	return seconds*time.Second + fraction*unit, nil
}

// deadlineOfMilliseconds returns when the timeout in argument i ends. A negative one never does.
func (c *call) deadlineOfMilliseconds(i int) time.Duration {
	if c.int32(i) < 0 {
		return Never
	}
	return c.Monotonic() + time.Duration(c.int32(i))*time.Millisecond
}
