package kafka

import (
	"fmt"

	"github.com/seedbed-sim/seedbed/sim"
)

// BrokerStarted says that a broker has recovered its logs.
type BrokerStarted struct {
	Epoch int64
}

func (f BrokerStarted) String() string { return fmt.Sprintf("BrokerStarted{epoch %d}", f.Epoch) }

// BrokerRegistered says that the controller knows of a restart. A new controller may repeat it.
type BrokerRegistered struct {
	Broker sim.NodeID
	Epoch  int64
}

func (f BrokerRegistered) String() string {
	return fmt.Sprintf("BrokerRegistered{%v epoch %d}", f.Broker, f.Epoch)
}

// Halted says that a disk error has stopped a broker until its next boot.
type Halted struct {
	Reason string
}

func (f Halted) String() string { return fmt.Sprintf("Halted{%s}", f.Reason) }

// PartitionChanged is a committed decision of the controller. A new controller may repeat it.
type PartitionChanged struct {
	Partition TopicPartition
	State     PartitionState
}

func (f PartitionChanged) String() string {
	return fmt.Sprintf("PartitionChanged{%v %v}", f.Partition, f.State)
}

// TopicDeleted says that a broker has learned of a deletion. Each broker repeats it at each boot.
type TopicDeleted struct {
	Topic      string
	Partitions int
	NextEpoch  int32 // the first leader epoch of a later topic of this name
}

func (f TopicDeleted) String() string { return fmt.Sprintf("TopicDeleted{%s}", f.Topic) }

// LeadsPartition says that a broker begins to lead, with a log that ends at End.
type LeadsPartition struct {
	Partition TopicPartition
	Epoch     int32
	End       int64
}

func (f LeadsPartition) String() string {
	return fmt.Sprintf("LeadsPartition{%v epoch %d from offset %d}", f.Partition, f.Epoch, f.End)
}

// FollowsPartition says that a broker begins to fetch in a leader epoch.
type FollowsPartition struct {
	Partition TopicPartition
	Leader    sim.NodeID
	Epoch     int32
}

func (f FollowsPartition) String() string {
	return fmt.Sprintf("FollowsPartition{%v leader %v epoch %d}", f.Partition, f.Leader, f.Epoch)
}

// ISRProposed says that a leader asks the controller to change the ISR.
type ISRProposed struct {
	Partition TopicPartition
	ISR       []sim.NodeID
}

func (f ISRProposed) String() string { return fmt.Sprintf("ISRProposed{%v %v}", f.Partition, f.ISR) }

// LogRecovered has the log with which a restarted broker resumes.
type LogRecovered struct {
	Partition TopicPartition
	Batches   []*Batch
}

func (f LogRecovered) String() string {
	return fmt.Sprintf("LogRecovered{%v %s}", f.Partition, DescribeBatches(f.Batches))
}

// LogAppended says that batches are in a replica's page cache.
type LogAppended struct {
	Partition TopicPartition
	Batches   []*Batch
}

func (f LogAppended) String() string {
	return fmt.Sprintf("LogAppended{%v %s}", f.Partition, DescribeBatches(f.Batches))
}

// LogTruncated says that a replica has dropped the batches from End on.
type LogTruncated struct {
	Partition TopicPartition
	End       int64
}

func (f LogTruncated) String() string {
	return fmt.Sprintf("LogTruncated{%v at %d}", f.Partition, f.End)
}

// LogStartAdvanced says that retention has deleted the records below Start.
type LogStartAdvanced struct {
	Partition TopicPartition
	Start     int64
}

func (f LogStartAdvanced) String() string {
	return fmt.Sprintf("LogStartAdvanced{%v to %d}", f.Partition, f.Start)
}

// LogCompacted says that compaction has removed records below End.
type LogCompacted struct {
	Partition TopicPartition
	End       int64
	Removed   int
}

func (f LogCompacted) String() string {
	return fmt.Sprintf("LogCompacted{%v below %d, %d removed}", f.Partition, f.End, f.Removed)
}

// HighWatermarkAdvanced says that a leader commits batches. Its successor may commit them again.
type HighWatermarkAdvanced struct {
	Partition TopicPartition
	Epoch     int32
	ISR       []sim.NodeID
	Batches   []*Batch
}

func (f HighWatermarkAdvanced) String() string {
	return fmt.Sprintf("HighWatermarkAdvanced{%v %s, ISR %v}", f.Partition, DescribeBatches(f.Batches), f.ISR)
}

// HighWatermarkReported says that a leader answers a request for the latest offset.
type HighWatermarkReported struct {
	Partition TopicPartition
	Epoch     int32
	Offset    int64
}

func (f HighWatermarkReported) String() string {
	return fmt.Sprintf("HighWatermarkReported{%v epoch %d: %d}", f.Partition, f.Epoch, f.Offset)
}

// RetryDeduplicated says that a leader has recognized a batch that it already has.
type RetryDeduplicated struct {
	Partition TopicPartition
	Batch     *Batch
}

func (f RetryDeduplicated) String() string {
	return fmt.Sprintf("RetryDeduplicated{%v %v}", f.Partition, f.Batch)
}

// RebalanceStarted says that the members of a generation must rejoin.
type RebalanceStarted struct {
	Group      string
	Generation int32
}

func (f RebalanceStarted) String() string {
	return fmt.Sprintf("RebalanceStarted{%s after generation %d}", f.Group, f.Generation)
}

// RebalanceCompleted says that the assignments of a generation are committed.
type RebalanceCompleted struct {
	Group      string
	Generation int32
	Members    int
}

func (f RebalanceCompleted) String() string {
	return fmt.Sprintf("RebalanceCompleted{%s generation %d of %d}", f.Group, f.Generation, f.Members)
}

// MemberRemoved says that a group has lost a member.
type MemberRemoved struct {
	Group, Member, Reason string
}

func (f MemberRemoved) String() string {
	return fmt.Sprintf("MemberRemoved{%s %s: %s}", f.Group, f.Member, f.Reason)
}

// TransactionDecided says that an outcome is committed, and markers follow. A new coordinator may repeat it.
type TransactionDecided struct {
	ID       string
	Producer Producer
	Outcome  Marker
}

func (f TransactionDecided) String() string {
	return fmt.Sprintf("TransactionDecided{%s %v %v}", f.ID, f.Producer, f.Outcome)
}

// TransactionTimedOut says that a coordinator aborts a transaction and fences its producer.
type TransactionTimedOut struct {
	ID       string
	Producer Producer
}

func (f TransactionTimedOut) String() string {
	return fmt.Sprintf("TransactionTimedOut{%s %v}", f.ID, f.Producer)
}
