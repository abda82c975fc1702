// Client runs the model queue on one nsqd through go-nsq. Each key is a topic with one channel.
package main

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/nsqio/go-nsq"
	"github.com/seedbed-sim/seedbed/sdk"
)

const tcpPort, httpPort = ":4150", ":4151"

func main() {
	var topics sync.Map
	sdk.Serve(func(ctx context.Context, op sdk.Op) (sdk.Result, error) {
		switch op.Kind {
		case "enqueue":
			return sdk.Result{}, publish(op)
		case "dequeue":
			t, _ := topics.LoadOrStore(op.Key, &topic{host: op.Node, name: op.Key, offers: make(chan string)})
			value, err := t.(*topic).dequeue(ctx)
			return sdk.Result{Value: value}, err
		}
		return sdk.Result{}, errors.ErrUnsupported
	})
}

// producers holds the *nsq.Producer of each logical client.
var producers sync.Map

// publish sends a message with PUB, MPUB or DPUB.
func publish(op sdk.Op) error {
	producer, err := nsq.NewProducer(op.Node+tcpPort, newConfig()) // connects on first use
	if err != nil {
		return err
	}
	stored, _ := producers.LoadOrStore(op.Client, producer)
	producer = stored.(*nsq.Producer)
	switch body := []byte(op.Value); sdk.Intn(4) {
	case 0:
		return producer.MultiPublish(op.Key, [][]byte{body})
	case 1:
		return producer.DeferredPublish(op.Key, 300*time.Millisecond, body)
	default:
		return producer.Publish(op.Key, body)
	}
}

func newConfig() *nsq.Config {
	config := nsq.NewConfig()
	config.HeartbeatInterval, config.ReadTimeout = 2*time.Second, 4*time.Second
	config.LookupdPollInterval = 500 * time.Millisecond // also the delay before reconnecting
	config.BackoffMultiplier, config.MaxBackoffDuration = 20*time.Millisecond, 200*time.Millisecond
	config.MaxAttempts = 0 // never discard a message
	config.MaxInFlight = sdk.Choose(1, 4)
	return config
}
