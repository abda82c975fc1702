package trace

import (
	"bytes"
	"slices"

	"github.com/seedbed-sim/seedbed/internal/contract/packet"
	"github.com/seedbed-sim/seedbed/sim"
)

const (
	tagPackets       = 'P'
	packetBlockBytes = 1 << 20
	// payloadBudget bounds the size of a trace: later packets are stored without their data.
	payloadBudget = 64 << 20
)

// capture collects the TCP and UDP packets of a run. They are written after the last frame, so that [StripPackets] can cut them off.
type capture struct {
	encoder packet.Encoder
	blocks  [][]byte // compressed
	payload int      // bytes so far
}

func (c *capture) add(s *sim.Step) {
	if s.Kind != sim.KindDeliver && s.Kind != sim.KindDrop {
		return
	}
	message, ok := s.Payload.(packet.Capturer)
	if !ok {
		return
	}
	p := message.Capture()
	p.Step, p.Length = s.N, len(p.Data)
	if c.payload += p.Length; c.payload > payloadBudget {
		p.Data = nil
	}
	if c.encoder.Add(&p); c.encoder.Len() >= packetBlockBytes {
		c.flush()
	}
}

func (c *capture) flush() {
	if c.encoder.Len() == 0 {
		return
	}
	var block bytes.Buffer
	(&Writer{w: &block}).block(tagPackets, c.encoder.Flush(), maxBlock) // neither the buffer nor the limit can fail
	c.blocks = append(c.blocks, block.Bytes())
}

// writePackets ends the last frame, and writes the captured packets after it.
func (t *Writer) writePackets(c *capture) {
	c.flush()
	t.flush()
	for _, block := range c.blocks {
		t.packets = append(t.packets, t.offset)
		t.write(block)
	}
	c.blocks = nil
}

// Packets returns the TCP and UDP packets that real programs exchanged, in the order of their steps. Runs of models have none.
//
// Deprecated: For seedbed's own use. Export the trace as pcapng.
func (t *Reader) Packets() ([]packet.Packet, error) {
	var all []packet.Packet
	previous := int64(0)
	for _, offset := range t.packets {
		if offset <= previous {
			return nil, &CorruptError{-1, offset, "the blocks of packets are out of order"}
		}
		previous = offset
		block, err := t.block(-1, offset, tagPackets, 2*packetBlockBytes)
		if err != nil {
			return nil, err
		}
		list, err := packet.Decode(block)
		if err != nil {
			return nil, &CorruptError{-1, offset, err.Error()}
		}
		all = append(all, list...)
	}
	return all, nil
}

// StripPackets returns a trace without the packets of [Reader.Packets], which may be most of its size. All steps remain.
func StripPackets(file []byte) ([]byte, error) {
	t, err := Open(bytes.NewReader(file), int64(len(file)))
	if err != nil || len(t.packets) == 0 {
		return file, err
	}
	end := t.packets[0]
	if end < 0 || end > int64(len(file)) {
		return nil, &CorruptError{-1, end, "a block of packets lies outside the file"}
	}
	out := bytes.NewBuffer(slices.Clone(file[:end]))
	w := &Writer{w: out, offset: end}
	w.writeTail(tail{Outcome: t.header.Outcome, Frames: t.frames, Attachments: t.attachments})
	return out.Bytes(), w.err
}
