//go:build bugs

package native

import (
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"time"

	"github.com/nsqio/go-nsq"
	"github.com/nsqio/nsq/nsqd"
)

func TestDuplicateStallsConsumer(t *testing.T) {
	server := startServer(t, t.TempDir())
	defer server.Exit()
	topic := server.GetTopic("events")
	id := topic.GenerateID()
	for range 2 { // as after an unclean exit, when a topic's disk queue replays a message that its channel already has
		check(t, topic.GetChannel("all").PutMessage(nsqd.NewMessage(id, []byte("message"))))
	}
	conn, err := net.Dial("tcp", server.RealTCPAddr().String())
	check(t, err)
	defer func() { _ = conn.Close() }()
	check(t, conn.SetDeadline(time.Now().Add(15*time.Second)))
	_, err = io.WriteString(conn, "  V2SUB events all\nRDY 1\n")
	check(t, err)

	for deliveries := 0; deliveries < 3; {
		frame, _, err := nsq.ReadUnpackedResponse(conn)
		if errors.Is(err, os.ErrDeadlineExceeded) {
			channel := server.GetStats("events", "all", true).Topics[0].Channels[0]
			t.Fatalf("BUG: delivery stops at depth %d; in flight: %d for the channel, but %d for its only client",
				channel.Depth, channel.InFlightCount, channel.Clients[0].(nsqd.ClientV2Stats).InFlightCount)
		}
		check(t, err)
		if frame == nsq.FrameTypeMessage {
			deliveries++
			_, err = nsq.Requeue(nsq.MessageID(id), 2*time.Second).WriteTo(conn)
			check(t, err)
		}
	}
}
