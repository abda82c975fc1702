package inspect

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"text/tabwriter"
	"time"

	"github.com/seedbed-sim/seedbed/cli/internal/app"
	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/internal/inspect/wire"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

type messageJSON struct {
	ID          int             `json:"id"`
	Kind        wire.Kind       `json:"kind"`
	Protocol    wire.Protocol   `json:"protocol"`
	Text        string          `json:"text"`
	From        string          `json:"from"`
	To          string          `json:"to"`
	Port        uint16          `json:"port"`
	Bytes       int             `json:"bytes"`
	Request     int             `json:"request,omitempty"`
	Transaction int             `json:"transaction,omitempty"`
	SentAt      clock.Time      `json:"sent_ns"`
	SentStep    uint64          `json:"sent_step"`
	Arrived     bool            `json:"arrived"`
	At          clock.Time      `json:"at_ns"`
	Step        uint64          `json:"step"`
	Packets     []uint64        `json:"packet_steps"`
	Connection  *connectionJSON `json:"connection,omitempty"`
}

type connectionJSON struct {
	ID     int        `json:"id"`
	Client string     `json:"client"`
	Server string     `json:"server"`
	State  wire.State `json:"state"`
}

// listMessages prints the messages that were under way between two steps. Unless node is nil, it must be their sender or receiver.
// A service's internal messages are listed only for one of its servers.
func listMessages(a *app.App, t *trace.Reader, first, last uint64, node *sim.NodeID, asJSON bool) error {
	traffic, err := wire.Read(t)
	if err != nil {
		return err
	}
	if len(traffic.Packets) == 0 {
		return errors.New("the trace has no TCP or UDP packets; --messages needs the trace of real programs that use the network, " +
			"recorded by a version that stores packets")
	}
	messages := slices.DeleteFunc(traffic.Messages, func(m *wire.Message) bool {
		if traffic.IsInternal(m) && (node == nil || !traffic.Backends[*node]) {
			return true
		}
		return m.Step < first || m.SentStep > last || node != nil && m.From != *node && m.To != *node
	})
	h := t.Header()
	if asJSON {
		return printMessagesJSON(a, &h, messages)
	}
	out := bufio.NewWriter(a.Stdout)
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "step\tsent\ttook\tfrom\tto\tconn\tmessage")
	for _, m := range messages {
		took, connection := "-", "-"
		if m.Arrived {
			took = time.Duration(m.At - m.SentAt).Round(100 * time.Microsecond).String()
		}
		if m.Connection != nil {
			connection = fmt.Sprint(m.Connection.ID)
		}
		if n := m.Transaction(); n > 0 {
			connection += fmt.Sprintf(" txn %d", n)
		}
		fmt.Fprintf(table, "%d\t%s\t%s\t%s\t%s\t%s\t%s\n", m.Step, m.SentAt, took, h.Name(m.From), h.Name(m.To), connection, m)
	}
	if err := table.Flush(); err != nil {
		return err
	}
	return out.Flush()
}

func printMessagesJSON(a *app.App, h *trace.Header, messages []*wire.Message) error {
	out := bufio.NewWriter(a.Stdout)
	lines := json.NewEncoder(out)
	lines.SetEscapeHTML(false)
	for _, m := range messages {
		line := messageJSON{
			ID: m.ID, Kind: m.Kind, Protocol: m.Protocol, Text: m.Text, From: h.Name(m.From), To: h.Name(m.To), Port: m.Port, Bytes: m.Bytes,
			SentAt: m.SentAt, SentStep: m.SentStep, Arrived: m.Arrived, At: m.At, Step: m.Step, Packets: m.Packets, Transaction: m.Transaction(),
		}
		if m.Request != nil {
			line.Request = m.Request.ID
		}
		if c := m.Connection; c != nil {
			line.Connection = &connectionJSON{c.ID, c.ClientAddr.String(), c.ServerAddr.String(), c.State}
		}
		if err := lines.Encode(line); err != nil {
			return err
		}
	}
	return out.Flush()
}
