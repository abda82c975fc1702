//go:build bugs

// Package native reproduces a bug of Watermill without seedbed. The test fails with "BUG:" while the bug exists.
package native

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/ThreeDotsLabs/watermill/message"
	"github.com/ThreeDotsLabs/watermill/pubsub/gochannel"
)

func TestHandlerOutlivesRouter(t *testing.T) {
	for round := 1; round <= 2000; round++ {
		if closeBusyRouter(t) {
			t.Fatalf("BUG: a handler ran after Close had returned nil, in shutdown %d", round)
		}
	}
}

// closeBusyRouter closes a router while a message is on its way, and reports whether its handler ran after that.
func closeBusyRouter(t *testing.T) bool {
	pubSub := gochannel.NewGoChannel(gochannel.Config{}, nil)
	router, err := message.NewRouter(message.RouterConfig{}, nil)
	check(t, err)
	var closed, ranLate atomic.Bool
	router.AddConsumerHandler("handler", "topic", pubSub, func(*message.Message) error {
		time.Sleep(5 * time.Millisecond)
		ranLate.Store(closed.Load())
		return nil
	})
	stopped := make(chan error, 1)
	go func() { stopped <- router.Run(t.Context()) }()
	<-router.Running()

	check(t, pubSub.Publish("topic", message.NewMessage("1", nil)))
	check(t, router.Close())
	check(t, <-stopped)
	closed.Store(true)
	time.Sleep(10 * time.Millisecond)
	return ranLate.Load()
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
