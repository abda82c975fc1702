package kafka

import (
	"hash/crc32"
	"time"

	"github.com/seedbed-sim/seedbed/sim"
)

// A coordinator changes its state when it appends a record to its partition, and responds once that is committed. Its
// successor replays the log. The key of a record is its type.
const (
	groupRecord   = "group"
	offsetRecord  = "offset"
	txnRecord     = "transaction"
	barrierRecord = "barrier" // changes nothing, but its commit proves that the coordinator had not been deposed
)

// writeTimeout is Kafka's default for offsets.commit.timeout.ms.
const writeTimeout = 5 * time.Second

func (b *Broker) coordinatorPartition(topic, key string) TopicPartition {
	return TopicPartition{topic, int32(crc32.ChecksumIEEE([]byte(key)) % uint32(b.config.CoordinatorPartitions))}
}

func (q *FindCoordinatorRequest) serve(b *Broker, reply func(Response)) {
	topic := OffsetsTopic
	if q.Transaction {
		topic = TransactionsTopic
	}
	if p := b.image.findPartition(b.coordinatorPartition(topic, q.Key)); b.ready && p.Leader != sim.Nobody {
		reply(&FindCoordinatorResponse{Coordinator: p.Leader})
	} else {
		reply(&FindCoordinatorResponse{Err: CoordinatorNotAvailable})
	}
}

func (b *Broker) findCoordinator(topic, key string) (*leader, Code) {
	switch l, err := b.findLeader(b.coordinatorPartition(topic, key), NoEpoch); {
	case err != None:
		return nil, NotCoordinator
	case l.underMinISR():
		return nil, CoordinatorNotAvailable
	case l.highWatermark < l.epochStart:
		return nil, CoordinatorLoadInProgress
	default:
		return l, None
	}
}

func (l *leader) appendState(recordType string, value []byte) {
	l.appendBatch(Batch{Records: []Record{{Key: []byte(recordType), Value: value}}})
}

// awaitState calls done when the coordinator's present state is committed.
func (l *leader) awaitState(done func(Code)) {
	l.awaitCommit(l.end(), l.now()+writeTimeout, func(err Code) { done(toCoordinatorError(err)) })
}

func toCoordinatorError(err Code) Code {
	switch err {
	case NotLeaderOrFollower:
		return NotCoordinator
	case RequestTimedOut, NotEnoughReplicas:
		return CoordinatorNotAvailable
	}
	return err
}

// decodeRecords returns the records of one type in a batch of an internal topic.
func decodeRecords[T any](b *Batch, recordType string, fields func(*T, *codec)) (values []*T) {
	for i := range b.Records {
		if r := &b.Records[i]; string(r.Key) == recordType {
			v := new(T)
			new(codec).decodeString(string(r.Value), func(c *codec) { fields(v, c) })
			values = append(values, v)
		}
	}
	return values
}
