package kernel

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"math"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
)

// call is a system call in progress.
type call struct {
	*Process
	thread *Thread
	memory Memory // the thread's
	number uint64
	args   [6]uint64
	used   *description // the latest file whose uses it has counted; nil once it has blocked

	// While it is blocked:
	ready       func() bool   // evaluated at every poll, outside runHandler, so it must not ask for memory
	deadline    time.Duration // a time of Monotonic, or Never
	finish      handler
	onSignal    interruption
	afterSignal handler      // stores the remaining time of an interrupted call; may be nil
	held        file         // has a reference until finish returns or the call is cancelled; may be nil
	timedOut    bool         // the file's timeout has expired, so the call must not block again
	awaitedLock *lockRequest // for the detection of deadlocks; may be nil
}

type (
	handler  func(c *call) (int64, error)
	handlers map[string]handler // by the name of the system call
)

var dispatch [linux.Calls]handler

func init() {
	tables := []handlers{descriptorCalls, pollCalls, processCalls, signalCalls, clockCalls, timerCalls, fileCalls, socketCalls}
	for number := range dispatch {
		for _, table := range tables {
			if name := linux.CallName(uint64(number)); table[name] != nil {
				dispatch[number] = withKillPoint(name, table[name])
			}
		}
	}
}

func failAsUnknown(c *call) (int64, error) { return c.unsupported("", linux.ENOSYS) }

// badAddress aborts a call with EFAULT.
type badAddress struct{}

// runHandler runs a handler, and converts its error or invalid access to a negated errno. Other panics, such as Exit,
// pass.
func (c *call) runHandler(h handler) (result int64, blocked bool) {
	returned := false
	defer func() {
		if returned {
			return
		}
		r := recover()
		if r == (badAddress{}) {
			result = -int64(linux.EFAULT)
		} else if r != nil {
			panic(r)
		}
	}()
	result, err := h(c)
	returned = true
	if err == errBlocked { //nolint:errorlint // never wrapped
		c.used = nil
		return 0, true
	}
	if errno := errnoOf(err); errno != 0 {
		c.dropRefusedDevice()
		return -int64(errno), false
	}
	return result, false
}

// errnoOf returns the number of a handler's error. The end of a file is no error.
func errnoOf(err error) linux.Errno {
	switch err := err.(type) { //nolint:errorlint // errors of system calls are never wrapped, and this is a hot path
	case nil:
		return 0
	case linux.Errno:
		return err
	}
	if err == io.EOF { //nolint:errorlint // likewise
		return 0
	}
	return linux.EIO
}

var errBlocked = errors.New("the call is blocked")

// await suspends the calling thread until ready is true, and then lets finish give the result. finish may call await again.
func (c *call) await(onSignal interruption, ready func() bool, finish handler) (int64, error) {
	return c.awaitUntil(Never, onSignal, ready, finish)
}

// awaitUntil is await with a deadline, a time of Monotonic, after which finish is called in any case.
func (c *call) awaitUntil(deadline time.Duration, onSignal interruption, ready func() bool, finish handler) (int64, error) {
	c.ready = ready
	c.deadline = deadline
	c.onSignal = onSignal
	c.finish = finish
	if c.canResume() {
		return finish(c)
	}
	return 0, errBlocked
}

// hold keeps a file open while the call is blocked, and returns the handler to wait with in place of finish.
func (c *call) hold(f file, finish handler) handler {
	retain(f)
	c.held = f
	return func(c *call) (int64, error) {
		defer release(f)
		c.held = nil
		return finish(c)
	}
}

func (c *call) canResume() bool { return c.deadline <= c.Monotonic() || c.ready() }

// unsupported fails a call that Linux would perform, and reports it. variant, such as an option's name, may be empty.
func (c *call) unsupported(variant string, err linux.Errno) (int64, error) {
	name := linux.CallName(c.number)
	if variant != "" {
		name += "(" + variant + ")"
	}
	c.ReportUnsupported(name)
	return 0, err
}

// int32 and int64 return argument i as a signed number.
func (c *call) int32(i int) int32 { return int32(c.args[i]) }
func (c *call) int64(i int) int64 { return int64(c.args[i]) }

// bytesAt returns memory of the process. Stores to the slice arrive there at the latest when the call has its result.
func (c *call) bytesAt(address, length uint64) []byte {
	if length == 0 {
		return nil
	}
	b, ok := c.memory.Bytes(address, length)
	if !ok || address < linux.PageSize {
		panic(badAddress{})
	}
	return b
}

// bytes returns the memory to which argument i points.
func (c *call) bytes(i int, length uint64) []byte { return c.bytesAt(c.args[i], length) }

// buffer returns the memory to which argument i points, with the next argument as its length.
func (c *call) buffer(i int) []byte { return c.bytesAt(c.args[i], c.args[i+1]) }

// int32At reads the int at an address.
func (c *call) int32At(address uint64) int32 {
	return int32(binary.LittleEndian.Uint32(c.bytesAt(address, 4)))
}

// putUint32 and putUint64 store a number where argument i points.
func (c *call) putUint32(i int, v uint32) { binary.LittleEndian.PutUint32(c.bytes(i, 4), v) }
func (c *call) putUint64(i int, v uint64) { binary.LittleEndian.PutUint64(c.bytes(i, 8), v) }

// maxPathBytes is PATH_MAX, which counts the final NUL.
const maxPathBytes = 4096

// string returns the NUL-terminated string to which argument i points.
func (c *call) string(i int) (string, error) {
	// The next page is read only if the string reaches it, since it may not be mapped.
	b := c.bytes(i, linux.PageSize-c.args[i]%linux.PageSize)
	if bytes.IndexByte(b, 0) < 0 {
		b = c.bytes(i, maxPathBytes)
	}
	end := bytes.IndexByte(b, 0)
	if end < 0 {
		return "", linux.ENAMETOOLONG
	}
	return string(b[:end]), nil
}

// vectors returns the buffers of an array of struct iovec. Callers join them, and they may overlap, so their total is cut to the limit
// of the memory, as Linux cuts it to 2 GiB.
func (c *call) vectors(address, count uint64) ([][]byte, error) {
	if count > linux.UIO_MAXIOV {
		return nil, linux.EINVAL
	}
	buffers := make([][]byte, 0, count)
	room := min(c.memory.Limit(), math.MaxInt32)
	for entry := range slices.Chunk(c.bytesAt(address, linux.IovecSize*count), linux.IovecSize) {
		vector := linux.DecodeIovec(entry)
		if vector.Length > math.MaxInt64 {
			return nil, linux.EINVAL
		}
		length := min(vector.Length, room)
		buffers = append(buffers, c.bytesAt(vector.Base, length))
		room -= length
	}
	return buffers, nil
}

// scatter copies data into buffers, and returns how much fitted.
func scatter(buffers [][]byte, data []byte) (n int) {
	for _, b := range buffers {
		n += copy(b, data[n:])
	}
	return n
}
