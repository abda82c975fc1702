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
	m.truncated = n < len(datagram)
	if m.flags&linux.MSG_TRUNC != 0 {
		return len(datagram)
	}
	return n
}

func (m *message) peeks() bool { return m.flags&linux.MSG_PEEK != 0 }

// transfer is a call that sends or receives one message. It lasts while the call is blocked.
type transfer struct {
	message
	socket  socket
	done    int                         // bytes so far
	header  []byte                      // the struct msghdr, if the call has one
	buffers [][]byte                    // if there are several, data is their concatenation
	source  [linux.SockaddrIn6Size]byte // saves an allocation for a received name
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

// await blocks the call, which takes the transfer away from the process.
func (t *transfer) await(c *call, events linux.Events, retry handler) (int64, error) {
	if c.transfer == t {
		c.transfer = nil
	}
	return c.awaitEvents(t.socket, events, retry)
}

// decodeHeader takes the buffers, and for sending the name and control messages, from a struct msghdr.
func (t *transfer) decodeHeader(c *call, b []byte, sending bool) (err error) {
	header := linux.DecodeMsghdr(b)
	switch {
	case header.Name != 0 && header.NameLength < 0:
		return linux.EINVAL
	case header.VectorCount > linux.UIO_MAXIOV:
		return linux.EMSGSIZE
	}
	buffers, err := c.vectors(header.Vectors, header.VectorCount)
	if err != nil {
		return err
	}
	t.header = b
	if len(buffers) == 1 {
		t.data = buffers[0]
	} else {
		t.data = bytes.Join(buffers, nil)
		t.buffers = buffers
	}
	if !sending {
		return nil
	}
	if header.Name != 0 {
		t.name = c.bytesAt(header.Name, min(uint64(header.NameLength), linux.SockaddrStorageSize))
	}
	t.control = c.bytesAt(header.Control, header.ControlLength)
	return nil
}

func sendTo(c *call, s socket) (_ int64, err error) {
	data, flags, nameAddress, nameLength := c.buffer(1), c.args[3], c.args[4], c.int32(5)
	t := c.newTransfer(s, flags)
	t.data = data
	if nameAddress != 0 {
		t.name, err = c.socketName(nameAddress, nameLength)
		if err != nil {
			return 0, err
		}
	}
	return t.send(c)
}

func sendMessage(c *call, s socket) (int64, error) {
	header, flags := c.bytes(1, linux.MsghdrSize), c.args[2]
	t := c.newTransfer(s, flags)
	if err := t.decodeHeader(c, header, true); err != nil {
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
	c.chargeCopy(n)
	if n > 0 {
		t.done += n
		t.data = t.data[n:]
		t.control = nil // it went with the first byte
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
	room, flags := c.buffer(1), c.args[3]
	t := c.newTransfer(s, flags)
	t.data = room
	return t.receive(c)
}

func receiveMessage(c *call, s socket) (int64, error) {
	header, flags := c.bytes(1, linux.MsghdrSize), c.args[2]
	t := c.newTransfer(s, flags)
	if err := t.decodeHeader(c, header, false); err != nil {
		return 0, err
	}
	return t.receive(c)
}

// receive fills the rest of the message. With MSG_WAITALL, a stream blocks until the buffer is full, or until an error,
// its end or descriptors arrive.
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
	t.data = all[t.done:]
	t.name = t.source[:0]
	t.control = nil
	n, err := t.socket.receive(&t.message)
	t.data = all
	t.done += n
	if t.peeks() && n > 0 {
		c.forgetUse(t.socket)
	}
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
	defer releaseAll(t.rights) // those without a descriptor are closed, also on EFAULT
	if t.header == nil {       // recvfrom
		nameAddress, lengthAddress := c.args[4], c.args[5]
		if nameAddress == 0 {
			return int64(t.done), nil
		}
		return int64(t.done), c.putSocketName(nameAddress, lengthAddress, t.name)
	}
	scatter(t.buffers, t.data[:min(t.done, len(t.data))])
	header := linux.DecodeMsghdr(t.header)
	if header.Name != 0 {
		copy(c.bytesAt(header.Name, min(uint64(header.NameLength), uint64(len(t.name)))), t.name)
		header.NameLength = int32(len(t.name))
	}
	var room []byte
	if header.Control != 0 && len(t.control)+len(t.rights) > 0 {
		room = c.bytesAt(header.Control, header.ControlLength)
	}
	length, complete := t.storeControl(c, room)
	header.ControlLength = uint64(length)
	header.Flags = t.flags & linux.MSG_CMSG_CLOEXEC
	if t.truncated {
		header.Flags |= linux.MSG_TRUNC
	}
	if !complete {
		header.Flags |= linux.MSG_CTRUNC
	}
	header.EncodeResults(t.header)
	return int64(t.done), nil
}

// storeControl writes the control messages that fit into room, and gives descriptors to the received files.
func (t *transfer) storeControl(c *call, room []byte) (length int, complete bool) {
	complete = true
	store := func(level, kind uint32, data []byte) {
		free := len(room) - length - linux.CmsghdrSize
		complete = complete && len(data) <= free
		if free >= 0 {
			length += copy(room[length:], linux.AppendControl(nil, level, kind, data[:min(len(data), free)]))
		}
	}
	_ = linux.ForEachControl(t.control, func(level, kind uint32, data []byte) error { // the kernel wrote them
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

// decodeAncillary decodes the control messages for a Unix socket. Without SCM_CREDENTIALS, the receiver sees the real IDs.
func (p *Process) decodeAncillary(control []byte) (a ancillary, err error) {
	const descriptorSize = 4
	a.credentials = linux.Ucred{PID: int32(p.pid), UID: p.Credentials().UID, GID: p.Credentials().GID}
	err = linux.ForEachControl(control, func(level, kind uint32, data []byte) error {
		switch {
		case level != linux.SOL_SOCKET:
			return nil
		case kind == linux.SCM_CREDENTIALS && len(data) == linux.UcredSize:
			a.credentials, _ = linux.Decode[linux.Ucred](data)
			return p.checkClaimedIdentity(a.credentials)
		case kind != linux.SCM_RIGHTS || len(a.rights)+len(data)/descriptorSize > maxRights:
			return linux.EINVAL
		}
		for ; len(data) >= descriptorSize; data = data[descriptorSize:] {
			f := p.lookUp(int32(binary.LittleEndian.Uint32(data)))
			if f == nil {
				return linux.EBADF
			}
			a.rights = append(a.rights, f)
		}
		return nil
	})
	return a, err
}

// checkClaimedIdentity lets root send as any existing process, and other users only as themselves.
func (p *Process) checkClaimedIdentity(claim linux.Ucred) error {
	own := p.Credentials()
	isOwn := int(claim.PID) == p.pid &&
		slices.Contains([]uint32{own.UID, own.EffectiveUID, own.SavedUID}, claim.UID) &&
		slices.Contains([]uint32{own.GID, own.EffectiveGID, own.SavedGID}, claim.GID)
	switch {
	case !isOwn && own.EffectiveUID != 0:
		return linux.EPERM
	case claim.PID == 0:
		return linux.ESRCH
	}
	_, err := p.findTarget(claim.PID)
	return err
}

// effectiveIdentity returns the credentials that a peer reads with SO_PEERCRED.
func (p *Process) effectiveIdentity() linux.Ucred {
	return linux.Ucred{PID: int32(p.pid), UID: p.Credentials().EffectiveUID, GID: p.Credentials().EffectiveGID}
}

func sendMessages(c *call, s socket) (int64, error)    { return c.transferBatch(s, true, 0) }
func receiveMessages(c *call, s socket) (int64, error) { return c.transferBatch(s, false, 0) }

// transferBatch sends or receives the array of struct mmsghdr in argument 1, from an index on. It ignores recvmmsg's timeout,
// which Linux checks only between messages.
func (c *call) transferBatch(s socket, sending bool, done int64) (int64, error) {
	address, count, flags := c.args[1], min(uint32(c.args[2]), linux.UIO_MAXIOV), c.args[3]
	events := linux.Readable
	perform := (*transfer).receive
	if sending {
		events = linux.Writable
		perform = (*transfer).send
	}
	headers := c.bytesAt(address, linux.MmsghdrSize*uint64(count))
	for header := range slices.Chunk(headers[linux.MmsghdrSize*done:], linux.MmsghdrSize) {
		if done > 0 && s.poll()&linux.POLLERR != 0 { // the next call reports it
			break
		}
		t := c.newTransfer(s, flags|linux.MSG_DONTWAIT)
		var n int64
		err := t.decodeHeader(c, header, sending)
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
		linux.EncodeMessageLength(header, uint32(n))
		done++
		if sending && len(t.data) > 0 { // a stream took only a part
			break
		}
	}
	return done, nil
}
