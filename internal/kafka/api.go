package kafka

import (
	"time"

	"github.com/seedbed-sim/seedbed/sim"
)

// Request is a pointer to one of this package's request types. An *XRequest is answered with an *XResponse unless its
// comment says otherwise. Lists in a response are parallel to those of the request. Both are immutable once submitted.
type Request interface {
	serve(b *Broker, reply func(Response))
}

// Response is a pointer to one of this file's response types.
type Response any

// ErrorResponse answers a request that has no result.
type ErrorResponse struct{ Err Code }

// ErrorsResponse has a code for each partition or topic of its request.
type ErrorsResponse struct{ Errs []Code }

// Special values of fields, as in Kafka's protocol.
const (
	NoEpoch  = -1 // as a current leader epoch, skips the check
	AcksAll  = -1
	Latest   = -1 // timestamps of ListOffsets
	Earliest = -2
	Newest   = -3 // the record with the highest timestamp
)

// MetadataRequest returns the broker's view of the cluster, which may be stale.
type MetadataRequest struct {
	Topics     []string // nil means all
	AutoCreate bool
}

// MetadataResponse answers a MetadataRequest.
type MetadataResponse struct {
	Brokers    []sim.NodeID // that are not fenced
	Controller sim.NodeID   // the responding broker, since each forwards to the active controller
	Topics     []TopicMetadata
}

// TopicMetadata describes a topic.
type TopicMetadata struct {
	Err        Code
	Topic      Topic // with defaults filled in
	Partitions []PartitionMetadata
}

// PartitionMetadata describes a partition.
type PartitionMetadata struct {
	Err           Code
	Leader        sim.NodeID // or Nobody
	LeaderEpoch   int32
	Replicas, ISR []sim.NodeID
}

// ProduceRequest appends batches. With Acks 0 it is answered as with 1, and the transport drops the response.
type ProduceRequest struct {
	TransactionalID string
	V2              bool // transaction version 2 (KIP-890): the broker adds the partition to the transaction
	Acks            int16
	Timeout         time.Duration
	Partitions      []ProducePartition
}

// ProducePartition is the batch for one partition.
type ProducePartition struct {
	Partition TopicPartition
	Batch     Batch
}

// ProduceResponse answers a ProduceRequest.
type ProduceResponse struct{ Partitions []Produced }

// Produced is the outcome for one batch.
type Produced struct {
	Err              Code
	Offset, LogStart int64
}

// FetchRequest is a consumer's fetch. It waits up to MaxWait for an error, or for MinBytes of batches.
type FetchRequest struct {
	MaxWait            time.Duration
	MinBytes, MaxBytes int // a MaxBytes of 0 means no limit; the first batch is returned whatever its size
	ReadCommitted      bool
	Partitions         []FetchPartition
}

// FetchPartition is a consumer's position.
type FetchPartition struct {
	Partition   TopicPartition
	LeaderEpoch int32 // the current one, or NoEpoch
	Offset      int64
	MaxBytes    int
}

// FetchResponse answers a FetchRequest.
type FetchResponse struct{ Partitions []Fetched }

// Fetched holds whole batches, so the first may begin before the requested offset.
type Fetched struct {
	Err                                 Code
	HighWatermark, LastStable, LogStart int64
	Aborted                             []AbortedTxn // with ReadCommitted
	Batches                             []*Batch
}

// AbortedTxn is the range of an aborted transaction in one partition.
type AbortedTxn struct{ ProducerID, FirstOffset, MarkerOffset int64 }

// ListOffsetsRequest looks offsets up by time.
type ListOffsetsRequest struct {
	ReadCommitted bool
	Partitions    []OffsetQuery
}

// OffsetQuery asks for the first offset at or after a timestamp, or for Latest, Earliest or Newest.
type OffsetQuery struct {
	Partition   TopicPartition
	LeaderEpoch int32 // the current one, or NoEpoch
	Timestamp   int64
}

// ListOffsetsResponse answers a ListOffsetsRequest.
type ListOffsetsResponse struct{ Partitions []ListedOffset }

// ListedOffset has -1 in fields without a value.
type ListedOffset struct {
	Err               Code
	Offset, Timestamp int64
	LeaderEpoch       int32
}

// OffsetForLeaderEpochRequest lets a consumer detect truncation (KIP-320).
type OffsetForLeaderEpochRequest struct{ Partitions []EpochQuery }

// EpochQuery asks where Epoch ends.
type EpochQuery struct {
	Partition   TopicPartition
	LeaderEpoch int32 // the current one, or NoEpoch
	Epoch       int32
}

// OffsetForLeaderEpochResponse answers an OffsetForLeaderEpochRequest.
type OffsetForLeaderEpochResponse struct{ Partitions []EpochEnd }

// EpochEnd is the latest epoch up to the requested one, and the offset after it.
type EpochEnd struct {
	Err   Code
	Epoch int32
	End   int64
}

// FindCoordinatorRequest locates the coordinator of a group or a transactional ID.
type FindCoordinatorRequest struct {
	Key         string
	Transaction bool
}

// FindCoordinatorResponse answers a FindCoordinatorRequest.
type FindCoordinatorResponse struct {
	Err         Code
	Coordinator sim.NodeID
}

// Membership identifies the sender of a group request. A consumer outside the group has generation -1.
type Membership struct {
	Group, MemberID, InstanceID string
	Generation                  int32
}

// Named is opaque data under a name: the metadata of a protocol, or the assignment of a member.
type Named struct {
	Name string
	Data []byte
}

// JoinGroupRequest is answered when the rebalance has gathered its members.
type JoinGroupRequest struct {
	Group, MemberID, InstanceID      string
	ClientID                         string // the prefix of a new member ID
	RequireMemberID                  bool   // version 4 and later: a new member first gets MemberIDRequired
	SessionTimeout, RebalanceTimeout time.Duration
	ProtocolType                     string
	Protocols                        []Named
}

// JoinGroupResponse answers a JoinGroupRequest.
type JoinGroupResponse struct {
	Err                                      Code
	Generation                               int32
	ProtocolType, Protocol, Leader, MemberID string
	Members                                  []JoinedMember // for the leader only
}

// JoinedMember is a member with its metadata for the chosen protocol.
type JoinedMember struct {
	MemberID, InstanceID string
	Metadata             []byte
}

// SyncGroupRequest is answered when the leader's assignments are committed.
type SyncGroupRequest struct {
	Member      Membership
	Assignments []Named // by member ID
}

// SyncGroupResponse answers a SyncGroupRequest.
type SyncGroupResponse struct {
	Err                    Code
	ProtocolType, Protocol string
	Assignment             []byte
}

// HeartbeatRequest is answered with an ErrorResponse.
type HeartbeatRequest struct{ Member Membership }

// LeaveGroupRequest removes one member, and is answered with an ErrorResponse.
type LeaveGroupRequest struct{ Group, MemberID, InstanceID string }

// GroupOffset is a group's position in a partition: the next offset to consume.
type GroupOffset struct {
	Partition   TopicPartition
	Offset      int64
	LeaderEpoch int32
	Metadata    string
}

// OffsetCommitRequest is answered with an ErrorsResponse.
type OffsetCommitRequest struct {
	Member  Membership
	Offsets []GroupOffset
}

// OffsetFetchRequest reads committed offsets.
type OffsetFetchRequest struct {
	Group         string
	Partitions    []TopicPartition // nil means all that have an offset
	RequireStable bool
}

// OffsetFetchResponse has offset -1 where none is committed. If Err is set, the lists are empty.
type OffsetFetchResponse struct {
	Err     Code
	Offsets []GroupOffset
	Errs    []Code
}

// InitProducerIDRequest is answered with a ProducerResponse. Any broker serves one without a transactional ID.
type InitProducerIDRequest struct {
	TransactionalID string
	Timeout         time.Duration // of transactions
	Producer        Producer      // the current one, if it recovers from an error (KIP-360)
}

// ProducerResponse has the ID and epoch to use from now on.
type ProducerResponse struct {
	Err      Code
	Producer Producer
}

// Txn identifies the sender of a transactional request.
type Txn struct {
	ID       string
	Producer Producer
	V2       bool // transaction version 2 (KIP-890): partitions are added implicitly, and EndTxn bumps the epoch
}

// AddPartitionsToTxnRequest is answered with an ErrorsResponse.
type AddPartitionsToTxnRequest struct {
	Txn        Txn
	Partitions []TopicPartition
}

// AddOffsetsToTxnRequest is answered with an ErrorResponse.
type AddOffsetsToTxnRequest struct {
	Txn   Txn
	Group string
}

// TxnOffsetCommitRequest goes to the group's coordinator, and is answered with an ErrorsResponse.
type TxnOffsetCommitRequest struct {
	Txn     Txn
	Member  Membership
	Offsets []GroupOffset
}

// EndTxnRequest is answered with a ProducerResponse once the decision is committed. The markers follow.
type EndTxnRequest struct {
	Txn    Txn
	Commit bool
}
