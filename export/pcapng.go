package export

import (
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/internal/inspect/wire"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// The block types and options of pcapng (draft-ietf-opsawg-pcapng) that are used here.
const (
	blockSection   = 0x0a0d0d0a
	blockInterface = 1
	blockNames     = 4
	blockPacket    = 6

	optionEnd         = 0
	optionComment     = 1
	optionApplication = 4 // of a section
	optionResolution  = 9 // of an interface's timestamps
	recordIPv4        = 1 // of names
	recordIPv6        = 2

	linkRawIP = 101
)

var errNoPackets = errors.New("these steps have no TCP or UDP packets; pcapng needs the trace of real programs that use the network, " +
	"recorded by a version that stores packets")

// pcapng writes each packet once, as its sender's interface would capture it: at the time that it left, whether it arrived or not.
// Its comment says what became of it. Faults, crashes and the violation are comments on the next packet. Virtual time 0 is the Unix epoch.
func (e *exporter) pcapng() error {
	packets := slices.DeleteFunc(slices.Clone(e.traffic.Packets), func(p *wire.Packet) bool { return !e.has(p.Step) })
	if len(packets) == 0 {
		return errNoPackets
	}
	slices.SortStableFunc(packets, wire.BySending)
	events, err := e.collectEvents()
	if err != nil {
		return err
	}
	e.writeCaptureHeader()
	e.writeBlock(blockNames, e.nameRecords(packets))
	frames := framer{sent: map[tcpDirection]uint64{}}
	for len(packets) > 0 {
		p := packets[0]
		var comments []string
		for ; len(packets) > 0 && wire.BySending(p, packets[0]) == 0; packets = packets[1:] {
			comments = append(comments, e.describeFate(packets[0]))
		}
		for ; len(events) > 0 && (events[0].At <= p.SentAt || len(packets) == 0); events = events[1:] {
			comments = append(comments, fmt.Sprintf("step %d at %s: %s", events[0].N, events[0].At, events[0].Text))
		}
		e.writePacket(p, frames.build(p), comments)
	}
	return nil
}

func (e *exporter) writeCaptureHeader() {
	const byteOrderMagic, version, unknownLength, nanoseconds = 0x1a2b3c4d, 1, 1<<64 - 1, 9
	section := binary.LittleEndian.AppendUint64(appendWords(nil, byteOrderMagic, version), unknownLength)
	section = appendComment(section, fmt.Sprintf("%s seed=%d: %s", e.header.Scenario, e.header.Seed, e.header.Verdict))
	section = appendOption(section, optionApplication, []byte("seedbed"))
	e.writeBlock(blockSection, appendOption(section, optionEnd, nil))
	link := appendOption(appendWords(nil, linkRawIP, 0), optionResolution, []byte{nanoseconds})
	e.writeBlock(blockInterface, appendOption(link, optionEnd, nil))
}

// collectEvents returns the steps of the window that explain gaps in the traffic, with the text of their comments.
func (e *exporter) collectEvents() (events []trace.Step, err error) {
	violation := e.violation()
	for s, err := range e.steps() {
		if err != nil {
			return nil, err
		}
		switch {
		case s.Kind == sim.KindFault:
			events = append(events, trace.Step{Step: s.Step, Text: e.heading(&s)})
		case s.Kind == sim.KindCrash, s.Kind == sim.KindPause, s.Kind == sim.KindResume, s.Kind == sim.KindBoot && s.Incarnation > 1:
			events = append(events, trace.Step{Step: s.Step, Text: e.header.Name(s.Node) + " " + e.heading(&s)})
		}
		if s.N == violation {
			events = append(events, trace.Step{Step: s.Step, Text: "VIOLATION " + e.header.Property + ": " + e.header.Detail})
		}
	}
	return events, nil
}

func (e *exporter) describeFate(p *wire.Packet) string {
	if p.Dropped {
		return fmt.Sprintf("dropped at step %d", p.Step)
	}
	return fmt.Sprintf("delivered at step %d, after %s", p.Step, time.Duration(p.At-p.SentAt))
}

// nameRecords maps the address of each node to its name.
func (e *exporter) nameRecords(packets []*wire.Packet) (records []byte) {
	nodes := map[netip.Addr]sim.NodeID{}
	for _, p := range packets {
		src, dst := addresses(p)
		nodes[src] = p.From
		if p.Connection != nil { // a datagram may go to a group
			nodes[dst] = p.To
		}
	}
	for _, addr := range slices.SortedFunc(maps.Keys(nodes), netip.Addr.Compare) {
		const maxName = 63
		kind, name := uint16(recordIPv6), cutText(oneLine(e.header.Name(nodes[addr])), maxName)
		if addr.Is4() {
			kind = recordIPv4
		}
		records = appendOption(records, kind, append(append(addr.AsSlice(), name...), 0))
	}
	return appendOption(records, optionEnd, nil)
}

func (e *exporter) writePacket(p *wire.Packet, frame []byte, comments []string) {
	missing := p.Length - len(p.Data) // beyond the trace's budget for payloads
	body := appendWords(nil, 0, uint32(p.SentAt>>32), uint32(p.SentAt), uint32(len(frame)), uint32(len(frame)+missing))
	body = appendPadded(body, frame)
	for _, text := range comments {
		body = appendComment(body, text)
	}
	e.writeBlock(blockPacket, appendOption(body, optionEnd, nil))
}

func (e *exporter) writeBlock(kind uint32, body []byte) {
	length := uint32(len(body) + 12) // with the type, and the length at both ends
	_, _ = e.w.Write(appendWords(append(appendWords(nil, kind, length), body...), length))
}

func appendComment(b []byte, text string) []byte {
	const maxComment = 2000
	return appendOption(b, optionComment, []byte(cutText(oneLine(text), maxComment)))
}

// cutText shortens a text to at most limit bytes, between two characters.
func cutText(text string, limit int) string {
	return strings.ToValidUTF8(text[:min(len(text), limit)], "")
}

func appendOption(b []byte, code uint16, value []byte) []byte {
	return appendPadded(appendWords(b, uint32(code)|uint32(len(value))<<16), value)
}

func appendPadded(b, data []byte) []byte {
	return append(append(b, data...), make([]byte, -len(data)&3)...)
}

func appendWords(b []byte, words ...uint32) []byte {
	for _, w := range words {
		b = binary.LittleEndian.AppendUint32(b, w)
	}
	return b
}
