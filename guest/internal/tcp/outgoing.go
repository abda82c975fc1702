package tcp

// MaxSegment is the most data in a packet. Long messages arrive in parts, so that programs meet short reads.
const MaxSegment = 16 << 10

// outgoing is the direction from this end. Positions count bytes; the end of the stream has one, too.
type outgoing struct {
	// unacked is what was written and not acknowledged. Packets share it, so it is only ever appended to.
	unacked  []byte
	acked    uint64 // the position of the first byte that was not acknowledged
	next     uint64 // what is sent next; it goes back if packets were lost
	sent     uint64 // the position behind all that was ever sent
	written  uint64 // the position behind all that was written
	limit    uint64 // how far the peer takes it
	capacity int    // how much a program may write ahead of its peer
	ended    bool   // the program writes no more
}

func (out *outgoing) freeSpace() int { return max(out.capacity-len(out.unacked), 0) }

// hasAmpleRoom is Linux's condition for waking a writer: a third of the buffer is free.
func (out *outgoing) hasAmpleRoom() bool { return 2*out.freeSpace() >= len(out.unacked) }

func (out *outgoing) write(b []byte) int {
	b = b[:min(len(b), out.freeSpace())]
	if need := len(out.unacked) + len(b); need > cap(out.unacked) {
		const least = 512 // small messages share an allocation
		out.unacked = append(make([]byte, 0, max(2*need, least)), out.unacked...)
	}
	out.unacked = append(out.unacked, b...)
	out.written += uint64(len(b))
	return len(b)
}

// isAcked reports whether the peer has all, the end included.
func (out *outgoing) isAcked() bool { return out.ended && out.acked > out.written }

// isWaiting reports whether there is something that the peer does not have.
func (out *outgoing) isWaiting() bool {
	return len(out.unacked) > 0 || out.ended && out.acked <= out.written
}

// handleAck takes an acknowledgement; true if it lets more leave, or has less to be sent again.
func (out *outgoing) handleAck(has, limit uint64) bool {
	news := has > out.acked || limit > out.limit
	if has > out.acked {
		out.unacked = out.unacked[min(has-out.acked, uint64(len(out.unacked))):]
		out.acked, out.next = has, max(out.next, has)
	}
	out.limit = max(out.limit, limit)
	return news
}

// packet returns what a packet takes along whose data begins at a position; last if the stream ends with it.
func (out *outgoing) packet(at uint64) (data []byte, last bool) {
	if at > out.written {
		return nil, false
	}
	data = out.unacked[at-out.acked:]
	data = data[:min(uint64(len(data)), max(out.limit, at)-at, MaxSegment)]
	return data, out.ended && at+uint64(len(data)) == out.written
}
