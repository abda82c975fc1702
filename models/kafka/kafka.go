// Package kafka models Apache Kafka: in-sync replication under a Raft controller, idempotent producers, consumer groups
// and transactions. It is not a client library: real programs use the kafka service of a cluster spec, which runs the
// same brokers behind the wire protocol.
//
// Add a [NewBroker] for each of Config.Brokers to a world with disks. Nodes made with sim.Spawn then use a [Client], and
// through it a [Producer] or a [Consumer].
package kafka

import (
	"errors"

	core "github.com/seedbed-sim/seedbed/internal/kafka"
	"github.com/seedbed-sim/seedbed/sim"
)

type (
	// Config is shared by all brokers of a cluster. README.md lists its fields, and those of Topic.
	Config = core.Config
	// Topic is the configuration of a topic.
	Topic = core.Topic
	// Partition names a partition by its Topic and Index.
	Partition = core.TopicPartition
)

// NewBroker returns a broker for one boot of a node. It panics if the configuration is invalid.
func NewBroker(c Config) sim.Node { return core.NewBroker(c) }

// Record is an entry of a partition. An empty key is null, and an empty value is a tombstone.
type Record struct {
	Key, Value string
	Partition  Partition // set by fetches, like Offset
	Offset     int64
}

// Errors that a caller can act on. After any error, a write may still take effect.
var (
	ErrOffsetOutOfRange = errors.New("kafka: the offset is out of range")
	ErrFenced           = errors.New("kafka: the producer is fenced")
)

func toError(code core.Code) error {
	switch code {
	case core.None:
		return nil
	case core.OffsetOutOfRange:
		return ErrOffsetOutOfRange
	case core.ProducerFenced, core.InvalidProducerEpoch:
		return ErrFenced
	}
	return errors.New("kafka: " + code.String())
}
