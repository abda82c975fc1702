package kafka

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	model "github.com/seedbed-sim/seedbed/internal/kafka"
)

// api is a supported request.
type api struct {
	key            kmsg.Key
	oldest, newest int16
	serve          func(x *exchange)
}

// The versions from which requests follow transaction version 2 (KIP-890).
const (
	produceTxnV2 = 12
	endTxnV2     = 5 // of EndTxn and TxnOffsetCommit
)

// listAPIs stops before the versions that name topics by ID only, or batch several groups.
func listAPIs(transactionVersion int) []api {
	withheld := int16(2 - transactionVersion)
	return []api{
		newAPI(3, produceTxnV2-withheld, (*exchange).serveProduce),
		newAPI(4, 12, (*exchange).serveFetch),
		newAPI(1, 7, (*exchange).serveListOffsets),
		newAPI(0, 11, (*exchange).serveMetadata),
		newAPI(1, 8, (*exchange).serveOffsetCommit),
		newAPI(1, 7, (*exchange).serveOffsetFetch),
		newAPI(0, 3, (*exchange).serveFindCoordinator),
		newAPI(0, 8, (*exchange).serveJoinGroup),
		newAPI(0, 4, (*exchange).serveHeartbeat),
		newAPI(0, 5, (*exchange).serveLeaveGroup),
		newAPI(0, 5, (*exchange).serveSyncGroup),
		newAPI(0, 5, (*exchange).serveAPIVersions),
		newAPI(0, 7, (*exchange).serveCreateTopics),
		newAPI(0, 5, (*exchange).serveInitProducerID),
		newAPI(0, 4, (*exchange).serveOffsetForLeaderEpoch),
		newAPI(0, 3, (*exchange).serveAddPartitionsToTxn),
		newAPI(0, 4, (*exchange).serveAddOffsetsToTxn),
		newAPI(0, endTxnV2-withheld, (*exchange).serveEndTxn),
		newAPI(0, endTxnV2-withheld, (*exchange).serveTxnOffsetCommit),
		newAPI(0, 5, (*exchange).serveDeleteTopics),
		newAPI(0, 3, (*exchange).serveCreatePartitions),
		newAPI(0, 4, (*exchange).serveDescribeConfigs),
		newAPI(0, 2, (*exchange).serveAlterConfigs),
		newAPI(0, 1, (*exchange).serveIncrementalAlterConfigs),
		newAPI(0, 0, (*exchange).serveDescribeCluster),
		newAPI(0, 5, (*exchange).serveListGroups),
		newAPI(0, 5, (*exchange).serveDescribeGroups),
		newAPI(0, 1, (*exchange).serveSASLHandshake),
		newAPI(0, 2, (*exchange).serveSASLAuthenticate),
	}
}

// refusedAPIs are advertised although they are unsupported. Otherwise a client would fail without sending them, and no finding could
// name the cause. Requests that clients use only if they are offered, such as telemetry, must not be listed.
var refusedAPIs = []kmsg.Key{
	kmsg.DeleteRecords, kmsg.DeleteGroups, kmsg.OffsetDelete, kmsg.DescribeACLs, kmsg.CreateACLs, kmsg.DeleteACLs,
	kmsg.DescribeLogDirs, kmsg.AlterReplicaLogDirs, kmsg.ElectLeaders, kmsg.AlterPartitionAssignments, kmsg.ListPartitionReassignments,
	kmsg.CreateDelegationToken, kmsg.RenewDelegationToken, kmsg.ExpireDelegationToken, kmsg.DescribeDelegationToken,
	kmsg.DescribeClientQuotas, kmsg.AlterClientQuotas, kmsg.DescribeUserSCRAMCredentials, kmsg.AlterUserSCRAMCredentials,
	kmsg.DescribeProducers, kmsg.DescribeTransactions, kmsg.ListTransactions, kmsg.WriteTxnMarkers,
	kmsg.DescribeQuorum, kmsg.UpdateFeatures, kmsg.UnregisterBroker, kmsg.ListConfigResources,
	kmsg.ShareGroupHeartbeat, kmsg.ShareGroupDescribe, kmsg.ShareFetch, kmsg.ShareAcknowledge,
}

func newAPI[Q kmsg.Request](oldest, newest int16, serve func(*exchange, Q)) api {
	var zero Q
	return api{kmsg.Key(zero.Key()), oldest, newest, func(x *exchange) { serve(x, x.body.(Q)) }}
}

func (c *cluster) findAPI(r *request) *api {
	for i, a := range c.apis {
		if a.key == r.key && a.oldest <= r.version && r.version <= a.newest {
			return &c.apis[i]
		}
	}
	return nil
}

func (c *cluster) listVersions() (keys []kmsg.ApiVersionsResponseApiKey) {
	for _, a := range c.apis {
		if a.key == kmsg.Produce {
			a.oldest = 0 // librdkafka disables compression unless version 0 is listed
		}
		keys = append(keys, kmsg.ApiVersionsResponseApiKey{ApiKey: int16(a.key), MinVersion: a.oldest, MaxVersion: a.newest})
	}
	for _, key := range refusedAPIs {
		keys = append(keys, kmsg.ApiVersionsResponseApiKey{ApiKey: int16(key), MaxVersion: key.Request().MaxVersion()})
	}
	// A client that insists on KIP-848 sends version 0, while franz-go falls back to classic groups unless it finds version 1.
	return append(keys, kmsg.ApiVersionsResponseApiKey{ApiKey: int16(kmsg.ConsumerGroupHeartbeat)})
}

func (x *exchange) serveAPIVersions(*kmsg.ApiVersionsRequest) {
	const feature = "transaction.version"
	level := int16(x.cluster.TransactionVersion)
	x.respond(&kmsg.ApiVersionsResponse{
		ApiKeys: x.cluster.listVersions(), FinalizedFeaturesEpoch: 1,
		SupportedFeatures: []kmsg.ApiVersionsResponseSupportedFeature{{Name: feature, MinVersion: 1, MaxVersion: level}},
		FinalizedFeatures: []kmsg.ApiVersionsResponseFinalizedFeature{{Name: feature, MinVersionLevel: level, MaxVersionLevel: level}},
	})
}

// encodeCode replaces the codes that are newer than the request's version.
func (x *exchange) encodeCode(code model.Code) int16 {
	switch {
	case code == model.ProducerFenced && (x.version < 2 || x.key == kmsg.InitProducerID && x.version < 4):
		code = model.InvalidProducerEpoch
	case code == model.OffsetNotAvailable && x.version < 5:
		code = model.LeaderNotAvailable
	case code == storageError && (x.key == kmsg.Fetch && x.version < 6 || x.key == kmsg.Produce && x.version < 4):
		code = model.NotLeaderOrFollower
	}
	return int16(code)
}

func millis(n int32) time.Duration { return time.Duration(n) * time.Millisecond }

func partitionOf(topic string, index int32) model.TopicPartition {
	return model.TopicPartition{Topic: topic, Index: index}
}

// takeNext removes the first element of a list. The model's lists are flat, while those on the wire are nested by topic.
func takeNext[T any](list *[]T) T {
	next := (*list)[0]
	*list = (*list)[1:]
	return next
}
