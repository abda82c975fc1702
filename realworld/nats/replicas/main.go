// Replicas publishes messages to several replicated streams, without waiting for one to be acknowledged before it sends the next. Then each
// message that was acknowledged must be in its stream, and all servers must have the same messages. It ends with 0 if that is so, and with
// 1 if not.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

var (
	names      = flag.String("servers", "n1,n2,n3", "names of the servers, with commas between them")
	count      = flag.Int("streams", 2, "how many streams there are")
	publishers = flag.Int("publishers", 2, "how many clients publish to each stream")
	duration   = flag.Duration("time", 55*time.Second, "for which they publish")
	pause      = flag.Duration("pause", 100*time.Millisecond, "time between two messages of a client")
	patience   = flag.Duration("patience", 90*time.Second, "time that the servers have to agree after that, or after a Raft log has last shrunk")
)

func main() {
	flag.Parse()
	until := time.Now().Add(*duration)
	servers := strings.Split(*names, ",")
	streams := make([]stream, *count)
	for i := range streams {
		streams[i].name = fmt.Sprintf("S%d", i+1)
		create(connect(servers...), streams[i].name)
	}
	log.Print("the streams are there")

	var group sync.WaitGroup
	for i := range streams {
		for p := range *publishers {
			group.Go(func() { streams[i].publish(connect(servers...), fmt.Sprintf("p%d", p+1), until) })
		}
	}
	group.Wait()
	log.Print("all messages are published")

	if err := agree(servers, streams); err != nil {
		fmt.Println("WRONG:", err)
		os.Exit(1)
	}
	fmt.Println("all servers have all messages")
}

// connect returns a client that uses one of the servers, and another if that fails.
func connect(servers ...string) jetstream.JetStream {
	urls := make([]string, len(servers))
	for i, server := range servers {
		urls[i] = "nats://" + server + ":4222"
	}
	patient := []nats.Option{nats.RetryOnFailedConnect(true), nats.MaxReconnects(-1), nats.IgnoreDiscoveredServers()}
	connection, err := nats.Connect(strings.Join(urls, ","), patient...)
	if err != nil {
		log.Fatal(err)
	}
	client, err := jetstream.New(connection)
	if err != nil {
		log.Fatal(err)
	}
	return client
}

// create makes a stream. A cluster that has just started has no leader to make it.
func create(client jetstream.JetStream, name string) {
	for {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		_, err := client.CreateOrUpdateStream(ctx, jetstream.StreamConfig{Name: name, Subjects: []string{name}, Replicas: 3, AllowDirect: true})
		cancel()
		if err == nil {
			return
		}
		log.Printf("create %s: %v", name, err)
		time.Sleep(250 * time.Millisecond)
		tryAnother(client)
	}
}

// tryAnother has a client go on with another server: one that the others do not reach still answers, but cannot help.
func tryAnother(client jetstream.JetStream) {
	if err := client.Conn().ForceReconnect(); err != nil {
		log.Print(err)
	}
}

// stream is one stream, with the messages that were acknowledged.
type stream struct {
	name string

	mutex        sync.Mutex
	acknowledged []string
}

// publish sends numbered messages. A message is sent once, so one that is not acknowledged may be in the stream or not.
func (s *stream) publish(client jetstream.JetStream, publisher string, until time.Time) {
	var group sync.WaitGroup
	var moved time.Time // to the server that the client uses
	for i := 1; time.Now().Before(until); i++ {
		text, began := fmt.Sprintf("%s-%d", publisher, i), time.Now()
		group.Go(func() {
			ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
			defer cancel()
			_, err := client.Publish(ctx, s.name, []byte(text))
			s.mutex.Lock()
			defer s.mutex.Unlock()
			if err == nil {
				s.acknowledged = append(s.acknowledged, text)
			} else if began.After(moved) { // and not one that the move itself has cut off
				log.Printf("%s: %s: %v", s.name, text, err)
				moved = time.Now()
				tryAnother(client)
			}
		})
		time.Sleep(*pause)
	}
	group.Wait()
}
