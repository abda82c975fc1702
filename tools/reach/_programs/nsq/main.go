package main

import (
	"github.com/nsqio/go-nsq"
	"github.com/nsqio/nsq/nsqd"
)

func main() {
	options := nsqd.NewOptions()
	options.TCPAddress, options.HTTPAddress, options.HTTPSAddress = "n1:4150", "n1:4151", ""
	server := must(nsqd.New(options))
	go func() { check(server.Main()) }()
	producer := must(nsq.NewProducer("n1:4150", nsq.NewConfig()))
	check(producer.Publish("events", []byte("event")))
	consumer := must(nsq.NewConsumer("events", "all", nsq.NewConfig()))
	consumer.AddHandler(nsq.HandlerFunc(func(m *nsq.Message) error {
		if string(m.Body) == "event" {
			works("one client publishes a message and another receives it")
		}
		return nil
	}))
	check(consumer.ConnectToNSQD("n1:4150"))
	select {}
}
