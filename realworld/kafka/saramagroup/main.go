// Command saramagroup copies the topic orders to the topic copies, record by record. Unlike ../relay, it builds with old releases of
// sarama. It exits on an error that the client does not retry.
package main

import (
	"context"
	"flag"
	"log"
	"os"
	"strings"
	"time"

	"github.com/IBM/sarama"
)

var (
	commit     = flag.String("commit", "manual", "manual, auto or both")
	strategy   = flag.String("strategy", "range", "range, roundrobin or sticky")
	idempotent = flag.Bool("idempotent", false, "use the idempotent producer")
)

func main() {
	log.SetFlags(0)
	flag.Parse()
	brokers, config := strings.Split(os.Getenv("KAFKA_BROKERS"), ","), newConfig()
	producer, err := sarama.NewSyncProducer(brokers, config)
	if err != nil {
		log.Fatal(err)
	}
	group, err := sarama.NewConsumerGroup(brokers, "relay", config)
	for err == nil {
		err = group.Consume(context.Background(), []string{"orders"}, copier{producer})
	}
	log.Fatal(err)
}

func newConfig() *sarama.Config {
	c := sarama.NewConfig()
	c.Version = sarama.V2_8_0_0
	c.Net.DialTimeout, c.Net.ReadTimeout = 2*time.Second, 8*time.Second
	c.Producer.RequiredAcks, c.Producer.Return.Successes = sarama.WaitForAll, true
	if *idempotent {
		c.Producer.Idempotent, c.Net.MaxOpenRequests = true, 1
	}
	c.Consumer.Offsets.Initial, c.Consumer.Offsets.AutoCommit.Enable = sarama.OffsetOldest, *commit != "manual"
	group := &c.Consumer.Group
	group.Session.Timeout, group.Rebalance.Timeout, group.Heartbeat.Interval = 6*time.Second, 6*time.Second, time.Second
	for _, s := range []sarama.BalanceStrategy{
		sarama.NewBalanceStrategyRange(), sarama.NewBalanceStrategyRoundRobin(), sarama.NewBalanceStrategySticky(),
	} {
		if s.Name() == *strategy {
			group.Rebalance.GroupStrategies = []sarama.BalanceStrategy{s}
		}
	}
	return c
}

type copier struct{ producer sarama.SyncProducer }

func (copier) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (copier) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (c copier) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for {
		select {
		case <-session.Context().Done():
			return nil
		case <-time.After(2 * time.Second): // Commit does not retry, so an idle consumer has to
		case m, ok := <-claim.Messages():
			if !ok {
				return nil
			}
			copied := &sarama.ProducerMessage{Topic: "copies", Key: sarama.ByteEncoder(m.Key), Value: sarama.ByteEncoder(m.Value)}
			if _, _, err := c.producer.SendMessage(copied); err != nil {
				log.Fatal(err)
			}
			session.MarkMessage(m, "")
		}
		if *commit != "auto" {
			session.Commit()
		}
	}
}
