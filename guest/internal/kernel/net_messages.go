package kernel

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
)

// message is the argument of a socket's send and receive.
type message struct {
	data  []byte
	flags uint32
	// send reads the following fields, and receive appends to them.
	name    []byte // the destination or the source
	control []byte // control messages; receive adds no SCM_RIGHTS to them
	rights  []file // from receive, with a reference each

	truncated bool // receive has dropped the end of a datagram
}

// fill copies a datagram into the message, and returns the result of the call.
func (m *message) fill(datagram []byte) int {
	n := copy(m.data, datagram)
	if m.truncated = n < len(datagram); m.flags&linux.MSG_TRUNC != 0 {
		return len(datagram)
	}
	return n
}

func (m *message) peeks() bool { return m.flags&linux.MSG_PEEK != 0 }

// transfer is a call that sends or receives one message. It lasts while the call is blocked.
type transfer struct {
	message
	socket  socket
	done    int      // bytes so far
	header  []byte   // the struct msghdr, if the call has one
	buffers [][]byte // if there are several, data is their concatenation
	source  [linux.SockaddrIn6Size]byte
}

// newTransfer reuses the process's transfer, unless a blocked call holds that.
func (c *call) newTransfer(s socket, flags uint64) *transfer {
	if c.transfer == nil {
		c.transfer = new(transfer)
	}
	*c.transfer = transfer{message: message{flags: uint32(flags)}, socket: s}
	return c.transfer
}

func (t *transfer) mayBlock(c *call) bool {
	return t.flags&linux.MSG_DONTWAIT == 0 && c.mayBlock(t.socket)
}

func (t *transfer) await(c *call, events linux.Events, retry handler) (int64, error) {
	if c.transfer == t {
		c.transfer = nil
	}
	return c.awaitEvents(t.socket, events, retry)
}

// decodeHeader takes the buffers, and for sending the name and control messages, from a struct msghdr.
func (t *transfer) decodeHeader(c *call, header []byte, sending bool) (err error) {
	field := func(offset int) uint64 { return binary.LittleEndian.Uint64(header[offset:]) }
	if t.buffers, err = c.vectors(field(16), field(24)); err != nil {
		return linux.EMSGSIZE
	}
	if t.header = header; len(t.buffers) == 1 {
		t.data, t.buffers = t.buffers[0], nil
	} else {
		t.data = bytes.Join(t.buffers, nil)
	}
	nameLength := int32(field(8))
	switch {
	case field(0) != 0 && nameLength < 0:
		return linux.EINVAL
	case !sending:
		return nil
	case field(0) != 0:
		t.name = c.bytesAt(field(0), min(uint64(nameLength), linux.SockaddrStorageSize))
	}
	t.control = c.bytesAt(field(32), field(40))
	return nil
}

func sendTo(c *call, s socket) (_ int64, err error) {
	t := c.newTransfer(s, c.args[3])
	if t.data = c.buffer(1); c.args[4] != 0 {
		if t.name, err = c.socketName(4); err != nil {
			return 0, err
		}
	}
	return t.send(c)
}

func sendMessage(c *call, s socket) (int64, error) {
	t := c.newTransfer(s, c.args[2])
	if err := t.decodeHeader(c, c.bytes(1, linux.MsghdrSize), true); err != nil {
		return 0, err
	}
	return t.send(c)
}

// send sends the rest of the message. A blocking stream takes all of it before the call returns.
func (t *transfer) send(c *call) (int64, error) {
	switch {
	case t.flags&linux.MSG_OOB != 0:
		return c.unsupported("MSG_OOB", linux.ENOTSUP)
	case t.flags&linux.MSG_FASTOPEN != 0:
		return c.unsupported("MSG_FASTOPEN", linux.ENOTSUP)
	case t.flags&linux.MSG_MORE != 0 && t.socket.common().protocol == linux.IPPROTO_UDP:
		return c.unsupported("MSG_MORE", linux.ENOTSUP)
	}
	n, err := t.socket.send(&t.message)
	if c.chargeCopy(n); n > 0 {
		t.done, t.data, t.control = t.done+n, t.data[n:], nil
	}
	switch incomplete := err == nil && len(t.data) > 0 || errnoOf(err) == linux.EAGAIN; {
	case incomplete && t.mayBlock(c):
		return t.await(c, linux.Writable, t.send)
	case t.done > 0:
		return int64(t.done), nil
	}
	return 0, err
}

func receiveFrom(c *call, s socket) (int64, error) {
	t := c.newTransfer(s, c.args[3])
	t.data = c.buffer(1)
	return t.receive(c)
}

func receiveMessage(c *call, s socket) (int64, error) {
	t := c.newTransfer(s, c.args[2])
	if err := t.decodeHeader(c, c.bytes(1, linux.MsghdrSize), false); err != nil {
		return 0, err
	}
	return t.receive(c)
}

func (t *transfer) receive(c *call) (int64, error) {
	switch {
	case t.flags&linux.MSG_OOB != 0:
		return 0, linux.EINVAL // no urgent data has arrived
	case t.flags&linux.MSG_ERRQUEUE != 0:
		return 0, linux.EAGAIN
	}
	// An error must not be consumed by a call that returns data.
	if t.done > 0 && t.socket.poll()&(linux.POLLERR|linux.POLLIN) != linux.POLLIN {
		return t.finishReceive(c)
	}
	all := t.data
	t.data, t.name, t.control = all[t.done:], t.source[:0], nil
	n, err := t.socket.receive(&t.message)
	t.data, t.done = all, t.done+n
	c.maybeForgetUse(t.socket, n, err)
	c.chargeCopy(n)
	waitsForAll := t.flags&(linux.MSG_WAITALL|linux.MSG_PEEK) == linux.MSG_WAITALL && t.socket.common().kind == linux.SOCK_STREAM
	switch incomplete := waitsForAll && n > 0 && t.done < len(all) && t.rights == nil || errnoOf(err) == linux.EAGAIN; {
	case incomplete && t.mayBlock(c):
		return t.await(c, linux.Readable, t.receive)
	case t.done == 0 && errnoOf(err) != 0:
		return 0, err
	}
	return t.finishReceive(c)
}

// finishReceive stores the source, the control messages and the flags.
func (t *transfer) finishReceive(c *call) (int64, error) {
	defer releaseAll(t.rights)
	if t.header == nil {
		if c.args[4] != 0 {
			return int64(t.done), c.putSocketName(4, t.name)
		}
		return int64(t.done), nil
	}
	scatter(t.buffers, t.data[:min(t.done, len(t.data))])
	field := func(offset int) uint64 { return binary.LittleEndian.Uint64(t.header[offset:]) }
	if field(0) != 0 {
		copy(c.bytesAt(field(0), min(uint64(uint32(field(8))), uint64(len(t.name)))), t.name)
		binary.LittleEndian.PutUint32(t.header[8:], uint32(len(t.name)))
	}
	var room []byte
	if field(32) != 0 {
		room = c.bytesAt(field(32), field(40))
	}
	flags := t.flags & linux.MSG_CMSG_CLOEXEC
	if t.truncated {
		flags |= linux.MSG_TRUNC
	}
	length, complete := t.storeControl(c, room)
	if !complete {
		flags |= linux.MSG_CTRUNC
	}
	binary.LittleEndian.PutUint64(t.header[40:], uint64(length))
	binary.LittleEndian.PutUint32(t.header[48:], flags)
	return int64(t.done), nil
}

// storeControl writes the control messages that fit into room, and gives descriptors to the received files.
func (t *transfer) storeControl(c *call, room []byte) (length int, complete bool) {
	complete = true
	store := func(level, kind uint32, data []byte) {
		free := len(room) - length - linux.CmsghdrSize
		if complete = complete && len(data) <= free; free >= 0 {
			length += copy(room[length:], appendControl(nil, level, kind, data[:min(len(data), free)]))
		}
	}
	_ = forEachControl(t.control, func(level, kind uint32, data []byte) error { // the kernel wrote them
		store(level, kind, data)
		return nil
	})
	var numbers []byte
	for _, f := range t.rights {
		if length+linux.CmsghdrSize+len(numbers)+4 > len(room) || !c.hasFreeDescriptor() {
			complete = false
			break
		}
		number, _ := c.install(f, t.flags&linux.MSG_CMSG_CLOEXEC != 0) // one is free
		numbers = binary.LittleEndian.AppendUint32(numbers, uint32(number))
	}
	if numbers != nil {
		store(linux.SOL_SOCKET, linux.SCM_RIGHTS, numbers)
	}
	return length, complete
}

func releaseAll(files []file) {
	for _, f := range files {
		release(f)
	}
}

// appendControl appends a struct cmsghdr with its data and padding.
func appendControl(b []byte, level, kind uint32, data []byte) []byte {
	b = binary.LittleEndian.AppendUint64(b, uint64(linux.CmsghdrSize+len(data)))
	b = append(appendUint32s(b, level, kind), data...)
	return append(b, make([]byte, -len(data)&7)...)
}

func appendUint32s(b []byte, values ...uint32) []byte {
	for _, v := range values {
		b = binary.LittleEndian.AppendUint32(b, v)
	}
	return b
}

// forEachControl visits control messages until one is malformed, or visit fails.
func forEachControl(b []byte, visit func(level, kind uint32, data []byte) error) error {
	for len(b) >= linux.CmsghdrSize {
		length := binary.LittleEndian.Uint64(b)
		if length < linux.CmsghdrSize || length > uint64(len(b)) {
			return linux.EINVAL
		}
		if err := visit(binary.LittleEndian.Uint32(b[8:]), binary.LittleEndian.Uint32(b[12:]), b[linux.CmsghdrSize:length]); err != nil {
			return err
		}
		b = b[min((length+7)&^7, uint64(len(b))):]
	}
	return nil
}

func sendMessages(c *call, s socket) (int64, error)    { return c.transferBatch(s, true, 0) }
func receiveMessages(c *call, s socket) (int64, error) { return c.transferBatch(s, false, 0) }

// transferBatch sends or receives the array of struct mmsghdr in argument 1, from an index on. It ignores recvmmsg's timeout,
// which Linux checks only between messages.
func (c *call) transferBatch(s socket, sending bool, done int64) (int64, error) {
	const most = 1024
	flags, events, perform := c.args[3], linux.Readable, (*transfer).receive
	if sending {
		events, perform = linux.Writable, (*transfer).send
	}
	headers := c.bytes(1, linux.MmsghdrSize*uint64(min(uint32(c.args[2]), most)))
	for header := range slices.Chunk(headers[linux.MmsghdrSize*done:], linux.MmsghdrSize) {
		if done > 0 && s.poll()&linux.POLLERR != 0 { // the next call reports it
			break
		}
		t := c.newTransfer(s, flags|linux.MSG_DONTWAIT)
		n, err := int64(0), t.decodeHeader(c, header, sending)
		if err == nil {
			n, err = perform(t, c)
		}
		waits := flags&linux.MSG_DONTWAIT == 0 && (flags&linux.MSG_WAITFORONE == 0 || done == 0) && c.mayBlock(s)
		switch {
		case errnoOf(err) == linux.EAGAIN && waits:
			return c.awaitEvents(s, events, func(c *call) (int64, error) { return c.transferBatch(s, sending, done) })
		case err != nil && done == 0:
			return 0, err
		case err != nil:
			return done, nil
		}
		binary.LittleEndian.PutUint32(header[linux.MsghdrSize:], uint32(n))
		if done++; sending && len(t.data) > 0 { // a stream took only a part
			break
		}
	}
	return done, nil
}
