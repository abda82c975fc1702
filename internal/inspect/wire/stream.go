package wire

import (
	"cmp"
	"slices"
	"sort"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/contract/packet"
)

// stream is one direction of a connection. Positions count bytes, and the FIN counts as one.
type stream struct {
	data   []byte // from the start to the first gap in the recording, whether it arrived or not
	length int64  // of all that was sent
	closed bool   // a FIN was sent

	sent     []advance // how first transmissions extended the stream
	received []advance // how deliveries extended the part that the receiver had without gaps
	segments []*Packet // by offset
	reach    []int64   // for each segment, the furthest end of those up to it
}

// advance is a packet that brought a stream up to a position.
type advance struct {
	to int64
	by *Packet
}

func (p *Packet) start() int64 { return int64(p.Offset) }

func (p *Packet) end() int64 {
	if p.Kind == packet.FIN {
		return p.start() + int64(p.Length) + 1
	}
	return p.start() + int64(p.Length)
}

// newStream takes the packets of a connection in the order of their steps.
func newStream(packets []*Packet, fromClient bool, receiver *endpoint) *stream {
	s := &stream{}
	s.segments = collect.Filter(packets, func(p *Packet) bool { return p.FromClient == fromClient && p.end() > p.start() })
	byStep := slices.Clone(s.segments)
	slices.SortStableFunc(s.segments, BySending)
	for _, p := range s.segments {
		if p.end() > lastPosition(s.sent) {
			s.sent = append(s.sent, advance{p.end(), p})
			s.length, s.closed = p.start()+int64(p.Length), p.Kind == packet.FIN
		}
	}
	slices.SortStableFunc(s.segments, func(a, b *Packet) int { return cmp.Compare(a.Offset, b.Offset) })
	reach := int64(0)
	for _, p := range s.segments {
		reach = max(reach, p.end())
		s.reach = append(s.reach, reach)
		if known := int64(len(s.data)) - p.start(); known >= 0 && known < int64(len(p.Data)) {
			s.data = append(s.data, p.Data[known:]...)
		}
	}
	s.replayDeliveries(byStep, receiver)
	return s
}

// replayDeliveries does what the receiver did: it holds back segments that arrive before their predecessors.
func (s *stream) replayDeliveries(segments []*Packet, receiver *endpoint) {
	var early []*Packet // by offset
	for _, p := range segments {
		if !receiver.accepts(p) {
			continue
		}
		i := sort.Search(len(early), func(i int) bool { return early[i].Offset > p.Offset })
		early = slices.Insert(early, i, p)
		next := lastPosition(s.received)
		for ; len(early) > 0 && early[0].start() <= next; early = early[1:] {
			next = max(next, early[0].end())
		}
		if next > lastPosition(s.received) {
			s.received = append(s.received, advance{next, p})
		}
	}
}

func lastPosition(list []advance) int64 {
	if len(list) == 0 {
		return 0
	}
	return list[len(list)-1].to
}

// passing returns the index of the advance that includes the byte at a position, or len(list).
func passing(list []advance, position int64) int {
	return sort.Search(len(list), func(i int) bool { return list[i].to > position })
}

// sentAt is when the byte at a position, which must be in the stream, was first sent.
func (s *stream) sentAt(position int64) clock.Time {
	return s.sent[passing(s.sent, position)].by.SentAt
}

// locate fills in when and by which packets the bytes from start to end travelled. Start must be in the stream; end lies beyond it
// if the rest of the message was never sent.
func (s *stream) locate(m *Message, start, end int64) {
	first := s.sent[passing(s.sent, start)].by
	m.From, m.To, m.SentAt, m.SentStep = first.From, first.To, first.SentAt, first.SentStep
	last, failed, received := first, (*Packet)(nil), lastPosition(s.received)
	for i := sort.Search(len(s.reach), func(i int) bool { return s.reach[i] > start }); i < len(s.segments) && s.segments[i].start() < end; i++ {
		p := s.segments[i]
		if p.end() <= start {
			continue
		}
		m.Packets = append(m.Packets, p.Step)
		if p.Step > last.Step {
			last = p
		}
		if p.end() > received && (failed == nil || p.Step < failed.Step) {
			failed = p
		}
	}
	slices.Sort(m.Packets)
	if i := passing(s.received, end-1); i < len(s.received) && (end <= s.length || m.Kind == Close) {
		last, m.Arrived = s.received[i].by, true
	} else if failed != nil { // retransmissions may go on for minutes
		last = failed
	}
	m.At, m.Step = last.At, last.Step
}
