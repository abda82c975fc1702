package kernel

import (
	"math"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
)

// Register adds a descriptor to the back end's poller until it is closed, with the errors of epoll. Regular files are always ready, and
// cannot be waited for.
func (p *Process) Register(number int32) linux.Errno {
	switch f := p.lookUp(number); {
	case f == nil:
		return linux.EBADF
	case !f.canPoll():
		return linux.EPERM
	case p.descriptors[number].registered:
		return linux.EEXIST
	}
	p.descriptors[number].registered = true
	return 0
}

// Poll returns the events of a descriptor.
func (p *Process) Poll(number int32) linux.Events {
	if f := p.lookUp(number); f != nil {
		return f.poll()
	}
	return linux.POLLNVAL
}

var pollCalls = handlers{
	"poll":          pollWithMilliseconds,
	"ppoll":         pollWithTimespec,
	"select":        func(c *call) (int64, error) { return c.selectDescriptors(time.Microsecond) },
	"pselect6":      func(c *call) (int64, error) { return c.selectDescriptors(time.Nanosecond) },
	"epoll_create":  createEpollWithSize,
	"epoll_create1": createEpoll,
	"epoll_ctl":     controlEpoll,
	"epoll_wait":    waitForEpoll,
	"epoll_pwait":   waitForEpoll, // the back end applies signal masks
	"epoll_pwait2":  waitForEpollWithTimespec,
}

// filterEvents returns the events that a caller wants or cannot refuse. Files leave out the synonyms of POLLIN and POLLOUT.
func filterEvents(events, wanted linux.Events) linux.Events {
	if events&linux.POLLIN != 0 {
		events |= linux.POLLRDNORM
	}
	if events&linux.POLLOUT != 0 {
		events |= linux.POLLWRNORM
	}
	return events & (wanted | linux.POLLERR | linux.POLLHUP | linux.POLLNVAL)
}

func pollWithMilliseconds(c *call) (int64, error) {
	milliseconds := c.int32(2)
	return c.pollDescriptors(c.deadlineAfter(milliseconds), nil)
}

func pollWithTimespec(c *call) (int64, error) {
	timeout := c.timeoutAt(c.args[2])
	deadline, err := c.decodeDeadline(timeout, time.Nanosecond)
	if err != nil {
		return 0, err
	}
	return c.pollDescriptors(deadline, timeout)
}

// pollDescriptors is poll and ppoll. However the call ends, it stores all results, and the remaining time in timeout.
func (c *call) pollDescriptors(deadline time.Duration, timeout []byte) (int64, error) {
	address, count := c.args[0], uint64(uint32(c.args[1]))
	if count > c.limits[limitOfFiles].soft {
		return 0, linux.EINVAL
	}
	entries := c.bytesAt(address, linux.PollfdSize*count)
	finish := func(c *call) (int64, error) {
		c.encodeRemainder(timeout, time.Nanosecond)
		return c.pollEntries(entries), nil
	}
	c.afterSignal = finish
	return c.awaitUntil(deadline, neverRestarted, func() bool { return c.pollEntries(entries) > 0 }, finish)
}

// pollEntries stores the results in an array of struct pollfd, and returns how many have events.
func (p *Process) pollEntries(entries []byte) (ready int64) {
	for b := range slices.Chunk(entries, linux.PollfdSize) {
		var events linux.Events
		if entry := linux.DecodePollfd(b); entry.Descriptor >= 0 {
			events = filterEvents(p.Poll(entry.Descriptor), entry.Events)
		}
		linux.EncodePollResult(b, events)
		if events != 0 {
			ready++
		}
	}
	return ready
}

// interest is a member of one of select's sets.
type interest struct {
	number int32
	events linux.Events
	set    linux.FDSet
}

// selectDescriptors is select and pselect6. The sets change only on success, since programs reuse them after EINTR.
func (c *call) selectDescriptors(unit time.Duration) (int64, error) {
	count, setAddresses, timeout := c.int32(0), c.args[1:4], c.timeoutAt(c.args[4])
	if timeout != nil && unit == time.Microsecond {
		linux.NormalizeTimeval(timeout)
	}
	deadline, err := c.decodeDeadline(timeout, unit)
	if err != nil || count < 0 {
		return 0, linux.EINVAL
	}
	interests, err := c.decodeInterests(count, setAddresses)
	if err != nil {
		return 0, err
	}
	c.afterSignal = func(c *call) (int64, error) {
		c.encodeRemainder(timeout, unit)
		return 0, nil
	}
	isAnyMet := func() bool { return slices.ContainsFunc(interests, c.isMet) }
	return c.awaitUntil(deadline, neverRestarted, isAnyMet, func(c *call) (ready int64, _ error) {
		c.encodeRemainder(timeout, unit)
		for _, in := range interests {
			if c.isMet(in) {
				ready++
			} else {
				in.set.Remove(in.number)
			}
		}
		return ready, nil
	})
}

func (p *Process) isMet(in interest) bool { return p.Poll(in.number)&in.events != 0 }

// decodeInterests returns the descriptors below count in the sets for reading, writing and urgent data.
func (c *call) decodeInterests(count int32, setAddresses []uint64) (interests []interest, err error) {
	// Linux reads no further than its table of descriptors, so programs get away with passing their limit of open files.
	const minTableSize = 1024
	count = min(count, int32(max(len(c.descriptors), minTableSize)))
	for i, events := range [...]linux.Events{linux.Readable, linux.POLLOUT | linux.POLLERR, linux.POLLPRI} {
		if setAddresses[i] == 0 {
			continue
		}
		set := linux.FDSet(c.bytesAt(setAddresses[i], (uint64(count)+7)/8))
		for number := range count {
			if !set.Has(number) {
				continue
			}
			if c.lookUp(number) == nil {
				return nil, linux.EBADF
			}
			interests = append(interests, interest{number, events, set})
		}
	}
	return interests, nil
}

// epoll is an instance that the program has created. Go's runtime has a poller of its own, in the back end.
type epoll struct {
	description
	watches []*watch // the next to be reported first

	// These keep epoll_wait from allocating.
	isReady func() bool
	finish  handler
	taken   []*watch // meaningful only within takeEvents
}

// watch is an entry of an epoll instance. It holds no reference: it ends with the file's last descriptor in any process.
type watch struct {
	number int32 // in the process that added it; with file, the key of the watch
	file   file
	linux.EpollEvent

	disabled       bool         // by EPOLLONESHOT
	due            linux.Events // about to be reported by takeEvents
	reported       linux.Events // they have held at each poll since the latest report
	uses, arrivals uint64       // of the file, at that report
}

func newEpoll() *epoll {
	e := &epoll{description: description{flags: linux.O_RDWR}}
	e.isReady = func() bool { return e.poll() != 0 }
	e.finish = e.takeEvents
	return e
}

func createEpollWithSize(c *call) (int64, error) {
	size := c.int32(0)
	if size <= 0 {
		return 0, linux.EINVAL
	}
	return c.install(newEpoll(), false)
}

func createEpoll(c *call) (int64, error) {
	flags := c.int32(0)
	if flags&^linux.O_CLOEXEC != 0 {
		return 0, linux.EINVAL
	}
	return c.install(newEpoll(), flags != 0)
}

func (w *watch) isClosed() bool { return w.file.state().references == 0 }

// pending returns the events to report.
//
// Files do not wake their waiters, so edges are derived from state. An edge is a new event, new input, or an event that holds
// after a call on the file, which may have ended it for a while unobserved. That can repeat an edge, but does not lose one.
func (w *watch) pending() linux.Events {
	if w.disabled || w.isClosed() {
		return 0
	}
	events := filterEvents(w.file.poll(), w.Events)
	w.reported &= events
	switch {
	case w.Events&linux.EPOLLET == 0, events != w.reported, w.uses != w.file.state().uses:
		return events
	case events&(linux.POLLIN|linux.POLLRDNORM) != 0 && w.arrivals != w.file.countArrivals():
		return events
	}
	return 0
}

func (e *epoll) countArrivals() (sum uint64) {
	for _, w := range e.watches {
		if !w.isClosed() {
			sum += w.file.countArrivals()
		}
	}
	return sum
}

func (e *epoll) poll() linux.Events {
	if slices.ContainsFunc(e.watches, func(w *watch) bool { return w.pending() != 0 }) {
		return linux.POLLIN
	}
	return 0
}

func (c *call) epoll() (*epoll, error) {
	f, err := c.file(0)
	if err != nil {
		return nil, err
	}
	e, ok := f.(*epoll)
	if !ok {
		return nil, linux.EINVAL
	}
	return e, nil
}

// controlEpoll is epoll_ctl. It checks in Linux's order, and changes nothing if it fails.
func controlEpoll(c *call) (int64, error) {
	operation, number, eventAddress := c.int32(1), c.int32(2), c.args[3]
	var event linux.EpollEvent
	if operation != linux.EPOLL_CTL_DEL {
		event = linux.DecodeEpollEvent(c.bytesAt(eventAddress, linux.EpollEventSize))
	}
	f, err := c.file(2)
	if err != nil {
		return 0, err
	}
	e, err := c.epoll()
	switch {
	case err != nil:
		return 0, err
	case !f.canPoll():
		return 0, linux.EPERM
	case f == file(e), operation < linux.EPOLL_CTL_ADD, operation > linux.EPOLL_CTL_MOD:
		return 0, linux.EINVAL
	case event.Events&linux.EPOLLEXCLUSIVE != 0 && !mayBeExclusive(operation, f, event.Events):
		return 0, linux.EINVAL
	case operation == linux.EPOLL_CTL_ADD && isWatching(f, e):
		return 0, linux.ELOOP
	}
	return 0, e.changeWatch(operation, number, f, event)
}

// mayBeExclusive checks a use of EPOLLEXCLUSIVE. The flag has no effect, since it allows more than one waiter to wake.
func mayBeExclusive(operation int32, f file, events linux.Events) bool {
	const allowed = linux.Readable | linux.Writable | linux.EPOLLWAKEUP | linux.EPOLLET | linux.EPOLLEXCLUSIVE
	_, isEpoll := f.(*epoll)
	return operation == linux.EPOLL_CTL_ADD && !isEpoll && events&^allowed == 0
}

// changeWatch adds, removes or replaces a watch. A replacement has reported nothing, which rearms it.
func (e *epoll) changeWatch(operation, number int32, f file, event linux.EpollEvent) error {
	e.watches = slices.DeleteFunc(e.watches, (*watch).isClosed)
	i := slices.IndexFunc(e.watches, func(w *watch) bool { return w.number == number && w.file == f })
	switch {
	case operation == linux.EPOLL_CTL_ADD && i >= 0:
		return linux.EEXIST
	case operation != linux.EPOLL_CTL_ADD && i < 0:
		return linux.ENOENT
	case operation == linux.EPOLL_CTL_MOD && e.watches[i].Events&linux.EPOLLEXCLUSIVE != 0:
		return linux.EINVAL
	}
	if i >= 0 {
		e.watches = slices.Delete(e.watches, i, i+1)
	}
	if operation != linux.EPOLL_CTL_DEL {
		e.watches = append(e.watches, &watch{number: number, file: f, EpollEvent: event})
	}
	return nil
}

// isWatching reports whether f is an epoll instance that watches target, directly or through others.
func isWatching(f file, target *epoll) bool {
	e, ok := f.(*epoll)
	return ok && e.references > 0 && (e == target || slices.ContainsFunc(e.watches, func(w *watch) bool { return isWatching(w.file, target) }))
}

func waitForEpoll(c *call) (int64, error) {
	milliseconds := c.int32(3)
	return c.awaitEpoll(c.deadlineAfter(milliseconds))
}

func waitForEpollWithTimespec(c *call) (int64, error) {
	timeout := c.timeoutAt(c.args[3])
	deadline, err := c.decodeDeadline(timeout, time.Nanosecond)
	if err != nil {
		return 0, err
	}
	return c.awaitEpoll(deadline)
}

func (c *call) awaitEpoll(deadline time.Duration) (int64, error) {
	maxEvents := c.int32(2)
	if maxEvents <= 0 || maxEvents > math.MaxInt32/linux.EpollEventSize {
		return 0, linux.EINVAL
	}
	e, err := c.epoll()
	if err != nil {
		return 0, err
	}
	return c.awaitUntil(deadline, neverRestarted, e.isReady, e.finish)
}

// takeEvents writes pending events, and moves their watches to the back, so that none starves.
func (e *epoll) takeEvents(c *call) (int64, error) {
	address, maxEvents := c.args[1], int(c.int32(2))
	e.taken = e.taken[:0]
	for _, w := range e.watches {
		w.due = w.pending()
		if len(e.taken) == maxEvents {
			w.due = 0
		}
		if w.due != 0 {
			e.taken = append(e.taken, w)
		}
	}
	// Servers offer room for thousands of events, so only the used part is accessed. That comes first: EFAULT must lose no edge.
	room := c.bytesAt(address, linux.EpollEventSize*uint64(len(e.taken)))
	for i, w := range e.taken {
		linux.EpollEvent{Events: w.due, Data: w.Data}.Encode(room[i*linux.EpollEventSize:])
		w.reported = w.due
		w.uses = w.file.state().uses
		w.arrivals = w.file.countArrivals()
		w.disabled = w.Events&linux.EPOLLONESHOT != 0
	}
	e.watches = slices.DeleteFunc(e.watches, func(w *watch) bool { return w.due != 0 })
	e.watches = append(e.watches, e.taken...)
	return int64(len(e.taken)), nil
}
