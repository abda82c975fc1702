package kafka

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	model "github.com/seedbed-sim/seedbed/internal/kafka"
	"github.com/seedbed-sim/seedbed/sim"
)

// Codes that only the front end returns.
const (
	unknownServerError       model.Code = -1
	corruptMessage           model.Code = 2
	replicaNotAvailable      model.Code = 9
	networkException         model.Code = 13
	unsupportedSASLMechanism model.Code = 33
	illegalSASLState         model.Code = 34
	unsupportedVersion       model.Code = 35
	notController            model.Code = 41
	storageError             model.Code = 56
	saslAuthenticationFailed model.Code = 58
	fetchSessionIDNotFound   model.Code = 70
)

// nameCode prefers the model's names, since kerr has the former name of NOT_LEADER_OR_FOLLOWER.
func nameCode(code model.Code) string {
	if known := kerr.TypedErrorForCode(int16(code)); known != nil && known.Code == int16(code) && code != model.NotLeaderOrFollower {
		return known.Message
	}
	return code.String()
}

// errorSet is the errors that a fault may inject into one type of request.
type errorSet struct {
	key   kmsg.Key
	codes []model.Code
}

var (
	leaderErrors      = []model.Code{model.NotLeaderOrFollower, model.UnknownTopicOrPartition, storageError}
	readErrors        = append(slices.Clip(leaderErrors), replicaNotAvailable, model.FencedLeaderEpoch, model.UnknownLeaderEpoch)
	coordinatorErrors = []model.Code{model.NotCoordinator, model.CoordinatorNotAvailable, model.CoordinatorLoadInProgress}
	transactionErrors = append(slices.Clip(coordinatorErrors), model.ConcurrentTransactions)
)

// retriableErrors are those with which a broker may refuse a valid request.
var retriableErrors = []errorSet{
	{kmsg.Produce, append(slices.Clip(leaderErrors),
		model.LeaderNotAvailable, model.RequestTimedOut, model.NotEnoughReplicas, corruptMessage, networkException)},
	{kmsg.Fetch, readErrors},
	{kmsg.OffsetCommit, append(slices.Clip(coordinatorErrors), model.RequestTimedOut)},
	{kmsg.ListOffsets, append(slices.Clip(readErrors), model.OffsetNotAvailable)},
	{kmsg.OffsetForLeaderEpoch, readErrors},
	{kmsg.Metadata, []model.Code{model.LeaderNotAvailable}},
	{kmsg.CreateTopics, []model.Code{notController, model.RequestTimedOut}},
	{kmsg.FindCoordinator, []model.Code{model.CoordinatorNotAvailable}},
	{kmsg.JoinGroup, coordinatorErrors},
	{kmsg.SyncGroup, coordinatorErrors[:2]},
	{kmsg.Heartbeat, coordinatorErrors[:2]},
	{kmsg.LeaveGroup, coordinatorErrors},
	{kmsg.OffsetFetch, append(slices.Clip(coordinatorErrors), model.UnstableOffsetCommit)},
	{kmsg.InitProducerID, transactionErrors},
	{kmsg.AddPartitionsToTxn, transactionErrors},
	{kmsg.AddOffsetsToTxn, transactionErrors},
	{kmsg.TxnOffsetCommit, coordinatorErrors},
	{kmsg.EndTxn, transactionErrors},
}

// convertInternalError returns the code that Kafka sends in place of one that it keeps from clients, since not all of them retry it.
// Those stay in retriableErrors because saved plans have them.
func convertInternalError(code model.Code) model.Code {
	switch code {
	case networkException:
		return model.NotEnoughReplicas
	case replicaNotAvailable:
		return model.NotLeaderOrFollower
	}
	return code
}

// ambiguousErrors are those that a broker may return for a write that takes effect.
var ambiguousErrors = []errorSet{
	{kmsg.Produce, []model.Code{model.RequestTimedOut, model.NotEnoughReplicasAfterAppend, model.NotLeaderOrFollower}},
	{kmsg.OffsetCommit, coordinatorErrors[:2]},
	{kmsg.EndTxn, coordinatorErrors[:2]},
}

// canReturn is false for an error that concerns a feature which the request does not use.
func canReturn(q kmsg.Request, code model.Code) bool {
	aboutEpoch := code == model.FencedLeaderEpoch || code == model.UnknownLeaderEpoch
	switch q := q.(type) {
	case *kmsg.FetchRequest:
		return !aboutEpoch || len(q.Topics) > 0 && len(q.Topics[0].Partitions) > 0 && q.Topics[0].Partitions[0].CurrentLeaderEpoch >= 0
	case *kmsg.ListOffsetsRequest:
		return !aboutEpoch || len(q.Topics) > 0 && len(q.Topics[0].Partitions) > 0 && q.Topics[0].Partitions[0].CurrentLeaderEpoch >= 0
	case *kmsg.OffsetFetchRequest:
		return code != model.UnstableOffsetCommit || q.RequireStable && len(q.Topics) > 0
	case *kmsg.InitProducerIDRequest:
		return code == model.CoordinatorLoadInProgress || q.TransactionalID != nil
	}
	return true
}

// buildFailure returns the response with which all of a request fails. actual is the model's, if the request was submitted.
func buildFailure(q model.Request, actual model.Response, code model.Code) model.Response {
	failAll := func(n int) model.Response { return &model.ErrorsResponse{Errs: repeat(code, n)} }
	switch q := q.(type) {
	case *model.ProduceRequest:
		return &model.ProduceResponse{Partitions: repeat(model.Produced{Err: code}, len(q.Partitions))}
	case *model.FetchRequest:
		return &model.FetchResponse{Partitions: repeat(model.Fetched{Err: code}, len(q.Partitions))}
	case *model.ListOffsetsRequest:
		none := model.ListedOffset{Err: code, Offset: -1, Timestamp: -1, LeaderEpoch: -1}
		return &model.ListOffsetsResponse{Partitions: repeat(none, len(q.Partitions))}
	case *model.OffsetForLeaderEpochRequest:
		return &model.OffsetForLeaderEpochResponse{Partitions: repeat(model.EpochEnd{Err: code, Epoch: -1, End: -1}, len(q.Partitions))}
	case *model.MetadataRequest:
		return hideLeaders(*actual.(*model.MetadataResponse), code)
	case *model.FindCoordinatorRequest:
		return &model.FindCoordinatorResponse{Err: code}
	case *model.JoinGroupRequest:
		return &model.JoinGroupResponse{Err: code, Generation: -1, MemberID: q.MemberID}
	case *model.SyncGroupRequest:
		return &model.SyncGroupResponse{Err: code}
	case *model.OffsetFetchRequest:
		return failOffsetFetch(q, code)
	case *model.ChangeTopicsRequest:
		return failAll(len(q.Changes))
	case *model.OffsetCommitRequest:
		return failAll(len(q.Offsets))
	case *model.TxnOffsetCommitRequest:
		return failAll(len(q.Offsets))
	case *model.AddPartitionsToTxnRequest:
		return failAll(len(q.Partitions))
	case *model.InitProducerIDRequest, *model.EndTxnRequest:
		return &model.ProducerResponse{Err: code}
	case *model.HeartbeatRequest, *model.LeaveGroupRequest, *model.AddOffsetsToTxnRequest:
		return &model.ErrorResponse{Err: code}
	}
	panic(fmt.Sprintf("kafka: no failure for %T", q))
}

func failOffsetFetch(q *model.OffsetFetchRequest, code model.Code) *model.OffsetFetchResponse {
	if code != model.UnstableOffsetCommit {
		return &model.OffsetFetchResponse{Err: code}
	}
	r := &model.OffsetFetchResponse{Errs: repeat(code, len(q.Partitions))}
	for _, p := range q.Partitions {
		r.Offsets = append(r.Offsets, model.GroupOffset{Partition: p, Offset: -1, LeaderEpoch: -1})
	}
	return r
}

func hideLeaders(r model.MetadataResponse, code model.Code) *model.MetadataResponse {
	r.Topics = slices.Clone(r.Topics)
	for i := range r.Topics {
		partitions := slices.Clone(r.Topics[i].Partitions)
		for j := range partitions {
			partitions[j].Err, partitions[j].Leader = code, sim.Nobody
		}
		r.Topics[i].Partitions = partitions
	}
	return &r
}

func repeat[T any](value T, n int) []T { return slices.Repeat([]T{value}, n) }
