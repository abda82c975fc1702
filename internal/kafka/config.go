package kafka

import (
	"cmp"
	"time"

	"github.com/seedbed-sim/seedbed/sim"
)

// The internal topics. The leader of one of their partitions coordinates the groups or transactions that hash to it.
const (
	OffsetsTopic      = "__consumer_offsets"
	TransactionsTopic = "__transaction_state"
)

// IsInternal reports whether a topic belongs to the coordinators.
func IsInternal(topic string) bool { return topic == OffsetsTopic || topic == TransactionsTopic }

// Config is shared by all brokers of a cluster. Only Brokers is required.
type Config struct {
	Brokers []sim.NodeID // at most 64; each is also a voter of the controller quorum
	Topics  []Topic      // exist from the start

	// AutoCreate, unless nil, is the template for topics that a MetadataRequest creates.
	AutoCreate *Topic
	// CoordinatorPartitions is the partition count of each internal topic. Default 1.
	CoordinatorPartitions int

	// Flush syncs each append (flush.messages=1). Without it, a partition survives MinISR-1 losses of a page cache.
	Flush bool

	// RetentionPaused, unless nil, reports whether expired records are kept for now. Kafka, too, may delete them much later.
	RetentionPaused func() bool

	// Tick is the period of heartbeats, idle replica fetches and timeout checks, so it sets the cost of an idle
	// cluster. Controller elections take 3 to 6 ticks. Default 250 ms.
	Tick           time.Duration
	SessionTimeout time.Duration // broker.session.timeout.ms; default 6 ticks
	ReplicaLag     time.Duration // replica.lag.time.max.ms; default 8 ticks
	RebalanceDelay time.Duration // group.initial.rebalance.delay.ms; default none

	// Historical protocols, which lose data.
	TruncateToHighWatermark bool // before KIP-101
	LastReplicaStanding     bool // before KIP-966
}

// Topic is the configuration of a topic. Only Name is required.
type Topic struct {
	Name       string
	Partitions int // default 1
	Replicas   int // default 3, or all brokers if there are fewer
	MinISR     int // min.insync.replicas; default a majority of Replicas, and at most Replicas

	UncleanElection bool // unclean.leader.election.enable

	Retention        time.Duration // retention.ms, from the time of the append; 0 means no limit
	RetentionRecords int           // like retention.bytes, but counts offsets; 0 means no limit
	Compact          bool          // cleanup.policy=compact
	DeleteRetention  time.Duration // delete.retention.ms; default 24 hours
}

func (c Config) withDefaults() Config {
	c.Tick = cmp.Or(c.Tick, 250*time.Millisecond)
	c.SessionTimeout = cmp.Or(c.SessionTimeout, 6*c.Tick)
	c.ReplicaLag = cmp.Or(c.ReplicaLag, 8*c.Tick)
	c.CoordinatorPartitions = cmp.Or(c.CoordinatorPartitions, 1)
	return c
}

func (t Topic) withDefaults(brokers int) Topic {
	t.Partitions = cmp.Or(t.Partitions, 1)
	t.Replicas = cmp.Or(t.Replicas, min(3, brokers))
	t.MinISR = min(cmp.Or(t.MinISR, t.Replicas/2+1), t.Replicas)
	t.DeleteRetention = cmp.Or(t.DeleteRetention, 24*time.Hour)
	return t
}

// MaxPartitions bounds the partitions of a topic, so that one request cannot exhaust the simulator's memory.
const MaxPartitions = 1024

// Validate returns the error with which a cluster of this size refuses to create the topic.
//
// Deprecated: For seedbed's own use. Brokers validate each topic that they create.
func (t Topic) Validate(brokers int) Code {
	switch {
	case !isTopicName(t.Name) || IsInternal(t.Name):
		return InvalidTopic
	case t.Partitions < 0 || t.Partitions > MaxPartitions:
		return InvalidPartitions
	case t.Replicas < 0 || t.Replicas > brokers:
		return InvalidReplicationFactor
	case t.MinISR < 0 || t.Retention < 0 || t.RetentionRecords < 0 || t.DeleteRetention < 0:
		return InvalidConfig
	}
	return None
}

func isTopicName(name string) bool {
	for _, c := range name {
		legal := 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' || c == '.' || c == '_' || c == '-'
		if !legal {
			return false
		}
	}
	return name != "" && name != "." && name != ".." && len(name) <= 249
}
