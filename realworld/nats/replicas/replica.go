package main

import (
	"fmt"
	"log"
	"slices"
	"strconv"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

// agree waits until all servers have the same messages, with all that were acknowledged. A server may be behind for a while.
func agree(servers []string, streams []stream) error {
	client := connect(servers...)
	logs := raftLogs{}
	for deadline := time.Now().Add(*patience); ; time.Sleep(5 * time.Second) {
		var err error
		for i := 0; i < len(streams) && err == nil; i++ {
			err = streams[i].compare(servers, client)
		}
		if err == nil {
			return nil
		}
		// A leader that was cut off drops what it could not commit one entry at a time, in seconds each. That ends, but may take minutes.
		if logs.haveShrunk(servers) {
			deadline = time.Now().Add(*patience)
		}
		if time.Now().After(deadline) {
			return err
		}
		log.Print("not yet: ", err)
	}
}

// compare says how the servers' replicas of a stream differ, or what they lack. Any server may answer when a client reads a message. So it
// reads all of them several times: if replicas differ, answers do.
func (s *stream) compare(servers []string, client jetstream.JetStream) error {
	last := make([]int, len(servers))
	for i, server := range servers {
		n, err := lastOf(server, s.name)
		if err != nil {
			return fmt.Errorf("%s at %s: %w", s.name, server, err)
		}
		if last[i] = n; n != last[0] {
			return fmt.Errorf("%s ends with message %d at %s, and with %d at %s", s.name, last[0], servers[0], n, server)
		}
	}
	first, err := read(client, s.name, last[0])
	if err != nil {
		return fmt.Errorf("%s: %w", s.name, err)
	}
	const more = 3
	for range more {
		texts, err := read(client, s.name, last[0])
		if err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		for k, text := range texts {
			if text != first[k] {
				return fmt.Errorf("servers differ: message %d of %s is %q and %q", k+1, s.name, min(first[k], text), max(first[k], text))
			}
		}
	}
	lost := slices.DeleteFunc(slices.Clone(s.acknowledged), func(text string) bool { return slices.Contains(first, text) })
	if len(lost) > 0 {
		return fmt.Errorf("%s lacks %s, and %d others that were acknowledged", s.name, lost[0], len(lost)-1)
	}
	return nil
}

// read returns the messages of a stream, each from whichever server answers. The text is empty where there is none.
func read(client jetstream.JetStream, stream string, last int) ([]string, error) {
	inbox := client.Conn().NewInbox()
	answers, err := client.Conn().SubscribeSync(inbox + ".*")
	if err != nil {
		return nil, err
	}
	defer func() { _ = answers.Unsubscribe() }()
	for k := range last {
		request := fmt.Sprintf(`{"seq": %d}`, k+1)
		if err := client.Conn().PublishRequest("$JS.API.DIRECT.GET."+stream, inbox+"."+strconv.Itoa(k), []byte(request)); err != nil {
			return nil, err
		}
	}
	texts := make([]string, last)
	for range last {
		message, err := answers.NextMsg(5 * time.Second)
		if err != nil {
			return nil, err
		}
		k, err := strconv.Atoi(message.Subject[len(inbox)+1:])
		if err != nil {
			return nil, err
		}
		texts[k] = string(message.Data)
	}
	return texts, nil
}
