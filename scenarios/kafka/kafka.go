// Package kafka has the scenarios of models/kafka: replication, consumer groups and transactions under faults, and the
// settings and historical protocols that lose data.
package kafka

import (
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/models/kafka"
)

// Scenarios are those of Kafka.
func Scenarios() []*harness.Scenario { return collect.Map(designs, design.newScenario) }

// design is a row of the table of scenarios.
type design struct {
	name, doc string
	workload  func(design, *harness.Scenario) (start func(*cluster))
	anomaly   string // the invariant that a demonstration violates
	settings
}

// settings are safe when zero.
type settings struct {
	cluster  kafka.Config
	topic    kafka.Topic
	producer kafka.ProducerConfig
	// powerLoss lets a crash take the page cache of any broker. Otherwise only n1 loses it, which is as much as
	// min.insync.replicas=2 tolerates, and on other brokers a crash only kills the process.
	powerLoss bool
}

var designs = []design{
	{
		name: "log", workload: useLog,
		doc: "Kafka's replication without fsync: no acknowledged record is lost, although one broker's page cache is.",
	}, {
		name: "flush", workload: useLog, settings: settings{cluster: kafka.Config{Flush: true}, powerLoss: true},
		doc: "Kafka with an fsync for each append survives power losses and disk errors on all brokers.",
	}, {
		name: "retention", workload: useLog, settings: settings{topic: kafka.Topic{RetentionRecords: 8}},
		doc: "Kafka's retention overtakes consumers, and deletes only what exceeds its limit.",
	}, {
		name: "groups", workload: useGroup,
		doc: "A Kafka consumer group processes every record at least once, through stalls and rebalances.",
	}, {
		name: "transactions", workload: useTransactions,
		doc: "Kafka's transactions are atomic, despite delayed requests, timeouts and competing producers.",
	}, {
		name: "compaction", workload: useTransactions, settings: settings{topic: kafka.Topic{Compact: true, DeleteRetention: tick}},
		doc: "Kafka's compaction keeps the latest committed value of each key.",
	}, {
		name: "exactly-once", workload: usePipeline,
		doc: "A consume-transform-produce loop with Kafka's transactions yields one output per input, in order.",
	}, {
		name: "acks-one", workload: useLog, anomaly: acknowledgedSurvives,
		settings: settings{producer: kafka.ProducerConfig{LeaderAck: true}},
		doc:      "A demonstration: with acks=1, a leader acknowledges records that its successor lacks.",
	}, {
		name: "min-isr-one", workload: useLog, anomaly: acknowledgedSurvives, settings: settings{topic: kafka.Topic{MinISR: 1}},
		doc: "A demonstration: with min.insync.replicas=1, acks=all can mean a single page cache.",
	}, {
		name: "unclean-election", workload: useLog, anomaly: acknowledgedSurvives,
		settings: settings{topic: kafka.Topic{UncleanElection: true}},
		doc:      "A demonstration: an unclean election makes an incomplete replica the leader.",
	}, {
		name: "power-loss", workload: useLog, anomaly: acknowledgedSurvives, settings: settings{powerLoss: true},
		doc: "A demonstration: without fsync, records are lost if all in-sync replicas lose their page caches.",
	}, {
		name: "no-idempotence", workload: useLog, anomaly: storedOnce,
		settings: settings{producer: kafka.ProducerConfig{NoIdempotence: true}},
		doc:      "A demonstration: without idempotence, a producer's retry stores its record twice.",
	}, {
		name: "truncate-to-hwm", workload: useLog, anomaly: acknowledgedSurvives,
		settings: settings{cluster: kafka.Config{TruncateToHighWatermark: true}},
		doc:      "A demonstration: before KIP-101, a follower truncates to its stale high-water mark, and is then elected.",
	}, {
		name: "last-replica-standing", workload: useLog, anomaly: acknowledgedSurvives,
		settings: settings{cluster: kafka.Config{LastReplicaStanding: true}},
		doc:      "A demonstration: before KIP-966, the last in-sync replica loses its page cache and leads again.",
	}, {
		name: "late-end-txn", workload: useTransactions, anomaly: transactionsAreAtomic,
		settings: settings{producer: kafka.ProducerConfig{TransactionsV1: true}},
		doc:      "A demonstration: before KIP-890, a delayed EndTxn ends the producer's next transaction.",
	},
}
