package main

import (
	"context"
	"log"
	"time"

	"github.com/segmentio/kafka-go"
)

func relayWithKafkaGo(ctx context.Context, brokers []string) error {
	writer := &kafka.Writer{
		Addr: kafka.TCP(brokers...), Topic: destination, Balancer: &kafka.Hash{}, BatchSize: 1,
		RequiredAcks: kafka.RequireAll, // the default is not to wait for any broker
	}
	if err := writer.Compression.UnmarshalText([]byte(*compression)); err != nil {
		return err
	}
	config := kafka.ReaderConfig{
		Brokers: brokers, GroupID: group, Topic: source, Dialer: &kafka.Dialer{Timeout: dialTimeout}, MaxWait: 2 * time.Second,
		SessionTimeout: sessionTimeout, RebalanceTimeout: sessionTimeout, HeartbeatInterval: time.Second, JoinGroupBackoff: time.Second,
		ErrorLogger: log.Default(),
	}
	if *verbose {
		config.Logger, writer.Logger = log.Default(), log.Default()
	}
	reader := kafka.NewReader(config)
	for {
		m, err := reader.FetchMessage(ctx) // ReadMessage would commit it at once
		if err != nil {
			return err
		}
		if err := writer.WriteMessages(ctx, kafka.Message{Key: m.Key, Value: m.Value}); err != nil {
			return err
		}
		if err := reader.CommitMessages(ctx, m); err != nil {
			return err
		}
	}
}
