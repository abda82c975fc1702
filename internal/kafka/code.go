package kafka

import "strconv"

// Code is an error code of Kafka's protocol.
type Code int16

// The codes that brokers return.
const (
	None                         Code = 0
	OffsetOutOfRange             Code = 1
	UnknownTopicOrPartition      Code = 3
	LeaderNotAvailable           Code = 5
	NotLeaderOrFollower          Code = 6
	RequestTimedOut              Code = 7
	MessageTooLarge              Code = 10
	OffsetMetadataTooLarge       Code = 12
	CoordinatorLoadInProgress    Code = 14
	CoordinatorNotAvailable      Code = 15
	NotCoordinator               Code = 16
	InvalidTopic                 Code = 17
	NotEnoughReplicas            Code = 19
	NotEnoughReplicasAfterAppend Code = 20
	InvalidRequiredAcks          Code = 21
	IllegalGeneration            Code = 22
	InconsistentGroupProtocol    Code = 23
	InvalidGroupID               Code = 24
	UnknownMemberID              Code = 25
	InvalidSessionTimeout        Code = 26
	RebalanceInProgress          Code = 27
	TopicAlreadyExists           Code = 36
	InvalidPartitions            Code = 37
	InvalidReplicationFactor     Code = 38
	InvalidConfig                Code = 40
	InvalidRequest               Code = 42
	OutOfOrderSequenceNumber     Code = 45
	InvalidProducerEpoch         Code = 47
	InvalidTxnState              Code = 48
	InvalidProducerIDMapping     Code = 49
	InvalidTransactionTimeout    Code = 50
	ConcurrentTransactions       Code = 51
	OperationNotAttempted        Code = 55
	FencedLeaderEpoch            Code = 74
	UnknownLeaderEpoch           Code = 75
	OffsetNotAvailable           Code = 78
	MemberIDRequired             Code = 79
	FencedInstanceID             Code = 82
	InvalidRecord                Code = 87
	UnstableOffsetCommit         Code = 88
	ProducerFenced               Code = 90
)

var codeNames = map[Code]string{
	None:                         "NONE",
	OffsetOutOfRange:             "OFFSET_OUT_OF_RANGE",
	UnknownTopicOrPartition:      "UNKNOWN_TOPIC_OR_PARTITION",
	LeaderNotAvailable:           "LEADER_NOT_AVAILABLE",
	NotLeaderOrFollower:          "NOT_LEADER_OR_FOLLOWER",
	RequestTimedOut:              "REQUEST_TIMED_OUT",
	MessageTooLarge:              "MESSAGE_TOO_LARGE",
	OffsetMetadataTooLarge:       "OFFSET_METADATA_TOO_LARGE",
	CoordinatorLoadInProgress:    "COORDINATOR_LOAD_IN_PROGRESS",
	CoordinatorNotAvailable:      "COORDINATOR_NOT_AVAILABLE",
	NotCoordinator:               "NOT_COORDINATOR",
	InvalidTopic:                 "INVALID_TOPIC_EXCEPTION",
	NotEnoughReplicas:            "NOT_ENOUGH_REPLICAS",
	NotEnoughReplicasAfterAppend: "NOT_ENOUGH_REPLICAS_AFTER_APPEND",
	InvalidRequiredAcks:          "INVALID_REQUIRED_ACKS",
	IllegalGeneration:            "ILLEGAL_GENERATION",
	InconsistentGroupProtocol:    "INCONSISTENT_GROUP_PROTOCOL",
	InvalidGroupID:               "INVALID_GROUP_ID",
	UnknownMemberID:              "UNKNOWN_MEMBER_ID",
	InvalidSessionTimeout:        "INVALID_SESSION_TIMEOUT",
	RebalanceInProgress:          "REBALANCE_IN_PROGRESS",
	TopicAlreadyExists:           "TOPIC_ALREADY_EXISTS",
	InvalidPartitions:            "INVALID_PARTITIONS",
	InvalidReplicationFactor:     "INVALID_REPLICATION_FACTOR",
	InvalidConfig:                "INVALID_CONFIG",
	InvalidRequest:               "INVALID_REQUEST",
	OutOfOrderSequenceNumber:     "OUT_OF_ORDER_SEQUENCE_NUMBER",
	InvalidProducerEpoch:         "INVALID_PRODUCER_EPOCH",
	InvalidTxnState:              "INVALID_TXN_STATE",
	InvalidProducerIDMapping:     "INVALID_PRODUCER_ID_MAPPING",
	InvalidTransactionTimeout:    "INVALID_TRANSACTION_TIMEOUT",
	ConcurrentTransactions:       "CONCURRENT_TRANSACTIONS",
	OperationNotAttempted:        "OPERATION_NOT_ATTEMPTED",
	FencedLeaderEpoch:            "FENCED_LEADER_EPOCH",
	UnknownLeaderEpoch:           "UNKNOWN_LEADER_EPOCH",
	OffsetNotAvailable:           "OFFSET_NOT_AVAILABLE",
	MemberIDRequired:             "MEMBER_ID_REQUIRED",
	FencedInstanceID:             "FENCED_INSTANCE_ID",
	InvalidRecord:                "INVALID_RECORD",
	UnstableOffsetCommit:         "UNSTABLE_OFFSET_COMMIT",
	ProducerFenced:               "PRODUCER_FENCED",
}

func (c Code) String() string {
	if name, ok := codeNames[c]; ok {
		return name
	}
	return "error " + strconv.Itoa(int(c))
}

// Retriable reports whether the same request may succeed later, possibly at another broker.
func (c Code) Retriable() bool {
	switch c {
	case UnknownTopicOrPartition, LeaderNotAvailable, NotLeaderOrFollower, RequestTimedOut, CoordinatorLoadInProgress,
		CoordinatorNotAvailable, NotCoordinator, NotEnoughReplicas, NotEnoughReplicasAfterAppend, ConcurrentTransactions,
		FencedLeaderEpoch, UnknownLeaderEpoch, OffsetNotAvailable, UnstableOffsetCommit:
		return true
	}
	return false
}
