package tcp

import "time"

// The payload of a segment over Ethernet with TCP timestamps, and the least that every IPv4 host must accept.
const (
	EthernetSegment = 1448
	MinimumSegment  = 536
)

const (
	// Only the start of a burst is split, and the rest arrives coalesced, as with receive offload. Otherwise a bulk transfer
	// would take thousands of times as many steps.
	maxParts     = 12
	maxTinyParts = 2 // below MinimumSegment
	// partGap lets the receiver read each part by itself, even on a link with constant latency.
	partGap = 500 * time.Microsecond
)

// splitter cuts a burst, which is a write with those that follow before it has left, under Middlebox.LimitSegments. The zero value
// cuts nothing.
type splitter struct {
	size     int
	parts    int           // that remain to be cut off
	resumeAt time.Duration // when the next part may leave; 0 unless one is waiting
}

func (s *splitter) beginBurst(size int) {
	s.size = size
	s.parts = maxParts
	if size < MinimumSegment {
		s.parts = maxTinyParts
	}
}

// cut returns the part of data that leaves now.
func (s *splitter) cut(data []byte, now time.Duration) []byte {
	if s.parts == 0 || len(data) <= s.size {
		return data
	}
	s.parts--
	s.resumeAt = now + partGap
	return data[:s.size]
}
