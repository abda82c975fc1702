// Watermill copies the topic orders to the topic copies with a Watermill router. Its handler is slow, and sometimes fails.
package main

import (
	"context"
	"errors"
	"flag"
	"log"
	"math/rand/v2"
	"os"
	"os/signal"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/IBM/sarama"
	"github.com/ThreeDotsLabs/watermill"
	"github.com/ThreeDotsLabs/watermill-kafka/v3/pkg/kafka"
	"github.com/ThreeDotsLabs/watermill/message"
	"github.com/ThreeDotsLabs/watermill/message/router/middleware"
)

var (
	wrapper  = flag.String("middleware", "none", "none, retry, or instant-ack, which loses messages")
	shutdown = flag.String("shutdown", "close", "on SIGTERM, close the router or cancel its context")

	brokers   = strings.Split(os.Getenv("KAFKA_BROKERS"), ",")
	logger    = watermill.NewStdLogger(false, false)
	marshaler = kafka.NewWithPartitioningMarshaler(func(_ string, m *message.Message) (string, error) {
		return m.Metadata.Get("key"), nil
	})
	routerStopped atomic.Bool
)

func main() {
	log.SetFlags(0)
	flag.Parse()
	router := must(message.NewRouter(message.RouterConfig{CloseTimeout: time.Hour}, logger))
	switch *wrapper {
	case "retry":
		router.AddMiddleware(middleware.Retry{MaxRetries: 2, InitialInterval: 10 * time.Millisecond}.Middleware)
	case "instant-ack":
		router.AddMiddleware(middleware.InstantAck)
	}
	router.AddHandler("copy", "orders", newSubscriber(), "copies", newPublisher(), copyOrder)

	ctx, _ := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	if *shutdown == "close" {
		context.AfterFunc(ctx, func() { log.Print("closed: ", router.Close()) })
		ctx = context.Background()
	}
	if err := router.Run(ctx); err != nil {
		log.Fatal(err)
	}
	routerStopped.Store(true)
	time.Sleep(200 * time.Millisecond) // a service would now release the resources that its handlers use
}

func copyOrder(order *message.Message) ([]*message.Message, error) {
	time.Sleep(rand.N(100 * time.Millisecond))
	if routerStopped.Load() {
		log.Print("a handler outlives the router")
	}
	if rand.N(10) == 0 {
		return nil, errors.New("transient failure")
	}
	key, _ := kafka.MessageKeyFromCtx(order.Context())
	copied := message.NewMessage(watermill.NewUUID(), order.Payload)
	copied.Metadata.Set("key", string(key))
	return []*message.Message{copied}, nil
}

func newSubscriber() *kafka.Subscriber {
	c := kafka.DefaultSaramaSubscriberConfig()
	c.Net.DialTimeout, c.Net.ReadTimeout = 2*time.Second, 8*time.Second
	c.Consumer.Offsets.Initial = sarama.OffsetOldest
	group := &c.Consumer.Group
	group.Session.Timeout, group.Rebalance.Timeout, group.Heartbeat.Interval = 6*time.Second, 6*time.Second, time.Second
	return must(kafka.NewSubscriber(kafka.SubscriberConfig{
		Brokers: brokers, Unmarshaler: marshaler, ConsumerGroup: "relay", OverwriteSaramaConfig: c,
	}, logger))
}

func newPublisher() *kafka.Publisher {
	c := kafka.DefaultSaramaSyncPublisherConfig()
	c.Net.DialTimeout, c.Net.ReadTimeout = 2*time.Second, 8*time.Second
	c.Producer.RequiredAcks = sarama.WaitForAll // the default waits only for the leader, whose failure then loses messages
	return must(kafka.NewPublisher(kafka.PublisherConfig{
		Brokers: brokers, Marshaler: marshaler, OverwriteSaramaConfig: c,
	}, logger))
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
