//go:build linux && amd64

package native

import (
	"cmp"
	"math"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/seedbed-sim/seedbed/guest/internal/kernel"
	"github.com/seedbed-sim/seedbed/guest/internal/native/stub"
)

var timerCalls = handlers{
	unix.SYS_ALARM:            (*thread).setAlarm,
	unix.SYS_SETITIMER:        func(t *thread) (int64, error) { return 0, t.exchangeIntervalTimer(t.args[1], t.args[2]) },
	unix.SYS_GETITIMER:        func(t *thread) (int64, error) { return 0, t.exchangeIntervalTimer(0, t.args[1]) },
	unix.SYS_TIMER_CREATE:     (*thread).createTimer,
	unix.SYS_TIMER_SETTIME:    onTimer((*thread).setTimer),
	unix.SYS_TIMER_GETTIME:    onTimer((*thread).getTimer),
	unix.SYS_TIMER_GETOVERRUN: onTimer(func(_ *thread, tm *timer) (int64, error) { return tm.overruns, nil }),
	unix.SYS_TIMER_DELETE:     onTimer((*thread).deleteTimer),
}

// timer sends a signal: it is one of a process's three interval timers, or a POSIX timer.
type timer struct {
	process *process
	id      int   // negative for an interval timer
	clock   int32 // in which absolute times are given
	signal  stub.SignalInfo
	target  *thread // nil for any

	expiry   time.Duration // a reading of now; kernel.Never if it is disarmed
	interval time.Duration // 0 if it expires once
	overruns int64         // expiries that its latest signal stands for, beyond the first
}

const maxTimers = 4096

// timerSetting is a struct itimerspec or itimerval. Each part is seconds and a fraction.
type timerSetting struct{ interval, value [2]int64 }

func (tm *timer) countsCPUTime() bool {
	return tm.clock < 0 || tm.clock == unix.CLOCK_PROCESS_CPUTIME_ID || tm.clock == unix.CLOCK_THREAD_CPUTIME_ID
}

func (tm *timer) now() time.Duration {
	if tm.countsCPUTime() {
		return tm.process.kernel.CPUTime()
	}
	return tm.process.kernel.Monotonic()
}

// fireTimers sends the signals that are due, and returns the time of the next one on an idle machine.
func (s *System) fireTimers() time.Duration {
	next := kernel.Never
	for i := 0; i < len(s.timers); i++ {
		tm := s.timers[i]
		if tm.expiry <= tm.now() {
			tm.fire()
			i = -1 // SIGKILL removes timers
		} else if !tm.countsCPUTime() {
			next = min(next, tm.expiry)
		}
	}
	return next
}

// fire rearms the timer, and sends its signal unless the previous one is still pending.
func (tm *timer) fire() {
	var missed time.Duration
	if tm.interval == 0 {
		tm.expiry = kernel.Never
	} else {
		missed = (tm.now() - tm.expiry) / tm.interval
		tm.expiry += (missed + 1) * tm.interval
	}
	queue := &tm.process.pending
	if tm.target != nil {
		queue = &tm.target.pending
	}
	if slices.Contains(queue.queued, tm.signal) {
		tm.overruns = min(tm.overruns+int64(missed)+1, math.MaxInt32)
		return
	}
	tm.overruns = min(int64(missed), math.MaxInt32)
	tm.process.sendSignal(tm.signal, tm.target)
}

// setting returns the interval and the remaining time, which is 0 only if the timer is disarmed.
func (tm *timer) setting(unit time.Duration) timerSetting {
	encode := func(d time.Duration) [2]int64 { return [2]int64{int64(d / time.Second), int64(d % time.Second / unit)} }
	if tm.expiry == kernel.Never {
		return timerSetting{}
	}
	return timerSetting{interval: encode(tm.interval), value: encode(max(tm.expiry-tm.now(), unit))}
}

// set arms or disarms the timer. The value counts from origin, a reading of now.
func (tm *timer) set(s timerSetting, unit, origin time.Duration) error {
	interval, intervalErr := kernel.DecodeDuration(stub.BytesOf(&s.interval), unit)
	value, valueErr := kernel.DecodeDuration(stub.BytesOf(&s.value), unit)
	if err := cmp.Or(intervalErr, valueErr); err != nil {
		return err
	}
	tm.interval = min(interval, kernel.Never/4)
	tm.expiry = kernel.Never
	if value != 0 {
		tm.expiry = origin + min(value, kernel.Never/2)
	}
	return nil
}

func (p *process) findTimer(id int) *timer {
	for _, tm := range p.system.timers {
		if tm.process == p && tm.id == id {
			return tm
		}
	}
	return nil
}

var intervalSignals = [...]unix.Signal{unix.ITIMER_REAL: unix.SIGALRM, unix.ITIMER_VIRTUAL: unix.SIGVTALRM, unix.ITIMER_PROF: unix.SIGPROF}

func (p *process) intervalTimer(which int) *timer {
	id := -1 - which
	tm := p.findTimer(id)
	if tm == nil {
		tm = &timer{process: p, id: id, expiry: kernel.Never, signal: stub.SignalInfo{Signal: int32(intervalSignals[which]), Code: sentByKernel}}
		if which != unix.ITIMER_REAL {
			tm.clock = unix.CLOCK_PROCESS_CPUTIME_ID
		}
		p.system.timers = append(p.system.timers, tm)
	}
	return tm
}

func (t *thread) setAlarm() (int64, error) {
	seconds := int64(uint32(t.args[0]))
	tm := t.process.intervalTimer(unix.ITIMER_REAL)
	var remaining time.Duration
	if tm.expiry != kernel.Never {
		remaining = max((tm.expiry - tm.now()).Round(time.Second), time.Second)
	}
	return int64(remaining / time.Second), tm.set(timerSetting{value: [2]int64{seconds}}, time.Microsecond, tm.now())
}

func (t *thread) exchangeIntervalTimer(newAddress, oldAddress uint64) error {
	which := t.int(0)
	if which < 0 || which >= len(intervalSignals) {
		return unix.EINVAL
	}
	tm := t.process.intervalTimer(which)
	old := tm.setting(time.Microsecond)
	if newAddress != 0 {
		if err := tm.set(load[timerSetting](t, newAddress), time.Microsecond, tm.now()); err != nil {
			return err
		}
	}
	storeUnlessNull(t, oldAddress, old)
	return nil
}

// signalEvent is the start of a struct sigevent.
type signalEvent struct {
	value                  uint64
	signal, method, tid, _ int32
}

func (t *thread) createTimer() (int64, error) {
	const signalProcess, signalNobody, signalThread = 0, 1, 4 // SIGEV_*
	clock, eventAddress, idAddress := int32(t.args[0]), t.args[1], t.args[2]
	p := t.process
	if _, err := p.kernel.ReadClock(clock); err != nil {
		return 0, err
	}
	tm := &timer{process: p, id: p.nextTimerID, clock: clock, expiry: kernel.Never}
	event := signalEvent{value: uint64(tm.id), signal: int32(unix.SIGALRM), method: signalProcess}
	if eventAddress != 0 {
		event = load[signalEvent](t, eventAddress)
	}
	switch {
	case len(t.system.timers) >= maxTimers:
		return 0, unix.EAGAIN
	case event.method == signalNobody:
		event.signal = 0
	case event.signal < 1 || event.signal > maxSignal, event.method != signalProcess && event.method != signalThread:
		return 0, unix.EINVAL
	case event.method == signalThread:
		tm.target = t.system.findThread(int(event.tid))
		if tm.target == nil || tm.target.process != p {
			return 0, unix.EINVAL
		}
	}
	tm.signal = stub.SignalInfo{Signal: event.signal, Code: sentByTimer, PID: uint32(tm.id), Value: event.value}
	store(t, idAddress, int32(tm.id))
	p.nextTimerID++
	t.system.timers = append(t.system.timers, tm)
	return 0, nil
}

// onTimer makes a handler of a call whose first argument is a POSIX timer.
func onTimer(h func(*thread, *timer) (int64, error)) handler {
	return func(t *thread) (int64, error) {
		tm := t.process.findTimer(t.int(0))
		if tm == nil || tm.id < 0 {
			return 0, unix.EINVAL
		}
		return h(t, tm)
	}
}

func (t *thread) setTimer(tm *timer) (int64, error) {
	flags, setting, oldAddress := t.int(1), load[timerSetting](t, t.args[2]), t.args[3]
	origin := tm.now()
	if flags&unix.TIMER_ABSTIME != 0 {
		reading, _ := t.process.kernel.ReadClock(tm.clock) // createTimer has checked it
		origin -= time.Duration(reading)
	}
	storeUnlessNull(t, oldAddress, tm.setting(time.Nanosecond))
	return 0, tm.set(setting, time.Nanosecond, origin)
}

func (t *thread) getTimer(tm *timer) (int64, error) {
	store(t, t.args[1], tm.setting(time.Nanosecond))
	return 0, nil
}

func (t *thread) deleteTimer(tm *timer) (int64, error) {
	t.system.timers = without(t.system.timers, tm)
	return 0, nil
}

// deletePOSIXTimers keeps the interval timers, as exec does.
func (p *process) deletePOSIXTimers() {
	p.system.timers = slices.DeleteFunc(p.system.timers, func(tm *timer) bool { return tm.process == p && tm.id >= 0 })
}
