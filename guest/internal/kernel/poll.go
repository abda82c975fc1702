package kernel

import (
	"encoding/binary"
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
	"poll":          func(c *call) (int64, error) { return c.pollDescriptors(c.deadlineOfMilliseconds(2), nil) },
	"ppoll":         func(c *call) (int64, error) { return c.pollDescriptors(c.deadlineOf(2, time.Nanosecond)) },
	"select":        func(c *call) (int64, error) { return c.selectDescriptors(c.deadlineOf(4, time.Microsecond)) },
	"pselect6":      func(c *call) (int64, error) { return c.selectDescriptors(c.deadlineOf(4, time.Nanosecond)) },
	"epoll_create":  func(c *call) (int64, error) { return c.install(newEpoll(), false) },
	"epoll_create1": func(c *call) (int64, error) { return c.install(newEpoll(), c.args[0]&linux.O_CLOEXEC != 0) },
	"epoll_ctl":     controlEpoll,
	"epoll_wait":    waitForEpoll,
	"epoll_pwait":   waitForEpoll,
}

// awaitCount blocks until count is positive or the deadline has passed, and returns the count.
func (c *call) awaitCount(deadline time.Duration, count func() int64) (int64, error) {
	return c.awaitUntil(deadline, neverRestarted, func() bool { return count() > 0 }, func(*call) (int64, error) { return count(), nil })
}

func (c *call) pollDescriptors(deadline time.Duration, err error) (int64, error) {
	const size = 8
	if err != nil || c.args[1] > c.limits[limitOfFiles].soft {
		return 0, linux.EINVAL
	}
	entries := c.bytes(0, size*c.args[1])
	return c.awaitCount(deadline, func() (ready int64) {
		for e := range slices.Chunk(entries, size) {
			var events linux.Events
			if number := int32(binary.LittleEndian.Uint32(e)); number >= 0 {
				events = c.Poll(number) & (linux.Events(binary.LittleEndian.Uint16(e[4:])) | linux.POLLERR | linux.POLLHUP | linux.POLLNVAL)
			}
			if binary.LittleEndian.PutUint16(e[6:], uint16(events)); events != 0 {
				ready++
			}
		}
		return ready
	})
}

func (c *call) selectDescriptors(deadline time.Duration, err error) (int64, error) {
	if err != nil || c.int32(0) < 0 {
		return 0, linux.EINVAL
	}
	type interest struct {
		number int32
		events linux.Events
		set    []byte
	}
	var interests []interest
	for i, events := range []linux.Events{linux.Readable, linux.POLLOUT | linux.POLLERR, linux.POLLPRI} {
		if c.args[1+i] == 0 {
			continue
		}
		set := c.bytes(1+i, (uint64(c.int32(0))+7)/8)
		for number := range c.int32(0) {
			if set[number/8]&(1<<(number%8)) == 0 {
				continue
			}
			if c.lookUp(number) == nil {
				return 0, linux.EBADF
			}
			interests = append(interests, interest{number, events, set})
		}
	}
	return c.awaitCount(deadline, func() (ready int64) {
		for _, in := range interests {
			if in.set[in.number/8] &^= 1 << (in.number % 8); c.Poll(in.number)&in.events != 0 {
				in.set[in.number/8] |= 1 << (in.number % 8)
				ready++
			}
		}
		return ready
	})
}

// epoll is an instance that the program has created. Go's runtime has a poller of its own, in the back end.
type epoll struct {
	description
	watches []*watch // the next to be reported first
}

type watch struct {
	number int32
	file   file
	events linux.Events // that it waits for, and its mode
	data   uint64

	disabled bool         // by EPOLLONESHOT
	reported linux.Events // with EPOLLET: they have held since they were reported
	uses     uint64       // of the file, at that time
}

// epollEventSize is that of struct epoll_event, which is packed.
const epollEventSize = 12

func newEpoll() *epoll { return &epoll{description: description{flags: linux.O_RDWR}} }

// pending returns the events to report. An edge is an event that is new, or that holds again after a call on the file.
func (w *watch) pending() linux.Events {
	if w.disabled || w.file.state().references == 0 {
		return 0
	}
	events := w.file.poll() & (w.events | linux.POLLERR | linux.POLLHUP)
	if w.reported &= events; w.events&linux.EPOLLET != 0 && events == w.reported && w.uses == w.file.state().uses {
		return 0
	}
	return events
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

func controlEpoll(c *call) (int64, error) {
	const add, remove, modify = 1, 2, 3
	e, err := c.epoll()
	if err != nil {
		return 0, err
	}
	f, err := c.file(2)
	if err != nil {
		return 0, err
	}
	e.watches = slices.DeleteFunc(e.watches, func(w *watch) bool { return w.file.state().references == 0 })
	i := slices.IndexFunc(e.watches, func(w *watch) bool { return w.number == c.int32(2) && w.file == f })
	switch operation := c.int32(1); {
	case !f.canPoll():
		return 0, linux.EPERM
	case f == file(e) || operation < add || operation > modify:
		return 0, linux.EINVAL
	case operation == add && isWatching(f, e):
		return 0, linux.ELOOP
	case operation == add && i >= 0:
		return 0, linux.EEXIST
	case operation != add && i < 0:
		return 0, linux.ENOENT
	case operation != add:
		if e.watches = slices.Delete(e.watches, i, i+1); operation == remove {
			return 0, nil
		}
	}
	b := c.bytes(3, epollEventSize)
	events, data := linux.Events(binary.LittleEndian.Uint32(b)), binary.LittleEndian.Uint64(b[4:])
	e.watches = append(e.watches, &watch{number: c.int32(2), file: f, events: events, data: data})
	return 0, nil
}

// isWatching reports whether f is an epoll instance that watches target, directly or through others.
func isWatching(f file, target *epoll) bool {
	e, ok := f.(*epoll)
	return ok && e.references > 0 && (e == target || slices.ContainsFunc(e.watches, func(w *watch) bool { return isWatching(w.file, target) }))
}

func waitForEpoll(c *call) (int64, error) {
	e, err := c.epoll()
	if err != nil {
		return 0, err
	}
	if c.int32(2) <= 0 {
		return 0, linux.EINVAL
	}
	room := c.bytes(1, epollEventSize*uint64(c.int32(2)))
	return c.awaitUntil(c.deadlineOfMilliseconds(3), neverRestarted, func() bool { return e.poll() != 0 }, func(*call) (int64, error) {
		return e.takeEvents(room), nil
	})
}

// takeEvents writes pending events, and moves their watches to the back, so that none starves.
func (e *epoll) takeEvents(room []byte) int64 {
	var others, taken []*watch
	for _, w := range e.watches {
		events := w.pending()
		if events == 0 || len(room) == 0 {
			others = append(others, w)
			continue
		}
		binary.LittleEndian.PutUint32(room, uint32(events))
		binary.LittleEndian.PutUint64(room[4:], w.data)
		w.reported, w.uses, w.disabled = events, w.file.state().uses, w.events&linux.EPOLLONESHOT != 0
		room, taken = room[epollEventSize:], append(taken, w)
	}
	e.watches = slices.Concat(others, taken)
	return int64(len(taken))
}
