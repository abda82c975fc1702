package main

import (
	"context"
	"encoding/json"
	"net/http"
	"sync"
	"time"

	"github.com/nsqio/go-nsq"
	"github.com/seedbed-sim/seedbed/sdk"
)

// topic consumes one topic for all logical clients.
type topic struct {
	host, name string
	offers     chan string // unbuffered: a message that no dequeue takes remains nsqd's responsibility

	mu         sync.Mutex
	subscribed bool
}

// dequeue returns the next message, or "" if nsqd holds none.
func (t *topic) dequeue(ctx context.Context) (string, error) {
	if err := t.subscribe(); err != nil {
		return "", err
	}
	// The statistics miss a message that is moving between two queues, so one empty reading proves nothing.
	for emptyReadings := 0; emptyReadings < 2; {
		select {
		case value := <-t.offers:
			return value, nil
		case <-time.After(150 * time.Millisecond):
		}
		pending, err := t.countPending(ctx)
		if err != nil {
			return "", err
		}
		if emptyReadings++; pending > 0 {
			emptyReadings = 0
		}
	}
	return "", nil
}

// subscribe starts the consumer once. From then on, go-nsq must reconnect by itself.
func (t *topic) subscribe() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.subscribed {
		return nil
	}
	consumer, err := nsq.NewConsumer(t.name, "all", newConfig())
	if err != nil {
		return err
	}
	consumer.AddConcurrentHandlers(t, 2)
	if err := consumer.ConnectToNSQD(t.host + tcpPort); err != nil {
		consumer.Stop()
		return err
	}
	t.subscribed = true
	return nil
}

// HandleMessage finishes a message if a dequeue takes it, and requeues it otherwise.
func (t *topic) HandleMessage(m *nsq.Message) error {
	m.DisableAutoResponse()
	if sdk.Buggify("touch") {
		m.Touch()
	}
	select {
	case t.offers <- string(m.Body):
		m.Finish()
	case <-time.After(200 * time.Millisecond):
		requeue := m.RequeueWithoutBackoff
		if sdk.Buggify("back off") {
			requeue = m.Requeue
		}
		requeue(sdk.Choose(0, 500*time.Millisecond))
	}
	return nil
}

// countPending returns the number of the topic's messages that are queued, in flight or deferred.
func (t *topic) countPending(ctx context.Context) (int, error) {
	url := "http://" + t.host + httpPort + "/stats?format=json&include_clients=false&include_mem=false&topic=" + t.name
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return 0, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0, err
	}
	defer func() { _ = response.Body.Close() }()
	var stats struct {
		Topics []struct {
			Depth    int
			Channels []struct {
				Depth    int
				InFlight int `json:"in_flight_count"`
				Deferred int `json:"deferred_count"`
			}
		}
	}
	if err := json.NewDecoder(response.Body).Decode(&stats); err != nil {
		return 0, err
	}
	pending := 0
	for _, topic := range stats.Topics {
		pending += topic.Depth
		for _, channel := range topic.Channels {
			pending += channel.Depth + channel.InFlight + channel.Deferred
		}
	}
	return pending, nil
}
