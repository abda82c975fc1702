// Client performs the operations of the models log and queue on JetStream, and the actions of an operator.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/seedbed-sim/seedbed/sdk"
)

// Each model has one stream, named after it, with a subject for each key.
const (
	logStream   = "log"
	queueStream = "queue"
	worker      = "worker" // the durable consumer of queueStream
)

var streams = []string{logStream, queueStream}

func main() {
	for attempt := 0; ; attempt++ {
		err := createAssets(connect(fmt.Sprint("n", 1+attempt%3)))
		if err == nil {
			break
		}
		log.Printf("setup: %v", err) // a new cluster has no leader yet
		time.Sleep(250 * time.Millisecond)
	}
	sdk.Serve(perform)
}

func perform(ctx context.Context, op sdk.Op) (sdk.Result, error) {
	js := connect(op.Node)
	if !js.Conn().IsConnected() {
		return sdk.Result{}, fmt.Errorf("%w: not connected", sdk.ErrRefused)
	}
	if op.Model == "operator" {
		return sdk.Result{}, operate(ctx, js, op)
	}
	switch op.Kind {
	case "append", "enqueue":
		return publish(ctx, js, op)
	case "read":
		return readLog(ctx, js, op)
	case "poll":
		return pollLog(ctx, js, op)
	case "dequeue":
		return dequeue(ctx, js, op)
	}
	return sdk.Result{}, errors.ErrUnsupported
}

func subjectOf(op sdk.Op) string { return op.Model + "." + op.Key }

var connections sync.Map // of func() jetstream.JetStream, by URL

// connect returns a client that stays with one server. It dials on first use, since most spares never start.
func connect(url string) jetstream.JetStream {
	dial, _ := connections.LoadOrStore(url, sync.OnceValue(func() jetstream.JetStream {
		conn, err := nats.Connect(url, nats.IgnoreDiscoveredServers(), nats.ReconnectBufSize(-1),
			nats.RetryOnFailedConnect(true), nats.MaxReconnects(-1), nats.ReconnectWait(time.Second))
		if err != nil {
			log.Fatal(err)
		}
		js, err := jetstream.New(conn)
		if err != nil {
			log.Fatal(err)
		}
		return js
	}))
	return dial.(func() jetstream.JetStream)()
}

func streamConfig(name string, replicas int) jetstream.StreamConfig {
	config := jetstream.StreamConfig{
		Name: name, Subjects: []string{name + ".*"}, Replicas: replicas, AllowDirect: true,
		Duplicates: 1000 * time.Hour, // longer than any clock jump
	}
	if name == queueStream {
		config.Retention = jetstream.WorkQueuePolicy
	}
	return config
}

func createAssets(js jetstream.JetStream) error {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	for _, name := range streams {
		if _, err := js.CreateStream(ctx, streamConfig(name, 3)); err != nil {
			return err
		}
	}
	_, err := js.CreateOrUpdateConsumer(ctx, queueStream, jetstream.ConsumerConfig{Durable: worker, AckWait: 2 * time.Second})
	return err
}
