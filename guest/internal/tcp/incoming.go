package tcp

import (
	"bytes"
	"slices"
)

// initialWindow is the most that a connection offers before any data has arrived, so that a program can still shrink its buffer.
const initialWindow = 64 << 10

// incoming is the direction towards this end.
type incoming struct {
	unread bytes.Buffer
	window uint64  // how much unread data the connection takes
	next   uint64  // the position of the first byte that is missing; one more once the stream has ended
	early  []piece // in order, apart from each other, behind next
	end    uint64  // the stream's length, if lastSeen
	// limit is how far the peer may send, as it was told last. It never goes back, so what is unread or early fits into the window.
	limit    uint64
	told     uint64 // next, as the peer knows it
	lastSeen bool
	ended    bool // all has arrived
	discard  bool // the program reads no more, and what arrives is thrown away
}

// piece is a part of a stream that has arrived before what precedes it.
type piece struct {
	at   uint64
	data []byte
}

func (p piece) end() uint64 { return p.at + uint64(len(p.data)) }

// acceptData takes what has arrived; false if that brings the stream no further.
func (in *incoming) acceptData(p piece, last bool) bool {
	if last {
		in.lastSeen, in.end = true, p.end()
	}
	before := in.next
	if p.at > in.next {
		in.bufferOutOfOrder(p)
	} else {
		in.append(p)
		for len(in.early) > 0 && in.early[0].at <= in.next {
			in.append(in.early[0])
			in.early = slices.Delete(in.early, 0, 1)
		}
	}
	if in.lastSeen && in.next == in.end && !in.ended {
		in.ended = true
		in.next++
	}
	return in.next > before
}

func (in *incoming) append(p piece) {
	if in.ended || p.end() <= in.next {
		return
	}
	if !in.discard {
		in.unread.Write(p.data[in.next-p.at:])
	}
	in.next = p.end()
}

// bufferOutOfOrder keeps what is early, without the parts that are there: packets that are sent again may have other bounds.
func (in *incoming) bufferOutOfOrder(p piece) {
	from, _ := slices.BinarySearchFunc(in.early, p.at, func(e piece, at uint64) int {
		if e.at < at {
			return -1
		}
		return 1
	})
	if from > 0 {
		if known := in.early[from-1].end(); known > p.at {
			p = piece{known, p.data[min(known-p.at, uint64(len(p.data))):]}
		}
	}
	to := from
	for to < len(in.early) && in.early[to].end() <= p.end() {
		to++
	}
	if to < len(in.early) && in.early[to].at < p.end() {
		p.data = p.data[:in.early[to].at-min(p.at, in.early[to].at)]
	}
	if len(p.data) > 0 {
		in.early = slices.Replace(in.early, from, to, p)
	}
}

// windowEnd is how far the peer could send now.
func (in *incoming) windowEnd() uint64 {
	window := in.window
	if in.next == 0 {
		window = min(window, initialWindow)
	}
	return max(in.limit, in.next+window-min(window, uint64(in.unread.Len())))
}

// buildAck returns what a packet that leaves now says of this direction.
func (in *incoming) buildAck() (has uint64, room uint32) {
	in.told, in.limit = in.next, in.windowEnd()
	return in.next, uint32(in.limit - in.next)
}
