package report

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/json"
	"io"
	"net/http"
	"sync"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/internal/inspect/wire"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// pageTraffic is what page/traffic.js reads.
type pageTraffic struct {
	Packets     []uint64         `json:"packets"` // their steps, each as the difference from the one before
	Connections []pageConnection `json:"connections"`
	Messages    []pageMessage    `json:"messages"`
}

type pageConnection struct {
	Client string     `json:"client"`
	Server string     `json:"server"`
	State  wire.State `json:"state"`
}

type pageMessage struct {
	Text        string        `json:"text"`
	Kind        wire.Kind     `json:"kind"`
	Protocol    wire.Protocol `json:"protocol"`
	Bytes       int           `json:"bytes"`
	Connection  int           `json:"connection,omitempty"` // from 1
	Request     int           `json:"request,omitempty"`    // likewise
	Transaction int           `json:"transaction,omitempty"`
	Internal    bool          `json:"internal,omitempty"`
	SentAt      clock.Time    `json:"sent"`
	SentStep    uint64        `json:"sentStep"`
	Step        uint64        `json:"step"`
	Lost        bool          `json:"lost,omitempty"`
	Packets     []uint64      `json:"packets,omitempty"` // left out if Step is the only one
}

// encodeTraffic returns the messages of a run as compressed JSON, or nil if it has no packets.
func encodeTraffic(t *trace.Reader) ([]byte, error) {
	traffic, err := wire.Read(t)
	if err != nil || len(traffic.Packets) == 0 {
		return nil, err
	}
	page := pageTraffic{Connections: []pageConnection{}, Messages: []pageMessage{}}
	previous := uint64(0)
	for _, p := range traffic.Packets {
		page.Packets, previous = append(page.Packets, p.Step-previous), p.Step
	}
	for _, c := range traffic.Connections {
		page.Connections = append(page.Connections, pageConnection{c.ClientAddr.String(), c.ServerAddr.String(), c.State})
	}
	for _, m := range traffic.Messages {
		out := pageMessage{
			Text: m.Text, Kind: m.Kind, Protocol: m.Protocol, Bytes: m.Bytes, SentAt: m.SentAt, SentStep: m.SentStep, Step: m.Step, Lost: !m.Arrived,
			Transaction: m.Transaction(), Internal: traffic.IsInternal(m),
		}
		if m.Connection != nil {
			out.Connection = m.Connection.ID
		}
		if m.Request != nil {
			out.Request = m.Request.ID
		}
		if len(m.Packets) > 1 {
			out.Packets = m.Packets
		}
		page.Messages = append(page.Messages, out)
	}
	return compressJSON(page)
}

func compressJSON[T any](value T) ([]byte, error) {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	if err := json.NewEncoder(w).Encode(value); err != nil {
		return nil, err
	}
	err := w.Close()
	return b.Bytes(), err
}

// splitTrace divides a trace into the parts that a page holds: the steps, the messages in place of the packets, and the events. A
// file that does not open is left for the page to report.
func splitTrace(file []byte) (steps, traffic, events []byte, err error) {
	t, err := trace.Open(bytes.NewReader(file), int64(len(file)))
	if err != nil {
		return file, nil, nil, nil
	}
	traffic, trafficErr := encodeTraffic(t)
	first, last := t.Steps()
	operations, operationsErr := listOperations(t, first, last)
	events, eventsErr := encodeEvents(t, operations)
	steps, err = trace.StripPackets(file)
	return steps, traffic, events, cmp.Or(trafficErr, operationsErr, eventsErr, err)
}

// servePart answers with a part of a page, which it encodes at the first request.
func servePart(file io.ReaderAt, size int64, encode func(*trace.Reader) ([]byte, error)) http.HandlerFunc {
	part := sync.OnceValues(func() ([]byte, error) {
		t, err := trace.Open(file, size)
		if err != nil {
			return nil, err
		}
		return encode(t)
	})
	return func(w http.ResponseWriter, _ *http.Request) {
		data, err := part()
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		w.Header().Set("Content-Type", "application/gzip")
		_, _ = w.Write(data) // the browser may have gone
	}
}

// translatePacket replaces the text of a packet's step by the message that ends there, so that a story speaks of requests. It reports
// whether the step is a packet at which no message ends, such as an acknowledgement or a probe.
func (s *story) translatePacket(step *trace.Step) (transportOnly bool) {
	if step.Kind != sim.KindDeliver && step.Kind != sim.KindDrop || !s.traffic.IsPacket(step.N) {
		return false
	}
	var chosen *wire.Message
	for _, m := range s.traffic.EndingAt(step.N) {
		// A close often shares its packet with the last message, and says less.
		if !s.traffic.IsInternal(m) && m.Arrived == (step.Kind == sim.KindDeliver) && (chosen == nil || m.Kind != wire.Close) {
			chosen = m
		}
	}
	if chosen == nil {
		step.Text = ""
		return true
	}
	step.Text = chosen.Phrase()
	return false
}

// noteRequests records the last request or connection attempt of a client among the messages that end at a step.
func (s *story) noteRequests(step *trace.Step) {
	for _, m := range s.traffic.EndingAt(step.N) {
		if m.Kind == wire.Close || m.Kind == wire.Reset {
			continue
		}
		last := *step
		if last.Text = m.Phrase(); !m.Arrived {
			last.Kind = sim.KindDrop
		}
		s.asked[step.Peer] = last
	}
}

// describeRequest names a client's last request: by its text too, if that is a real program's.
func (s *story) describeRequest(step *trace.Step) string {
	if s.traffic.IsPacket(step.N) {
		return "its last request, " + brief(step.Text, mostText) + ","
	}
	return "its last request"
}

// lostUnit is what a count of drop steps counts: TCP retransmits, so a lost packet is not a lost message.
func (s *story) lostUnit() string {
	if len(s.traffic.Packets) > 0 {
		return "packets"
	}
	return "messages"
}
