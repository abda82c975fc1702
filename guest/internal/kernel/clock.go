package kernel

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/sim"
)

// Costs on the slowest machine. They are those of a small server, so that programs meet the timing for which they were written.
const (
	CallCost     = 2 * time.Microsecond // of any system call
	bytesPerNano = 2                    // copied to or from the kernel
	maxLead      = time.Millisecond     // of a machine's clock over the simulation's

	maxFrozenWork = 100 * time.Millisecond // of CPU time without waiting

	// A timer of Go's fires no sooner than this on Linux, and programs count on it: some wait for a clock of milliseconds with a
	// timer of nanoseconds.
	minSleep = time.Millisecond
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
	if p.ClockFrozen() && p.busy < maxFrozenWork {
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
func (m *Machine) epoch() int64 { return m.config.StartTime.UnixNano() }

// unixTime converts a reading of the node's clock to nanoseconds since 1970.
func (m *Machine) unixTime(t clock.Time) int64 { return int64(t.Add(m.config.ClockOffset)) + m.epoch() }

// Realtime reads the wall clock, in nanoseconds since 1970.
func (m *Machine) Realtime() int64 { return m.unixTime(m.Now()) + int64(m.Monotonic()-m.Elapsed()) }

// CatchUp lets the simulation reach the process's clock, if that is far ahead. The back end calls it after each charge.
func (p *Process) CatchUp() {
	if p.clock-p.Elapsed() <= maxLead {
		return
	}
	for p.Elapsed() < p.clock {
		p.receiveEvents(p.clock)
		p.fs.maps.maybeWriteBack()
		p.maybeDie()
	}
	if p.scheduler != nil { // sidecars get their share of the CPU
		p.runSchedulerOrWait(p.Elapsed())
		p.maybeDie()
	}
}

// Wait lets time pass until ready is true, or until a time of Monotonic. It reports whether the process was idle, even briefly.
func (p *Process) Wait(until time.Duration, ready func() bool) (idled bool) {
	began := p.Elapsed()
	if until > p.Monotonic() {
		until = max(until, began+minSleep)
		p.busy = 0
	}
	p.fs.maps.programRan = true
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
		p.waitForEvent(p.fs.maps.limitSleep(wake))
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
	"nanosleep":       sleepForDuration,
	"clock_nanosleep": sleepOnClock,
}

// ReadClock returns the nanoseconds of a clock, by its ID. For the calling thread's CPU time it returns the process's.
func (p *Process) ReadClock(id int32) (int64, error) {
	switch id {
	case linux.CLOCK_REALTIME, linux.CLOCK_REALTIME_COARSE, linux.CLOCK_TAI: // no time daemon has set TAI's offset
		return p.Realtime(), nil
	case linux.CLOCK_MONOTONIC, linux.CLOCK_MONOTONIC_RAW, linux.CLOCK_MONOTONIC_COARSE, linux.CLOCK_BOOTTIME:
		return int64(p.Monotonic()), nil
	}
	owner, isThread, ok := linux.DecodeCPUClock(id)
	target, err := p.findTarget(owner)
	if !ok || err != nil || isThread && target != p {
		return 0, linux.EINVAL
	}
	for _, t := range p.threads {
		if isThread && t.id == int(owner) {
			return int64(t.cpu), nil
		}
	}
	return int64(target.cpu), nil
}

func isOwnThreadClock(id int32) bool {
	owner, isThread, ok := linux.DecodeCPUClock(id)
	return ok && isThread && owner == 0
}

func getClockTime(c *call) (int64, error) {
	id, timeAddress := c.int32(0), c.args[1]
	now, err := c.ReadClock(id)
	if err != nil {
		return 0, err
	}
	if isOwnThreadClock(id) {
		now = int64(c.thread.cpuTime())
	}
	linux.EncodeTimespec(c.bytesAt(timeAddress, linux.TimespecSize), now)
	return 0, nil
}

func getClockResolution(c *call) (int64, error) {
	id, resolutionAddress := c.int32(0), c.args[1]
	_, err := c.ReadClock(id)
	if err == nil && resolutionAddress != 0 {
		linux.EncodeTimespec(c.bytesAt(resolutionAddress, linux.TimespecSize), 1)
	}
	return 0, err
}

func getTimeOfDay(c *call) (int64, error) {
	timeAddress, zoneAddress := c.args[0], c.args[1]
	if timeAddress != 0 {
		linux.EncodeTimeval(c.bytesAt(timeAddress, linux.TimespecSize), time.Duration(c.Realtime()))
	}
	if zoneAddress != 0 {
		clear(c.bytesAt(zoneAddress, linux.TimezoneSize)) // UTC
	}
	return 0, nil
}

func getSeconds(c *call) (int64, error) {
	address := c.args[0]
	seconds := c.Realtime() / int64(time.Second)
	if address != 0 {
		binary.LittleEndian.PutUint64(c.bytesAt(address, 8), uint64(seconds))
	}
	return seconds, nil
}

func getTimes(c *call) (int64, error) {
	const tick = 10 * time.Millisecond
	address := c.args[0]
	if address != 0 {
		times := linux.Tms{User: int64(c.cpu / tick), ChildrenUser: int64(c.childrenCPU / tick)}
		linux.Encode(c.bytesAt(address, linux.TmsSize), times)
	}
	return int64(c.Monotonic() / tick), nil
}

func sleepForDuration(c *call) (int64, error) {
	requestAddress, remainderAddress := c.args[0], c.args[1]
	return c.sleep(requestAddress, remainderAddress, 0)
}

// sleepOnClock is clock_nanosleep. It converts an absolute time once, so a later jump of the wall clock has no effect.
func sleepOnClock(c *call) (int64, error) {
	id, flags, requestAddress, remainderAddress := c.int32(0), c.int32(1), c.args[2], c.args[3]
	now, err := c.ReadClock(id)
	if err != nil {
		return 0, err
	}
	switch id {
	case linux.CLOCK_REALTIME, linux.CLOCK_MONOTONIC, linux.CLOCK_BOOTTIME, linux.CLOCK_TAI:
	case linux.CLOCK_MONOTONIC_RAW, linux.CLOCK_REALTIME_COARSE, linux.CLOCK_MONOTONIC_COARSE, linux.CLOCK_THREAD_CPUTIME_ID:
		return 0, linux.ENOTSUP
	default:
		return c.unsupported("CPU-time clock", linux.ENOTSUP)
	}
	if flags&linux.TIMER_ABSTIME != 0 {
		return c.sleep(requestAddress, 0, time.Duration(now))
	}
	return c.sleep(requestAddress, remainderAddress, 0)
}

// sleep blocks for the requested time, less the part that has elapsed. A signal stores the remainder, unless its address is 0.
func (c *call) sleep(requestAddress, remainderAddress uint64, elapsed time.Duration) (int64, error) {
	deadline, err := c.decodeDeadline(c.bytesAt(requestAddress, linux.TimespecSize), time.Nanosecond)
	if err != nil {
		return 0, err
	}
	if deadline != Never {
		deadline -= elapsed
	}
	if remainderAddress != 0 {
		c.afterSignal = func(c *call) (int64, error) {
			c.encodeRemainder(c.bytesAt(remainderAddress, linux.TimespecSize), time.Nanosecond)
			return 0, nil
		}
	}
	return c.awaitUntil(deadline, neverRestarted, func() bool { return false }, returnZero)
}

// timeoutAt returns the struct timespec or timeval at an address, or nil for 0.
func (c *call) timeoutAt(address uint64) []byte {
	if address == 0 {
		return nil
	}
	return c.bytesAt(address, linux.TimespecSize)
}

// decodeDeadline returns the end of a timeout, which has seconds and a fraction in some unit. A nil timeout never ends.
func (c *call) decodeDeadline(timeout []byte, unit time.Duration) (time.Duration, error) {
	if timeout == nil {
		return Never, nil
	}
	d, err := DecodeDuration(timeout, unit)
	if err != nil || d == Never {
		return d, err
	}
	return c.Monotonic() + d, nil
}

// encodeRemainder writes the time until the call's deadline to a timeout, unless that is nil.
func (c *call) encodeRemainder(timeout []byte, unit time.Duration) {
	remainder := max(c.deadline-c.Monotonic(), 0)
	switch {
	case timeout == nil:
	case unit == time.Microsecond:
		linux.EncodeTimeval(timeout, remainder)
	default:
		linux.EncodeTimespec(timeout, int64(remainder))
	}
}

// deadlineAfter returns the end of a timeout. A negative one never ends.
func (c *call) deadlineAfter(milliseconds int32) time.Duration {
	if milliseconds < 0 {
		return Never
	}
	return c.Monotonic() + time.Duration(milliseconds)*time.Millisecond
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
	id, flags := c.int32(0), uint32(c.args[1])
	hasTimers := id == linux.CLOCK_REALTIME || id == linux.CLOCK_MONOTONIC || id == linux.CLOCK_BOOTTIME
	if !hasTimers || flags&^(linux.O_CLOEXEC|linux.O_NONBLOCK) != 0 {
		return 0, linux.EINVAL
	}
	t := &timerFile{machine: c.Machine, clock: id, expiry: Never}
	t.flags = linux.O_RDWR | flags&linux.O_NONBLOCK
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

// setTimer is timerfd_settime. It discards unread expiries, and decodes the new setting before it stores the old one,
// since they may have the same address.
func setTimer(c *call, t *timerFile) (int64, error) {
	flags, newAddress, oldAddress := c.int32(1), c.args[2], c.args[3]
	setting := c.bytesAt(newAddress, timerSettingSize)
	interval, intervalErr := DecodeDuration(setting, time.Nanosecond)
	delay, delayErr := DecodeDuration(setting[linux.TimespecSize:], time.Nanosecond)
	if intervalErr != nil || delayErr != nil || flags&^(linux.TIMER_ABSTIME|linux.TFD_TIMER_CANCEL_ON_SET) != 0 {
		return 0, linux.EINVAL
	}
	if oldAddress != 0 {
		t.encodeSetting(c.bytesAt(oldAddress, timerSettingSize))
	}
	t.interval = min(interval, Never/2)
	switch {
	case delay == 0 || delay == Never:
		t.expiry = Never
	case flags&linux.TIMER_ABSTIME != 0:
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
