//go:build bugs

// Package native reproduces NSQ's open bugs without seedbed. Each test fails while its bug exists.
package native

import (
	"io"
	"log"
	"net"
	"testing"
	"time"

	"github.com/nsqio/go-nsq"
	"github.com/nsqio/nsq/nsqd"
)

func TestExitHangs(t *testing.T) {
	dir := t.TempDir()
	server := startServer(t, dir)
	conn, err := net.Dial("tcp", server.RealTCPAddr().String())
	check(t, err)
	time.Sleep(time.Second) // nsqd accepts the connection, and waits for the protocol's magic
	exited := make(chan struct{})
	go func() { server.Exit(); close(exited) }()
	select {
	case <-exited:
		return
	case <-time.After(5 * time.Second):
		t.Error("BUG: Exit has not returned after 5 s")
	}

	_, err = conn.Write(nsq.MagicV2)
	check(t, err)
	_, err = nsq.Publish("late", []byte("message")).WriteTo(conn)
	check(t, err)
	_, response, err := nsq.ReadUnpackedResponse(conn)
	check(t, err)
	check(t, conn.Close())
	<-exited
	server = startServer(t, dir)
	defer server.Exit()
	t.Logf("a later PUB got %q; after a restart its topic has %d messages", response, server.GetTopic("late").Depth())
}

func TestExitLosesMessages(t *testing.T) {
	const published = 100
	for round := 1; round <= 500; round++ {
		dir := t.TempDir()
		server := startServer(t, dir)
		topic := server.GetTopic("events")
		topic.GetChannel("all")
		for range published {
			check(t, topic.PutMessage(nsqd.NewMessage(topic.GenerateID(), []byte("message"))))
		}
		for range 8 {
			go requeueAll(server.RealTCPAddr().String())
		}
		time.Sleep(30 * time.Millisecond)
		server.Exit()

		server = startServer(t, dir)
		topic = server.GetTopic("events")
		check(t, topic.Pause()) // so that no message moves to the channel while we count
		kept := topic.Depth() + topic.GetChannel("all").Depth()
		server.Exit()
		if kept < published {
			t.Fatalf("BUG: shutdown %d kept %d of %d messages, none of which was finished", round, kept, published)
		}
	}
}

// requeueAll requeues each message that it receives, until the connection fails.
func requeueAll(address string) {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return
	}
	defer func() { _ = conn.Close() }()
	_, _ = io.WriteString(conn, "  V2SUB events all\nRDY 10\n")
	for {
		frame, data, err := nsq.ReadUnpackedResponse(conn)
		if err != nil || frame == nsq.FrameTypeError {
			return
		}
		if m, err := nsq.DecodeMessage(data); err == nil {
			_, _ = io.WriteString(conn, "REQ "+string(m.ID[:])+" 0\n")
		}
	}
}

// startServer starts nsqd as its main package does.
func startServer(t *testing.T, dir string) *nsqd.NSQD {
	options := nsqd.NewOptions()
	options.TCPAddress, options.HTTPAddress, options.HTTPSAddress = "127.0.0.1:0", "", ""
	options.DataPath, options.Logger = dir, log.New(io.Discard, "", 0)
	server, err := nsqd.New(options)
	check(t, err)
	check(t, server.LoadMetadata())
	go func() { _ = server.Main() }()
	return server
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
