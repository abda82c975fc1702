package main

import (
	"context"
	"log"
	"os"
	"sync"
	"time"

	"github.com/IBM/sarama"
)

func relayWithSarama(ctx context.Context, brokers []string, transactional bool) error {
	config, err := configureSarama(transactional)
	if err != nil {
		return err
	}
	producer, err := sarama.NewSyncProducer(brokers, config)
	if err != nil {
		return err
	}
	consumer, err := sarama.NewConsumerGroup(brokers, group, config)
	for err == nil { // each call lasts for one generation of the group
		err = consumer.Consume(ctx, []string{source}, &copier{producer: producer})
	}
	return err
}

func configureSarama(transactional bool) (*sarama.Config, error) {
	if *verbose {
		sarama.Logger = log.Default()
	}
	c := sarama.NewConfig()
	c.Version = sarama.V3_6_0_0
	c.Net.DialTimeout, c.Net.ReadTimeout, c.Net.MaxOpenRequests = dialTimeout, sessionTimeout+2*time.Second, 1
	c.Producer.RequiredAcks, c.Producer.Return.Successes = sarama.WaitForAll, true
	c.Consumer.Offsets.Initial, c.Consumer.IsolationLevel = sarama.OffsetOldest, sarama.ReadCommitted
	c.Consumer.Group.Session.Timeout, c.Consumer.Group.Rebalance.Timeout = sessionTimeout, sessionTimeout
	c.Consumer.Group.Heartbeat.Interval = time.Second
	if transactional {
		host, err := os.Hostname()
		if err != nil {
			return nil, err
		}
		c.Producer.Idempotent, c.Consumer.Offsets.AutoCommit.Enable = true, false
		c.Producer.Transaction.ID, c.Producer.Transaction.Timeout = group+"-"+host, 5*time.Second
	}
	return c, c.Producer.Compression.UnmarshalText([]byte(*compression))
}

// copier handles the partitions of one generation.
type copier struct {
	producer    sarama.SyncProducer
	transaction sync.Mutex // a producer has one at a time
}

func (*copier) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (*copier) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (c *copier) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for last := range claim.Messages() {
		copies := []*sarama.ProducerMessage{copyMessage(last)}
		for len(claim.Messages()) > 0 {
			last = <-claim.Messages()
			copies = append(copies, copyMessage(last))
		}
		send := c.sendAndMark
		if c.producer.IsTransactional() {
			send = c.sendInTransaction
		}
		if err := send(session, copies, last); err != nil {
			log.Fatal(err) // the next process aborts an open transaction, and resumes at the committed offset
		}
	}
	return nil
}

func copyMessage(m *sarama.ConsumerMessage) *sarama.ProducerMessage {
	return &sarama.ProducerMessage{Topic: destination, Key: sarama.ByteEncoder(m.Key), Value: sarama.ByteEncoder(m.Value)}
}

func (c *copier) sendAndMark(session sarama.ConsumerGroupSession, copies []*sarama.ProducerMessage, last *sarama.ConsumerMessage) error {
	if err := c.producer.SendMessages(copies); err != nil {
		return err
	}
	session.MarkMessage(last, "")
	return nil
}

func (c *copier) sendInTransaction(session sarama.ConsumerGroupSession, copies []*sarama.ProducerMessage, last *sarama.ConsumerMessage) error {
	c.transaction.Lock()
	defer c.transaction.Unlock()
	if err := c.producer.BeginTxn(); err != nil {
		return err
	}
	if err := c.producer.SendMessages(copies); err != nil {
		return err
	}
	// With the generation, the coordinator fences a member that has lost the partition.
	member := sarama.NewConsumerGroupMetadataFromSession(session, group, nil)
	if err := c.producer.AddMessageToTxnWithGroupMetadata(last, member, nil); err != nil {
		return err
	}
	return c.producer.CommitTxn()
}
