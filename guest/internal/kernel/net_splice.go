package kernel

import "github.com/seedbed-sim/seedbed/guest/internal/linux"

// spliceDescriptors moves data into or out of a pipe. Go copies between sockets with it.
func spliceDescriptors(c *call) (int64, error) {
	from, fromErr := c.file(0)
	to, toErr := c.file(2)
	if fromErr != nil || toErr != nil || !from.state().mayRead() || !to.state().mayWrite() {
		return 0, linux.EBADF
	}
	source, fromPipe := from.(*pipeEnd)
	sink, toPipe := to.(*pipeEnd)
	switch {
	case fromPipe && c.args[1] != 0 || toPipe && c.args[3] != 0:
		return 0, linux.ESPIPE
	case fromPipe && toPipe && source.pipe == sink.pipe, !fromPipe && !toPipe, to.state().flags&linux.O_APPEND != 0:
		return 0, linux.EINVAL
	case c.args[1] != 0 || c.args[3] != 0:
		return c.unsupported("offset", linux.EINVAL)
	case c.args[4] == 0:
		return 0, nil
	case fromPipe:
		return c.spliceFromPipe(source, to)
	}
	return c.spliceToPipe(from, sink)
}

func (c *call) spliceFromPipe(from *pipeEnd, to file) (int64, error) {
	retry := func(c *call) (int64, error) { return c.spliceFromPipe(from, to) }
	data := from.pipe.data.Bytes()
	switch {
	case len(data) > 0:
	case from.pipe.writers == 0:
		return 0, nil
	default:
		return c.awaitSplice(from, linux.Readable, retry)
	}
	n, err := to.write(data[:min(uint64(len(data)), c.args[4])])
	if n == 0 && errnoOf(err) == linux.EAGAIN {
		return c.awaitSplice(to, linux.Writable, retry)
	}
	if n == 0 {
		return 0, err
	}
	from.pipe.data.Next(n)
	c.chargeCopy(n)
	return to.finishWrite(c, int64(n))
}

func (c *call) spliceToPipe(from file, to *pipeEnd) (int64, error) {
	retry := func(c *call) (int64, error) { return c.spliceToPipe(from, to) }
	const most = 64 << 10 // bounds the buffer, whatever the pipe's capacity
	data := &to.pipe.data
	room := int(min(uint64(to.pipe.capacity-data.Len()), c.args[4], most))
	switch {
	case to.pipe.readers == 0:
		return 0, linux.EPIPE
	case to.poll()&linux.POLLOUT == 0:
		return c.awaitSplice(to, linux.Writable, retry)
	}
	data.Grow(room)
	b := data.AvailableBuffer()[:room]
	n, err := from.read(b)
	if errnoOf(err) == linux.EAGAIN {
		return c.awaitSplice(from, linux.Readable, retry)
	}
	data.Write(b[:n])
	c.chargeCopy(n)
	return int64(n), err
}

// awaitSplice waits for one side of a splice. SPLICE_F_NONBLOCK applies to pipes only.
func (c *call) awaitSplice(f file, events linux.Events, retry handler) (int64, error) {
	if _, isPipe := f.(*pipeEnd); !c.mayBlock(f) || isPipe && c.args[5]&linux.SPLICE_F_NONBLOCK != 0 {
		return 0, linux.EAGAIN
	}
	return c.awaitEvents(f, events, retry)
}
